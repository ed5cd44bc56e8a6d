public import ClusterModel

/// A field that AWS always sends.
public struct AWSRequiredField: Sendable {
    /// The names that lead to the field, with dots between them. The field must be in every element that the other names lead to.
    public let path: String
    /// True if a deletion works without the field. A change on AWS's side then can't keep a cluster running, and billed.
    let unlessDeleting: Bool

    public init(_ path: String, unlessDeleting: Bool = false) {
        self.path = path
        self.unlessDeleting = unlessDeleting
    }

    /// Returns the error for a response that lacks the field.
    public func error(in operation: String) -> SlipwayError {
        SlipwayError(
            .unreachable, doing: "calling \(operation)", cause: "in the response, \(path) is missing",
            hint: "AWS's API may have changed: try a newer Slipway, or report this message; "
                + "machines are billed until they are deleted, which needs only a few fields")
    }
}
