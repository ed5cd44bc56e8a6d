import Bootstrap
public import ClusterModel
import Foundation
import Planning

/// The backup that a restore uses.
public struct RestoredBackup: Sendable {
    /// The etcd snapshot, or nil if it is already on a machine.
    public var file: AssetFile?
    /// The highest revision of all known backups.
    public var highestRevision: Int
    /// The cluster that the backup came from, when restoring into a different cluster.
    public var from: String?

    public init(file: AssetFile? = nil, highestRevision: Int = 0, from: String? = nil) {
        self.file = file
        self.highestRevision = highestRevision
        self.from = from
    }
}

extension RestoreRecord {
    /// Returns a unique restore ID. The timestamp in it is only for readability.
    public static func newID(_ run: RunContext) -> String {
        "\(run.now().formatted(.iso8601).filter { !"-:".contains($0) })-\(run.randomHex(4))"
    }
}

extension EtcdDriver {
    /// The timeout for unpacking a snapshot.
    private static let unpacking: Duration = .seconds(600)

    /// Restores a snapshot onto one machine. Nothing is stopped until the snapshot is uploaded and verified. The other members' data is
    /// then moved aside first, because with it they could carry on as a separate cluster after a partition.
    ///
    /// A resumed restore checks on the machine whether its data is already in place, and keeps anything written since.
    func restore(
        _ snapshot: String, onto target: String, members: [String], state: ClusterState, context: StepContext
    ) async throws -> StepOutcome {
        guard let address = state.machines[target]?.address, case .initialised(let token) = state.etcd,
            let version = state.machines[target].flatMap({ state.version(of: $0) })
        else {
            throw SlipwayError(
                .failed, doing: "restoring etcd", cause: "the machine has no address yet, or the cluster's etcd was never formed",
                hint: "run the same command again to get a new plan")
        }
        let begun = state.restoring.flatMap { $0.backup == snapshot && !$0.isInPlace ? $0 : nil }
        let entry = begun ?? RestoreRecord(id: RestoreRecord.newID(context.run), backup: snapshot, from: backup.from)
        let isInPlace = begun == nil ? false : try await succeeds(EtcdBackup.isInPlaceScript(entry.id), on: target, state: state)
        if !isInPlace {
            try await bring(snapshot, to: target, state: state, context: context)
            context.progress("unpacking the snapshot on \(target)")
            let member = EtcdFormation.Member(name: target, address: address)
            let floor = await floor(members, state: state, now: context.run.now())
            try await unpack(
                snapshot, EtcdBackup.unpackScript(snapshot, for: entry.id, member: member, token: token, version: version, above: floor),
                on: target,
                state: state)
            try await refuseOthers(than: members, state: state)
            try await context.record(.restoring(entry))
            context.progress("stopping the control plane")
            try await onAll(members, EtcdBackup.stopScript, state: state, doing: "stopping the control plane")
            try await onAll(
                members.filter { $0 != target }, EtcdBackup.setAsideScript(entry.id), state: state, doing: "moving etcd's old data aside")
            try await login.run(
                EtcdBackup.activateRestoreScript(entry.id), on: target, state: state, doing: "putting the snapshot in place")
        }
        try await start(on: target, state: state, context: context)
        try await login.run(
            EtcdBackup.finishRestoreScript(entry.id, version), on: target, state: state, doing: "removing the records of old API servers")
        try await context.record(.restoring(entry.inPlace))
        return .changed
    }

    /// Returns a revision above any that clients have seen. Milliseconds grow faster than revisions, even across restores. The revisions in
    /// backups and on members cover a clock that was once ahead.
    private func floor(_ members: [String], state: ClusterState, now: Date) async -> Int {
        var seen = backup.highestRevision
        for name in members {
            guard let version = state.machines[name].flatMap({ state.version(of: $0) }),
                let result = try? await login.attempt(
                    EtcdBackup.highestRevisionScript(version), on: name, state: state, timeout: .seconds(120))
            else { continue }
            seen = max(seen, Int(result.text.trimmingCharacters(in: .whitespacesAndNewlines)) ?? 0)
        }
        return max(Int(now.timeIntervalSince1970 * 1000), seen + EtcdBackup.margin)
    }

    private func unpack(_ snapshot: String, _ script: HostScript, on target: String, state: ClusterState) async throws {
        let result = try await login.attempt(script, on: target, state: state, timeout: Self.unpacking)
        guard result.exitStatus != 0 else { return }
        let output = result.errorText.split(separator: "\n").suffix(15).map(String.init)
        guard result.exitStatus == EtcdBackup.noSpaceStatus else {
            throw SlipwayError(
                .failed, at: Address(.host, target), doing: "unpacking backup \(snapshot)",
                cause: "the command ended with status \(result.exitStatus)",
                hint: "choose another backup: \(slipway: "get backups \(state.name)")", log: output)
        }
        throw SlipwayError(
            .failed, at: Address(.host, target), doing: "unpacking backup \(snapshot)",
            cause: output.last ?? "its disk has too little free space",
            hint: "earlier restores left old data in \(NodePaths.etcdData)/before-*: remove what you no longer need "
                + "(\(slipway: "ssh \(state.name) \(target)")), and run the same command again")
    }

    private func start(on target: String, state: ClusterState, context: StepContext) async throws {
        context.progress("starting etcd on \(target)")
        try await login.run(ServiceStart.startScript([.etcd]), on: target, state: state, doing: "starting etcd")
        let healthy = try await context.poll(every: .milliseconds(200), for: ServiceStart.timeout) { _ in
            try await allHealthy([target], state: state) ? true : nil
        }
        guard healthy == nil else { return }
        throw SlipwayError(
            .failed, doing: "restoring etcd", cause: "etcd was not healthy within \(ServiceStart.timeout)",
            hint: "\(state.log(of: .etcd, on: target)); then run the same command again",
            log: await login.unitLog(.etcd, on: target, state: state))
    }

    private func bring(_ snapshot: String, to target: String, state: ClusterState, context: StepContext) async throws {
        guard let file = backup.file else { return }
        context.progress("uploading the snapshot to \(target)")
        try await login.hosts.upload(
            .file(path: file.path, sha256: file.sha256), to: EtcdBackup.path(snapshot), mode: 0o600,
            on: login.endpoint(target, state: state),
            timeout: MachineDriver.uploadTimeout(file.size))
    }

    /// Checks right before the restore that no other control plane machine has started, because it would continue with the old data.
    private func refuseOthers(than members: [String], state: ClusterState) async throws {
        let seen = try await cloud.observe(state.identity).machines
        guard let other = seen.first(where: { $0.role == .controlPlane && $0.status == .running && !members.contains($0.name) }) else {
            return
        }
        throw SlipwayError(
            .refused, at: Address(.machine, other.name), doing: "restoring etcd", cause: "the machine has started since this was planned",
            hint: "run the same command again to get a new plan")
    }
}
