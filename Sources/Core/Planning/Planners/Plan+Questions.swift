public import ClusterModel

extension Plan {
    /// The confirmation prompts for replacing, changing or removing each machine, keyed by the ID of the first step.
    public var questions: [String: String] {
        var questions: [String: String] = [:]
        var asked: Set<String> = []
        let replacements = replacementsByOldName
        let removed = targets(of: .deleteMachine)

        func ask(_ step: Step, about machine: String) {
            guard asked.insert(machine).inserted else { return }
            questions[step.id] =
                if let new = replacements[machine] {
                    "replace \(machine) by \(new)?"
                } else if removed.contains(machine) {
                    "remove \(machine)?"
                } else if intent == .patch {
                    "patch \(machine)?"
                } else {
                    "stop \(machine) and change it?"
                }
        }

        /// Returns whether the step can run although the question about its machine's replacement has no answer yet.
        func precedesReplacement(_ step: Step) -> Bool {
            let old = step.address.name
            guard let new = replacements[old], asked.contains(old) else { return false }
            return !step.after.contains { $0.contains("/\(old)#") || $0.contains("/\(new)#") }
        }

        for step in steps {
            switch step.action {
            case .cloud(.createMachine(let definition)):
                if let old = definition.replaces {
                    ask(step, about: old)
                }
            case .cloud(.stopMachine) where precedesReplacement(step):
                questions[step.id] = "stop \(step.address.name), which doesn't respond?"
            case .cluster(.cordonNode), .cloud(.stopMachine), .machine(.upgradePackages), .machine(.rebootMachine):
                ask(step, about: step.address.name)
            default: break
            }
        }
        return questions
    }

    /// The name of the first new machine that replaces each old one.
    private var replacementsByOldName: [String: String] {
        var replacements: [String: String] = [:]
        for definition in newMachines {
            guard let old = definition.replaces, replacements[old] == nil else { continue }
            replacements[old] = definition.name
        }
        return replacements
    }
}
