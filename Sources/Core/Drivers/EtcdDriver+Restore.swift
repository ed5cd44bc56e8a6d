import Bootstrap
public import ClusterModel
import Foundation

/// What a restore brings along.
public struct RestoredBackup: Sendable {
    /// The copy of etcd's data; nil where a machine has it.
    public var file: AssetFile?
    /// Of all backups that are known.
    public var highestRevision: Int
    /// The cluster whose backup it is, where another one becomes a copy of it.
    public var from: String?

    public init(file: AssetFile? = nil, highestRevision: Int = 0, from: String? = nil) {
        self.file = file
        self.highestRevision = highestRevision
        self.from = from
    }
}

extension RestoreNote {
    /// The time is for people.
    public static func newID(_ run: RunContext) -> String {
        "\(run.now().formatted(.iso8601).filter { !"-:".contains($0) })-\(run.randomHex(4))"
    }
}

extension EtcdDriver {
    /// How long it may take to unpack a copy.
    private static let unpacking: Duration = .seconds(600)

    /// Nothing is stopped before the copy is on the machine and is found to be whole. From then on the others' data goes first: members
    /// that were cut off from this one and had it could go on as a cluster of their own.
    ///
    /// A restore that is run again finds on the machine whether its data is in place, and leaves what was written since.
    func restore(
        _ snapshot: String, onto seat: String, members: [String], state: ClusterState, context: StepContext
    ) async throws -> StepOutcome {
        guard let address = state.machines[seat]?.address, case .initialised(let token) = state.etcd,
            let version = state.machines[seat].flatMap({ state.version(of: $0) })
        else {
            throw SlipwayError(
                .failed, doing: "restoring etcd", cause: "the machine has no address yet, or the cluster's etcd was never formed",
                hint: "run the same command again to get a new plan")
        }
        let begun = state.restoring.flatMap { $0.backup == snapshot && !$0.isInPlace ? $0 : nil }
        let note = begun ?? RestoreNote(id: RestoreNote.newID(context.run), backup: snapshot, from: backup.from)
        let isInPlace = begun == nil ? false : try await succeeds(EtcdBackup.isInPlaceScript(note.id), on: seat, state: state)
        if !isInPlace {
            try await bring(snapshot, to: seat, state: state, context: context)
            context.progress("unpacking the snapshot on \(seat)")
            let member = EtcdFormation.Member(name: seat, address: address)
            let floor = await floor(members, state: state, now: context.run.now())
            try await unpack(
                snapshot, EtcdBackup.unpackScript(snapshot, for: note.id, member: member, token: token, version: version, above: floor),
                on: seat,
                state: state)
            try await refuseOthers(than: members, state: state)
            try await context.record(.restoring(note))
            context.progress("stopping the control plane")
            try await onAll(members, EtcdBackup.stopScript, state: state, doing: "stopping the control plane")
            try await onAll(
                members.filter { $0 != seat }, EtcdBackup.setAsideScript(note.id), state: state, doing: "putting etcd's old data aside")
            try await login.run(EtcdBackup.takeScript(note.id), on: seat, state: state, doing: "putting the snapshot in place")
        }
        try await start(on: seat, state: state, context: context)
        try await login.run(
            EtcdBackup.settleScript(note.id, version), on: seat, state: state, doing: "forgetting former API servers")
        try await context.record(.restoring(note.inPlace))
        return .changed
    }

    /// Above all that clients have seen. Milliseconds grow faster than revisions, from one restore to the next, too. A clock that was ahead
    /// once has left its revisions where they can be read.
    private func floor(_ members: [String], state: ClusterState, now: Date) async -> Int {
        var seen = backup.highestRevision
        for name in members {
            guard let endpoint = try? await login.endpoint(name, state: state),
                let version = state.machines[name].flatMap({ state.version(of: $0) }),
                let result = try? await login.hosts.run(
                    EtcdBackup.highestRevisionScript(version), on: endpoint, timeout: .seconds(120))
            else { continue }
            seen = max(seen, Int(result.text.trimmingCharacters(in: .whitespacesAndNewlines)) ?? 0)
        }
        return max(Int(now.timeIntervalSince1970 * 1000), seen + EtcdBackup.margin)
    }

    private func unpack(_ snapshot: String, _ script: String, on seat: String, state: ClusterState) async throws {
        let result = try await login.hosts.run(script, on: login.endpoint(seat, state: state), timeout: Self.unpacking)
        guard result.exitStatus != 0 else { return }
        let said = result.errorText.split(separator: "\n").suffix(15).map(String.init)
        guard result.exitStatus == EtcdBackup.hasNoRoom else {
            throw SlipwayError(
                .failed, at: Address(.host, seat), doing: "unpacking backup \(snapshot)",
                cause: "the command ended with status \(result.exitStatus)",
                hint: "take another one: slipway get backups \(state.name)", log: said)
        }
        throw SlipwayError(
            .failed, at: Address(.host, seat), doing: "unpacking backup \(snapshot)", cause: said.last ?? "its disk has too little room",
            hint: "what earlier restores put aside is in \(NodePaths.etcdData)/before-*: remove what nobody needs any more "
                + "(slipway ssh \(state.name) \(seat)), and run the same command again")
    }

    private func start(on seat: String, state: ClusterState, context: StepContext) async throws {
        context.progress("starting etcd on \(seat)")
        try await login.run(ServiceStart.startScript(NodeService.etcd.unit), on: seat, state: state, doing: "starting etcd")
        let lines = ProgressOnChange(context.progress)
        let healthy = try await context.run.poll(
            every: .milliseconds(200), for: ServiceStart.patience, ridingOut: { lines.say($0.cause) }
        ) { try await allHealthy([seat], state: state) ? true : nil }
        guard healthy == nil else { return }
        throw SlipwayError(
            .failed, doing: "restoring etcd", cause: "etcd was not healthy within \(ServiceStart.patience)",
            hint: "slipway ssh \(state.name) \(seat) -- journalctl -u etcd -n 50; then run the same command again",
            log: await login.unitLog(.etcd, on: seat, state: state))
    }

    private func bring(_ snapshot: String, to seat: String, state: ClusterState, context: StepContext) async throws {
        guard let file = backup.file else { return }
        context.progress("bringing the snapshot to \(seat)")
        try await login.hosts.upload(
            .file(path: file.path, sha256: file.sha256), to: EtcdBackup.path(snapshot), mode: 0o600, on: login.endpoint(seat, state: state),
            timeout: MachineDriver.uploadPatience(file.size))
    }

    /// Read again right before the act: one that has come up since would continue with the old data.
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
