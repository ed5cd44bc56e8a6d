import ClusterModel
import Engine
import Operations
import Planning

/// Shows a plan before it is applied, and reports the result afterwards.
struct Preview: Sendable {
    let console: Console
    var output: OutputFormat
    /// Whether the plan is applied right after it is shown.
    var isApplied = false
    var detailedExitCode: Bool
    /// Whether every step is shown.
    var isVerbose: Bool
    /// The title of an update that serves another purpose.
    var action: String?
    var isMarkdown = false
    private var showsLimits = false

    init(console: Console, output: OutputFormat, detailedExitCode: Bool, isVerbose: Bool) {
        self.console = console
        self.output = output
        self.detailedExitCode = detailedExitCode
        self.isVerbose = isVerbose
    }

    init(console: Console, output: PlanFormat, detailedExitCode: Bool, isVerbose: Bool) {
        let format = OutputFormat(rawValue: output.rawValue) ?? .table
        self.init(console: console, output: format, detailedExitCode: detailedExitCode, isVerbose: isVerbose)
        isMarkdown = output == .markdown
    }

    init(console: Console, options: RunOptions) {
        self.init(console: console, output: options.output, detailedExitCode: options.detailedExitCode, isVerbose: options.verbose)
        isApplied = options.yes
    }

    /// The preview of a saved plan.
    var withLimits: Preview {
        var preview = self
        preview.showsLimits = !isApplied
        return preview
    }

    func show(_ plan: Plan) {
        guard !isMarkdown else { return console.print(PlanMarkdown(document: PlanDocument(plan), isVerbose: isVerbose).text) }
        do {
            // Previews go to stdout; with --yes the table goes to stderr.
            let isMessage = isApplied && output == .table
            let page = isMessage ? console.messages : console.output
            let document = PlanDocument(plan, action: action, showsLimits: showsLimits)
            let rendered = try document.rendered(as: output, isVerbose: isVerbose, page: page)
            if isMessage { console.quote(rendered.text) } else { console.print(rendered) }
        } catch {
            console.say("the plan cannot be shown: \(String(describing: error))")
        }
    }

    /// - Parameter next: The command that applies the plan.
    /// - Throws: `SilentExit.no` with `detailedExitCode`, if a preview has changes or machines differ from the spec.
    func finish(_ result: OperationResult, next: Advice = "the same command with --yes") throws {
        defer { reportWhatIsLeft(after: result) }
        if result.report != nil {
            console.say(RunEnding(of: [result]).text)
        } else if !isApplied, result.plan.hasWork {
            console.say("This was a preview. " + Self.nextStep(after: result, applying: next))
            if detailedExitCode { throw SilentExit.no }
        } else if result.hasChangesWithoutSteps, detailedExitCode {
            throw SilentExit.no
        } else if result.differsFromSpec {
            try reportPendingWork(in: result.plan.cluster.name)
        }
    }

    private static func nextStep(after result: OperationResult, applying command: Advice) -> Advice {
        let flags = result.missingConsents.filter { $0 != .moveVolumes }.map(\.rawValue).joined(separator: " ")
        if result.missingConsents.contains(.moveVolumes) {
            let others = flags.isEmpty ? "" : ", and avoid the other losses or allow them with \(flags)"
            return "Slipway won't apply it until you move the volumes with --move-volumes or give them up with --delete-volumes\(others)"
        }
        if !flags.isEmpty { return "Slipway won't apply it until you avoid those losses, or allow them with \(flags)" }
        if result.plan.needsRollOfAll {
            return "To apply it, run \(slipway: "rolling-update cluster \(result.plan.cluster.name) --all --yes")"
        }
        guard let objection = result.objection else { return "To apply it, run \(command)" }
        return "Slipway won't apply it, because \(objection.cause)\(objection.hint, after: "; ")"
    }

    /// Reports the plans of one command, with one line for all that were applied.
    func finish(stages results: [OperationResult]) throws {
        if results.contains(where: { $0.report != nil }) { console.say(RunEnding(of: results).text) }
        guard let last = results.last else { return }
        if last.report == nil { try finish(last) } else { reportWhatIsLeft(after: last) }
    }

    /// The plan's own warnings have scrolled away by the end of a run.
    private func reportWhatIsLeft(after result: OperationResult) {
        let name = result.plan.cluster.name
        if result.leavesStoredChanges { console.say("the stored spec has changes that stay pending: \(slipway: "update cluster \(name)")") }
        guard result.report != nil, result.plan.needsRoll == true else { return }
        console.say("some machines still differ from the spec; next: \(slipway: "rolling-update cluster \(name)")")
    }

    /// Call this if the command has nothing to do, but machines differ from the spec.
    /// - Throws: `SilentExit.no` with `detailedExitCode`.
    func reportPendingWork(in cluster: String) throws {
        guard detailedExitCode else { return }
        console.say("machines differ from the spec; to see how: \(slipway: "reconcile cluster \(cluster)")")
        throw SilentExit.no
    }
}
