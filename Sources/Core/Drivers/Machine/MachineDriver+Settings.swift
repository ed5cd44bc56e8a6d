import Bootstrap
import ClusterModel
import PKI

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
            hint: "they were not applied; \(Self.correction(state))")
    }

    func runSetupScript(on machine: String, state: ClusterState, context: StepContext) async throws {
        context.progress("running setupScript")
        // The script may first have to wait for the one that an interrupted run started.
        let timeout = Duration.seconds(2 * SetupScript.timeoutSeconds + 60)
        let endpoint = try await login.endpoint(machine, state: state)
        let result = try await RunContext.waiting { try await login.hosts.run(SetupScript.runner, on: endpoint, timeout: timeout) }
        guard result.exitStatus != 0 else { return }
        let isSharedKernel = state.desired.spec.cloud.provider.traits.sharesHost && result.text.contains("sysctl: ")
        let isLate = SetupScript.timeoutStatuses.contains(result.exitStatus)
        // A script can print any part of a secret file in any form, so no filter would be enough.
        let output: [String] =
            try await secretsCache.secrets().files.isEmpty
            ? (result.text + result.errorText).split(separator: "\n").map { TerminalText.clean(String($0)) }
            : ["see /run/slipway/setup.log on the machine; it may show secret files"]
        throw SlipwayError(
            .failed, at: Address(.host, machine), doing: "running setupScript",
            cause: isLate
                ? "setupScript was killed, or didn't finish within \(SetupScript.timeoutSeconds / 60) minutes"
                : "setupScript ended with status \(result.exitStatus)",
            hint: (isSharedKernel ? "local machines can't change the kernel that they share with this host; " : "")
                + Self.correction(state),
            log: output)
    }

    /// Refuses a policy that kubelet can't change under running pods, or makes way for it if kubelet is stopped.
    func prepareCheckpoints(for change: SettingsChange, _ delivery: Delivery) async throws {
        guard let policy = change.checkpointedPolicies.first else { return }
        guard delivery.facts.services[.kubelet]?.isActiveOrStarting == true else {
            try await login.run(
                SettingsChange.checkpointRemoval, on: delivery.machine, state: delivery.state, doing: "removing kubelet's checkpoints")
            return
        }
        throw SlipwayError(
            .refused, at: Address(.host, delivery.machine), doing: "applying the new settings",
            cause: "\(policy) can't change on a node that runs pods",
            hint: "drain and renew each machine: \(slipway: "rolling-update cluster \(delivery.state.name) --all --yes")")
    }

    /// Waits until the restarted services stay up, and until an API server that was serving before is ready again.
    func requireStability(of services: [NodeService], _ delivery: Delivery, context: StepContext) async throws {
        let machine = delivery.machine
        let state = delivery.state
        if let broken = try await serviceStart.unstableService(among: services, on: machine, state: state, context: context) {
            throw await settingsFailure(of: broken, delivery)
        }
        let serving: [NodeService] = [.etcd, .apiserver]
        if services.contains(where: serving.contains), serving.allSatisfy({ delivery.facts.services[$0] == .active }),
            try await !waitForReadiness(of: machine, state: state, context: context)
        {
            throw await settingsFailure(of: .apiserver, delivery)
        }
    }

    func settingsFailure(of service: NodeService, _ delivery: Delivery) async -> SlipwayError {
        SlipwayError(
            .failed, doing: "applying the new settings", cause: "\(service.rawValue) doesn't become healthy with them",
            log: await login.unitLog(service, on: delivery.machine, state: delivery.state))
    }

    private static func correction(_ state: ClusterState) -> Advice {
        "\(state.adviceToCorrectSpec), then run: \(slipway: "update cluster \(state.name) --yes")"
    }

    /// Delivers the machine's previous settings again after new ones have failed. Everything else stays as the spec has it, so this can't
    /// undo an upgrade or a key rotation.
    /// - Returns: The failure, with the outcome as its hint.
    func revert(
        _ input: NodeContentInput, after failure: SlipwayError, _ delivery: Delivery, context: StepContext
    ) async -> SlipwayError {
        let machine = delivery.machine
        let state = delivery.state
        var failure = failure
        let correct = Self.correction(state)
        do {
            context.progress("restoring the previous settings")
            var previous = input
            previous.settings = try ContentManifest.settings(
                from: try await login.run(ContentManifest.settingsScript, on: machine, state: state, doing: "reading its settings").text)
            var applied = delivery.facts
            applied.settings = input.settings.summary
            try await deliver(
                NodeContent.render(previous, digests: digests), of: previous,
                change: SettingsChange(on: applied, to: previous.settings, role: input.role), delivery, context: context)
            failure.hint = "the machine has its previous settings again; \(correct)"
        } catch {
            // The error may quote the machine, so it stays out of the advice.
            failure.cause += "; restoring the previous settings failed too (\(error))"
            failure.hint = correct
        }
        return failure
    }
}
