import Addons
import Bootstrap
import ClusterModel
import StateStore

extension ClusterSession {
    /// Returns a warning about how much this host has to upload because new machines can't download it, or nil if there is no upload.
    func uploadWarning(onUploadsOf plan: Plan, for spec: ClusterSpec) async -> String? {
        guard cloud.provider.traits.alwaysHasEgress, spec.assets.isFolder else { return nil }
        var bytes = 0
        do {
            for machine in plan.newMachines where machine.role.isNodeRole {
                guard let version = machine.version ?? spec.kubernetesVersion else { continue }
                let source = try infrastructure.assets(spec.assets.source, try await cloud.architecture(of: machine.instanceType))
                // The first request for a binary also computes its checksum, which takes seconds for all of them.
                let binaries = try NodeBinaries(for: machine.role, version, of: spec).all
                bytes += try await binaries.concurrentMap { try await source.binary($0).size }.reduce(0, +)
                for image in spec.addonImages(on: machine.role) { bytes += try await source.image(image).size }
            }
        } catch {
            // `checkAssets` reports missing assets before the run starts.
            return nil
        }
        guard bytes > 0 else { return nil }
        return "\(bytes / 1_000_000) MB will be uploaded from this host to the new machines: an asset source with a URL avoids that"
    }

    /// Verifies the checksums of the binaries and images that new and upgraded machines need, before anything is created or stopped.
    /// - Throws: the asset source's error, or `CancellationError` if the user interrupts. Nothing has been changed at that point.
    /// - Parameter desired: the spec that the plan leads to, if it isn't stored yet.
    func checkAssets(for plan: Plan, towards desired: Cluster? = nil) async throws {
        var known = await session.state
        if let desired { known?.apply(.desired(desired)) }
        var machines: [DesiredMachine] = plan.newMachines
        if let known, plan.steps.contains(where: { $0.action.name == .installBinaries }) {
            let hosts = try await lastObservation().hosts
            machines += plan.suppliedMachines(of: known, seen: Set(hosts.filter { $0.value.facts != nil }.keys))
        }
        let addons = plan.steps.compactMap { step -> KubernetesVersion?? in
            guard case .cluster(.applyAddon(_, let version, _)) = step.action else { return nil }
            return version
        }
        guard let state = known, !machines.isEmpty || !addons.isEmpty, !context.interrupt.isRequested else { return }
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
            images[try await infrastructure.cloud.architecture(of: type), default: []].formUnion(
                uses.flatMap { use in releases.flatMap { spec.addonImages(on: use.1, for: $0) } })
        }
        // Existing machines most likely have a loaded image whose archive was lost with the store, so that must not block their repair.
        for image in spec.images ?? [] where plan.newMachines.isEmpty {
            guard try await !ImageStore(state.name, in: context.store).has(image.sha256) else { continue }
            images = images.mapValues { $0.filter { "\($0)" != image.name } }
        }
        for (type, machines) in Dictionary(grouping: machines, by: \.instanceType) {
            roles[try await infrastructure.cloud.architecture(of: type), default: []].formUnion(machines.map(\.role))
        }
        // Don't download assets that the machines fetch themselves.
        let hasInternetAccess = cloud.provider.traits.alwaysHasEgress
        try await context.interrupt.cancelling { [roles, images] in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (architecture, images) in images {
                    let source = try infrastructure.assets(spec.assets.source, architecture)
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
