public import ClusterModel

/// The settings of a Job that decide whether an evicted pod is replaced.
public struct JobRetries: Sendable, Equatable {
    /// Kubernetes' default for `backoffLimit`.
    private static let defaultBackoffLimit = 6

    /// The number of further pods that may fail before the Job does.
    let remaining: Int
    /// The number of failures that each index tolerates, if the Job counts them by index.
    let perIndex: Int?
    /// Whether a replacement waits until the old pod has terminated, which a pod on a silent node never does.
    let awaitsTermination: Bool

    public init(_ job: JSONValue) {
        let spec: JSONValue? = job["spec"]
        let limit: Int = spec?["backoffLimit"]?.number ?? Self.defaultBackoffLimit
        let failed: Int = job["status"]?["failed"]?.number ?? 0
        remaining = limit - failed
        perIndex = spec?["backoffLimitPerIndex"]?.number
        awaitsTermination = spec?["podReplacementPolicy"]?.text == "Failed" || spec?["podFailurePolicy"] != nil
    }
}

extension PodObservation {
    /// The pod's Job as `NAMESPACE/NAME`, or nil if it has another controller or none.
    public var job: String? {
        guard let controller, controller.kind == "Job" else { return nil }
        return "\(namespace)/\(controller.name)"
    }
}
