/// An AWS service's names and wire protocol.
public struct AWSService: Sendable, Equatable {
    /// The format of requests and responses.
    public enum Wire: Sendable, Equatable {
        /// Form-encoded requests with unnamed list items, and XML responses.
        case ec2
        /// Form-encoded requests with named list items, and XML responses.
        case query
        /// REST paths, with XML requests and responses.
        case restXML
        /// JSON 1.1 requests and responses. A header carries `prefix` followed by the operation name.
        case json(prefix: String)
    }

    /// The short name, such as `ELBv2`.
    public var name: String
    /// AWS's service ID, such as `Elastic Load Balancing v2`. Setting names are derived from it.
    public var id: String
    /// The first label of the standard host name.
    public var endpointPrefix: String
    public var signingName: String
    /// The API version, which is a date.
    public var version: String
    public var wire: Wire
    /// True if one endpoint serves all regions of a partition.
    public var isGlobal: Bool

    public init(
        name: String, id: String, endpointPrefix: String, signingName: String, version: String, wire: Wire, isGlobal: Bool
    ) {
        self.name = name
        self.id = id
        self.endpointPrefix = endpointPrefix
        self.signingName = signingName
        self.version = version
        self.wire = wire
        self.isGlobal = isGlobal
    }
}
