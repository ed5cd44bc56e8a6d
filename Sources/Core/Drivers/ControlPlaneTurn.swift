import Bootstrap
import ClusterModel

/// A control plane node's turn to be changed. It begins when the others serve: what breaks one of them must not get to the next,
/// and etcd needs a quorum while one restarts.
struct ControlPlaneTurn {
    let login: MachineLogin
    let machine: String
    let state: ClusterState

    /// How long the others may take, which may just have started.
    private static let patience: Duration = .seconds(180)

    /// Returns at once where nothing can be lost: on a worker, on the only control plane node, on one whose etcd is broken, and
    /// without a quorum.
    /// - Throws: `.refused` when others are not healthy in time.
    func begin(_ context: StepContext) async throws {
        let others = state.machines.controlPlane.filter { $0.name != machine }
        guard state.machines[machine]?.role == .controlPlane, !others.isEmpty, state.etcd.isInitialised else { return }
        // One whose API server was never started lacks it, too: two of them would wait for each other.
        let own = try await sick([.etcd, .apiserver], on: machine)
        guard !own.contains(.etcd) else { return }
        let lines = ProgressOnChange(context.progress)
        let isReady = try await context.run.poll(every: .seconds(1), for: Self.patience, ridingOut: { lines.say($0.cause) }) {
            () async throws -> Bool? in
            guard let problem = try await problem(isBroken: !own.isEmpty) else { return true }
            lines.say("waiting: \(problem)")
            return nil
        }
        guard isReady == nil else { return }
        throw SlipwayError(
            .refused, doing: "changing a control plane node", cause: lines.last ?? "the others are not healthy",
            hint: "nothing restarted here; slipway validate cluster \(state.name) says what the other one lacks. To replace it, power it "
                + "off first: slipway ssh \(state.name) NAME -- systemctl poweroff; then: "
                + "slipway rolling-update cluster \(state.name) --machine NAME --yes")
    }

    /// Before it stops serving for good.
    /// - Throws: `.refused` when the members that stay have no quorum of their own.
    func checkRest() async throws {
        guard let others = try await otherVoters() else { return }
        let problems = try await problems(of: others, lacking: [.etcd])
        guard others.count - problems.count < others.count / 2 + 1 else { return }
        throw SlipwayError(
            .refused, doing: "taking a control plane node out of service",
            cause: "etcd would lose its quorum: " + (problems.isEmpty ? "this is the only member" : problems.joined(separator: ", ")),
            hint: "bring the others back first: slipway validate cluster \(state.name) says what they lack")
    }

    /// What speaks against a restart now.
    /// - Parameter isBroken: whether the node serves no API itself. Then the others only have to keep etcd's quorum.
    private func problem(isBroken: Bool) async throws -> String? {
        // Without a quorum there is none to lose.
        guard let others = try await otherVoters() else { return nil }
        // Of two members neither can be spared. The other one is all that can be asked for.
        let spare = isBroken ? others.count - min(others.count, (others.count + 1) / 2 + 1) : 0
        let problems = try await problems(of: others, lacking: isBroken ? [.etcd] : [.etcd, .apiserver])
        return problems.count > spare ? problems.joined(separator: ", ") : nil
    }

    /// The other members with a vote that the state knows; nil where etcd has no quorum.
    private func otherVoters() async throws -> [String]? {
        let listed = try await members()
        guard listed.exitStatus == 0 else { return nil }
        return try ObservationScript.etcdMembers(from: listed.text)
            .filter { !$0.isLearner && $0.name != machine && state.machines[$0.name] != nil }.map(\.name).sorted()
    }

    /// The others know the members, too, where nobody can log in to the machine itself.
    private func members() async throws -> HostResult {
        func ask(_ name: String) async throws -> HostResult {
            try await login.hosts.run(Etcdctl.membersScript, on: login.endpoint(name, state: state), timeout: .seconds(30))
        }
        do {
            return try await ask(machine)
        } catch let error as SlipwayError {
            for other in state.machines.controlPlane where other.name != machine {
                if let listed = try? await ask(other.name), listed.exitStatus == 0 { return listed }
            }
            throw error
        }
    }

    /// One for each machine on which not all of the services are healthy.
    private func problems(of others: [String], lacking services: [NodeService]) async throws -> [String] {
        var problems: [String] = []
        for other in others {
            do {
                let sick = try await sick(services, on: other)
                if !sick.isEmpty { problems.append("\(sick.map(\.rawValue).joined(separator: " and ")) on \(other) is not healthy") }
            } catch let error as SlipwayError where error.retry == .transient {
                problems.append("\(other) does not answer")
            }
        }
        return problems
    }

    private func sick(_ services: [NodeService], on name: String) async throws -> [NodeService] {
        let result = try await login.run(
            ServiceHealth.sickScript(services), on: name, state: state, doing: "asking for its control plane")
        return result.text.split(whereSeparator: \.isWhitespace).compactMap { NodeService(rawValue: String($0)) }
    }
}
