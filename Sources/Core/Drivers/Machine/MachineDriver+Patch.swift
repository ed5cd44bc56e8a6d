import Bootstrap
import ClusterModel
import Foundation

/// Updates a machine's operating system.
extension MachineDriver {
    private static let upgradeTimeout: Duration = .seconds(3600)
    /// Physical servers can spend many minutes in their firmware.
    private static let rebootTimeout: Duration = .seconds(1200)

    func upgradePackages(to versions: [String: String], on machine: String, state: ClusterState, context: StepContext) async throws
        -> StepOutcome
    {
        try await controlPlaneGate(for: machine, state: state).begin(context)
        let doing = "upgrading its packages"
        context.progress("\(doing); if you interrupt, apt continues and the node stays cordoned")
        try await login.run(SystemPatch.upgradeScript(to: versions, isFirst: true), on: machine, state: state, doing: doing)
        let result = try await context.poll(every: .seconds(2), for: Self.upgradeTimeout) { _ in
            let script = SystemPatch.upgradeScript(to: versions, isFirst: false)
            return SystemPatch.upgradeResult(from: try await login.run(script, on: machine, state: state, doing: doing).text)
        }
        guard let result else {
            throw SlipwayError(
                .failed, doing: doing, cause: "apt is still running after \(Self.upgradeTimeout)",
                hint: "see what it is doing: \(slipway: "ssh \(state.name) \(machine) -- systemctl status slipway-patch")")
        }
        guard result.end == .succeeded else {
            throw SlipwayError(
                .failed, doing: doing, cause: result.end == .incomplete ? "packages of the plan are still pending" : "apt failed",
                hint: "the remaining machines were not changed; fix the problem with \(slipway: "ssh \(state.name) \(machine)"), "
                    + "then run the same command again", log: result.log)
        }
        return .changed
    }

    func rebootIfNeeded(_ machine: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        let facts = try ObservationScript.facts(
            from: try await login.run(ObservationScript.script, on: machine, state: state, doing: "checking whether it needs a reboot")
                .text,
            role: state.machines[machine]?.role)
        guard facts.needsReboot == true else { return .unchanged }
        try await releaseAddress(of: machine, context: context)
        if let endpoint = try await endpointToLeave(restarting: [.apiserver], on: machine, facts: facts, state: state) {
            try await outside(endpoint, machine: machine, state: state, context: context) {
                try await reboot(machine, from: facts.bootID, state: state, context: context)
            }
        } else {
            try await controlPlaneGate(for: machine, state: state).begin(context)
            try await reboot(machine, from: facts.bootID, state: state, context: context)
        }
        return .changed
    }

    /// Reboots the machine and waits until it reports another boot id.
    private func reboot(_ machine: String, from bootID: String, state: ClusterState, context: StepContext) async throws {
        context.progress("rebooting")
        let endpoint = try await login.endpoint(machine, state: state)
        let deadline = context.run.now().addingTimeInterval(Self.rebootTimeout / .seconds(1))
        var isRequested = false
        var last = "it is still running the old boot"
        while context.run.now() < deadline {
            let script = isRequested ? SystemPatch.bootIDScript : SystemPatch.rebootScript(from: bootID)
            var answer: HostResult?
            do {
                answer = try await login.hosts.run(script, on: endpoint, timeout: .seconds(20))
            } catch let error as SlipwayError where error.code != .tryAgain {
                // While a machine shuts down or boots, its sshd may fail in any way, even by refusing the user.
                last = error.cause
            }
            if let answer, answer.exitStatus == 0 {
                isRequested = true
                let current = String(answer.text.prefix { !$0.isWhitespace })
                if !current.isEmpty, current != bootID { return }
            } else if let line = answer?.errorText.split(separator: "\n").last {
                last = TerminalText.clean(String(line))
            }
            try await context.run.pause(.seconds(2))
        }
        throw SlipwayError(
            .unreachable, doing: "waiting for the reboot", cause: "the machine didn't come back within \(Self.rebootTimeout): \(last)",
            hint: "the remaining machines were not changed; check its console, then run the same command again")
    }
}
