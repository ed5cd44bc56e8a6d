import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Tests whether a cluster works, on its machines and through its API. It changes nothing.
struct Prober: Sendable {
    let clients: ClusterClients
    let run: RunContext

    /// The script gives up on its tests after about ten seconds.
    private static let machineTimeout = Duration.seconds(30)

    /// Runs every test that adds information to the observation.
    /// - Parameter includesServices: whether to connect to the published Services too.
    func probe(_ state: ClusterState, observation: Observation, includesServices: Bool = false) async throws -> Probes {
        let state = state.refreshed(by: observation.cloud)
        let networked = observation.networkedMachines(of: state)
        let reached = state.machines.values.filter { observation.hosts[$0.name]?.facts != nil }
        let controlPlane = state.machines.controlPlane.map(\.name).sorted()
        guard let pods = observation.cluster.workload?.pods, observation.cluster.api.status == .ready else {
            let plan = ProbePlan.probes(
                for: reached, networked: [], spec: state.desired.spec, floatingAddress: state.floatingAddress, controlPlane: controlPlane)
            return try await probe(state, machines: { plan }, api: nil)
        }
        let api = APIProber(access: try await clients.api.access(state), run: run)
        var probes = try await withChildTasks { tasks in
            let policies = tasks.start { try await api.networkPolicies() }
            let services: @Sendable () async throws -> ServiceProbes = {
                try await ServiceProber(prober: self, api: api, state: state)
                    .results(policies: policies.value, seen: observation, networked: networked)
            }
            let plan = tasks.start {
                // If the policies can't be read, no pod is pinged.
                let protected = (try? await policies.value.namespaces) ?? Set(pods.map(\.namespace))
                return ProbePlan.probes(
                    for: reached, networked: networked, spec: state.desired.spec, pods: pods, protectedNamespaces: protected,
                    floatingAddress: state.floatingAddress, controlPlane: controlPlane)
            }
            var probes = try await probe(
                state, machines: { await plan.value },
                api: {
                    try await api.everything(
                        kubelets: networked.sorted(), nodes: observation.cluster.nodes, pods: pods,
                        includesRoles: state.desired.spec.lists(addon: AddonSpec.podIdentityWebhook),
                        errors: { try await errors(of: state, seen: observation) })
                }, services: includesServices ? services : nil)
            let tests = await plan.value
            let current = try await probes.nodesOfSilentPods(in: tests).concurrentMap(atOnce: 4) {
                ($0, try? await api.access.pods(onNode: $0))
            }
            probes.dropFailuresOfEndedPods(in: tests, current: Dictionary(uniqueKeysWithValues: current).compactMapValues(\.self))
            return probes
        }
        probes.apiURLFailure = try await RunContext.waiting { try await apiURLFailure(of: state, witnesses: networked) }
        return probes
    }

    /// Reads every API server that is ready, because each counts only the requests that it has served.
    private func errors(of state: ClusterState, seen: Observation) async throws -> APIErrors {
        let servers = state.machines.controlPlane.filter {
            seen.cluster.controlPlane[$0.name]?.status == .ready && seen.hosts[$0.name]?.facts != nil
        }
        let metrics = try await servers.concurrentMap { try await clients.metrics(APIErrors.metrics, of: $0, state: state) }
        return APIErrors(metrics: metrics.joined(separator: "\n"))
    }

    /// Runs the tests of one machine, with the control plane as its peers. Their number doesn't depend on the size of the cluster.
    /// - Parameters:
    ///   - excluded: control plane machines that are known to be broken.
    ///   - includesScheduling: whether to also test that pods can be created and scheduled.
    func probe(_ state: ClusterState, machine: String?, excluding excluded: Set<String>, includesScheduling: Bool) async throws -> Probes {
        let witnesses = state.machines.controlPlane.filter { $0.address != nil && $0.name != machine && !excluded.contains($0.name) }
        let machines = witnesses + [machine.flatMap { state.machines[$0] }].compactMap(\.self)
        let api = APIProber(access: try await clients.api.access(state), run: run)
        let networked = machine == nil ? [] : Set(machines.map(\.name))
        var plan = ProbePlan.probes(for: machines, networked: networked, spec: state.desired.spec)
        for witness in witnesses {
            var tests = plan[witness.name]?.asWitness
            if !includesScheduling { tests?.components = [] }
            plan[witness.name] = tests
        }
        return try await probe(
            state, machines: { [plan] in plan },
            api: { try await api.basics(kubelets: [machine].compactMap(\.self), includesScheduling: includesScheduling) })
    }

    private enum Outcome: Sendable {
        case machine(String, Probes.Machine)
        case api(Probes.API)
        case services(ServiceProbes)
        case failure(Address, String)
    }

    private func probe(
        _ state: ClusterState, machines: @Sendable () async -> [String: MachineProbe], api: (@Sendable () async throws -> Probes.API)?,
        services: (@Sendable () async throws -> ServiceProbes)? = nil
    ) async throws -> Probes {
        @Sendable func attempt(at address: Address, _ test: () async throws -> Outcome) async -> Outcome {
            do {
                return try await test()
            } catch {
                return .failure(address, SlipwayError(wrapping: error, doing: "checking").cause)
            }
        }
        return try await RunContext.waiting {
            await withTaskGroup(of: Outcome.self) { group in
                if let api { group.addTask { await attempt(at: Address(.cluster, state.name)) { .api(try await api()) } } }
                if let services { group.addTask { await attempt(at: Address(.network, state.name)) { .services(try await services()) } } }
                for (name, probe) in await machines() {
                    group.addTask {
                        await attempt(at: Address(.host, name)) { .machine(name, try await result(of: probe, on: name, state: state)) }
                    }
                }
                var probes = Probes()
                for await outcome in group {
                    switch outcome {
                    case .machine(let name, let machine): probes.machines[name] = machine
                    case .api(let api): probes.api = api
                    case .services(let services): probes.services = services
                    case .failure(let address, let cause): probes.failures[address] = cause
                    }
                }
                return probes
            }
        }
    }

    func result(of probe: MachineProbe, on machine: String, state: ClusterState) async throws -> Probes.Machine {
        let sent = run.now()
        let text = try await output(of: probe.script, on: machine, state: state)
        return Probes.Machine(probe.result(from: text), sent: sent, received: run.now())
    }

    func output(of script: HostScript, on machine: String, state: ClusterState) async throws -> String {
        let endpoint = try await clients.login.endpoint(machine, state: state)
        let answer = try await clients.infrastructure.hosts.run(script, on: endpoint, timeout: Self.machineTimeout)
        guard answer.exitStatus == 0 else {
            throw SlipwayError(.failed, doing: "checking", cause: "the script ended with status \(answer.exitStatus): \(answer.errorText)")
        }
        return answer.text
    }
}
