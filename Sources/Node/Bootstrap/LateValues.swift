public import ClusterModel

/// Values that are known only once the machine and network exist. Digests use placeholders instead, so that the desired content can be
/// compared before the machine is created.
public struct LateValues: Sendable, Hashable {
    /// The machine's own address.
    public var address: String
    /// The value of the node's `spec.providerID`.
    public var providerID: String
    /// The stable address of the cluster's API, or its DNS name.
    public var apiAddress: String
    /// The API's address from outside the network, or nil if that is also `apiAddress`. Whether a network has one never changes, so it
    /// needs no placeholder in digests.
    public var accessAddress: String?
    /// The range of the machines' addresses.
    public var networkCIDR: String

    public init(machine: MachineRecord, network: NetworkRecord) {
        self.init(
            address: machine.address, providerID: machine.providerID, network: network)
    }

    public init(address: IPv4Address, providerID: String, network: NetworkRecord) {
        self.init(
            address: address.description, providerID: providerID, apiAddress: network.apiAddress, accessAddress: network.accessAddress,
            networkCIDR: network.cidr.description)
    }

    public init(
        address: String, providerID: String, apiAddress: String, accessAddress: String? = nil, networkCIDR: String
    ) {
        self.address = address
        self.providerID = providerID
        self.apiAddress = apiAddress
        self.accessAddress = accessAddress
        self.networkCIDR = networkCIDR
    }

    /// Placeholder values. Content rendered with them can be digested but not delivered.
    public static let symbolic = LateValues(
        address: "@machine.address@", providerID: "@machine.providerID@", apiAddress: "@network.apiAddress@",
        networkCIDR: "@network.cidr@")

    /// The address at which local machines reach their host.
    var hostAddress: String { IPv4CIDR(networkCIDR).flatMap(LocalCloudSpec.hostAddress)?.description ?? "@network.host@" }

    public var isSymbolic: Bool { self == .symbolic }

    /// All addresses of the API.
    var apiAddresses: [String] { [apiAddress] + [accessAddress].compactMap { $0 == apiAddress ? nil : $0 } }

    /// Checks that the addresses, names and range are well formed, unless they are placeholders.
    /// - Throws: `SlipwayError` with code `bug`.
    func validate() throws {
        if isSymbolic { return }
        guard IPv4Address(address) != nil else {
            throw SlipwayError(.bug, doing: "rendering node content", cause: "the address '\(address)' is not a valid IPv4 address")
        }
        for (name, value) in [("API address", apiAddress), ("access address", accessAddress ?? apiAddress)]
        where !HostName.isAddressOrName(value) {
            throw SlipwayError(
                .bug, doing: "rendering node content", cause: "the \(name) '\(value)' is neither an IPv4 address nor a DNS name")
        }
        guard IPv4CIDR(networkCIDR) != nil else {
            throw SlipwayError(.bug, doing: "rendering node content", cause: "'\(networkCIDR)' is not a valid network range")
        }
        guard !providerID.isEmpty else {
            throw SlipwayError(.bug, doing: "rendering node content", cause: "the machine has no provider id")
        }
    }
}
