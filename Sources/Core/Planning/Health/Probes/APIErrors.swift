import Bootstrap

/// The failures that the API servers have counted since they started. The counters have no timestamps, so an entry may be out of date:
/// it only tells `validate` which request to test.
public struct APIErrors: Sendable, Equatable {
    private static let rejections = "apiserver_admission_webhook_rejection_count"
    private static let requests = "apiserver_admission_webhook_request_total"
    private static let conversions = "apiserver_crd_conversion_webhook_duration_seconds_count"
    private static let transformations = "apiserver_storage_transformation_operations_total"
    private static let decodings = "apiserver_storage_decode_errors_total"
    public static let metrics = [rejections, requests, conversions, transformations, decodings]

    /// The admission webhooks that couldn't be called, and those that have answered.
    public var failedWebhooks: Set<String> = []
    public var answeringWebhooks: Set<String> = []
    /// The names of the CRDs whose objects couldn't be converted.
    public var unconverted: Set<String> = []
    /// The resources that couldn't be decrypted or decoded, as `PLURAL` or `PLURAL.GROUP`.
    public var unreadable: Set<String> = []

    public init(metrics: String = "") {
        func labels(of name: String) -> [[String: String]] { APIServerMetrics.samples(of: name, in: metrics).map(\.labels) }
        // The names become parts of API paths and commands.
        func names(_ texts: [String?]) -> Set<String> {
            Set(texts.compactMap(\.self).filter { $0.wholeMatch(of: /[a-z0-9][a-z0-9.-]*/) != nil })
        }
        failedWebhooks = names(labels(of: Self.rejections).filter { $0["error_type"] == "calling_webhook_error" }.map { $0["name"] })
        answeringWebhooks = names(labels(of: Self.requests).filter { $0["code"] == "200" || $0["rejected"] == "false" }.map { $0["name"] })
        unconverted = names(labels(of: Self.conversions).filter { $0["succeeded"] == "false" }.map { $0["crd_name"] })
        let undecrypted = labels(of: Self.transformations).filter { $0["transformation_type"] == "from_storage" && $0["status"] != "OK" }
        // Older releases don't name the resource, and Slipway encrypts only Secrets.
        unreadable = names(
            (undecrypted + labels(of: Self.decodings)).map { labels in
                [labels["resource"] ?? "secrets", labels["group"] ?? ""].filter { !$0.isEmpty }.joined(separator: ".")
            })
    }
}
