public import ClusterModel
import Crypto
public import Foundation
public import Planning
import SpecFormat

/// A plan as a file, to be looked at by others and applied later: what is to be done, towards which spec, and from where it
/// was planned. Holds no secret.
public struct PlanFile: Codable, Sendable, Equatable {
    public static let currentFormatVersion = 1

    public var apiVersion = Cluster.apiVersion
    public var kind = "PlanFile"
    public var formatVersion = PlanFile.currentFormatVersion
    /// Of the state that it was planned from.
    public var lineage: String
    public var serial: Int
    /// SHA-256 over the spec that it leads to.
    public var specDigest: String
    /// SHA-256 over what the planner looked at of what was observed: exactly that, but for pods and their budgets.
    public var observed: String
    /// What that was. Pods and budgets in it are advice: looked at again when it is applied.
    public var facts: Observation
    /// The spec that was stored then.
    public var stored: Cluster
    /// The spec that it leads to; stored by apply.
    public var desired: Cluster
    public var plan: Plan
    /// What was decided about its drains; nil when nothing was.
    public var drain: DrainOverrides?

    /// - Parameter facts: as the planner saw them.
    init(state: ClusterState, desired: Cluster, facts: Observation, plan: Plan, drain: DrainOverrides) throws {
        lineage = state.lineage
        serial = state.serial
        specDigest = try PlanFile.digest(desired)
        observed = try PlanFile.digest(facts.withoutAdvice)
        self.facts = facts
        stored = state.desired
        self.desired = desired
        self.plan = plan
        self.drain = drain == DrainOverrides() ? nil : drain
    }

    /// JSON with sorted keys.
    public func encoded() throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return try encoder.encode(self) + Data("\n".utf8)
    }

    /// - Throws: `.usage` for anything that is no plan file, or was changed by hand.
    public static func decode(_ data: Data, from path: String) throws -> PlanFile {
        func refuse(_ cause: String) -> SlipwayError {
            SlipwayError(
                .usage, doing: "reading the plan \(path)", cause: cause,
                hint: "create one with: slipway plan cluster NAME --out FILE")
        }
        struct Head: Decodable {
            var kind: String
            var formatVersion: Int
        }
        guard let head = try? JSONDecoder().decode(Head.self, from: data), head.kind == "PlanFile" else {
            throw refuse("the file is not a plan file")
        }
        guard head.formatVersion == currentFormatVersion else {
            throw refuse("its format is version \(head.formatVersion), and this Slipway reads version \(currentFormatVersion)")
        }
        guard let file = try? JSONDecoder().decode(PlanFile.self, from: data) else { throw refuse("the file is damaged") }
        guard file.specDigest == (try digest(file.desired)) else { throw refuse("its spec is not the one that it was created for") }
        guard file.observed == (try digest(file.facts.withoutAdvice)) else { throw refuse("what it was planned from was changed in it") }
        return file
    }

    /// Tells it from all other plans.
    var digest: String { get throws { try Self.digest(self) } }

    static func digest(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return SHA256.hash(data: try encoder.encode(value)).hexadecimal
    }

    /// Whether a plan made now only continues with this one, which was begun.
    func isContinued(by now: PlanFile) -> Bool {
        let steps = Dictionary(plan.steps.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        let things = Set(plan.steps.map(\.machineName))
        return [stored, desired].contains(now.stored)
            && now.plan.steps.allSatisfy { step in
                guard let planned = steps[step.id] else { return step.onlyBringsUp && things.contains(step.machineName) }
                return (step.deletes ?? []).allSatisfy { planned.deletes?.contains($0) == true }
            }
    }

    /// What is not as it was when the plan was made, in lines. Empty when it can be applied as it stands.
    /// - Parameter now: planned now, with the advice of then.
    func differences(from now: PlanFile) throws -> [String] {
        var lines = SpecDiff.differences(old: stored, new: now.stored).map { "the stored spec: \($0)" }
        lines += try FactDiff.differences(old: facts.withoutAdvice, new: now.facts.withoutAdvice)
        let before = Dictionary(plan.steps.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        let after = Dictionary(now.plan.steps.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        for step in plan.steps where after[step.id] == nil { lines.append("no longer to be done: \(step.id) (\(step.reason))") }
        for step in now.plan.steps {
            guard let old = before[step.id] else {
                lines.append("to be done now: \(step.id) (\(step.reason))")
                continue
            }
            guard old != step else { continue }
            lines.append(
                "changed: \(step.id): " + (old.reason == step.reason ? "its order or content" : "\(old.reason), now \(step.reason)"))
        }
        if lines.isEmpty, plan.steps != now.plan.steps || plan.tokens != now.plan.tokens { lines.append("the order of the steps") }
        return lines
    }
}

extension Step {
    /// Whether it takes a thing nearer to where a plan that makes or changes it leads. How that is divided into steps depends on how far
    /// the thing is.
    fileprivate var onlyBringsUp: Bool {
        [
            .connect, .stageBinaries, .installBinaries, .installContent, .keepRecoveryKit, .startEtcd, .startServices, .waitForAPI,
            .applyManifests,
            .admitNode,
            .setRoute, .markEtcd, .startMachine, .validateNode,
        ].contains(action.name)
    }
}

extension Observation {
    /// Without pods and budgets, which come and go while a plan waits.
    var withoutAdvice: Observation {
        var copy = self
        copy.cluster.workload = nil
        return copy
    }
}
