import Bootstrap
public import ClusterModel
import PKI
import Planning

/// Logs in to the cluster's machines, using the address, pinned host key and identity from the state and secrets.
public struct MachineLogin: Sendable {
    let hosts: any HostAccess
    let secretsCache: SecretsCache
    /// Whether this process runs inside the cluster's network, where firewalls block the machines' external addresses.
    private let isInside: Bool

    public init(hosts: any HostAccess, secretsCache: SecretsCache, isInside: Bool = false) {
        self.isInside = isInside
        self.hosts = hosts
        self.secretsCache = secretsCache
    }

    /// - Throws: `.notFound` if the machine isn't in the state or has no address yet.
    public func endpoint(_ machine: String, state: ClusterState) async throws -> HostEndpoint {
        guard let entry = state.machines[machine] else {
            let fullName = "\(state.name)-\(machine)"
            throw SlipwayError(
                .notFound, at: Address(.machine, machine), doing: "logging in", cause: "cluster \(state.name) has no such machine",
                hint: state.machines[fullName] == nil
                    ? "list the machines: \(slipway: "get machines \(state.name)")" : "use its full name, \(fullName)")
        }
        guard let address = entry.loginAddress, entry.hostKeyFingerprint != nil || entry.host != nil else {
            throw SlipwayError(
                .notFound, at: Address(.machine, machine), doing: "logging in", cause: "the state has no address for it",
                hint: "list the machines: \(slipway: "get machines \(state.name)")")
        }
        let identity = try await secretsCache.secrets().sshKey.privateKeyFile
        let inside = insideAddress(of: entry)
        var endpoint = HostEndpoint(
            machine: machine, address: inside ?? address, acceptedFingerprints: entry.acceptedFingerprints, identity: identity)
        if inside == nil, let bastion = state.bastion(to: entry), let route = bastion.loginAddress {
            endpoint.via = [
                HostEndpoint(machine: bastion.name, address: route, acceptedFingerprints: bastion.acceptedFingerprints, identity: identity)
            ]
        }
        return endpoint
    }

    /// Returns the private address to use from inside the network. Returns nil from outside, and for a host, whose address comes from the
    /// spec.
    func insideAddress(of machine: MachineEntry) -> IPv4Address? { isInside && machine.host == nil ? machine.address : nil }

    /// Runs a script and throws on a nonzero exit status.
    @discardableResult
    func run(
        _ script: HostScript, on machine: String, state: ClusterState, doing: String, input: [UInt8] = [],
        timeout: Duration = .seconds(60)
    ) async throws -> HostResult {
        let result = try await hosts.run(script, on: endpoint(machine, state: state), input: input, timeout: timeout)
        guard result.exitStatus == 0 else {
            let output = (result.errorText + result.text).split(separator: "\n").suffix(15).map(String.init)
            throw SlipwayError(
                .failed, at: Address(.host, machine), doing: doing, cause: "the command ended with status \(result.exitStatus)",
                hint: "log in to investigate: \(slipway: "ssh \(state.name) \(machine)")", log: output)
        }
        return result
    }

    /// Returns an excerpt of a unit's log, or an empty array if it is unavailable.
    func unitLog(_ service: NodeService, on machine: String?, state: ClusterState) async -> [String] {
        guard let machine, let endpoint = try? await endpoint(machine, state: state) else { return [] }
        let script = UnitLog.script(for: service, lines: 500)
        let result = try? await hosts.run(script, on: endpoint, timeout: .seconds(20))
        return Self.excerpt(of: result?.text.split(separator: "\n").map(String.init) ?? [])
    }

    /// Returns the error for a service that doesn't work, with the end of its log.
    func failure(of service: NodeService, on machine: String, state: ClusterState, doing: String, cause: String) async -> SlipwayError {
        SlipwayError(
            .failed, doing: doing, cause: cause, hint: state.log(of: service, on: machine),
            log: await unitLog(service, on: machine, state: state))
    }

    /// Returns the lines up to systemd's last report of a crash, and the latest lines. Neither is enough alone: a service that has just
    /// restarted logs nothing wrong yet, and an old crash may have nothing to do with the failure.
    static func excerpt(of log: [String]) -> [String] {
        let length = 15
        let end = log.lastIndex { $0.contains("Main process exited") }.map { $0 + 1 } ?? log.count
        let gap: [String] = log.count - end > length ? ["..."] : []
        return Array(log[..<end].suffix(length)) + gap + Array(log[end...].suffix(length))
    }

    /// The timeout for a cloud route to take effect.
    private static let routeTimeout: Duration = .seconds(60)

    /// Waits until a control plane node can ping the machine's pod bridge.
    func waitUntilReachable(_ machine: String, podCIDR: IPv4CIDR, state: ClusterState, context: StepContext) async throws {
        guard let bridge = podCIDR.address(at: 1) else { return }
        let controlPlane = state.machines.controlPlane.map(\.name)
        // Try the other control plane nodes in turn, then the machine itself: it may be the only one, or after a restore the others may be
        // gone but still in the state.
        let observers = controlPlane.filter { $0 != machine } + controlPlane.filter { $0 == machine }
        let lines = ProgressOnChange(context.progress)
        let isReached = try await context.run.poll(every: .milliseconds(500), for: Self.routeTimeout) { () async throws -> Bool? in
            var failure: (any Error)?
            for observer in observers {
                do {
                    let ping = HostScript(.pingBridge(bridge), "ping -c 1 -W 2 \(bridge) >/dev/null 2>&1")
                    if try await attempt(ping, on: observer, state: state, timeout: .seconds(20)).exitStatus == 0 { return true }
                    lines.report("\(observer) does not reach its pods yet")
                    return nil
                } catch {
                    failure = error
                }
            }
            if let failure { throw failure }
            return nil
        }
        guard isReached == nil else { return }
        throw SlipwayError(
            .failed, at: Address(.host, machine), doing: "waiting until the control plane reaches its pods",
            cause: "nothing at \(bridge) answered within \(Self.routeTimeout)",
            hint: "check that the cloud routes \(podCIDR) to this machine: \(slipway: "get machines \(state.name)")")
    }

    /// Runs a script whose exit status the caller interprets.
    package func attempt(_ script: HostScript, on machine: String, state: ClusterState, timeout: Duration) async throws -> HostResult {
        try await hosts.run(script, on: endpoint(machine, state: state), timeout: timeout)
    }
}
