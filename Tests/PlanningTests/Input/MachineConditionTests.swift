import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// The golden file answers every question for every kind of machine, so that a change to one question shows exactly whom it affects.
@Suite struct MachineConditionTests {
    struct Case {
        var title: String
        var entry: MachineEntry
        var record: MachineRecord?
        var host: HostObservation?
        var node: NodeObservation?
    }

    private static func reached(inactive: NodeService? = nil) -> HostObservation {
        var services: [NodeService: ServiceState] = [.kubelet: .active, .etcd: .active, .apiserver: .active]
        if let inactive { services[inactive] = .inactive }
        return .reached(HostFacts(specDigest: nil, services: services, hasEtcdData: true))
    }

    private static func node(isReady: Bool, isAdmitted: Bool) -> NodeObservation {
        NodeObservation(
            name: "m", taints: isAdmitted ? [] : [DesiredNode.startupTaint],
            conditions: [.init(type: "Ready", status: isReady ? "True" : "False")])
    }

    static var cases: [Case] {
        let refused = HostObservation.unreachable(reason: "refused")
        let machines: [(title: String, status: MachineRecord.Status?, host: HostObservation?)] = [
            ("unlisted", nil, nil), ("terminated", .terminated, nil), ("stopped", .stopped, nil), ("unknown", .unknown, nil),
            ("unchecked", .running, nil), ("no login", .running, refused), ("silent", .running, refused), ("login", .running, reached()),
            ("no kubelet", .running, reached(inactive: .kubelet)), ("no etcd", .running, reached(inactive: .etcd)),
        ]
        let nodes: [(title: String, node: NodeObservation?)] = [
            ("no node", nil), ("registered", node(isReady: false, isAdmitted: false)), ("joining", node(isReady: true, isAdmitted: false)),
            ("ready", node(isReady: true, isAdmitted: true)), ("not ready", node(isReady: false, isAdmitted: true)),
        ]
        var all: [Case] = []
        for role in [MachineRole.worker, .controlPlane] {
            for history in ["intended", "new", "served"] {
                var entry = Fixtures.machine(role)
                if history == "intended" { entry.providerID = nil }
                entry.isNew = history == "served" ? nil : true
                for machine in machines {
                    var record = machine.status.map {
                        MachineRecord(
                            name: "m", providerID: "m", zone: "a", role: role, instanceType: "t", address: Fixtures.address("10.0.0.1"),
                            status: $0, tags: [:])
                    }
                    if machine.title == "silent" { record?.isSilent = true }
                    for node in nodes {
                        let title = [role.rawValue, history, machine.title, node.title].joined(separator: ", ")
                        all.append(Case(title: title, entry: entry, record: record, host: machine.host, node: node.node))
                    }
                }
            }
        }
        return all
    }

    @Test func answersMatchTheGoldenFile() throws {
        let lines = Self.cases.map { item -> String in
            let machine = MachineCondition(item.entry, record: item.record, host: item.host, node: item.node)
            let answers: KeyValuePairs<String, Bool> = [
                "runsPods": machine.runsPods, "isKubeletKnownDown": machine.isKubeletKnownDown, "isLost": machine.isLost,
                "isBroken": machine.isBroken, "isSilentHost": machine.isSilentHost, "canBeDrained": machine.canBeDrained,
                "mustBeStoppedFirst": machine.mustBeStoppedFirst, "stopsThroughCloud": machine.stopsThroughCloud,
                "isRemovedFirst": machine.isRemovedFirst, "isDeadMember": machine.isDeadMember && item.entry.role == .controlPlane,
            ]
            let names: [String] = answers.filter { $0.value }.map { $0.key }
            return "\(item.title): \(KeeperObservation.Condition(machine).rawValue); \(names.joined(separator: " "))\n"
        }
        let text = lines.joined()
        #expect(text == (try GoldenFolder(beside: #filePath).wanted(for: text, in: "machine-conditions.txt")))
    }
}
