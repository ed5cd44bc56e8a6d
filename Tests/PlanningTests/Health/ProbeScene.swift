import Bootstrap
import ClusterModel
import Foundation
import TestSupport

@testable import Planning

/// A cluster whose probes all pass, at the Unix time `now`. Its workers are `w1`, `w2` and so on, and its control plane is `cp`.
struct ProbeScene {
    static let now = 100_000

    var state = Fixtures.state([])
    var probes = Probes()
    var nodes: [NodeObservation] = []
    var pods: [PodObservation] = []

    init(workers: Int = 2) {
        probes.api = Probes.API()
        probes.api?.leaseAges = [.scheduler: 1, .controllerManager: 1]
        for (index, name) in (["cp"] + (1...workers).map { "w\($0)" }).enumerated() {
            var entry = Fixtures.machine(index == 0 ? .controlPlane : .worker)
            entry.definition.name = name
            entry.address = IPv4Address(rawValue: 0x0A00_0001 + UInt32(index))
            state.apply(.machineIntended(entry))
            nodes.append(NodeObservation(name: name, conditions: [.init(type: "Ready", status: "True")]))
            print(on: name)
        }
    }

    /// Sets the output of a machine's probe.
    mutating func print(_ output: String = "", on machine: String) {
        let time = Date(timeIntervalSince1970: Double(Self.now))
        probes.machines[machine] = Probes.Machine(MachineProbe.Result("time \(Self.now)\n\(output)"), sent: time, received: time)
    }

    /// Adds a ready pod in the namespace `shop`, named like `web-w1`.
    mutating func run(_ owner: String, on node: String, _ change: (inout PodObservation) -> Void = { _ in }) {
        var pod = PodObservation(
            namespace: "shop", name: "\(owner)-\(node)", uid: "\(owner)-\(node)", node: node, phase: "Running", isReady: true, podIP: nil,
            labels: ["app": owner], controller: .init(kind: "ReplicaSet", name: owner))
        pod.traits = .init()
        change(&pod)
        pods.append(pod)
    }

    var rules: ProbeRules { ProbeRules(state: state, probes: probes, nodes: nodes, pods: pods) }

    /// - Parameter observed: conditions with the problems that the observation alone shows.
    func report(_ observed: [ValidationReport.Condition] = []) -> ValidationReport {
        var observation = Observation(cloud: CloudObservation(), cluster: ClusterObservation(api: APIHealth(status: .ready), nodes: nodes))
        observation.cloud.network = state.network.map { CloudObservation.Network(record: $0, isUp: true, tags: [:]) }
        observation.cluster.workload = .init(pods: pods, budgets: [])
        let empty = ValidationReport(cluster: state.name, isHealthy: true, conditions: [.init(.nodes, "", [])])
        return rules.adding(to: empty.adding(observed)).grouped(state: state, observation: observation)
    }

    var causes: [String] { report().rootProblems.map { "\($0.address): \($0.cause)" } }
    var warnings: [String] { rules.warnings.map { "\($0.name): \($0.cause)" } }
}
