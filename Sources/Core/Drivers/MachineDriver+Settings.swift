import Bootstrap
import ClusterModel

/// Checks and applies the user's flags and setup script, and takes back settings that break a machine.
extension MachineDriver {
    /// Runs each program with the user's flags and `--version`, which parses them and exits.
    /// - Parameter staged: The binaries that aren't in place yet.
    /// - Throws: `.invalidSpec` if a program refuses them.
    func checkFlags(of input: NodeContentInput, staged: [NodeBinary] = [], on machine: String, state: ClusterState) async throws {
        guard input.settings.changesFlags, let (name, reason) = try await rejection(of: input, staged: staged, on: machine, state: state)
        else { return }
        let logged = reason.firstMatch(of: /err="(.*)"/).map { String($0.1) }
        throw SlipwayError(
            .invalidSpec, at: Address(.host, machine), doing: "checking the flags in spec.components",
            cause: "\(name) refuses them: \(logged ?? reason)",
            hint: "they were not applied; correct them and run this command again: slipway edit cluster \(state.name)")
    }

    func runSetupScript(on machine: String, state: ClusterState, context: StepContext) async throws {
        context.progress("running setupScript")
        // The script may first have to wait for the one that an interrupted run started.
        let timeout = Duration.seconds(2 * SetupScript.timeoutSeconds + 60)
        let endpoint = try await login.endpoint(machine, state: state)
        let result = try await RunContext.waiting { try await login.hosts.run(SetupScript.runner, on: endpoint, timeout: timeout) }
        guard result.exitStatus != 0 else { return }
        let isLate = SetupScript.timeoutStatuses.contains(result.exitStatus)
        throw SlipwayError(
            .failed, at: Address(.host, machine), doing: "running setupScript",
            cause: isLate
                ? "it was killed, or didn't finish within \(SetupScript.timeoutSeconds / 60) minutes"
                : "it ended with status \(result.exitStatus)",
            hint: "correct it and run this command again: slipway edit cluster \(state.name)",
            log: (result.text + result.errorText).split(separator: "\n").map { TerminalText.clean(String($0)) })
    }

    /// Waits until an API server that was serving before the change is ready again. It opens its port before it knows whether it works.
    func requireReadiness(after change: SettingsChange, _ delivery: Delivery, context: StepContext) async throws {
        let serving: [NodeService] = [.etcd, .apiserver]
        guard change.restarts.contains(where: serving.contains), serving.allSatisfy({ delivery.facts.services[$0] == "active" }),
            try await !waitForReadiness(of: delivery.machine, state: delivery.state, context: context)
        else { return }
        throw SlipwayError(
            .failed, doing: "restarting kube-apiserver", cause: "it was not ready within \(ServiceStart.timeout)",
            log: await login.unitLog(.apiserver, on: delivery.machine, state: delivery.state))
    }

    /// Delivers the machine's previous settings again after new ones have failed. Everything else stays as the spec has it, so this can't
    /// undo an upgrade or a key rotation.
    /// - Returns: The failure, with the broken service's log and the outcome.
    func revert(
        _ change: SettingsChange, of input: NodeContentInput, after failure: SlipwayError, _ delivery: Delivery, context: StepContext
    ) async -> SlipwayError {
        let (machine, state) = (delivery.machine, delivery.state)
        var failure = failure
        let script = ServiceHealth.unhealthyServicesScript(change.restarts, running: true)
        let unhealthy = try? await login.run(script, on: machine, state: state, doing: "checking its services").text
        if let broken = unhealthy?.split(whereSeparator: \.isWhitespace).first.flatMap({ NodeService(rawValue: String($0)) }) {
            failure.doing = "applying the new settings"
            failure.cause = "\(broken.rawValue) doesn't become healthy with them"
            failure.log = await login.unitLog(broken, on: machine, state: state)
        }
        let correct = "correct the spec and run this command again: slipway edit cluster \(state.name)"
        do {
            context.progress("restoring the previous settings")
            var previous = input
            previous.settings = try ContentManifest.settings(
                from: try await login.run(ContentManifest.settingsScript, on: machine, state: state, doing: "reading its settings").text)
            var applied = delivery.facts
            applied.settings = input.settings.summary
            try await deliver(
                previous, change: SettingsChange(on: applied, to: previous.settings, role: input.role), delivery, context: context)
            failure.hint = "the machine has its previous settings again; \(correct)"
        } catch {
            failure.hint = "restoring the previous settings failed too (\(error)); \(correct)"
        }
        return failure
    }
}
