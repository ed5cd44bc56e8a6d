public import ClusterModel
import Crypto
public import Foundation
public import Planning
import SpecFormat

/// A saved plan that can be reviewed and applied later: the steps, the desired spec, and the state it was based on. It has nothing from
/// the encrypted secrets, but it does have the spec's scripts and ordinary files.
public struct PlanFile: Codable, Sendable, Equatable {
    /// The format of a plan with limits. Version 2 had no limits on new machines and restarts, and its releases refuse this one instead
    /// of ignoring those. Other plans are still version 1.
    public static let currentFormatVersion = 3

    public var apiVersion = Cluster.apiVersion
    public var kind = "PlanFile"
    public var formatVersion: Int
    /// The lineage of the state that the plan was based on.
    public var lineage: String
    public var serial: Int
    /// The SHA-256 of the desired spec.
    public var specDigest: String
    /// The SHA-256 of the observation that the planner used, excluding pods and their budgets.
    public var observed: String
    /// The observation itself. Its pods and budgets are advisory, and are read again when the plan is applied.
    public var facts: Observation
    /// The spec that was stored when the plan was created.
    public var stored: Cluster
    /// The desired spec, which `apply` stores.
    public var desired: Cluster
    /// The content of new secret files, encrypted with the store's key.
    public var secretFiles: String?
    public var plan: Plan
    /// The consents, under the name that the file has for them. Nil if none were given.
    public var drain: Consents?
    /// The SHA-256 of the plan's limits, or nil if it has none.
    public var limitsDigest: String?
    /// True if a new release may be installed while clients use APIs that it has removed.
    public var breaksClients: Bool?
    /// The options of `slipway plan` that named the change, such as `-f`. Hints repeat them.
    public var options: [String]?
    /// The URL of the store that the plan was created in.
    public var store: String?
    /// True if drains may do more for a single pod than evict it. The plans of earlier releases lack this key.
    var preparesSinglePods: Bool?
    /// The flags without which `apply` would refuse the plan. Only known when it is created.
    @Transient public var missingConsents: [Plan.Consent]?

    /// The consents that the plan is applied with.
    var consents: Consents {
        var consents = drain ?? Consents()
        consents.onlyEvicts = preparesSinglePods != true
        return consents
    }

    /// - Parameter facts: the observation that the planner used.
    init(state: ClusterState, desired: Cluster, facts: Observation, plan: Plan, consents: Consents) throws {
        formatVersion = plan.limits == nil ? 1 : PlanFile.currentFormatVersion
        limitsDigest = try plan.limits.map { try PlanFile.digest($0) }
        lineage = state.lineage
        serial = state.serial
        specDigest = try PlanFile.digest(desired)
        observed = try PlanFile.digest(facts.withoutWorkload)
        self.facts = facts
        stored = state.desired
        self.desired = desired
        self.plan = plan
        drain = consents == Consents() ? nil : consents
        preparesSinglePods = true
    }

    /// Returns the file as JSON with sorted keys.
    public func encoded() throws -> Data {
        try JSONEncoder.stable(.prettyPrinted).encode(self) + Data("\n".utf8)
    }

    /// - Throws: `.usage` if the data is not a plan file or was edited by hand.
    public static func decode(_ data: Data, from path: String) throws -> PlanFile {
        func refuse(_ cause: String) -> SlipwayError {
            SlipwayError(
                .usage, doing: "reading the plan \(path)", cause: cause,
                hint: "create one with: \(slipway: "plan cluster NAME --out FILE")")
        }
        struct Head: Decodable {
            var kind: String
            var formatVersion: Int
        }
        guard let head = try? JSONDecoder().decode(Head.self, from: data), head.kind == "PlanFile" else {
            var error = refuse("the file is not a plan file")
            error.hint = error.hint.map { "\($0); if it is a spec: \(slipway: "apply -f \(path)")" }
            throw error
        }
        guard (1...currentFormatVersion).contains(head.formatVersion) else {
            throw refuse("its format is version \(head.formatVersion), and this Slipway reads up to version \(currentFormatVersion)")
        }
        guard let file = try? JSONDecoder().decode(PlanFile.self, from: data), (file.formatVersion == 1) == (file.plan.limits == nil) else {
            throw refuse("the file is damaged")
        }
        guard file.limitsDigest == (try file.plan.limits.map { try digest($0) }) else { throw refuse("its limits were modified") }
        guard file.specDigest == (try digest(file.desired)) else { throw refuse("its spec is not the one that it was created for") }
        guard file.observed == (try digest(file.facts.withoutWorkload)) else { throw refuse("the observation saved in it was modified") }
        return file
    }

    /// A digest that identifies this plan file.
    var digest: String { get throws { try Self.digest(self) } }

    static func digest(_ value: some Encodable) throws -> String {
        SHA256.hash(data: try JSONEncoder.stable().encode(value)).hexadecimal
    }

    /// Returns whether `now` contains only the remaining work of this partly applied plan.
    func isContinued(by now: Planned) -> Bool {
        let steps = plan.steps.keyed(by: \.id)
        let things = Set(plan.steps.map(\.machineName))
        return [stored, desired].contains(now.state.desired)
            && now.plan.steps.allSatisfy { step in
                guard let planned = steps[step.id] else {
                    // A plan that was created without the API can't list the stale nodes that its run deletes.
                    if step.action.name == .deleteNode, plan.isDeferred(by: .apiDown) { return true }
                    return step.onlyBringsUp && things.contains(step.machineName)
                }
                return (step.deletes ?? []).allSatisfy { planned.deletes?.contains($0) == true }
                    && (step.losses ?? []).allSatisfy { planned.losses?.contains($0) == true }
            }
    }

    /// Returns one line for each change of the stored spec or the cluster since the plan was created.
    func changes(stored now: Cluster, facts seen: Observation) throws -> [String] {
        try SpecDiff.differences(old: stored, new: now).map { "the stored spec: \($0)" }
            + FactDiff.differences(old: facts.withoutWorkload, new: seen.withoutWorkload)
    }

    /// Returns one line for each step that differs.
    /// - Parameter now: a fresh plan, created with this plan's pods and budgets.
    func stepChanges(in now: Planned) -> [String] {
        var lines: [String] = []
        let steps = plan.steps.map(\.withoutRandomParts)
        let newSteps = now.plan.steps.map(\.withoutRandomParts)
        let before = steps.keyed(by: \.id)
        let after = newSteps.keyed(by: \.id)
        for step in plan.steps where after[step.id] == nil { lines.append("no longer to be done: \(step.id) (\(step.reason))") }
        for step in newSteps {
            guard let old = before[step.id] else {
                lines.append("to be done now: \(step.id) (\(step.reason))")
                continue
            }
            guard old != step else { continue }
            lines.append(
                "changed: \(step.id): " + (old.reason == step.reason ? "its order or content" : "\(old.reason), now \(step.reason)"))
        }
        if lines.isEmpty, steps != newSteps || plan.tokens != now.plan.tokens { lines.append("the order of the steps") }
        return lines
    }
}

extension Step {
    /// A chart may give objects other names each time that Helm renders it.
    fileprivate var withoutRandomParts: Step {
        var step = self
        if action.name == .applyRelease { step.objects?.removeAll { $0.losesData != true } }
        return step
    }

    /// Whether the step only brings up a resource that a plan creates or changes. Which of these steps are needed depends on how far the
    /// resource has progressed.
    fileprivate var onlyBringsUp: Bool {
        [
            .connect, .stageBinaries, .installBinaries, .installContent, .storeRecoveryBundle, .startEtcd, .startServices, .waitForAPI,
            .applyManifests,
            .admitNode,
            .setRoute, .markEtcd, .startMachine, .validateNode, .uncordonNode,
        ].contains(action.name)
    }
}

extension Observation {
    /// The observation without pods and budgets, which keep changing while a plan awaits review.
    var withoutWorkload: Observation {
        var copy = self
        copy.cluster.workload = nil
        return copy
    }
}
