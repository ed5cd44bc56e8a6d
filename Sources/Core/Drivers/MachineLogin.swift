import Bootstrap
public import ClusterModel
import PKI

/// Logs in to the cluster's machines: finds address, pinned host key and identity in state and secrets.
public struct MachineLogin: Sendable {
    let hosts: any HostAccess
    let secretsCache: SecretsCache
    /// Whether this process is in the cluster's network. Firewalls do not let it in at the machines' addresses outside.
    private let isInside: Bool

    public init(hosts: any HostAccess, secretsCache: SecretsCache, isInside: Bool = false) {
        self.isInside = isInside
        self.hosts = hosts
        self.secretsCache = secretsCache
    }

    /// - Throws: `.failed` for a machine that the state does not know or that has no address yet.
    public func endpoint(_ machine: String, state: ClusterState) async throws -> HostEndpoint {
        guard let entry = state.machines[machine], let address = entry.loginAddress, entry.hostKeyFingerprint != nil || entry.host != nil
        else {
            throw SlipwayError(
                .notFound, at: Address(.machine, machine), doing: "logging in", cause: "the state knows no address of it",
                hint: "list the machines: slipway get machines \(state.name)")
        }
        let identity = try await secretsCache.secrets().sshKey.privateKeyFile
        let inside = insideAddress(of: entry)
        var endpoint = HostEndpoint(
            machine: machine, address: inside ?? address, acceptedFingerprints: entry.acceptedFingerprints, identity: identity)
        if inside == nil, let bastion = state.bastion(to: entry), let way = bastion.loginAddress {
            endpoint.via = [
                HostEndpoint(machine: bastion.name, address: way, acceptedFingerprints: bastion.acceptedFingerprints, identity: identity)
            ]
        }
        return endpoint
    }

    /// Nil from outside, and for a host: its line in the spec says how it is reached.
    func insideAddress(of machine: MachineEntry) -> IPv4Address? { isInside && machine.host == nil ? machine.address : nil }

    /// Runs a script and takes any status but zero for a failure.
    @discardableResult
    func run(
        _ script: String, on machine: String, state: ClusterState, doing: String, input: [UInt8] = [],
        timeout: Duration = .seconds(60)
    ) async throws -> HostResult {
        let result = try await hosts.run(script, on: endpoint(machine, state: state), input: input, timeout: timeout)
        guard result.exitStatus == 0 else {
            let said = (result.errorText + result.text).split(separator: "\n").suffix(15).map(String.init)
            throw SlipwayError(
                .failed, at: Address(.host, machine), doing: doing, cause: "the command ended with status \(result.exitStatus)",
                hint: "log in and look: slipway ssh \(state.name) \(machine)", log: said)
        }
        return result
    }

    /// The last lines of a unit's log; empty when they cannot be had.
    func unitLog(_ service: NodeService, on machine: String?, state: ClusterState, lines: Int = 15) async -> [String] {
        guard let machine, let endpoint = try? await endpoint(machine, state: state) else { return [] }
        let script = UnitLog.script(for: service, lines: lines)
        let result = try? await hosts.run(script, on: endpoint, timeout: .seconds(20))
        return result?.text.split(separator: "\n").map(String.init) ?? []
    }

    /// A cloud's routes may come late.
    private static let routePatience: Duration = .seconds(60)

    /// Waits until packets from a control plane node to the machine's pods arrive: its pod bridge answers.
    func waitUntilReachable(_ machine: String, podCIDR: IPv4CIDR, state: ClusterState, context: StepContext) async throws {
        guard let bridge = podCIDR.address(at: 1) else { return }
        let controlPlane = state.machines.controlPlane.map(\.name)
        // Another control plane node than the machine itself, and the next one when that one cannot be asked. After a restore all others
        // may be gone before the state says so: then it is asked itself, as where there is only one.
        let observers = controlPlane.filter { $0 != machine } + controlPlane.filter { $0 == machine }
        let lines = ProgressOnChange(context.progress)
        let isReached = try await context.run.poll(every: .milliseconds(500), for: Self.routePatience) { () async throws -> Bool? in
            var failure: (any Error)?
            for observer in observers {
                do {
                    let ping = "ping -c 1 -W 2 \(bridge) >/dev/null 2>&1"
                    if try await hosts.run(ping, on: endpoint(observer, state: state), timeout: .seconds(20)).exitStatus == 0 {
                        return true
                    }
                    lines.say("\(observer) does not reach its pods yet")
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
            cause: "nothing at \(bridge) answered within \(Self.routePatience)",
            hint: "check that the cloud routes \(podCIDR) to this machine: slipway get machines \(state.name)")
    }
}
