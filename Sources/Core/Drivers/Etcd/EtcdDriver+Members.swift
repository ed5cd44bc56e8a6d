import Bootstrap
import ClusterModel
import Planning

extension EtcdDriver {
    /// The timeout for a learner to catch up.
    private static let timeout: Duration = .seconds(180)

    // MARK: Joining

    /// Adds, starts and promotes a member, resuming wherever an earlier attempt stopped.
    func join(_ name: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        guard let address = state.machines[name]?.address, case .initialised(let token) = state.etcd else {
            throw SlipwayError(
                .failed, doing: "joining etcd", cause: "the machine has no address yet, or the cluster's etcd was never formed",
                hint: "run the same command again to get a new plan")
        }
        let voter = try await voter(other: name, state: state)
        let url = EtcdFormation.peerURL("\(address)")
        let listed = try await members(on: voter, state: state)
        if let own = listed.first(where: { $0.peerURLs == [url] }) {
            if !own.isLearner, !own.name.isEmpty, try await allHealthy([name], state: state) {
                try await finish(on: name, state: state)
                return .unchanged
            }
        } else {
            for other in listed where other.isLearner { try await removeLearner(other, voter: voter, state: state, context: context) }
            context.progress("adding it as a learner")
            try await changing("adding the member", on: voter, Etcdctl.addLearner(name, peerURL: url), state: state, context: context) {
                try await members(on: voter, state: state).contains { $0.peerURLs == [url] }
            }
        }
        try await start(name, token: token, url: url, voter: voter, state: state, context: context)
        // Remove the formation file before promotion. No later plan revisits a voting member, so the file would stay.
        try await finish(on: name, state: state)
        try await promote(url, voter: voter, state: state, context: context)
        try await wait("healthy", name, state: state, context: context) { try await allHealthy([name], state: state) }
        return .changed
    }

    /// Removes a learner that an interrupted join left behind, because etcd accepts only one at a time. It has no vote, and its machine
    /// starts over when its own turn comes.
    private func removeLearner(_ learner: EtcdFacts.Member, voter: String, state: ClusterState, context: StepContext) async throws {
        context.progress("removing a learner whose join was interrupted")
        try await remove(learner, on: voter, state: state, context: context)
        let machine = state.machines.controlPlane.first { $0.address.map { learner.peerURLs == [EtcdFormation.peerURL("\($0)")] } == true }
        if let machine { await wipe(machine.name, state: state) }
    }

    private func start(
        _ name: String, token: String, url: String, voter: String, state: ClusterState, context: StepContext
    ) async throws {
        guard try await !succeeds(Etcdctl.isRunningScript, on: name, state: state) else { return }
        let listed = try await members(on: voter, state: state)
        let own = listed.first { $0.peerURLs == [url] }
        if own?.name.isEmpty == true {
            // The member never started, so any data is left over from an interrupted attempt or a removed member.
            try await login.run(EtcdFormation.wipeScript, on: name, state: state, doing: "removing old etcd data")
        }
        let formation = try listed.map { member in
            let memberName = member.peerURLs == [url] ? name : member.name
            guard let address = state.machines[memberName]?.address else {
                throw SlipwayError(
                    .refused, doing: "joining etcd",
                    cause: "etcd has a member that is not in the state: \(member.name), \(member.peerURLs)",
                    hint: "see \(slipway: "validate cluster \(state.name)")")
            }
            return EtcdFormation.Member(name: memberName, address: address)
        }
        context.progress("starting it")
        try await login.run(
            Self.startScript, on: name, state: state, doing: "starting etcd",
            input: archive(of: EtcdFormation.joining(token: token, members: formation)))
        try await wait("running", name, state: state, context: context) {
            try await succeeds(Etcdctl.isRunningScript, on: name, state: state)
        }
    }

    private func promote(_ url: String, voter: String, state: ClusterState, context: StepContext) async throws {
        @Sendable func own() async throws -> EtcdFacts.Member? { try await members(on: voter, state: state).first { $0.peerURLs == [url] } }
        guard let learner = try await own(), learner.isLearner else { return }
        context.progress("promoting it once it has caught up")
        try await changing("promoting the learner", on: voter, Etcdctl.promote(learner.id), state: state, context: context) {
            try await own()?.isLearner == false
        }
    }

    private func finish(on name: String, state: ClusterState) async throws {
        try await login.run(EtcdFormation.finishScript, on: name, state: state, doing: "removing etcd's bootstrap configuration")
    }

    // MARK: Leaving

    func leave(_ name: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        let voter = try await voter(other: name, state: state)
        let address = state.machines[name]?.address
        let url = address.map { EtcdFormation.peerURL("\($0)") }
        let listed = try await members(on: voter, state: state)
        guard let own = listed.first(where: { $0.name == name || ($0.name.isEmpty && $0.peerURLs == [url ?? ""]) }) else {
            await wipe(name, state: state)
            return .unchanged
        }
        if !own.isLearner { try await refuseLossOfQuorum(leaving: own, of: listed, state: state) }
        await moveLeadership(off: name, to: listed.first { $0.name == voter }, state: state, context: context)
        try await remove(own, on: voter, state: state, context: context)
        await wipe(name, state: state)
        return .changed
    }

    private func remove(_ member: EtcdFacts.Member, on voter: String, state: ClusterState, context: StepContext) async throws {
        try await changing("removing the member", on: voter, Etcdctl.remove(member.id), state: state, context: context) {
            try await !members(on: voter, state: state).contains { $0.id == member.id }
        }
    }

    /// Checks right before the removal that the remaining members have a quorum of their own.
    private func refuseLossOfQuorum(leaving: EtcdFacts.Member, of listed: [EtcdFacts.Member], state: ClusterState) async throws {
        let rest = listed.filter { !$0.isLearner && $0.id != leaving.id }
        try await require(EtcdQuorum(voters: rest.count), among: rest, doing: "taking \(leaving.name) out of etcd", state: state)
    }

    private func require(_ quorum: EtcdQuorum, among rest: [EtcdFacts.Member], doing: String, state: ClusterState) async throws {
        let (healthy, failure) = await healthy(rest.map(\.name).filter { state.machines[$0] != nil }, state: state)
        guard quorum.isMet(by: healthy.count) else {
            if let failure, failure.retry == .transient { throw failure }
            throw SlipwayError(
                .refused, doing: doing,
                cause: "of the \(rest.count) members that would be left, \(healthy.count) are healthy: etcd would lose its quorum",
                hint: "fix the other members first: \(slipway: "validate cluster \(state.name)") lists their problems")
        }
    }

    // MARK: Pausing

    /// Prepares a member for a temporary stop. It stays a member, so the others must form a majority of the full membership.
    /// If the spec asks for two members, that is impossible. The plan has announced the outage, and the other member must be healthy.
    func handOver(_ name: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        let voter = try await voter(other: name, state: state)
        let voters = try await members(on: voter, state: state).filter { !$0.isLearner }
        guard let own = voters.first(where: { $0.name == name }) else { return .unchanged }
        let isPair = voters.count == 2 && state.desired.spec.controlPlane.count == 2
        try await require(
            EtcdQuorum(voters: isPair ? 1 : voters.count), among: voters.filter { $0.id != own.id },
            doing: "stopping \(name)'s etcd for a while", state: state)
        await moveLeadership(off: name, to: voters.first { $0.name == voter }, state: state, context: context)
        return .changed
    }

    /// Transfers leadership to avoid an election. On failure, the other members simply hold one.
    private func moveLeadership(off name: String, to next: EtcdFacts.Member?, state: ClusterState, context: StepContext) async {
        guard let next else { return }
        let result = try? await login.attempt(Etcdctl.moveLeader(to: next.id), on: name, state: state, timeout: .seconds(20))
        if result?.exitStatus == 0 { context.progress("leadership moved to \(next.name)") }
    }

    /// Stops etcd and deletes its data. Failures are ignored, because a dead machine's data is deleted with it.
    private func wipe(_ name: String, state: ClusterState) async {
        let script = HostScript(
            .wipeEtcd(disables: true),
            "systemctl disable --quiet --now \(NodeService.etcd.unit) 2>/dev/null; \(EtcdFormation.wipeScript.text)")
        _ = try? await login.attempt(script, on: name, state: state, timeout: .seconds(30))
    }

    // MARK: Queries

    /// Returns a machine other than `name` that has a healthy member.
    private func voter(other name: String, state: ClusterState) async throws -> String {
        let others = state.machines.controlPlane.filter { $0.name != name && $0.address != nil }.map(\.name)
        let (healthy, failure) = await healthy(others, state: state)
        if let first = healthy.first { return first }
        if let failure, failure.retry == .transient { throw failure }
        throw SlipwayError(
            .refused, doing: "changing etcd's members",
            cause: others.isEmpty
                ? "this is the only member" : "none of \(others.joined(separator: ", ")) is healthy, so there is no quorum",
            hint: "\(slipway: "validate cluster \(state.name)") lists their problems")
    }

    /// Returns the machines whose member is healthy, and the last error from a machine that couldn't be checked.
    private func healthy(_ names: [String], state: ClusterState) async -> (names: [String], failure: SlipwayError?) {
        var found: [String] = []
        var failure: SlipwayError?
        for name in names {
            do {
                if try await allHealthy([name], state: state) { found.append(name) }
            } catch {
                failure = SlipwayError(wrapping: error, doing: "checking etcd on \(name)")
            }
        }
        return (found, failure)
    }

    func members(on machine: String, state: ClusterState) async throws -> [EtcdFacts.Member] {
        let result = try await login.run(Etcdctl.membersScript, on: machine, state: state, doing: "listing etcd's members")
        return try ObservationScript.etcdMembers(from: result.text)
    }

    /// Applies a membership change with retries. etcd rejects changes in its first seconds and until a learner has caught up.
    private func changing(
        _ doing: String, on voter: String, _ script: HostScript, state: ClusterState, context: StepContext,
        isDone: @Sendable () async throws -> Bool
    ) async throws {
        let lines = ProgressOnChange(context.progress)
        let endpoint = try await login.endpoint(voter, state: state)
        let done = try await context.poll(every: .milliseconds(500), for: Self.timeout, acts: true, lines: lines) { _ -> Bool? in
            let result = try await login.hosts.run(script, on: endpoint, timeout: .seconds(30))
            if result.exitStatus == 0 { return true }
            // The change may have succeeded despite the error.
            if try await isDone() { return true }
            if let reason = EtcdDriver.reason(result.errorText) { lines.report(reason) }
            return nil
        }
        guard done == nil else { return }
        throw await login.failure(
            of: .etcd, on: voter, state: state, doing: doing,
            cause: "etcd refused it for \(Self.timeout)" + (lines.last.map { ": \($0)" } ?? ""))
    }

    /// Extracts the message from etcdctl's output, which is JSON or `Error: ...`.
    static func reason(_ output: String) -> String? {
        guard let line = output.split(separator: "\n").last(where: { $0.hasPrefix("Error:") }) ?? output.split(separator: "\n").last else {
            return nil
        }
        return line.hasPrefix("Error: ") ? String(line.dropFirst(7)) : String(line)
    }

    private func wait(
        _ what: String, _ name: String, state: ClusterState, context: StepContext, until condition: @Sendable () async throws -> Bool
    ) async throws {
        let done = try await context.poll(every: .milliseconds(200), for: Self.timeout) { _ in try await condition() ? true : nil }
        guard done == nil else { return }
        throw SlipwayError(
            .failed, doing: "joining etcd", cause: "the member was not \(what) within \(Self.timeout)",
            hint: "\(state.log(of: .etcd, on: name)); then run the same command again",
            log: await login.unitLog(.etcd, on: name, state: state))
    }

    func succeeds(_ script: HostScript, on machine: String, state: ClusterState) async throws -> Bool {
        try await login.attempt(script, on: machine, state: state, timeout: .seconds(30)).exitStatus == 0
    }
}
