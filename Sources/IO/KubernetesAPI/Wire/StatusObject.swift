/// `Status` of meta/v1, as far as it is read.
struct StatusObject: Decodable {
    struct Details: Decodable {
        var retryAfterSeconds: Int?
        var causes: [Cause]?
    }

    /// What is wrong with one field.
    struct Cause: Decodable, Sendable, Equatable {
        var field: String?
        var message: String?
    }

    var kind: String?
    var reason: String?
    var message: String?
    var details: Details?
}
