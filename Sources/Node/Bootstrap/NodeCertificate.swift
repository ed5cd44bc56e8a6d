public import ClusterModel

/// A certificate that a node needs, and the paths of its files.
public struct NodeCertificate: Codable, Sendable, Equatable {
    /// The request. It includes late addresses and names only if the content was rendered with real values.
    public var request: CertificateRequest
    /// The placeholders for addresses that were unknown at rendering time. Empty if rendered with real values.
    public var symbolicAddresses: [String]
    /// The paths of the certificate's files, sorted.
    public var paths: [String]
    /// The file with the certificate currently in use. It differs from `paths` for kubelet, which renews its own.
    public var inUse: String
    /// The services to restart after a renewal.
    public var users: [NodeService]

    public var name: String { request.name }
    /// Whether the certificate is rotated by its user at run time, as kubelet does.
    public var renewsItself: Bool { !paths.contains(inUse) }

    /// - Parameter addresses: IPv4 addresses, DNS names and placeholders for late addresses.
    init(_ request: CertificateRequest, addresses: [String], paths: [String], inUse: String, users: [NodeService]) throws {
        self.request = request
        self.paths = paths
        self.inUse = inUse
        self.users = users
        self.request.addresses = addresses.compactMap { IPv4Address($0) }
        let others = addresses.filter { IPv4Address($0) == nil }
        self.request.dnsNames += others.filter(HostName.isDNSName)
        symbolicAddresses = others.filter { !HostName.isDNSName($0) }
        let symbolic = [LateValues.symbolic.address, LateValues.symbolic.apiAddress]
        guard symbolicAddresses.allSatisfy(symbolic.contains) else {
            throw SlipwayError(
                .bug, doing: "rendering node content",
                cause: "certificate \(request.name): one of \(addresses) is neither an IPv4 address nor a DNS name")
        }
    }
}
