public import ClusterModel

/// An instance type as its cloud describes it.
public struct Hardware: Sendable {
    public var type: InstanceType
    public var architecture: Architecture

    public init(type: InstanceType, architecture: Architecture) {
        self.type = type
        self.architecture = architecture
    }
}

extension Cloud {
    /// Returns the hardware of those instance types that the cloud knows, by name.
    public func hardware(of types: Set<String>) async throws -> [String: Hardware] {
        guard !types.isEmpty else { return [:] }
        var found: [String: Hardware] = [:]
        for offer in try await instanceTypes() where types.contains(offer.type.name) {
            let architecture = try await architecture(of: offer.type.name)
            found[offer.type.name] = Hardware(type: offer.type, architecture: architecture)
        }
        return found
    }
}
