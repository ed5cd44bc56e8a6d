import Bootstrap
import ClusterModel

/// A control plane node leaves the API's endpoint before its API server stops: a load balancer only notices when requests fail.
extension MachineDriver {
    /// Returns when nobody is led to the machine any more.
    func leave(_ endpoint: any LoadBalancerService, machine: String, state: ClusterState, context: StepContext) async throws {
        context.progress("leaving the API's endpoint")
        try await endpoint.leaveEndpoint(state.identity, machine: machine)
        let wait = TargetWait(endpoint)
        try await wait.untilDraining(machine, state: state, context: context)
        try await wait.untilGone(machine, state: state, context: context)
    }

    /// The endpoint that the machine has to leave while these services restart. Nil where that would spare nobody a failure: the API
    /// goes on, or does not run here, or no other machine could take the requests.
    func endpointToLeave(
        restarting services: [NodeService], on machine: String, facts: HostFacts, state: ClusterState
    ) async throws -> (any LoadBalancerService)? {
        // An API server talks to the etcd of its own machine alone.
        let serving: [NodeService] = [.etcd, .apiserver]
        guard let endpoint, services.contains(where: { serving.contains($0) }),
            serving.allSatisfy({ facts.services[$0] == "active" })
        else { return nil }
        let others = state.machines.controlPlane.filter { $0.name != machine && $0.providerID != nil }
        for other in others.map(\.name).sorted() {
            do {
                if try await endpoint.endpointRoutes(state.identity, to: other) { return endpoint }
            } catch let error as SlipwayError where error.code == .notFound {
                // Its cloud has lost it.
                continue
            }
        }
        return nil
    }

    /// Does `restart` while nobody is led to the machine, and returns when the endpoint routes to it again. After a kill in between, the
    /// next plan sees that the endpoint lacks the machine.
    func outside(
        _ endpoint: any LoadBalancerService, machine: String, state: ClusterState, context: StepContext, restart: () async throws -> Void
    ) async throws {
        do {
            try await leave(endpoint, machine: machine, state: state, context: context)
            // That may have taken minutes.
            try await ControlPlaneTurn(login: login, machine: machine, state: state).begin(context)
            try await restart()
            try await waitForReadiness(of: machine, state: state, context: context)
            try await serviceStart.join(endpoint, machine: machine, state: state, context: context)
        } catch {
            // The others may need it. If it is broken, the endpoint finds that out by itself.
            let joined: Void? = try? await endpoint.joinEndpoint(state.identity, machine: machine)
            guard joined == nil, var failure = error as? SlipwayError, failure.retry == .transient else { throw error }
            // Another try of the step may see no reason to leave, and so none to join. The next machine would then leave, too.
            failure.retry = .permanent
            failure.hint = "the machine may still be outside of the API's endpoint: run the same command again"
            throw failure
        }
    }

    /// An endpoint only sees the open port, and an API server refuses everybody until it has read the roles. One that does not get ready
    /// stops nothing: it may lack what the rest of the plan brings.
    private func waitForReadiness(of machine: String, state: ClusterState, context: StepContext) async throws {
        let host = try await login.endpoint(machine, state: state)
        let lines = ProgressOnChange(context.progress)
        _ = try await context.run.poll(every: .seconds(1), for: ServiceStart.patience, ridingOut: { lines.say($0.cause) }) {
            () async throws -> Bool? in
            let answer = try await login.hosts.run(APIReadiness.script, on: host, timeout: .seconds(30))
            if APIReadiness.health(from: answer.text, errors: answer.errorText).status == .ready { return true }
            lines.say("waiting until its API server is ready")
            return nil
        }
    }
}
