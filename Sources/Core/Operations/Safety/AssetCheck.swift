import Addons
import Bootstrap
import ClusterModel
import StateStore

/// Checks that the asset source has what a plan installs.
struct AssetCheck: Sendable {
    /// The assets that the machines of one architecture need.
    private struct Needs {
        var images: Set<ContainerImage> = []
        /// The roles that need binaries.
        var roles: Set<MachineRole> = []
    }

    let open: OpenCluster
    let planned: Planned
    let desired: Cluster

    /// Asks only whether the source has the spec's release, because a preview downloads no binaries.
    /// - Throws: `.unreachable` if it doesn't, or can't be reached.
    func findRelease() async throws {
        guard let release = desired.spec.kubernetesVersion else { return }
        let source = try open.infrastructure.assets(desired.spec.assets.source, .host)
        _ = try await RunContext.waiting { try await source.versions(for: release) }
    }

    /// Returns the error that the run would stop with, if the source says that it lacks an image of an add-on that the plan applies.
    /// Downloads nothing.
    /// - Throws: if the source or the cloud can't be asked.
    func missingAddonImage(of plan: Plan) async throws -> SlipwayError? {
        let addonReleases = plan.addonReleases
        // Only a mirror can tell what it lacks.
        guard !addonReleases.isEmpty, desired.spec.assets.source != AssetsSpec.official else { return nil }
        var state = planned.state
        state.apply(.desired(desired))
        // The archives of loaded images come from the store.
        let loaded = Set((desired.spec.images ?? []).map(\.name))

        let needs = try await imageNeeds(of: plan.newMachines, addonReleases: addonReleases, state: state)
        for (architecture, needs) in needs.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            let source = try open.infrastructure.assets(desired.spec.assets.source, architecture)
            let images = needs.images.filter { !loaded.contains("\($0)") }.sorted { "\($0)" < "\($1)" }
            for image in images {
                let hasImage = try await RunContext.waiting { try await source.has(image) }
                guard !hasImage else { continue }
                do {
                    _ = try await RunContext.waiting { try await source.image(image) }
                } catch let error as SlipwayError {
                    return error
                }
            }
        }
        return nil
    }

    /// Verifies the checksums of the binaries and images that new and upgraded machines need, before anything is created or stopped.
    /// - Throws: the asset source's error, or `CancellationError` if the user interrupts. Nothing has been changed at that point.
    func verify(_ plan: Plan) async throws {
        var state = planned.state
        state.apply(.desired(desired))
        let responding = Set(planned.seen.hosts.filter { $0.value.facts != nil }.keys)
        let machines = plan.newMachines + plan.suppliedMachines(of: state, seen: responding)
        let addonReleases = plan.addonReleases
        guard !machines.isEmpty || !addonReleases.isEmpty, !open.context.interrupt.isRequested else { return }

        var needs = try await imageNeeds(of: machines, addonReleases: addonReleases, state: state)
        if plan.newMachines.isEmpty {
            try await dropImagesWithoutArchive(from: &needs, state: state)
        }
        for (type, machines) in Dictionary(grouping: machines, by: \.instanceType) {
            let architecture = try await open.cloud.architecture(of: type)
            needs[architecture, default: Needs()].roles.formUnion(machines.map(\.role))
        }
        try await fetch(needs, versions: plan.installedVersions, state: state)
    }

    /// Returns the add-on images for these machines, and for all others too if the plan applies add-ons.
    private func imageNeeds(
        of machines: [DesiredMachine], addonReleases: Set<KubernetesVersion?>, state: ClusterState
    ) async throws -> [Architecture: Needs] {
        var rolesByType: [String: Set<MachineRole>] = [:]
        for machine in machines {
            rolesByType[machine.instanceType, default: []].insert(machine.role)
        }
        if !addonReleases.isEmpty {
            for machine in state.machines.values {
                rolesByType[machine.instanceType, default: []].insert(machine.role)
            }
        }

        // Images of an earlier release aren't required: new machines get them only if the source has them.
        var releases = addonReleases
        if state.heldVersion == nil {
            releases.insert(nil)
        }

        var needs: [Architecture: Needs] = [:]
        for (type, roles) in rolesByType {
            let architecture = try await open.cloud.architecture(of: type)
            let images = roles.flatMap { role in
                releases.flatMap { state.desired.spec.addonImages(on: role, for: $0) }
            }
            needs[architecture, default: Needs()].images.formUnion(images)
        }
        return needs
    }

    /// Existing machines most likely have a loaded image whose archive was lost with the store, so that must not block their repair.
    private func dropImagesWithoutArchive(from needs: inout [Architecture: Needs], state: ClusterState) async throws {
        for image in state.desired.spec.images ?? [] {
            let hasArchive = try await ImageStore(state.name, in: open.context.store).has(image.sha256)
            guard !hasArchive else { continue }
            needs = needs.mapValues { needs in
                Needs(images: needs.images.filter { "\($0)" != image.name }, roles: needs.roles)
            }
        }
    }

    private func fetch(_ needs: [Architecture: Needs], versions: Set<KubernetesVersion>, state: ClusterState) async throws {
        let spec = state.desired.spec
        // The session knows only the images of the stored spec, and this one isn't stored yet.
        let loaded = LoadedImages(ImageStore(state.name, in: open.context.store)) { spec.images ?? [] }
        try await open.context.interrupt.cancelling {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (architecture, needs) in needs {
                    let base = try open.infrastructure.assets(spec.assets.source, architecture)
                    let source = SourceWithImages(base: base, images: loaded)
                    try startFetching(needs, versions: versions, spec: spec, from: source, in: &group)
                }
                try await group.waitForAll()
            }
        }
    }

    private func startFetching(
        _ needs: Needs, versions: Set<KubernetesVersion>, spec: ClusterSpec, from source: SourceWithImages,
        in group: inout ThrowingTaskGroup<Void, any Error>
    ) throws {
        // Don't download assets that the machines fetch themselves.
        let hasInternetAccess = open.cloud.provider.traits.alwaysHasEgress
        for image in needs.images where !hasInternetAccess || !source.isPublished(image) {
            group.addTask { _ = try await source.image(image) }
        }

        guard !needs.roles.isEmpty else { return }
        for version in versions {
            let binaries = try needs.roles.flatMap { try NodeBinaries(for: $0, version, of: spec).all }
            for binary in Set(binaries) {
                group.addTask {
                    if hasInternetAccess, try await source.origin(of: binary) != nil {
                        return
                    }
                    _ = try await source.binary(binary)
                }
            }
            group.addTask { _ = try await source.pauseImage(named: NodeImages.pause, for: version) }
        }
    }
}

extension Plan {
    /// The releases that the plan applies add-ons for. Nil stands for the spec's.
    fileprivate var addonReleases: Set<KubernetesVersion?> {
        var releases: Set<KubernetesVersion?> = []
        for step in steps {
            guard case .cluster(.applyAddon(_, let version, _)) = step.action else { continue }
            releases.insert(version)
        }
        return releases
    }

    fileprivate var installedVersions: Set<KubernetesVersion> {
        var versions: Set<KubernetesVersion> = []
        for step in steps {
            guard case .machine(.installBinaries(let version)) = step.action else { continue }
            versions.insert(version)
        }
        return versions
    }

    /// Returns the existing machines that get binaries: those of another release, or ones that they were observed to lack.
    /// - Parameter seen: the machines that responded. A stopped machine has the step too, but most likely needs nothing.
    fileprivate func suppliedMachines(of state: ClusterState, seen: Set<String>) -> [DesiredMachine] {
        steps.compactMap { step in
            guard case .machine(.installBinaries(let version)) = step.action else { return nil }
            guard let entry = state.machines[step.address.name] else { return nil }
            let needsBinaries = state.version(of: entry) != version || seen.contains(entry.name)
            return needsBinaries ? entry.definition : nil
        }
    }
}
