import ClusterModel
import PKI
import Planning

/// The risks that no plan resolves by itself. Both `validate` and the commands that apply a spec repeat them until they are resolved.
struct LastingWarnings {
    private typealias Warning = ValidationReport.Warning

    let state: ClusterState
    let spec: ClusterSpec
    let secrets: ClusterSecrets?
    /// The condition of each removed host when Slipway last checked it, by machine name.
    let conditions: [String: HostCondition]?
    let context: OperationContext

    func all() async throws -> [ValidationReport.Warning] {
        let common = removedHosts + openPorts + (try await lostImages())
        guard spec.cloud.provider.traits.rentsMachines else { return common }
        return common + (try await localBackups()) + (await missingKeeper())
    }

    private func localBackups() async throws -> [Warning] {
        // `validate` has another warning for backups in the store that are too old.
        guard spec.backups?.store == nil, try await BackupStore(state.name, in: context.store).records(uid: state.uid).isEmpty else {
            return []
        }
        let settings = spec.cloud.provider.traits.machinesHaveRoles ? "backups.store" : "backups.store and backups.endpoint"
        return [
            Warning(
                name: .localBackups, address: Address(.cluster, state.name),
                cause: "etcd's only backups are on the control plane's own disks, and would be lost with its machines",
                remedy: "set \(settings) in the spec, or run this on a timer: \(slipway: "backup cluster \(state.name)")")
        ]
    }

    private func missingKeeper() async -> [Warning] {
        guard spec.keeper == nil, spec.pools.contains(where: { $0.largestSize > 0 && $0.repair != false }) else { return [] }
        // A keeper that has gone silent fails a condition of its own.
        let status = await KeeperFiles(state.name, in: context.store).status(uid: state.uid)
        guard status?.ifApplicable(state, at: context.run.now()) == nil else { return [] }
        return [
            Warning(
                name: .noKeeper, address: Address(.cluster, state.name), cause: "no keeper runs, so nothing would replace a dead worker",
                remedy: "set keeper in the spec, or keep this running on another host: \(slipway: "serve \(state.name) --yes"); "
                    + "to do without, give each pool repair: false")
        ]
    }

    private var removedHosts: [Warning] {
        state.removedHosts.compactMap { record in
            let kinds = secrets?.unrotated(record.keys ?? [:]) ?? []
            let condition = conditions?[record.machine.name]
            guard !kinds.isEmpty, condition != .wiped else { return nil }
            let clean: Advice = "clean it: \(slipway: "clean host \(state.name) \(record.address) --yes")"
            let rotate: Advice =
                "if its disk is out of your hands: \(slipway: "rotate cluster \(state.name) \(words: kinds.map { "--\($0.rawValue)" }) --yes")"
            let held = record.machine.role == .controlPlane ? "the cluster's keys and etcd's data" : "certificates that the cluster accepts"
            return Warning(
                name: .removedHost, address: Address(.host, record.address),
                cause: "\(record.address) was removed while it didn't answer, and still has \(held)",
                remedy: condition?.hasData == true ? clean : "once it is back, \(clean); \(rotate)")
        }
    }

    private var openPorts: [Warning] {
        guard let settings = spec.cloud.hosts, settings.firewall == nil else { return [] }
        let api = spec.access.api.isEmpty ? "" : ", and spec.access.api has no effect"
        return [
            Warning(
                name: .openPorts, address: Address(.cluster, state.name),
                cause: "etcd and kubelet accept connections from anyone whom the hosts' own firewalls let in\(api)",
                remedy:
                    "close them, or set this to false to keep them open: \(slipway: "set cluster \(state.name) cloud.hosts.firewall=true"); "
                    + "then: \(slipway: "update cluster \(state.name) --yes")")
        ]
    }

    private func lostImages() async throws -> [Warning] {
        let images = spec.images ?? []
        let store = ImageStore(state.name, in: context.store)
        let lost = try await Set(images.map(\.sha256)).sorted().concurrentMap { try await store.has($0) ? nil : $0 }
        let names = images.filter { lost.contains($0.sha256) }.map(\.name)
        guard !names.isEmpty else { return [] }
        return [
            Warning(
                name: .lostImage, address: Address(.cluster, state.name),
                cause: "the store has no archive of \(TerminalText.listed(names, atMost: 3)), so no machine can be added or replaced",
                remedy: "load the images again: \(slipway: "load image \(state.name) ARCHIVE --yes"); "
                    + "or drop all loaded images from the spec: \(slipway: "set cluster \(state.name) images=[]")")
        ]
    }
}
