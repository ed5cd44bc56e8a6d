import ClusterModel
import Planning

/// The reasons not to apply a saved plan.
extension PlanFile {
    /// The command that plans the same change again.
    var planCommand: ShellCommand {
        let words = (options ?? []) + (plan.limits == nil ? [] : ["--reconcile"])
        return "plan cluster \(plan.cluster.name) \(words: words) --out FILE"
    }

    func refusal(_ cause: String) -> SlipwayError {
        SlipwayError(
            .refused, at: Address(.cluster, plan.cluster.name), doing: "applying the plan", cause: cause,
            hint: "create a new plan: \(slipway: planCommand)")
    }

    /// - Parameter location: the URL of a store that has another cluster under the plan's name.
    func refusal(ofAnotherClusterIn location: String) -> SlipwayError {
        guard let store, store != location else { return refusal(replacement) }
        var error = refusal("the plan was created in the store \(store), and \(location) has a different cluster of that name")
        error.hint = "run the same command with \(command: "--state \(store)")"
        return error
    }

    /// Explains why the plan's own store has another cluster under its name.
    private var replacement: String {
        facts.cloud.network == nil && facts.cloud.machines.isEmpty
            ? "the plan is out of date: a later plan or create has replaced the new cluster that it describes"
            : "the plan was created for another cluster of that name, which this store doesn't have"
    }

    /// Explains that the plan is out of date.
    /// - Parameters:
    ///   - stored: the spec that is stored now.
    ///   - serial: the state's serial now.
    func staleness(_ differences: [String], stored: Cluster, serial: Int) -> String {
        let subject = stored == self.stored ? "the cluster" : "the stored spec"
        return "\(subject) has changed since the plan was created (serial \(self.serial), now \(serial)):\n"
            + differences.map { "  \($0)" }.joined(separator: "\n")
    }

    /// Describes the losses that the file's consents would allow in `current`, and didn't allow at the review. Nil if there are none.
    func unreviewedLosses(of current: Plan, seen: Observation) -> String? {
        // Without a consent, the run refuses a loss anyway.
        guard let consents = drain?.consents, !consents.isEmpty else { return nil }
        let losses = ConsentedLosses(of: current, seen: seen).added(since: ConsentedLosses(of: plan, seen: facts), under: consents)
        return losses.isEmpty ? nil : "the plan would cause losses that it didn't show: \(losses.joined(separator: "; "))"
    }
}
