import Bootstrap
public import ClusterModel
import Foundation

extension Simulator: HostAccess {
    public func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        scripts.add(script.text)
        let label = "run on \(host.machine): \(script.name.label ?? script.text.pieces(between: "\n").joined(separator: " "))"
        let answer: @Sendable (inout Contents) throws -> HostResult = { [self] contents in
            let moment = moment
            try contents.login(host, moment)
            guard let result = try MachineScript.answer(script.name, input: input, on: host.machine, &contents, moment) else {
                throw Simulator.unknown("the script \(script.text)")
            }
            return result
        }
        return try await script.name.isChange
            ? change(script.name == .deliver ? .deliver : .script, label, answer) : read(.script, label, answer)
    }

    /// The receiver of a volume reads its source directly, so no bytes pass through the socket.
    public func relay(_ socket: RelayedSocket, to script: HostScript, on host: HostEndpoint, timeout: Duration) async throws -> HostResult {
        try await run(script, on: host, input: [], timeout: timeout)
    }

    public func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
        scripts.add("upload \(path)")
        // Only the Kubernetes binaries are large enough to count as uploads.
        let work: SimulatedWork = path.hasPrefix(NodePaths.binaries + "/kube") ? .upload : .script
        try await change(work, "upload to \(host.machine): \(path)") { contents in
            try contents.login(host, moment)
            contents.machines[host.machine]?.files[path] =
                switch content {
                case .bytes(let bytes):
                    SimulatedFile(
                        bytes, keepsText: [NodePaths.binariesVersion, APIServerList.path, FloatingAddressUnit.path].contains(path))
                case .file(_, let sha256), .verifiedFile(_, let sha256): SimulatedFile(sha256: sha256)
                }
        }
    }
}

extension Simulator: ExistingHostService {
    public func keepsData(of machine: String, in cluster: ClusterIdentity) -> Bool {
        with { $0.networks[cluster.uid]?.hostConditions?[machine] != nil }
    }

    /// A host that has yet to join is known by its address.
    public func read(_ script: HostScript, on host: HostSpec) throws -> HostResult {
        var network = with { $0.networks.values.first }
        guard let result = network?.answer(volumeScript: script.name, on: "\(host.address)") else { throw Simulator.unknown(script.text) }
        return result
    }

    /// Simulated hosts have no disk that could be marked.
    public func markHosts(of cluster: ClusterIdentity) {}
}

extension Simulator.Contents {
    /// Simulates an SSH login, including host key verification.
    func login(_ host: HostEndpoint, _ moment: Moment) throws {
        guard let machine = machines[host.machine], networks[machine.cluster.uid]?.isUp == true, machine.record.status == .running,
            !machine.hangs, moment.isPast(machine.bootedAt), machine.record.loginAddress == host.address
        else {
            throw SlipwayError(
                .unreachable, at: Address(.host, host.machine), doing: "connecting", cause: "no answer from \(host.address)",
                retry: .transient)
        }
        if networks[machine.cluster.uid]?.isPrivate == true, machine.record.accessAddress == nil {
            guard let bastion = host.via.last, machines[bastion.machine]?.record.role == .bastion else {
                throw SlipwayError(
                    .unreachable, at: Address(.host, host.machine), doing: "connecting",
                    cause: "nothing leads to \(host.address) from here",
                    retry: .transient)
            }
            try login(bastion, moment)
        }
        guard let served = machine.servedHostKey ?? machine.record.tags[Tag.hostKey], host.acceptedFingerprints.contains(served) else {
            throw SlipwayError(.refused, at: Address(.host, host.machine), doing: "connecting", cause: "it has another host key")
        }
        // User-provided hosts keep their owner's logins.
        guard networks[machine.cluster.uid]?.isOnHosts == true || machine.authorizes(host.identity) else {
            throw SlipwayError(
                .failed, at: Address(.host, host.machine), doing: "connecting", cause: "the host does not let root in with this key")
        }
    }
}

extension Simulator.Machine {
    /// The results of earlier logins, by the hash values of the two files, so that no key is kept.
    private static let authorizations = Memo<[Int], Bool>(limit: 256)

    /// Returns whether root's `authorized_keys` has the identity's public key, which the private key file contains unencrypted.
    func authorizes(_ identity: Secret) -> Bool {
        // A machine that was created from an observation has no such file.
        guard let keys = files[NodePaths.authorizedKeys]?.text else { return true }
        let text = identity.revealText()
        return Self.authorizations.value(for: [keys.hashValue, text.hashValue]) { Self.lists(text, in: keys.words(between: "\n")) }
    }

    private static func lists(_ identity: String, in lines: [String]) -> Bool {
        let body = identity.pieces(between: "\n").filter { !$0.hasPrefix("-----") }.joined()
        guard let file = Data(base64Encoded: body) else { return false }
        return lines.contains { line in
            let fields = line.words(between: " ")
            return fields.count > 1 && Data(base64Encoded: fields[1]).map { file.range(of: $0) != nil } ?? false
        }
    }
}
