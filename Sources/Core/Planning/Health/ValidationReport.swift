public import ClusterModel

/// A cluster's health as a list of named conditions.
public struct ValidationReport: Codable, Sendable, Equatable {
    public struct Condition: Codable, Sendable, Equatable {
        public var name: Name
        public var passed: Bool
        /// The sentence to show if the condition passes.
        public var summary: String
        /// The problems that fail the condition.
        public var problems: [Problem]

        public init(name: Name, summary: String, problems: [Problem]) {
            self.name = name
            passed = problems.isEmpty
            self.summary = summary
            self.problems = problems
        }
    }

    public struct Problem: Codable, Sendable, Hashable {
        /// The causes that `RootCauses` has a rule of their own for.
        public enum Kind: Sendable, Equatable {
            case stoppedCluster, cordonedNode
            /// The spec has changed since the machine got its files.
            case outdatedContent
            /// A node keeps failing to start or stop pods.
            case podStarts
            /// Pods get no node, although the scheduler runs.
            case scheduling
            /// The scheduler or the controller manager doesn't work.
            case controller(NodeService)
            /// The node has only just started, and the remedy says so.
            case ofStartingNode
            /// Etcd refuses writes.
            case fullEtcd
            /// Default roles or their bindings are missing.
            case lostBindings
            /// Objects of an add-on were deleted.
            case lostObjects
            /// Taints keep pods off every node of a pool.
            case closedPool
            /// The keeper leaves the other problems to the operator.
            case heldKeeper
            /// The DNS Service doesn't answer the pods of one node.
            case silentDNS
            /// No name can be looked up through a machine's login.
            case lookup
            /// A webhook or an aggregated API has no working pod. The name is the Service's `NAMESPACE/NAME`, or the APIService's.
            case backend(String)
        }

        public var address: Address
        public var cause: String
        public var remedy: Advice
        @Transient public var kind: Kind?
        /// The cause with its commands, if it repeats the advice of a keeper.
        @Transient public var quotation: Advice?

        func marked(_ kind: Kind) -> Self { Self(address: address, cause: cause, remedy: remedy, kind: kind) }
    }

    /// An issue that needs attention although the cluster works.
    public struct Warning: Codable, Sendable, Equatable {
        public var name: Name
        public var address: Address
        public var cause: String
        public var remedy: Advice

        public init(name: Name, address: Address, cause: String, remedy: Advice) {
            self.name = name
            self.address = address
            self.cause = cause
            self.remedy = remedy
        }
    }

    /// A problem that no other problem explains.
    public struct RootProblem: Codable, Sendable, Equatable {
        public var condition: Condition.Name
        public var address: Address
        public var cause: String
        public var remedy: Advice
        /// The problems that will probably end with this one.
        public var consequences: [Consequence] = []
        @Transient public var kind: Problem.Kind?
        @Transient public var quotation: Advice?
    }

    public struct Consequence: Codable, Sendable, Equatable {
        public var condition: Condition.Name
        public var address: Address
        public var cause: String
    }

    public var cluster: String
    public var isHealthy: Bool
    public var conditions: [Condition]
    public var warnings: [Warning] = []
    /// The problems of all conditions, grouped by cause, with the likeliest root cause first. `grouped(state:observation:)` sets it.
    public var rootProblems: [RootProblem] = []
}

extension ValidationReport.RootProblem {
    public var problem: ValidationReport.Problem { ValidationReport.Problem(address: address, cause: cause, remedy: remedy) }

    /// The consequences for a reader: each once, and without those that only say that a machine couldn't be inspected.
    public var effects: [String] {
        var seen: Set = ["\(address): \(cause)"]
        return consequences.filter { $0.cause != Validation.unseenMachine }.map { "\($0.address): \($0.cause)" }
            .filter { seen.insert($0).inserted }
    }
}

extension ValidationReport.Problem {
    /// The cause may quote the cluster, so control characters are removed from it.
    public init(_ address: Address, _ cause: String, _ remedy: Advice) {
        self.init(address: address, cause: TerminalText.clean(cause), remedy: remedy)
    }
}

extension ValidationReport.Condition {
    init(_ name: Name, _ summary: String, _ problems: [ValidationReport.Problem]) {
        self.init(name: name, summary: summary, problems: problems)
    }
}

extension [ValidationReport.Problem] {
    public mutating func add(_ address: Address, _ cause: String, _ remedy: Advice) { append(Element(address, cause, remedy)) }
}

extension ValidationReport {
    /// The problems without duplicates. One problem may fail several conditions.
    public var distinctProblems: [Problem] { conditions.flatMap(\.problems).uniqued() }

    public func adding(_ more: [Condition]) -> ValidationReport {
        var report = self
        report.conditions += more
        report.isHealthy = isHealthy && more.allSatisfy(\.passed)
        return report
    }

    func replacingRemedies(_ remedy: (Condition.Name, Problem) -> Advice) -> ValidationReport {
        var report = self
        for (index, condition) in conditions.enumerated() {
            for (number, problem) in condition.problems.enumerated() {
                report.conditions[index].problems[number].remedy = remedy(condition.name, problem)
            }
        }
        return report
    }

    /// Returns the report for a cluster that a command is changing. The usual remedies, such as uncordoning a node, would interfere with
    /// it.
    /// - Parameter activity: A clause that names the command.
    public func during(_ activity: String) -> ValidationReport {
        let remedy: Advice = "wait for the running command: \(slipway: "validate cluster \(cluster) --wait 10m")"
        // A rolling update depends on these conditions and can't repair them, so their own remedies must stay visible.
        let awaited: Set<Condition.Name> = [.controllers, .extensions, .traffic, .published, .capacity, .clocks]
        var report = replacingRemedies { awaited.contains($0) ? "the running command may cause this; if it lasts, \($1.remedy)" : remedy }
        let running = Warning(name: .running, address: Address(.cluster, cluster), cause: activity, remedy: remedy)
        report.warnings = [running] + warnings.filter { ![.unfinished, .pendingRoll].contains($0.name) }
        return report
    }

    /// Returns the report with a warning that the last command didn't finish, unless another warning already says so. After a
    /// saved plan, each remedy starts with resuming it.
    /// - Parameter resume: The command line that finishes the work, if it is known.
    public func after(unfinished command: String, isSavedPlan: Bool = false, resume: Advice? = nil) -> ValidationReport {
        // The usual remedies, such as uncordoning a node or updating, would act outside the plan that was reviewed.
        let resuming: Advice = "resume the saved plan first: \(slipway: "apply FILE --yes"); if the problem remains, "
        var report = isSavedPlan ? replacingRemedies { resuming + $1.remedy } : self
        guard !warnings.contains(where: { $0.name == .unfinished }) else { return report }
        report.warnings.insert(
            Warning(
                name: .unfinished, address: Address(.cluster, cluster),
                cause: TerminalText.clean("the last command, '\(command)', didn't finish, which may explain the problems"),
                remedy: resume.map { "finish it: \($0)" } ?? "run the same command again, with the same options"), at: 0)
        return report
    }

    /// Returns the report with the advice to finish an interrupted roll ahead of each remedy that would undo it. An update deletes the new
    /// machines and keeps the old ones, and uncordoning lets pods return to a machine that is being drained.
    /// - Parameter movesVolumes: Whether the roll moves volumes. A pod that it has stopped may wait for the rest of its move.
    public func finishingRoll(with command: Advice, movesVolumes: Bool) -> ValidationReport {
        let finish = command.updatingCommands { $0.isPreparation = true }
        func undoes(_ other: Advice.Command) -> Bool {
            ["update", "rolling-update"].contains { other.runs(slipway: "\($0) cluster \(cluster) --yes") }
                && other.words != command.commands.first?.words
        }
        return replacingRemedies { condition, problem in
            let awaitsRoll = problem.kind == .cordonedNode || (movesVolumes && condition == .applications)
            guard awaitsRoll || problem.remedy.commands.contains(where: undoes) else { return problem.remedy }
            return "finish the rolling update first: \(finish); if the problem remains, \(problem.remedy)"
        }
    }

    /// The report with a condition `warnings`, which fails if there are any.
    public var strict: ValidationReport {
        adding([Condition(name: .warnings, summary: "there are none", problems: warnings.map(\.problem))])
    }
}

extension ValidationReport.Warning {
    public var problem: ValidationReport.Problem { ValidationReport.Problem(address: address, cause: cause, remedy: remedy) }
}
