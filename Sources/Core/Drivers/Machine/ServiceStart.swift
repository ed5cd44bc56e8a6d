import Bootstrap
import ClusterModel
import Planning
import Synchronization

/// Starts units on a machine and waits until each is healthy.
struct ServiceStart {
    let login: MachineLogin
    let images: ImageImport
    let freshImports: FreshImports
    var sharesAPIAddress = true

    /// The timeout for a service to become healthy.
    static let timeout: Duration = .seconds(180)
    /// The timeout for a cloud's endpoint to start routing to a machine.
    static let endpointTimeout: Duration = .seconds(600)

    /// - Parameter endpoint: The API's load balancer, if it has one.
    func start(
        _ services: [NodeService], on machine: String, joining endpoint: (any LoadBalancerService)?, state: ClusterState,
        context: StepContext
    ) async throws -> StepOutcome {
        if services.contains(.etcd) { try await refuseEmptyEtcd(on: machine, state: state) }
        guard let endpoint, services.contains(.apiAddress) else {
            try await startUnits(services.filter { sharesAPIAddress || $0 != .apiAddress }, on: machine, state: state, context: context)
            return .changed
        }
        // Register before the API server is healthy, because the endpoint's own health checks take a while.
        try await join(endpoint, machine: machine, starting: services.filter { $0 != .apiAddress }, state: state, context: context)
        return .changed
    }

    /// Registers the machine and waits until the endpoint routes to it.
    /// - Parameter services: The services to start while the endpoint begins its health checks.
    func join(
        _ endpoint: any LoadBalancerService, machine: String, starting services: [NodeService] = [], state: ClusterState,
        context: StepContext
    ) async throws {
        context.progress("joining the API's endpoint")
        try await endpoint.joinEndpoint(state.identity, machine: machine)
        try await startUnits(services, on: machine, state: state, context: context)
        let isRouted = try await context.pollUntilDone(every: .seconds(3), for: Self.endpointTimeout) {
            try await endpoint.endpointRoutes(state.identity, to: machine) ? nil : "waiting for the API endpoint to route to the machine"
        }
        guard !isRouted else { return }
        throw await login.failure(
            of: .apiserver, on: machine, state: state, doing: "joining the API's endpoint",
            cause: "the endpoint did not route to the machine within \(Self.endpointTimeout)")
    }

    private func startUnits(_ services: [NodeService], on machine: String, state: ClusterState, context: StepContext) async throws {
        // Start containerd first, so that the images are there for kubelet. Import them even if containerd is already running, because an
        // earlier run may have stopped in between.
        let early = services.contains(.containerd) ? services.prefix { $0 != .containerd } + [.containerd] : []
        try await startTogether(early, on: machine, state: state, context: context)
        if services.contains(.containerd) || services.contains(.kubelet) && !freshImports.take(machine) {
            try await images.importAll(to: machine, state: state, context: context)
            if !services.contains(.kubelet), state.machines[machine]?.isNew == true { freshImports.add(machine) }
        }
        try await startTogether(services.filter { !early.contains($0) }, on: machine, state: state, context: context)
    }

    /// Returns a script that enables and starts units.
    ///
    /// `--no-reload` skips rereading all units, which systemd did when they were delivered. `--no-block` keeps a unit that waits for the
    /// network from holding the connection.
    static func startScript(_ services: [NodeService]) -> HostScript {
        let units = services.map(\.unit).joined(separator: " ")
        return HostScript(.startServices(services), "systemctl enable --no-reload --quiet \(units) && systemctl start --no-block \(units)")
    }

    /// Returns a script that waits briefly for the start to finish before the first health check. Some units notify systemd when they are
    /// ready, and waiting for that is cheaper than polling.
    static func joinScript(_ units: String) -> String { "timeout 15 systemctl start \(units) >/dev/null 2>&1\n" }

    /// Starts the services together, letting systemd order them, and polls until all are healthy.
    private func startTogether(_ services: [NodeService], on machine: String, state: ClusterState, context: StepContext) async throws {
        guard !services.isEmpty else { return }
        let units = services.map(\.unit).joined(separator: " ")
        let names = services.map(\.rawValue).joined(separator: ", ")
        context.progress("starting \(names)")
        // A new machine has no history, and asking for it would delay its start.
        let history = state.machines[machine]?.isNew == true ? "" : ServiceStability(services).script.text + "; "
        let begin = Self.startScript(services).prefixed(with: history + "systemctl reset-failed \(units) 2>/dev/null; ")
        let before = try await login.run(begin, on: machine, state: state, doing: "starting \(names)", timeout: .seconds(60)).text
        let joining =
            (services.contains(.kubelet) ? BinaryRecord.firstScript : "") + Self.joinScript(units) + ServiceHealth.portWaitScript(services)
        try await waitUntilHealthy(services, joining: joining, on: machine, state: state, context: context)
        // The plan waits for etcd's quorum and the API's readiness, which prove more.
        let crashed = ServiceStability.crashed(among: services, in: before).filter { ![.etcd, .apiserver].contains($0) }
        guard !crashed.isEmpty, let broken = try await unstableService(among: crashed, on: machine, state: state, context: context) else {
            return
        }
        throw await login.failure(of: broken, on: machine, state: state, doing: "starting \(broken.rawValue)", cause: "it keeps crashing")
    }

    /// Returns the first of the services that doesn't stay up, or nil once all have.
    func unstableService(among services: [NodeService], on machine: String, state: ClusterState, context: StepContext) async throws
        -> NodeService?
    {
        let stability = Mutex(ServiceStability(services))
        let script = ServiceStability(services).script
        let verdict = try await context.poll(every: .seconds(1), for: Self.timeout) { lines -> ServiceStability.Verdict? in
            let output = try await login.run(script, on: machine, state: state, doing: "watching its services").text
            let verdict = stability.withLock { $0.record(output) }
            guard case .waiting(let service) = verdict else { return verdict }
            lines.report("checking that \(service.rawValue) stays up")
            return nil
        }
        if case .crashing(let service) = verdict { return service }
        return verdict == nil ? stability.withLock { $0.unstable } ?? services.first : nil
    }

    /// - Parameters:
    ///   - running: Whether to skip services that were stopped or never started.
    ///   - joining: A script to run before the first health check.
    func waitUntilHealthy(
        _ services: [NodeService], running: Bool = false, joining: String = "", on machine: String, state: ClusterState,
        context: StepContext
    ) async throws {
        let endpoint = try await login.endpoint(machine, state: state)
        let script = ServiceHealth.unhealthyServicesScript(services, running: running)
        let first = OneShotScript(joining)
        let isHealthy = try await context.pollUntilDone(every: .milliseconds(50), for: ServiceStart.timeout) {
            let unhealthy = try await login.hosts.run(script.prefixed(with: first.take()), on: endpoint, timeout: .seconds(60)).text.split(
                whereSeparator: \.isWhitespace)
            return unhealthy.isEmpty ? nil : "waiting for \(unhealthy.joined(separator: ", "))"
        }
        guard !isHealthy else { return }
        let unhealthy = try await login.hosts.run(script, on: endpoint, timeout: .seconds(60)).text.split(whereSeparator: \.isWhitespace)
        guard let first = unhealthy.first.flatMap({ NodeService(rawValue: String($0)) }) else { return }
        throw await login.failure(
            of: first, on: machine, state: state, doing: "starting \(first.rawValue)",
            cause: "the service was not healthy within \(ServiceStart.timeout)")
    }

    /// Starts etcd if it has data, and waits for any member to report a quorum. This member's own health won't do: it is never healthy
    /// alone, and never runs again if it was removed.
    func startEtcd(on machine: String, state: ClusterState, context: StepContext) async throws -> StepOutcome {
        guard try await hasEtcdData(machine, state: state) else {
            context.progress("the machine has no etcd data: it joins once the members are known")
            return .unchanged
        }
        let unit = NodeService.etcd.unit
        context.progress("starting etcd")
        try await login.run(
            Self.startScript([.etcd]).prefixed(with: "systemctl reset-failed \(unit) 2>/dev/null; "), on: machine, state: state,
            doing: "starting etcd")
        let controlPlane = state.machines.controlPlane.filter { $0.address != nil }.map(\.name)
        let lines = ProgressOnChange(context.progress)
        let hasQuorum = try await context.pollUntilDone(every: .seconds(1), for: Self.timeout, lines: lines) {
            var without: [String] = []
            for name in controlPlane {
                let answer = try? await login.attempt(ServiceHealth.etcdScript, on: name, state: state, timeout: .seconds(30))
                if answer?.exitStatus == 0 { return nil }
                if answer == nil { without.append(name) }
            }
            return "no quorum yet" + (without.isEmpty ? "" : "; no answer from \(without.joined(separator: ", "))")
        }
        guard !hasQuorum else { return .changed }
        throw SlipwayError(
            .refused, doing: "starting etcd", cause: "after \(Self.timeout): \(lines.last ?? "no quorum yet")",
            hint:
                "start the other members, and check: \(state.log(of: .etcd, on: machine)); if most are lost "
                + "for good: \(slipway: "restore cluster \(state.name)")",
            log: await login.unitLog(.etcd, on: machine, state: state))
    }

    private func hasEtcdData(_ machine: String, state: ClusterState) async throws -> Bool {
        try await login.attempt(
            HostScript(.checkEtcdData, "test -d \(NodePaths.etcdData)/member"), on: machine, state: state, timeout: .seconds(30)
        ).exitStatus == 0
    }

    /// Throws if etcd has no data, because it must never start empty. Its unit has the same check.
    private func refuseEmptyEtcd(on machine: String, state: ClusterState) async throws {
        guard try await !hasEtcdData(machine, state: state) else { return }
        throw SlipwayError(
            .refused, doing: "starting etcd", cause: "its data (\(NodePaths.etcdData)/member) is gone, and the cluster was initialised",
            hint: "run the same command again to get a new plan; "
                + "if most members have lost their data for good: \(slipway: "restore cluster \(state.name)")")
    }
}

/// The new machines that have just received their images, so that the step that starts kubelet needn't look for them again.
final class FreshImports: Sendable {
    private let machines = Mutex<Set<String>>([])

    func add(_ machine: String) { machines.withLock { _ = $0.insert(machine) } }

    /// Returns whether the machine was added, and forgets it.
    func take(_ machine: String) -> Bool { machines.withLock { $0.remove(machine) != nil } }
}

/// A script prefix that runs only in the first iteration of a poll.
final class OneShotScript: Sendable {
    private let script: Mutex<String>

    init(_ script: String) { self.script = Mutex(script) }

    /// Returns the script on the first call and an empty string afterwards.
    func take() -> String {
        script.withLock { script in
            defer { script = "" }
            return script
        }
    }
}

/// Health check scripts for services. A check exits with 0 if the service is healthy.
enum ServiceHealth {
    static let etcdScript = HostScript(.checkEtcdHealth, script(.etcd))

    /// Returns a script that prints the unhealthy services. It retries briefly on the machine to save network round trips.
    /// - Parameter running: Whether to skip services that were stopped or never started.
    static func unhealthyServicesScript(_ services: [NodeService], running: Bool = false) -> HostScript {
        let checks = services.map { service in
            let check = "{ \(script(service)); } >/dev/null 2>&1 || sick=\"$sick \(service.rawValue)\""
            return running ? "systemctl show --property=ActiveState \(service.unit) | grep -q =inactive || \(check)" : check
        }
        return HostScript(
            .listUnhealthyServices(services, skipsStopped: running),
            "for turn in 1 1 2 2 4 4 0; do sick=\n\(checks.joined(separator: "\n"))\n[ -n \"$sick\" ] || break\nsleep 0.$turn\ndone\necho $sick"
        )
    }

    /// Returns a script that waits a few seconds for kubelet and kube-proxy to listen, because they don't notify systemd. It is cheap enough
    /// to repeat often, unlike the health check, whose growing pauses notice them up to half a second late.
    static func portWaitScript(_ services: [NodeService]) -> String {
        let ports: [NodeService: Int] = [.kubelet: NodePorts.kubeletHealth, .proxy: NodePorts.proxyHealth]
        let checks: [String] = services.compactMap { ports[$0] }.map(listens)
        guard !checks.isEmpty else { return "" }
        return "for _ in $(seq 50); do \(checks.joined(separator: " && ")) && break; sleep 0.1; done\n"
    }

    /// Returns the health check for one service. Checks the port first, because frequent systemd queries slow down a starting machine.
    static func script(_ service: NodeService) -> String {
        let active = "systemctl is-active --quiet \(service.unit)"
        return switch service {
        // Drop the trailing newline, which would end the enclosing command.
        case .etcd: "\(active) && \(Etcdctl.healthScript.text.dropLast())"
        case .containerd: "\(active) && ctr version >/dev/null 2>&1"
        case .kubelet: "\(listens(NodePorts.kubeletHealth)) && \(active) && \(answers(NodePorts.kubeletHealth, path: "/healthz"))"
        case .apiserver: "\(listens(NodePorts.api)) && \(active)"
        case .controllerManager: "\(listens(NodePorts.controllerManager)) && \(active)"
        case .scheduler: "\(listens(NodePorts.scheduler)) && \(active)"
        case .proxy: "\(listens(NodePorts.proxyHealth)) && \(active)"
        case .apiAddress, .podBridge, .etcdBackup: active
        }
    }

    private static func listens(_ port: Int) -> String { "[ -n \"$(ss -Hltn 'sport = :\(port)')\" ]" }

    private static func answers(_ port: Int, path: String) -> String {
        "printf 'GET \(path) HTTP/1.0\\r\\n\\r\\n' | socat -T 2 - TCP:127.0.0.1:\(port) 2>/dev/null | head -n 1 | grep -q ' 200 '"
    }
}
