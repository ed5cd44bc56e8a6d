public import ClusterModel
import Foundation
import Synchronization

/// The locations, server types and images that Hetzner offers.
extension HetznerCloud {
    static let zonesHint: Advice = "change the zones of the control plane and the pools"

    public func shortages(of kinds: [MachineKind], in spec: Cluster) async throws -> [Shortage] {
        try await at(Address(.cluster, spec.name), doing: provider.traits.checkingOffers) { () async throws -> [Shortage] in
            let names = try await locations().map(\.name).sorted()
            let types = try await serverTypes()
            var shortages: [Shortage] = []
            for kind in kinds {
                guard names.contains(kind.zone) else {
                    let cause = "there is no location \(kind.zone) (there are \(names.joined(separator: ", ")))"
                    shortages.append(Shortage(.unavailable, of: kind, cause, hint: Self.zonesHint))
                    continue
                }
                guard let type = types.first(where: { $0.name == kind.instanceType }) else {
                    let hint: Advice = "choose another instanceType: \(slipway: "get instance-types --cloud hetzner")"
                    shortages.append(Shortage(.unavailable, of: kind, "there is no server type \(kind.instanceType)", hint: hint))
                    continue
                }
                shortages += [shortage(of: type, for: kind, among: types), try await imageShortage(for: kind, of: type)].compactMap(\.self)
            }
            return shortages
        }
    }

    private func shortage(of type: Hetzner.ServerType, for kind: MachineKind, among types: [Hetzner.ServerType]) -> Shortage? {
        let example: String = substitute(for: type, in: kind.zone, among: types).map { ", such as \($0)" } ?? ""
        let hint: Advice = "choose another zone, or another instanceType\(example)"
        guard let offer = type.locations.first(where: { $0.name == kind.zone }) else {
            return Shortage(.unavailable, of: kind, "\(kind.zone) has no \(type.name)", hint: hint)
        }
        let name = "\(type.name) in \(kind.zone)"
        if let end = offer.deprecation, end.hasPassed(at: context.now()) {
            return Shortage(.unavailable, of: kind, "Hetzner withdrew \(name) on \(end.day)", hint: hint)
        }
        guard offer.available != false else {
            return Shortage(.soldOut, of: kind, "\(type.name) is sold out in \(kind.zone)", hint: "try again later, or " + hint)
        }
        return offer.deprecation.map {
            Shortage(.ending, of: kind, "Hetzner withdraws \(name) on \($0.day), and then creates no more such servers", hint: hint)
        }
    }

    private func imageShortage(for kind: MachineKind, of type: Hetzner.ServerType) async throws -> Shortage? {
        let name = kind.image ?? HetznerCloudSpec.defaultImage
        func shortage(_ degree: Shortage.Degree, _ cause: String) -> Shortage {
            let example = name == HetznerCloudSpec.defaultImage ? "" : ", such as \(HetznerCloudSpec.defaultImage),"
            let hint: Advice = "set cloud.hetzner.image to a current Debian or Ubuntu image\(example) or to a snapshot's ID"
            return Shortage(degree, of: kind, isOfImage: true, cause, hint: hint)
        }
        guard let image = try await image(name, for: type.architecture) else {
            return shortage(.unavailable, "the project has no image \(name) for \(type.architecture)")
        }
        guard let end = image.deprecation else { return nil }
        return end.hasPassed(at: context.now())
            ? shortage(.unavailable, "Hetzner withdrew the image \(name) on \(end.day)")
            : shortage(.ending, "Hetzner withdraws the image \(name) on \(end.day)")
    }

    /// Returns the name of the smallest type that is at least as large as `type`, in stock in the location, and there to stay. The list of
    /// instance types doesn't tell a user that, because it has no locations.
    private func substitute(for type: Hetzner.ServerType, in zone: String, among types: [Hetzner.ServerType]) -> String? {
        let fitting = types.filter { other -> Bool in
            let isAsLarge = other.cores >= type.cores && other.memory >= type.memory && other.disk >= type.disk
            return isAsLarge && other.architecture == type.architecture
                && other.locations.contains { $0.name == zone && $0.available != false && $0.deprecation == nil }
        }
        // Another family may have dedicated processors, at twice the price.
        let related = fitting.filter { $0.name.prefix(while: \.isLetter) == type.name.prefix(while: \.isLetter) }
        return (related.isEmpty ? fitting : related).min { ($0.cores, $0.memory, $0.name) < ($1.cores, $1.memory, $1.name) }?.name
    }

    public func instanceTypes() async throws -> [InstanceOffer] {
        try await at(nil, doing: "listing Hetzner's server types") { () async throws -> [InstanceOffer] in
            let offers = try await serverTypes().map { type -> InstanceOffer in
                let size = InstanceType(
                    name: type.name, cpus: type.cores, memoryMiB: Int(type.memory * 1024), diskGiB: Int(type.disk * 1e9) >> 30)
                let isInStock = type.locations.contains { type.isAvailable(in: $0.name, at: context.now()) }
                return InstanceOffer(size, obstacle: isInStock ? nil : "sold out in every location")
            }
            return offers.sorted { ($0.type.cpus, $0.type.memoryMiB, $0.type.name) < ($1.type.cpus, $1.type.memoryMiB, $1.type.name) }
        }
    }

    public func architecture(of instanceType: String) async throws -> Architecture {
        try await at(nil, doing: "looking up the server type \(instanceType)") { () async throws -> Architecture in
            // Servers outlive a type that Hetzner has withdrawn. So far, the names of all Arm types start with `cax`.
            let type = try await serverTypes().first { $0.name == instanceType }
            let isArm: Bool = type.map { $0.architecture == "arm" } ?? instanceType.hasPrefix("cax")
            return isArm ? .arm64 : .amd64
        }
    }

    // MARK: Cached reads

    func serverTypes() async throws -> [Hetzner.ServerType] {
        try await sharedLookups.runUnlessCancelled { () async throws -> [Hetzner.ServerType] in
            if let types = self.known.withLock({ $0.serverTypes }) { return types }
            let types = try await self.api.list(Hetzner.ServerType.self)
            self.known.withLock { $0.serverTypes = types }
            return types
        }
    }

    func locations() async throws -> [Hetzner.Location] {
        if let locations = known.withLock({ $0.locations }) { return locations }
        let locations = try await api.list(Hetzner.Location.self)
        known.withLock { $0.locations = locations }
        return locations
    }

    private func image(_ name: String, for architecture: String) async throws -> Hetzner.Image? {
        if let image = known.withLock({ $0.images[[name, architecture]] }) { return image }
        let query: HetznerAPI.Query = [("name", name), ("architecture", architecture), ("include_deprecated", "true")]
        let found =
            if let id = Int(name) { try await api.find(Hetzner.Image.self, id: id) } else {
                try await api.list(Hetzner.Image.self, query).first
            }
        let image = found?.architecture == architecture ? found : nil
        known.withLock { $0.images[[name, architecture]] = .some(image) }
        return image
    }
}

extension Hetzner.ServerType {
    func isAvailable(in location: String, at time: Date) -> Bool {
        locations.contains { $0.name == location && $0.available != false && $0.deprecation?.hasPassed(at: time) != true }
    }
}

extension Hetzner.Deprecation {
    fileprivate var day: String { TerminalText.clean(String(unavailableAfter.prefix(10))) }

    fileprivate func hasPassed(at time: Date) -> Bool { (try? Date(unavailableAfter, strategy: .iso8601)).map { $0 < time } ?? false }
}
