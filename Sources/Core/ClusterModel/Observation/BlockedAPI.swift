/// An API that works, but that this computer can't connect to.
public struct BlockedAPI: Sendable {
    /// The control plane machines whose API servers are ready, as seen on the machines themselves.
    public let servers: [String]
    public var cause: String
    public let remedy: Advice

    /// - Parameter attempt: the result of this computer's request.
    public init(servers: [String], attempt: APIHealth, state: ClusterState) {
        self.servers = servers
        let ready = TerminalText.listed(servers, atMost: 3)
        cause = (["this computer can't reach the API, although it is ready on \(ready)"] + attempt.details).joined(separator: ": ")
        let spec = state.desired.spec
        var checks = ["no firewall on the way blocks port \(NodePorts.api)"]
        if !spec.access.api.isEmpty, !spec.cloud.provider.traits.sharesHost {
            checks.insert("spec.access.api includes this computer's address", at: 0)
        }
        let host = state.network.map { $0.accessAddress ?? $0.apiAddress }
        if let host, IPv4Address(host) == nil, !spec.cloud.provider.traits.proxiesAPILocally { checks.append("\(host) can be resolved") }
        remedy = "check that \(checks.joined(separator: ", and that "))"
    }

    public func error(at address: Address?, doing: String, code: SlipwayError.Code) -> SlipwayError {
        SlipwayError(code, at: address, doing: doing, cause: cause, hint: remedy)
    }
}
