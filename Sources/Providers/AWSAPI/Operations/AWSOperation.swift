/// An API operation with its request parameters.
public protocol AWSOperation: Sendable {
    associatedtype Output: Sendable
    static var service: AWSService { get }
    /// The operation's name in AWS, such as `RunInstances`.
    static var name: String { get }
    /// True if the operation has no side effects.
    static var isReadOnly: Bool { get }
    /// The HTTP method, path and query. Only REST services vary them by operation.
    var target: AWSTarget { get }
    /// Encodes the parameters that aren't part of the URL.
    func encode(into fields: inout AWSFields)
    static func decode(_ node: AWSNode) -> Output
    /// The fields without which the response would be misread, for example as an empty list.
    var requiredFields: [AWSRequiredField] { get }
}

extension AWSOperation {
    public var requiredFields: [AWSRequiredField] { [] }
    public var target: AWSTarget { AWSTarget("POST", path: "/", query: []) }
    /// The service and operation name, such as `EC2.RunInstances`.
    public static var fullName: String { "\(service.name).\(name)" }
}

extension AWSOperation where Output: AWSDecodableShape {
    public static func decode(_ node: AWSNode) -> Output { Output(node) }
}

extension AWSOperation where Output == AWSNoOutput {
    public static func decode(_ node: AWSNode) -> AWSNoOutput { AWSNoOutput() }
}

/// An operation with a paginated response.
public protocol AWSPagedOperation: AWSOperation, Equatable {
    /// Returns the request for the next page, or nil after the last page.
    func next(after output: Output) -> Self?
}

/// The response of an operation that returns no data.
public struct AWSNoOutput: Sendable, Equatable {
    public init() {}
}

/// The HTTP method, path and query of a request.
public struct AWSTarget: Sendable {
    public var method: String
    /// The absolute path, not percent-encoded.
    public var path: String
    public var query: [(name: String, value: String)]
    /// The root element of an XML body and its namespace.
    public var root: (name: String, namespace: String)?

    public init(
        _ method: String, path: String, query: [(name: String, value: String?)], root: String? = nil, namespace: String = ""
    ) {
        self.method = method
        self.path = path
        self.query = query.compactMap { entry in entry.value.map { (entry.name, $0) } }
        self.root = root.map { ($0, namespace) }
    }

    /// Returns the last path segment of an ID. Services return `/hostedzone/ID` but expect `ID` in requests.
    public static func lastSegment(_ id: String?) -> String {
        guard let id else { return "" }
        return String(id[(id.lastIndex(of: "/").map(id.index(after:)) ?? id.startIndex)...])
    }
}
