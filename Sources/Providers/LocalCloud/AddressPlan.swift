import ClusterModel

/// The assignment of addresses within a cluster's range.
struct AddressPlan: Sendable, Equatable {
    /// The prefix length of the smallest accepted range.
    static let longestPrefix = 27
    static let firstMachineOffset = 11

    let cidr: IPv4CIDR
    /// The cluster's router: the first usable address.
    let router: IPv4Address
    /// The API's address, which is the second usable one. The provider never assigns it; a control plane node adds it to its own link.
    let api: IPv4Address
    /// The address of the host's end of the link.
    let host: IPv4Address

    /// Throws `.refused` when the range is too small.
    init(_ cidr: IPv4CIDR) throws {
        guard cidr.prefix <= Self.longestPrefix, let router = cidr.address(at: 1), let api = cidr.address(at: 2),
            let host = LocalCloudSpec.hostAddress(in: cidr)
        else {
            throw SlipwayError(
                .refused, doing: "dividing the machines' range \(cidr)", cause: "the range is smaller than a /\(Self.longestPrefix)",
                hint: "choose a larger cidr, or none: then a free one is chosen")
        }
        self.cidr = cidr
        self.router = router
        self.api = api
        self.host = host
    }

    /// Returns the lowest free machine address. Throws `.refused` if all are taken.
    func machineAddress(taken: Set<IPv4Address>) throws -> IPv4Address {
        for offset in Self.firstMachineOffset..<(cidr.count - 2) {
            if let address = cidr.address(at: offset), !taken.contains(address) { return address }
        }
        throw SlipwayError(
            .refused, doing: "finding an address for a machine", cause: "every address of \(cidr) is taken",
            hint: "give its pools fewer machines; a bigger cluster must be created with a larger spec.cloud.local.cidr")
    }
}
