public import Bootstrap
public import ClusterModel
import Foundation
import Planning

/// Performs the steps that run on machines over SSH.
public struct MachineDriver: Driver {
    let login: MachineLogin
    let assets: @Sendable (String, Architecture) throws -> any AssetSource
    let secretsCache: SecretsCache
    let cloud: (any Cloud)?
    /// Whether the control plane machines share the API's address through a service of their own.
    var sharesAPIAddress: Bool { cloud?.sharesAPIAddress ?? true }
    /// The load balancer in front of the API servers, if there is one.
    let digests: NodeDigests
    /// Returns the running Slipway's executable, followed by its libraries. Nil if the machines need none.
    public var program: (@Sendable () async throws -> [AssetFile])?
    /// The cloud's API token, for the keeper.
    package var cloudToken: Secret?
    package var absent = AbsentMachines()
    /// The machines that the plan deletes without changing them first.
    package var retiring: Set<String> = []
    let addressMoves = AddressMoves()
    let freshImports = FreshImports()
    /// Detects that a machine has died before the login times out.
    private let watch: BootWatch?

    /// Returns the timeout from a machine's start to its first login.
    static func bootTimeout(_ instanceType: String?) -> Duration { .seconds(instanceType?.contains("metal") == true ? 1200 : 180) }
    /// Returns the timeout for uploading a file of `size` bytes.
    static func uploadTimeout(_ size: Int) -> Duration { .seconds(120) + TransferTimeout.time(for: size) }

    /// - Parameters:
    ///   - cloud: The machines' cloud. Nil acts like a cloud that has no endpoint, keeps host keys private and is never queried.
    ///   - watchesBoots: Whether to query the cloud about unreachable machines.
    ///   - digests: The cache of content digests.
    public init(
        login: MachineLogin, assets: @escaping @Sendable (String, Architecture) throws -> any AssetSource, secretsCache: SecretsCache,
        cloud: (any Cloud)? = nil,
        watchesBoots: Bool = true, digests: NodeDigests = NodeDigests()
    ) {
        self.login = login
        self.assets = assets
        self.secretsCache = secretsCache
        self.cloud = cloud
        self.digests = digests
        // No cloud API reports the status of an existing host.
        watch =
            watchesBoots && cloud?.provider.traits.usesExistingHosts != true ? cloud.map { BootWatch($0) } : nil
    }

    public func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let machine = step.machineName
        let state = await context.state()
        guard case .machine(let action) = step.action else { throw step.wrongDriverError(to: .machine) }
        switch action {
        case .connect:
            if step.guards.contains(.hostResponds) { try await requireResponse(of: machine, state: state) }
            return try await connect(machine, state: state, context: context)
        case .stageBinaries(let version): return try await stageBinaries(version, on: machine, state: state, context: context)
        case .installBinaries(let version): return try await installBinaries(version, on: machine, state: state, context: context)
        case .installContent: return try await installContent(on: machine, state: state, context: context)
        case .storeRecoveryBundle: return try await storeRecoveryBundle(on: machine, state: state)
        case .upgradePackages(let versions):
            return try await upgradePackages(to: versions ?? [:], on: machine, state: state, context: context)
        case .rebootMachine: return try await rebootIfNeeded(machine, state: state, context: context)
        case .startEtcd: return try await serviceStart.startEtcd(on: machine, state: state, context: context)
        case .startServices(let services):
            return try await startServices(services, on: machine, state: state, context: context)
        case .stopServices(let services):
            let turn = step.guards.contains(.etcdQuorum) ? controlPlaneGate(for: machine, state: state) : nil
            return try await stopServices(services, on: machine, turn, state: state, context: context)
        }
    }

    /// The image importer for this driver's machines.
    public var images: ImageImport {
        ImageImport(login: login, hasInternetAccess: hasInternetAccess, assets: { try await assets(for: $0, state: $1) })
    }

    /// Whether machines can download from the internet.
    var hasInternetAccess: Bool { cloud?.provider.traits.alwaysHasEgress == true }

    var serviceStart: ServiceStart {
        ServiceStart(login: login, images: images, freshImports: freshImports, sharesAPIAddress: sharesAPIAddress)
    }

    /// - Parameter turn: Checks first that the other nodes can carry on without this one.
    private func stopServices(
        _ services: [NodeService], on machine: String, _ turn: ControlPlaneGate?, state: ClusterState, context: StepContext
    ) async throws -> StepOutcome {
        var services = services
        try await turn?.checkRemainingQuorum()
        if !sharesAPIAddress, services.contains(.apiAddress) {
            services.removeAll { $0 == .apiAddress }
            // Deregister first, so that no traffic reaches a stopped service.
            if let endpoint = endpoint(of: state) { try await leave(endpoint, machine: machine, state: state, context: context) }
            try await sendAPIServersToWorkers(state: state, context: context)
            try await releaseAddress(of: machine, context: context)
            // Check again, because deregistering can take minutes.
            if !services.isEmpty { try await turn?.checkRemainingQuorum() }
        }
        guard !services.isEmpty else { return .changed }
        let units = services.map(\.unit).joined(separator: " ")
        // Without the reset, a unit that failed earlier would count as unhealthy instead of stopped.
        try await login.run(
            HostScript(.stopServices(services), "systemctl stop \(units) && { systemctl reset-failed \(units) 2>/dev/null || true; }"),
            on: machine, state: state, doing: "stopping \(units)", timeout: .seconds(120))
        return .changed
    }

    // MARK: Login

    private func connect(_ machine: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        let role = state.machines[machine]?.role ?? .worker
        // A bastion needs no programs beyond the base system.
        let version = state.machines[machine]?.version ?? state.desired.spec.kubernetesVersion
        let check =
            role.isNodeRole
            ? HostScript(.checkTools, RequiredTools.check(for: role, version: version, sharesAPIAddress: sharesAPIAddress))
            : HostScript.login
        let result: HostResult
        if try await needsOwnHostKey(machine, state: state) {
            // Check for programs afterwards: the first boot may still install some, and the new key waits for it to finish.
            _ = try await firstLogin(.login, on: machine, state: state, context: context)
            try await replaceInitialHostKey(machine, context: context)
            result = try await login.attempt(check, on: machine, state: await context.state(), timeout: .seconds(20))
        } else {
            result = try await firstLogin(check, on: machine, state: state, context: context)
            if !role.isNodeRole { try await recordOwnHostKey(machine, context: context) }
        }
        if state.desired.spec.cloud.provider.traits.hasPrivateInterface {
            try await checkAddress(of: machine, state: await context.state())
        }
        if result.exitStatus != 0 { try await installMissing(result, check: check, on: machine, context: context) }
        return .changed
    }

    /// Tries one login, and fails for good if there is no response.
    private func requireResponse(of machine: String, state: ClusterState) async throws {
        let endpoint = try await login.endpoint(machine, state: state)
        do {
            _ = try await RunContext.waiting { try await login.hosts.run(.login, on: endpoint, timeout: .seconds(20)) }
        } catch let error as SlipwayError where error.retry == .transient {
            let advice = state.machines[machine].flatMap { state.adviceForSilentHost(of: $0, among: absent.silent) }
            throw SlipwayError(
                .unreachable, doing: "logging in", cause: error.cause,
                hint: "if the host is restarting, run the same command again once it is up\(advice, after: "; ")")
        }
    }

    /// Runs the script as soon as the machine accepts a login.
    private func firstLogin(
        _ script: HostScript, on machine: String, state: ClusterState, context: StepContext
    ) async throws -> HostResult {
        let endpoint = try await login.endpoint(machine, state: state)
        let lines = ProgressOnChange(context.progress)
        let timeout = MachineDriver.bootTimeout(state.machines[machine]?.instanceType)
        // Record that the machine is running now, so that a later stop is recognized quickly.
        _ = try await RunContext.waiting { await hasEnded(machine, state: state, context: context) }
        let result = try await context.run.poll(
            every: .milliseconds(200), for: timeout,
            onTransientError: { error in
                lines.report(error.cause)
                guard await hasEnded(machine, state: state, context: context) else { return }
                throw SlipwayError(
                    .failed, doing: "logging in", cause: "the machine stopped before Slipway could log in",
                    hint: "fix the problem in its console log, then run the same command again to start the machine",
                    log: await watch?.consoleLog(machine, of: state.identity) ?? [])
            }
        ) {
            try await login.hosts.run(script, on: endpoint, timeout: .seconds(20))
        }
        guard let result else {
            let spec = state.desired.spec
            let firewall =
                "does access.ssh (\(spec.access.ssh.map(\.description).joined(separator: ", "))) have the address that you connect from, "
                + (spec.cloud.provider.traits.hasSubnetTopology ? "and is VPC Block Public Access off? if so, " : "and ")
            throw SlipwayError(
                .unreachable, doing: "logging in", cause: "no login at \(endpoint.address) within \(timeout)",
                hint:
                    "\(spec.cloud.provider.traits.enforcesAccess ? firewall : "")is the machine running? \(slipway: "get machines \(state.name)")",
                log: await watch?.consoleLog(machine, of: state.identity) ?? [])
        }
        return result
    }

    /// Returns whether the cloud reports the machine as down. Confirms a first report right away, because the next login takes a long time
    /// to fail.
    private func hasEnded(_ machine: String, state: ClusterState, context: StepContext) async -> Bool {
        guard let watch else { return false }
        if await watch.hasEnded(machine, of: state.identity, now: context.run.now()) { return true }
        guard await watch.suspects(machine), (try? await context.run.pause(BootWatch.interval)) != nil else { return false }
        return await watch.hasEnded(machine, of: state.identity, now: context.run.now())
    }
}
