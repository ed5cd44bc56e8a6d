import Addons
import Bootstrap
import ClusterModel
import StateStore

extension ClusterSession {
    /// How much goes through this host's line where new machines cannot fetch it. Nil when nothing does.
    func remark(onUploadsOf plan: Plan, for spec: ClusterSpec) async -> String? {
        guard cloud.provider.traits.alwaysHasEgress, spec.assets.isFolder else { return nil }
        var bytes = 0
        do {
            for machine in plan.newMachines where machine.role.isOfNodes {
                guard let version = machine.version ?? spec.kubernetesVersion else { continue }
                let source = try infrastructure.assets(spec.assets.source, try await cloud.architecture(of: machine.instanceType))
                // The first request for a binary also computes its checksum, which takes seconds for all of them.
                let binaries = try NodeBinaries(for: machine.role, version, of: spec).all
                bytes += try await binaries.concurrentMap { try await source.binary($0).size }.reduce(0, +)
                for image in spec.addonImages(on: machine.role) { bytes += try await source.image(image).size }
            }
        } catch {
            // What is missing is told before the run begins.
            return nil
        }
        guard bytes > 0 else { return nil }
        return "\(bytes / 1_000_000) MB go from this host to the new machines: they could fetch them from an asset source with a URL"
    }

    /// Before anything is made or stopped: the binaries and images that new and upgraded machines need match their checksums.
    /// - Throws: what the asset source throws, or `CancellationError` when the person interrupts; nothing was changed then.
    /// - Parameter desired: the spec that the plan leads to, if it isn't stored yet.
    func checkAssets(for plan: Plan, towards desired: Cluster? = nil) async throws {
        var known = await session.state
        if let desired { known?.apply(.desired(desired)) }
        var machines: [MachineDesign] = plan.newMachines
        if let known, plan.steps.contains(where: { $0.action.name == .installBinaries }) {
            let hosts = try await lastObservation().hosts
            machines += plan.suppliedMachines(of: known, seen: Set(hosts.filter { $0.value.facts != nil }.keys))
        }
        let addons = plan.steps.compactMap { step -> KubernetesVersion?? in
            guard case .cluster(.applyAddon(_, let version)) = step.action else { return nil }
            return version
        }
        guard let state = known, !machines.isEmpty || !addons.isEmpty, !context.interrupt.isRequested else { return }
        let versions = plan.steps.compactMap { step -> KubernetesVersion? in
            guard case .machine(.installBinaries(let version)) = step.action else { return nil }
            return version
        }

        let spec = state.desired.spec
        // By what they are built for: who needs programs, and what images there have to be.
        var roles: [Architecture: Set<MachineRole>] = [:]
        var images: [Architecture: Set<ContainerImage>] = [:]
        let there = addons.isEmpty ? [] : state.machines.values.map { ($0.instanceType, $0.role) }
        // What goes with an earlier release new machines get where the source has it.
        var releases = Set(addons)
        if state.heldVersion == nil { releases.insert(nil) }
        for (type, uses) in Dictionary(grouping: there + machines.map { ($0.instanceType, $0.role) }, by: \.0) {
            images[try await infrastructure.cloud.architecture(of: type), default: []].formUnion(
                uses.flatMap { use in releases.flatMap { spec.addonImages(on: use.1, for: $0) } })
        }
        for (type, machines) in Dictionary(grouping: machines, by: \.instanceType) {
            roles[try await infrastructure.cloud.architecture(of: type), default: []].formUnion(machines.map(\.role))
        }
        // What machines fetch themselves is not brought here first.
        let reachesOutside = cloud.provider.traits.alwaysHasEgress
        try await context.interrupt.cancelling { [roles, images] in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (architecture, images) in images {
                    let source = try infrastructure.assets(spec.assets.source, architecture)
                    for image in images where !reachesOutside || !source.isPublished(image) {
                        group.addTask { _ = try await source.image(image) }
                    }
                    let roles = roles[architecture] ?? []
                    guard !roles.isEmpty else { continue }
                    for version in Set(versions) {
                        for binary in try Set(roles.flatMap({ try NodeBinaries(for: $0, version, of: spec).all })) {
                            group.addTask {
                                if reachesOutside, try await source.origin(of: binary) != nil { return }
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
    /// Those that get binaries where they are: of another release, or some that they were seen to lack.
    /// - Parameter seen: those that have answered. A stopped one has the step too, and most likely needs nothing.
    fileprivate func suppliedMachines(of state: ClusterState, seen: Set<String>) -> [MachineDesign] {
        steps.compactMap { step in
            guard case .machine(.installBinaries(let version)) = step.action, let entry = state.machines[step.address.name] else {
                return nil
            }
            return state.version(of: entry) == version && !seen.contains(entry.name) ? nil : entry.design
        }
    }
}
