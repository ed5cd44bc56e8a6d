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

    /// Explains in one screen that the plan is out of date.
    /// - Parameters:
    ///   - changes: the changes of the stored spec and the cluster.
    ///   - steps: the steps that differ as a result.
    ///   - stored: the spec that is stored now.
    func staleness(_ changes: [String], steps: [String] = [], stored: Cluster) -> String {
        let subject = stored == self.stored ? "the cluster" : "the stored spec"
        var lines = Array(changes.prefix(5) + steps.prefix(4))
        let hidden = changes.count + steps.count - lines.count
        if hidden > 0 { lines.append("and \(TerminalText.counted(hidden, "more difference"))") }
        return "\(subject) has changed since the plan was created:\n" + lines.map { "  \($0)" }.joined(separator: "\n")
    }

    /// Describes the losses that the file's consents would allow in `current`, and didn't allow at the review. Nil if there are none.
    func unreviewedLosses(of current: Plan, seen: Observation) -> String? {
        // Without a consent, the run refuses a loss anyway.
        let granted = consents.granted
        guard !granted.isEmpty else { return nil }
        let reviewed = plan.withForecastSteps
        let losses = ConsentedLosses(of: current, seen: seen).added(since: ConsentedLosses(of: reviewed, seen: facts), under: granted)
        return losses.isEmpty ? nil : "the plan would cause losses that it didn't show: \(losses.joined(separator: "; "))"
    }
}
