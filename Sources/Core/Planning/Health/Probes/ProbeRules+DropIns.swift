import Bootstrap
import ClusterModel

extension ProbeRules {
    /// Returns the report with the drop-ins of each failing unit in its remedy, because a restart or an update would keep them in effect.
    /// A drop-in is the user's, so it is no problem by itself, and Slipway never removes it.
    func namingDropIns(in report: ValidationReport) -> ValidationReport { report.replacingRemedies { remedyNamingDropIns(of: $1) } }

    private func remedyNamingDropIns(of problem: Problem) -> Advice {
        guard let (machine, unit) = unit(behind: problem) else { return problem.remedy }
        let dropIns = (probes.machines[machine]?.result.dropIns ?? []).filter { $0.unit == unit }
        guard !dropIns.isEmpty else { return problem.remedy }
        let listed = dropIns.filter(\.isFromSpec).map(\.path)
        let manual = dropIns.filter { !$0.isFromSpec }.map(\.path)
        var steps: [Advice] = []
        if !listed.isEmpty {
            steps.append(
                "take \(listed.joined(separator: ", ")) out of the spec's files and run: \(slipway: "update cluster \(state.name) --yes")")
        }
        let moves = manual.map { "mv \($0) \($0)\(RepairScript.disabledSuffix)" }
        let script = (moves + ["systemctl daemon-reload", "systemctl restart \(unit)"]).joined(separator: " && ")
        steps.append("run: \(ssh(machine, script: script))")
        return "\(unit) is changed by \(dropIns.map(\.path).joined(separator: ", ")); to try without, "
            + "\(steps.joined(separator: "; then ")); otherwise \(problem.remedy)"
    }

    /// Returns the unit that a problem is about: the one at its address, or the one that its remedy restarts or reads the log of.
    private func unit(behind problem: Problem) -> (machine: String, unit: String)? {
        if let unit = problem.address.unit { return (problem.address.machine, unit) }
        let login = problem.remedy.logins.first {
            [["systemctl", "restart"], ["journalctl", "-u"]].contains(Array($0.command.prefix(2)))
        }
        return login.flatMap { login in login.command.dropFirst(2).first.map { (login.machine, $0) } }
    }

    /// Returns a command that runs a line of shell on a machine.
    func ssh(_ machine: String, script: String) -> Advice { "\(slipway: "ssh \(state.name) \(machine) -- \(script)")" }
}
