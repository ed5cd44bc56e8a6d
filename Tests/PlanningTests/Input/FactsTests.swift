import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// Checks that a plan's facts are exactly what the planner reads: no other field of an observation affects a plan, and each kind of fact
/// affects some plan.
@Suite struct FactsTests {
    // MARK: Scenarios

    /// Returns clusters that need different plans, each with every field of its observation set.
    private static func scenarios() throws -> [(name: String, model: ModelCluster)] {
        var settled = ModelCluster(Fixtures.cluster(workers: 2))
        try settled.converge()
        var many = Fixtures.cluster(workers: 2)
        many.spec.controlPlane = ControlPlaneSpec(count: 3, zones: ["local-a"], instanceType: "local.small")
        var controlPlane = ModelCluster(many)
        try controlPlane.converge()
        controlPlane.updateMemberLists()
        var scenarios: [(String, ModelCluster)] = [("settled", settled), ("three control plane nodes", controlPlane)]
        func add(_ name: String, _ base: ModelCluster, _ change: (inout ModelCluster) -> Void) {
            var model = base
            change(&model)
            scenarios.append((name, model))
        }
        add("unreachable", settled) { $0.observation.hosts["demo-nodes-a-1"] = .unreachable(reason: "no answer") }
        add("scaled down", settled) { $0.desired.spec.pools[0].count = 1 }
        add("scaled up", settled) { $0.desired.spec.pools[0].count = 3 }
        add("learner", controlPlane) { model in
            model.change("demo-control-plane-a-3") { $0.etcd?.members[2].isLearner = true }
            model.change("demo-control-plane-a-1") { $0.etcd?.members[2].isLearner = true }
        }
        add("cordoned by a roll", settled) { model in
            model.node("demo-nodes-a-1") { node in
                node.annotations[DesiredNode.cordonAnnotation] = "run"
                node.unschedulable = true
            }
        }
        add("about to be removed", settled) { $0.node("demo-nodes-a-1") { $0.taints = [DesiredNode.leavingTaint] } }
        add("stale label", settled) { model in
            model.node("demo-nodes-a-1") { node in
                node.annotations[DesiredNode.labelsAnnotation] = "old,slipway.dev/pool"
                node.labels["old"] = "1"
            }
        }
        add("stale taint", settled) { model in
            model.node("demo-nodes-a-1") { node in
                node.annotations[DesiredNode.taintsAnnotation] = Taint(key: "old", effect: .noSchedule).description
                node.taints = [Taint(key: "old", effect: .noSchedule)]
            }
        }
        return scenarios.map { ($0.0, filled($0.1)) }
    }

    /// Returns a copy with every field of the observation set.
    private static func filled(_ model: ModelCluster) -> ModelCluster {
        var model = model
        model.observation.cloud.network?.tags[Tag.store] = "file:///srv"
        model.observation.cloud.network?.tags[Tag.highWaterPrefix + "nodes"] = "2"
        for index in model.observation.cloud.machines.indices { model.observation.cloud.machines[index].tags = [Tag.hostKey: "SHA256:x"] }
        let expiry = Int(model.now.timeIntervalSince1970) + 365 * 86_400
        for name in model.observation.hosts.keys where model.observation.hosts[name]?.facts != nil {
            model.change(name) { facts in
                facts.bootID = "boot-1"
                facts.certificatesUntil = expiry
                facts.etcd?.errors = ["noisy"]
                if facts.etcd != nil { facts.etcd?.members[0].peerURLs = ["https://10.0.0.1:2380"] }
            }
        }
        model.observation.cluster.api.details = ["fine"]
        model.observation.cluster.controlPlane = ["demo-control-plane-a-1": APIHealth(status: .ready, details: ["fine"])]
        for index in model.observation.cluster.nodes.indices {
            model.observation.cluster.nodes[index].labels["kubernetes.io/os"] = "linux"
            model.observation.cluster.nodes[index].annotations["other"] = "x"
            model.observation.cluster.nodes[index].taints.append(Taint(key: "node.kubernetes.io/other", effect: .preferNoSchedule))
            model.observation.cluster.nodes[index].conditions += [.init(type: "MemoryPressure", status: "False", reason: "r", message: "m")]
            model.observation.cluster.nodes[index].kubeletVersion = "v1.20.2"
            model.observation.cluster.nodes[index].addresses = ["100.96.8.11"]
            model.observation.cluster.nodes[index].resourceVersion = "7"
        }
        return model
    }

    /// Returns the update plan and the roll plan as JSON, or the errors that prevent them.
    private static func outcome(_ model: ModelCluster, _ observation: Observation) throws -> [String] {
        var model = model
        model.observation = observation
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        return [{ try Planner.converge(model.input, intent: .update) }, { try Planner.roll(model.input, .all) }].map { plan in
            do { return String(decoding: try encoder.encode(plan()), as: UTF8.self) } catch { return "\(error)" }
        }
    }

    private static func facts(_ model: ModelCluster, _ observation: Observation) -> Observation {
        PlanningInput.facts(of: observation, state: model.state, content: ModelCluster.content)
    }

    // MARK: Fields that aren't facts

    @Test func fieldsOutsideTheFactsAffectNoPlan() throws {
        for (name, model) in try Self.scenarios() {
            let before = try Self.outcome(model, model.observation)
            let facts = Self.facts(model, model.observation)
            let tree = try JSON.tree(model.observation)
            var trapped = tree
            var traps: Set<String> = []
            for path in JSON.leaves(tree) {
                // Collect the changes that leave the facts unchanged on their own, then apply them all at once.
                guard let value = JSON.value(tree, path), let trap = Self.trap(value),
                    let one = try? JSON.decode(JSON.set(tree, path, trap), changedAt: path, from: model.observation),
                    Self.facts(model, one) == facts
                else { continue }
                trapped = JSON.set(trapped, path, trap)
                traps.insert(Self.kind(path))
            }
            let observation = try JSON.decode(trapped)
            #expect(observation != model.observation)
            #expect(Self.facts(model, observation) == facts, "\(name)")
            let after = try Self.outcome(model, observation)
            #expect(after == before, "\(name)")
            for text in after { #expect(!text.contains("TRAP"), "\(name)") }
            // List the expected fields, so that the facts can't be widened unnoticed.
            #expect(
                traps.isSuperset(
                    of: [
                        "cloud.machines.providerID", "cloud.machines.zone", "cloud.machines.instanceType", "hosts.bootID",
                        "cluster.api.details",
                        "cluster.nodes.kubeletVersion", "cluster.nodes.addresses", "cluster.nodes.resourceVersion",
                        "cluster.nodes.conditions.reason",
                    ].filter { !(name == "unreachable" && $0.hasPrefix("hosts")) }), "\(name): \(traps.sorted())")
        }
    }

    private static func trap(_ value: JSONValue) -> JSONValue? {
        switch value {
        case .string: .string("TRAP")
        case .int(let number): .int(number &+ 1)
        case .bool(let flag): .bool(!flag)
        default: nil
        }
    }

    // MARK: Facts

    @Test func everyKindOfFactChangesSomePlan() throws {
        let candidates: [JSONValue?] = [
            nil, .bool(true), .bool(false), .int(0), .string("stopped"), .string("unknown"), .string("running"), .string("notReady"),
            .string("False"), .string("inactive"), .string("9"), .string("1.21.0"), .string("10.9.9.0/24"), .string("10.9.9.9"),
            .string("TRAP"),
        ]
        var counting: Set<String> = []
        var idle: Set<String> = []
        for (_, model) in try Self.scenarios() {
            let before = try Self.outcome(model, model.observation)
            let facts = Self.facts(model, model.observation)
            let tree = try JSON.tree(model.observation)
            // Checking the first few machines with the same kind of fact is enough.
            var tries: [String: Int] = [:]
            for path in JSON.leaves(tree) where !counting.contains(Self.kind(path)) && tries[Self.kind(path), default: 0] < 3 {
                tries[Self.kind(path), default: 0] += 1
                for candidate in candidates {
                    guard candidate != JSON.value(tree, path),
                        let changed = try? JSON.decode(JSON.set(tree, path, candidate), changedAt: path, from: model.observation),
                        Self.facts(model, changed) != facts
                    else { continue }
                    guard try Self.outcome(model, changed) == before else {
                        counting.insert(Self.kind(path))
                        break
                    }
                    idle.insert(Self.kind(path))
                }
            }
        }
        #expect(idle.subtracting(counting) == [], "these facts affect no plan")
        #expect(counting.count > 20, "\(counting.sorted())")
    }

    /// Returns the path without indices and names.
    private static func kind(_ path: [String]) -> String {
        path.filter { Int($0) == nil && !$0.hasPrefix("demo-") && $0 != "_0" && $0 != "reached" }
            .map { $0.contains("/") && !$0.hasPrefix("slipway.dev") ? "*" : $0 }.joined(separator: ".")
    }
}

/// An observation as a tree whose leaves can be changed one by one.
private enum JSON {
    static func tree(_ observation: Observation) throws -> JSONValue {
        try JSONDecoder().decode(JSONValue.self, from: JSONEncoder().encode(observation))
    }

    static func decode(_ tree: JSONValue) throws -> Observation {
        try JSONDecoder().decode(Observation.self, from: JSONEncoder().encode(tree))
    }

    /// Decodes a tree that differs from `original` in one leaf. Only the part with that leaf is decoded, which is several times faster.
    static func decode(_ tree: JSONValue, changedAt path: [String], from original: Observation) throws -> Observation {
        func part<Part: Decodable>(_ type: Part.Type, depth: Int) throws -> Part {
            try JSONDecoder().decode(type, from: JSONEncoder().encode(value(tree, Array(path.prefix(depth))) ?? JSONValue.null))
        }
        var observation = original
        switch path[0] {
        case "cloud": observation.cloud = try part(CloudObservation.self, depth: 1)
        case "hosts": observation.hosts[path[1]] = try part(HostObservation.self, depth: 2)
        case "cluster": observation.cluster = try part(ClusterObservation.self, depth: 1)
        default: observation = try decode(tree)
        }
        return observation
    }

    static func leaves(_ value: JSONValue) -> [[String]] {
        switch value {
        case .object(let members): members.sorted { $0.key < $1.key }.flatMap { key, member in leaves(member).map { [key] + $0 } }
        case .array(let elements): elements.enumerated().flatMap { index, element in leaves(element).map { ["\(index)"] + $0 } }
        default: [[]]
        }
    }

    static func value(_ value: JSONValue, _ path: [String]) -> JSONValue? {
        guard let first = path.first else { return value }
        let rest = Array(path.dropFirst())
        if case .array(let elements) = value { return Int(first).flatMap { JSON.value(elements[$0], rest) } }
        return value[first].flatMap { JSON.value($0, rest) }
    }

    /// Replaces the leaf at `path`, or removes it if `leaf` is nil.
    static func set(_ value: JSONValue, _ path: [String], _ leaf: JSONValue?) -> JSONValue {
        guard let first = path.first else { return leaf ?? .null }
        let rest = Array(path.dropFirst())
        switch value {
        case .array(var elements):
            guard let index = Int(first) else { return value }
            if rest.isEmpty, leaf == nil { elements.remove(at: index) } else { elements[index] = set(elements[index], rest, leaf) }
            return .array(elements)
        case .object(var members):
            if rest.isEmpty { members[first] = leaf } else { members[first] = members[first].map { set($0, rest, leaf) } }
            return .object(members)
        default: return value
        }
    }
}
