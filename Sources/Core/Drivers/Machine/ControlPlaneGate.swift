import Bootstrap
import ClusterModel

/// Gates a change to one control plane node on the health of the others. A change that breaks one node must not reach the next, and etcd
/// needs a quorum while a member restarts.
struct ControlPlaneGate {
    let login: MachineLogin
    let machine: String
    let state: ClusterState
    /// The nodes that count only for etcd's quorum. Their API servers may have been stopped, and no step would start them again.
    var retiring: Set<String> = []

    /// The timeout for the other nodes to become healthy. They may have just started.
    private static let timeout: Duration = .seconds(180)

    /// Waits until the node can safely restart. Returns immediately if nothing is at risk: on a worker, on the only control plane node, on
    /// a node whose etcd is broken, or when quorum is already lost.
    /// - Throws: `.refused` if the other nodes don't become healthy in time.
    func begin(_ context: StepContext) async throws {
        let others = state.machines.controlPlane.filter { $0.name != machine }
        guard state.machines[machine]?.role == .controlPlane, !others.isEmpty, state.etcd.isInitialised else { return }
        // An API server that was never started also counts as unhealthy. Otherwise two such nodes would wait for each other.
        let own = try await unhealthy([.etcd, .apiserver], on: machine)
        guard !own.contains(.etcd) else { return }
        let lines = ProgressOnChange(context.progress)
        let isReady = try await context.pollUntilDone(every: .seconds(1), for: Self.timeout, lines: lines) {
            try await problem(isBroken: !own.isEmpty).map { "waiting: \($0)" }
        }
        guard !isReady else { return }
        throw SlipwayError(
            .refused, doing: "changing a control plane node", cause: lines.last ?? "the others are not healthy",
            hint:
                "nothing was restarted; run \(slipway: "validate cluster \(state.name)") for details. To replace the unhealthy node, power it "
                + "off first: \(slipway: "ssh \(state.name) NAME -- systemctl poweroff"); then: "
                + "\(slipway: "rolling-update cluster \(state.name) --machine NAME --yes")")
    }

    /// Checks that the node can be taken out of service permanently.
    /// - Throws: `.refused` if the remaining members have no quorum of their own.
    func checkRemainingQuorum() async throws {
        guard let others = try await otherVoters() else { return }
        let problems = try await problems(of: others, lacking: [.etcd])
        guard !EtcdQuorum(voters: others.count).isMet(by: others.count - problems.count) else { return }
        throw SlipwayError(
            .refused, doing: "taking a control plane node out of service",
            cause: "etcd would lose its quorum: " + (problems.isEmpty ? "this is the only member" : problems.joined(separator: ", ")),
            hint: "fix the other members first: \(slipway: "validate cluster \(state.name)") lists their problems")
    }

    /// Returns the reason that a restart is unsafe now, if any.
    /// - Parameter isBroken: Whether this node's API server is down. If so, the others only have to keep etcd's quorum.
    private func problem(isBroken: Bool) async throws -> String? {
        // Quorum is already lost, so a restart can't make it worse.
        guard let others = try await otherVoters() else { return nil }
        // Two members can't tolerate a failure, so the most that can be required is that the other one is healthy.
        let spare = isBroken ? max(0, others.count - EtcdQuorum(voters: others.count + 1).size) : 0
        let problems = try await problems(of: others, lacking: isBroken ? [.etcd] : [.etcd, .apiserver])
        return problems.count > spare ? problems.joined(separator: ", ") : nil
    }

    /// Returns the other voting members that are in the state, or nil if etcd has no quorum.
    private func otherVoters() async throws -> [String]? {
        let listed = try await members()
        guard listed.exitStatus == 0 else { return nil }
        return try ObservationScript.etcdMembers(from: listed.text)
            .filter { !$0.isLearner && $0.name != machine && state.machines[$0.name] != nil }.map(\.name).sorted()
    }

    /// Lists etcd's members, falling back to the other nodes if the login to this machine fails.
    private func members() async throws -> HostResult {
        func ask(_ name: String) async throws -> HostResult {
            try await login.attempt(Etcdctl.membersScript, on: name, state: state, timeout: .seconds(30))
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

    /// Returns one problem for each machine on which any of the services is unhealthy.
    private func problems(of others: [String], lacking services: [NodeService]) async throws -> [String] {
        var problems: [String] = []
        for other in others {
            do {
                let unhealthy = try await unhealthy(retiring.contains(other) ? [.etcd] : services, on: other)
                if !unhealthy.isEmpty {
                    problems.append("\(unhealthy.map(\.rawValue).joined(separator: " and ")) on \(other) is not healthy")
                }
            } catch let error as SlipwayError where error.retry == .transient {
                problems.append("\(other) does not answer")
            }
        }
        return problems
    }

    private func unhealthy(_ services: [NodeService], on name: String) async throws -> [NodeService] {
        let result = try await login.run(
            ServiceHealth.unhealthyServicesScript(services), on: name, state: state, doing: "checking its control plane services")
        return result.text.split(whereSeparator: \.isWhitespace).compactMap { NodeService(rawValue: String($0)) }
    }
}

extension MachineDriver {
    func controlPlaneGate(for machine: String, state: ClusterState) -> ControlPlaneGate {
        ControlPlaneGate(login: login, machine: machine, state: state, retiring: retiring)
    }
}
