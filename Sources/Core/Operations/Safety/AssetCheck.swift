import Addons
import Bootstrap
import ClusterModel
import StateStore

/// Checks that the asset source has what a plan installs.
struct AssetCheck: Sendable {
    let open: ClusterSession
    let planned: Planned
    let desired: Cluster

    /// Asks only whether the source has the spec's release, because a preview downloads no binaries.
    /// - Throws: `.unreachable` if it doesn't, or can't be reached.
    func findRelease() async throws {
        guard let release = desired.spec.kubernetesVersion else { return }
        let source = try open.infrastructure.assets(desired.spec.assets.source, .host)
        _ = try await RunContext.waiting { try await source.versions(for: release) }
    }

    /// Verifies the checksums of the binaries and images that new and upgraded machines need, before anything is created or stopped.
    /// - Throws: the asset source's error, or `CancellationError` if the user interrupts. Nothing has been changed at that point.
    func verify(_ plan: Plan) async throws {
        var state = planned.state
        state.apply(.desired(desired))
        var machines: [DesiredMachine] = plan.newMachines
        machines += plan.suppliedMachines(of: state, seen: Set(planned.seen.hosts.filter { $0.value.facts != nil }.keys))
        let addons = plan.steps.compactMap { step -> KubernetesVersion?? in
            guard case .cluster(.applyAddon(_, let version, _)) = step.action else { return nil }
            return version
        }
        guard !machines.isEmpty || !addons.isEmpty, !open.context.interrupt.isRequested else { return }
        let versions = plan.steps.compactMap { step -> KubernetesVersion? in
            guard case .machine(.installBinaries(let version)) = step.action else { return nil }
            return version
        }

        let spec = state.desired.spec
        // The roles that need binaries and the required images, by architecture.
        var roles: [Architecture: Set<MachineRole>] = [:]
        var images: [Architecture: Set<ContainerImage>] = [:]
        let there = addons.isEmpty ? [] : state.machines.values.map { ($0.instanceType, $0.role) }
        // Images of an earlier release aren't required: new machines get them only if the source has them.
        var releases = Set(addons)
        if state.heldVersion == nil { releases.insert(nil) }
        for (type, uses) in Dictionary(grouping: there + machines.map { ($0.instanceType, $0.role) }, by: \.0) {
            images[try await open.infrastructure.cloud.architecture(of: type), default: []].formUnion(
                uses.flatMap { use in releases.flatMap { spec.addonImages(on: use.1, for: $0) } })
        }
        // Existing machines most likely have a loaded image whose archive was lost with the store, so that must not block their repair.
        for image in spec.images ?? [] where plan.newMachines.isEmpty {
            guard try await !ImageStore(state.name, in: open.context.store).has(image.sha256) else { continue }
            images = images.mapValues { $0.filter { "\($0)" != image.name } }
        }
        for (type, machines) in Dictionary(grouping: machines, by: \.instanceType) {
            roles[try await open.infrastructure.cloud.architecture(of: type), default: []].formUnion(machines.map(\.role))
        }
        // Don't download assets that the machines fetch themselves.
        let hasInternetAccess = open.cloud.provider.traits.alwaysHasEgress
        // The session knows only the images of the stored spec, and this one isn't stored yet.
        let loaded = LoadedImages(ImageStore(state.name, in: open.context.store)) { spec.images ?? [] }
        try await open.context.interrupt.cancelling { [roles, images] in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (architecture, images) in images {
                    let source = SourceWithImages(base: try open.infrastructure.assets(spec.assets.source, architecture), images: loaded)
                    for image in images where !hasInternetAccess || !source.isPublished(image) {
                        group.addTask { _ = try await source.image(image) }
                    }
                    let roles = roles[architecture] ?? []
                    guard !roles.isEmpty else { continue }
                    for version in Set(versions) {
                        for binary in try Set(roles.flatMap({ try NodeBinaries(for: $0, version, of: spec).all })) {
                            group.addTask {
                                if hasInternetAccess, try await source.origin(of: binary) != nil { return }
                                _ = try await source.binary(binary)
                            }
                        }
                        group.addTask { _ = try await source.pauseImage(named: NodeImages.pause, for: version) }
                    }
                }
                try await group.waitForAll()
            }
        }
    }
}

extension Plan {
    /// Returns the existing machines that get binaries: those of another release, or ones that they were observed to lack.
    /// - Parameter seen: the machines that responded. A stopped machine has the step too, but most likely needs nothing.
    fileprivate func suppliedMachines(of state: ClusterState, seen: Set<String>) -> [DesiredMachine] {
        steps.compactMap { step in
            guard case .machine(.installBinaries(let version)) = step.action, let entry = state.machines[step.address.name] else {
                return nil
            }
            return state.version(of: entry) == version && !seen.contains(entry.name) ? nil : entry.design
        }
    }
}
