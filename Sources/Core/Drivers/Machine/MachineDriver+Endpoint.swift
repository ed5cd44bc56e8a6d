import Bootstrap
import ClusterModel

/// Removes a control plane node from the API endpoint before its API server stops. Otherwise the load balancer only notices when requests
/// fail.
extension MachineDriver {
    /// Returns the load balancer in front of the cluster's API, or nil if the API has a shared or a floating address.
    func endpoint(of state: ClusterState) -> (any LoadBalancerService)? {
        sharesAPIAddress || state.desired.spec.cloud.settings.usesFloatingAddressService ? nil : cloud?.loadBalancerService
    }

    /// Deregisters the machine and waits until no traffic is routed to it.
    func leave(_ endpoint: any LoadBalancerService, machine: String, state: ClusterState, context: StepContext) async throws {
        context.progress("leaving the API's endpoint")
        try await endpoint.leaveEndpoint(state.identity, machine: machine)
        let wait = TargetWait(endpoint)
        try await wait.untilDraining(machine, state: state, context: context)
        try await wait.untilDeregistered(machine, state: state, context: context)
    }

    /// Returns the endpoint that the machine must leave while these services restart. Returns nil if leaving wouldn't prevent failed
    /// requests: the API is unaffected or isn't running here, or no other machine could take over.
    func endpointToLeave(
        restarting services: [NodeService], on machine: String, facts: HostFacts, state: ClusterState
    ) async throws -> (any LoadBalancerService)? {
        // An API server only uses the etcd member on its own machine.
        let serving: [NodeService] = [.etcd, .apiserver]
        guard let endpoint = endpoint(of: state), services.contains(where: { serving.contains($0) }),
            serving.allSatisfy({ facts.services[$0] == .active })
        else { return nil }
        let others = state.machines.controlPlane.filter { $0.name != machine && $0.providerID != nil }
        for other in others.map(\.name).sorted() {
            do {
                if try await endpoint.endpointRoutes(state.identity, to: other) { return endpoint }
            } catch let error as SlipwayError where error.code == .notFound {
                // The cloud no longer has this machine.
                continue
            }
        }
        return nil
    }

    /// Runs `restart` with the machine deregistered, then waits until the endpoint routes to it again. After a crash in between, the next
    /// plan sees that the machine is missing from the endpoint.
    func outside(
        _ endpoint: any LoadBalancerService, machine: String, state: ClusterState, context: StepContext, restart: () async throws -> Void
    ) async throws {
        do {
            try await leave(endpoint, machine: machine, state: state, context: context)
            // Check again, because deregistering can take minutes.
            try await controlPlaneGate(for: machine, state: state).begin(context)
            try await restart()
            // A timeout is not an error, because the rest of the plan may fix the cause.
            _ = try await waitForReadiness(of: machine, state: state, context: context)
            try await serviceStart.join(endpoint, machine: machine, state: state, context: context)
        } catch {
            // Rejoin, because the endpoint may need this machine. Its health checks will notice if the machine is broken.
            let joined: Void? = try? await endpoint.joinEndpoint(state.identity, machine: machine)
            guard joined == nil, var failure = error as? SlipwayError, failure.retry == .transient else { throw error }
            // A retry might see no reason to leave, and so never rejoin. The next machine would then leave as well.
            failure.retry = .permanent
            failure.hint = "the machine may still be outside of the API's endpoint: run the same command again"
            throw failure
        }
    }

    /// Waits until the API server is ready. The endpoint only checks the port, but an API server rejects all requests until it has loaded
    /// the roles. Returns false after a timeout.
    func waitForReadiness(of machine: String, state: ClusterState, context: StepContext) async throws -> Bool {
        let host = try await login.endpoint(machine, state: state)
        return try await context.pollUntilDone(every: .seconds(1), for: ServiceStart.timeout) {
            let answer = try await login.hosts.run(APIReadiness.script, on: host, timeout: .seconds(30))
            let isReady = APIReadiness.health(from: answer.text, errors: answer.errorText).status == .ready
            return isReady ? nil : "waiting until its API server is ready"
        }
    }
}
