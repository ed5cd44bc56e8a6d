/// The fields of a meta/v1 `Status` that Slipway reads.
struct StatusObject: Decodable {
    struct Details: Decodable {
        var retryAfterSeconds: Int?
        var causes: [Cause]?
    }

    /// A problem with one field.
    struct Cause: Decodable, Sendable, Equatable {
        var field: String?
        var message: String?
    }

    var kind: String?
    var reason: String?
    var message: String?
    var details: Details?
}
