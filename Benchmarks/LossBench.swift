import ClusterModel
import Foundation
import Planning

/// Measures `rehearse --lose any` after the cluster has been read: every zone and every machine, with 30 pods on each worker.
enum LossBench {
    private static let podsPerWorker = 30
    private static let replicas = 6
    private static let zoneLabel = "topology.kubernetes.io/zone"

    static func run() throws {
        var previous: (workers: Int, seconds: Double)?
        for workers in [Size.few / 5, Size.rolled] {
            let cluster = try loaded(workers: workers)
            var forecast: LossForecast?
            let time = try shortest(of: 2) {
                let keeper = KeeperObservation(cluster.state, seen: cluster.observation, isRotating: false, recoveryDigest: digest(cluster))
                var analysis = LossAnalysis(cluster.state, seen: cluster.observation, keeper: keeper, presence: .running)
                _ = try analysis.applicationsAtRisk(losing: LossForecast.anyTarget)
                forecast = try analysis.forecast(losing: LossForecast.anyTarget)
            }
            guard let scenarios = forecast?.scenarios, scenarios.count == workers + 6 else { throw BenchmarkError("scenarios are missing") }
            let findings: Int = scenarios.reduce(0) { $0 + $1.findings.count }
            Row(
                what: "--lose any at \(workers) workers and \(workers * podsPerWorker) pods, \(findings) findings", value: seconds(time),
                peer: previous.map { "\($0.workers) workers \(seconds($0.seconds))" } ?? "", ratio: previous.map { time / $0.seconds },
                goal: "at most 5 s", isMet: time <= 5
            ).show()
            previous = (workers, time)
        }
        try forecastResize()
    }

    /// Measures the rehearsal of a roll of all workers, which uses the same model of the scheduler.
    private static func forecastResize() throws {
        var previous: (workers: Int, seconds: Double)?
        for workers in [Size.few / 5, Size.rolled] {
            var cluster = try loaded(workers: workers)
            // Six pods can't each have a zone, and the rehearsal of a hopeless roll ends early.
            cluster.observation.cluster.workload?.pods.removeAll { $0.traits?.rules?.antiAffinity.first?.topologyKey == zoneLabel }
            let resized = cluster.resized
            let plan = try Planner.roll(cluster.input(resized), .differing)
            var input = ForecastInput(plan, seen: cluster.observation, state: cluster.state, spec: resized.spec, consents: Consents())
            for name in input.unknownTypes {
                input.hardware[name] = Hardware(type: InstanceType(name: name, cpus: 8, memoryMiB: 32768), architecture: .amd64)
            }
            var outages = 0
            let time = shortest(of: 1) { outages = OutageForecast.result(for: input).outages.count }
            Row(
                what: "forecast of a resize at \(workers) workers, \(outages) outages", value: seconds(time),
                peer: previous.map { "\($0.workers) workers \(seconds($0.seconds))" } ?? "", ratio: previous.map { time / $0.seconds },
                goal: "at most 10 s", isMet: time <= 10
            ).show()
            previous = (workers, time)
        }
    }

    private static func digest(_ cluster: SettledCluster) -> String {
        cluster.observation.hosts.values.compactMap { $0.facts?.recoveryDigest }.first ?? ""
    }

    /// Returns a cluster whose workers are about 80% full, so that a machine's pods fit elsewhere and a zone's don't.
    private static func loaded(workers: Int) throws -> SettledCluster {
        var cluster = try SettledCluster(workers: workers)
        for (index, node) in cluster.observation.cluster.nodes.enumerated() {
            cluster.observation.cluster.nodes[index].labels["kubernetes.io/hostname"] = node.name
            cluster.observation.cluster.nodes[index].allocatable = ComputeResources(milliCPUs: 4000, memoryMiB: 16384)
            cluster.observation.cluster.nodes[index].podLimit = 110
        }
        let zones = Dictionary(grouping: cluster.observation.cluster.nodes) { $0.labels[zoneLabel] ?? "" }.mapValues { $0.map(\.name) }
        let machines = cluster.state.machines.values.filter { $0.definition.role == .worker }.map(\.definition).sorted {
            $0.ordinal < $1.ordinal
        }
        var workload = ClusterObservation.Workload(pods: [], budgets: [])
        var volumes: [BoundVolume] = []
        for number in 0..<workers * podsPerWorker {
            let machine = machines[number % machines.count]
            let pod = Self.pod(number, on: machine.name)
            workload.pods.append(pod)
            if pod.claims != nil {
                volumes.append(BoundVolume(namespace: pod.namespace, claim: pod.name, nodes: zones[machine.zone] ?? [], isOfMachine: false))
            }
            guard number.isMultiple(of: replicas) else { continue }
            let selector = LabelSelector(matchLabels: pod.labels)
            workload.budgets.append(DisruptionBudget(namespace: pod.namespace, name: pod.name, selector: selector, disruptionsAllowed: 1))
        }
        workload.boundVolumes = volumes
        cluster.observation.cluster.workload = workload
        return cluster
    }

    /// Of every ten applications, one has volumes, two have anti-affinity, and two have a topology spread constraint.
    private static func pod(_ number: Int, on node: String) -> PodObservation {
        let application = number / replicas
        let (name, namespace, isStateful) = ("app-\(application)", "team-\(application % 47)", application % 10 == 0)
        var pod = PodObservation(
            namespace: namespace, name: "\(name)-\(number)", uid: "\(number)", node: node, phase: "Running", isReady: true, podIP: nil,
            labels: ["app": name], controller: .init(kind: isStateful ? "StatefulSet" : "ReplicaSet", name: name),
            claims: isStateful ? ["\(name)-\(number)"] : nil)
        let selector = LabelSelector(matchLabels: pod.labels)
        let key = application.isMultiple(of: 2) ? zoneLabel : "kubernetes.io/hostname"
        let term = SchedulingRules.Term(topologyKey: key, selector: selector, namespaces: [namespace])
        var rules = SchedulingRules()
        if [1, 2].contains(application % 10) { rules.antiAffinity = [term] }
        if [3, 4].contains(application % 10) { rules.spread = [SchedulingRules.Spread(term, maxSkew: 1)] }
        pod.traits = .init(requests: ComputeResources(milliCPUs: 50 + application % 7 * 20, memoryMiB: 128 + application % 11 * 64))
        pod.traits?.rules = rules
        return pod
    }
}
