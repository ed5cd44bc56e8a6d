public import ClusterModel
import Foundation
import Templates

/// Collects a machine's facts in one quick round trip.
public enum ObservationScript {
    /// A script that prints one JSON document. It exits with 0 even if nothing is installed.
    public static let script = HostScript(.observe, text)
    /// The same, but it reports no damage other than changed files. The other checks for damage start most of the script's programs.
    public static let briefScript = script.prefixed(with: "BRIEF=yes\n")
    public static let text =
        "set -- \(NodeService.allCases.map(\.unit).shellWords)\nETCDCTL=\(Etcdctl.observing.shellWord)\n"
        + installed + NodeTemplates.observeScript

    /// The variables that tell the script what a node has besides its files.
    private static var installed: String {
        func binaries(for role: MachineRole) -> [String] {
            Upstream.allCases.flatMap { upstream in NodeBinaries.names(from: upstream, for: role).map { "\(upstream.rawValue)/\($0)" } }
        }
        let settings = KernelSetting.all.map { "\($0.path),\($0.isMinimum ? "-ge" : "-eq"),\($0.value)" }
        let lists: [(String, [String])] = [
            ("WORKER_BINARIES", binaries(for: .worker)), ("CONTROL_PLANE_BINARIES", binaries(for: .controlPlane)),
            ("KERNEL_SETTINGS", settings),
        ]
        return lists.map { "\($0)=\($1.joined(separator: " ").shellWord)\n" }.joined()
    }

    /// The prefix of the entry in etcd's errors that warns of a nearly full database.
    public static let etcdNearlyFullPrefix = "its data takes"

    /// The facts of every machine are kept in memory, in saved plans and in reports. Real ones take a few kilobytes.
    private static let maximumBytes = 256 << 10
    /// The end of the year 9999. Later times overflow in date calculations.
    private static let latestTime = 253_402_300_799

    /// Parses the script's output, and drops what only a control plane machine may report. Otherwise a worker could name etcd's members.
    /// - Parameter role: The machine's role according to the state, or nil if it isn't there.
    /// - Throws: `SlipwayError` if the output is malformed.
    public static func facts(from output: String, role: MachineRole?) throws -> HostFacts {
        var facts = try Self.facts(from: output)
        guard role != .controlPlane else { return facts }
        facts.services = facts.services.filter { !NodeService.controlPlane.contains($0.key) }
        facts.etcd = nil
        facts.hasEtcdData = false
        facts.isFormingEtcd = false
        facts.secrets = nil
        facts.issuers = nil
        facts.recoveryDigest = nil
        facts.backupAge = nil
        facts.unsentBackupAge = nil
        return facts
    }

    /// Parses a control plane machine's output. A field with an impossible value counts as missing, so that an update can repair it.
    /// - Throws: `SlipwayError` if the output is malformed.
    public static func facts(from output: String) throws -> HostFacts {
        func word(_ text: String?) -> String? { text?.isShortWord == true ? text : nil }
        func time(_ seconds: Int?) -> Int? { seconds.map { min(max($0, 0), latestTime) } }
        guard output.utf8.count <= maximumBytes else {
            throw SlipwayError(.failed, doing: "reading the machine's status", cause: "its output is larger than \(maximumBytes >> 10) KiB")
        }
        let printed: ScriptOutput
        do {
            printed = try JSONDecoder().decode(ScriptOutput.self, from: Data(output.utf8))
        } catch {
            throw SlipwayError(
                .failed, doing: "reading the machine's status", cause: "its output cannot be parsed",
                log: output.split(separator: "\n").prefix(5).map(String.init))
        }
        var services: [NodeService: ServiceState] = [:]
        for (unit, state) in printed.services {
            if let service = NodeService.allCases.first(where: { $0.unit == unit }) {
                services[service] = ServiceState(rawValue: word(state) ?? "unknown")
            }
        }
        var facts = HostFacts(
            specDigest: word(printed.specDigest), damagedFiles: Set(printed.damagedFiles).sorted(),
            binaries: KubernetesVersion(printed.binaries),
            companions: printed.companions.flatMap { $0.isEmpty ? nil : $0.map { TerminalText.clean($0) } }, services: services,
            hasEtcdData: printed.hasEtcdData,
            isFormingEtcd: printed.isFormingEtcd ?? false, bootID: word(printed.bootID) ?? "",
            certificatesUntil: time(printed.certificatesUntil), etcd: printed.etcd.flatMap(EtcdFacts.init),
            recoveryDigest: word(printed.recoveryKit), backupAge: printed.backupAge.map { Seconds($0) },
            unsentBackupAge: printed.unsentBackupAge.map { Seconds($0) })
        facts.diskUsed = printed.diskUsed.map { min(max($0, 0), 100) }
        if printed.needsReboot == true { facts.needsReboot = true }
        facts.certificatesFrom = time(printed.certificatesFrom)
        facts.time = time(printed.time)
        // Ignore the issuers in a unit file that was edited by hand.
        let isUnitWhole: Bool = !printed.damagedFiles.contains(NodePaths.unit(NodeService.apiserver.unit))
        if isUnitWhole, let issuers = printed.issuers, !issuers.isEmpty { facts.issuers = issuers }
        facts.secrets = word(printed.secrets).flatMap { SecretsMark(text: $0) }.flatMap { $0.generation < Int(Int32.max) ? $0 : nil }
        facts.release = word(printed.release)
        facts.settings = printed.settings.flatMap(NodeSettings.summary(encoded:))
        return facts
    }

    /// Parses the output of `Etcdctl.membersScript` and sorts the members by ID.
    /// - Throws: `SlipwayError` if the output is malformed.
    public static func etcdMembers(from output: String) throws -> [EtcdFacts.Member] {
        do {
            return try JSONDecoder().decode(EtcdctlOutput.Members.self, from: Data(output.utf8)).facts
        } catch {
            throw SlipwayError(
                .failed, doing: "listing etcd's members", cause: "etcdctl's output cannot be parsed", log: [String(output.prefix(200))])
        }
    }

    private struct ScriptOutput: Decodable {
        var specDigest: String
        var damagedFiles: [String]
        var binaries: String
        var companions: [String]?
        var services: [String: String]
        var hasEtcdData: Bool
        var isFormingEtcd: Bool?
        var bootID: String
        var certificatesUntil: Int?
        var certificatesFrom: Int?
        var time: Int?
        var secrets: String?
        var release: String?
        var settings: String?
        var recoveryKit: String?
        var backupAge: Int?
        var unsentBackupAge: Int?
        var diskUsed: Int?
        var needsReboot: Bool?
        var issuers: [String]?
        var etcd: EtcdctlOutput?
    }
}

/// The fields that Slipway reads from the JSON of `etcdctl endpoint status` and `member list`.
private struct EtcdctlOutput: Decodable {
    struct Endpoint: Decodable {
        var Status: Status
    }
    struct Status: Decodable {
        var header: Header
        var leader: UInt64?
        var errors: [String]?
        var dbSize: Int?
    }
    struct Header: Decodable {
        var member_id: UInt64
    }
    struct Members: Decodable {
        var members: [Member]

        var facts: [EtcdFacts.Member] {
            members.map {
                EtcdFacts.Member(id: $0.ID, name: $0.name ?? "", peerURLs: $0.peerURLs ?? [], isLearner: $0.isLearner ?? false)
            }.sorted { $0.id < $1.id }
        }
    }
    struct Member: Decodable {
        var ID: UInt64
        var name: String?
        var peerURLs: [String]?
        var isLearner: Bool?
    }

    var status: [Endpoint]?
    var members: Members?
    var quota: Int?

    /// A warning that the database has reached 80% of its quota, beyond which etcd rejects writes.
    var warning: String? {
        // etcd's default quota is 2 GiB.
        let quota = quota ?? 2 << 30
        guard let size = status?.first?.Status.dbSize, quota > 0, (0..<Int.max / 100).contains(size), size / 4 >= quota / 5 else {
            return nil
        }
        return "\(ObservationScript.etcdNearlyFullPrefix) \(size * 100 / quota) % of its \(quota >> 30) GiB quota"
    }
}

extension EtcdFacts {
    /// Returns nil if the member reported no status.
    fileprivate init?(_ printed: EtcdctlOutput) {
        guard let status = printed.status?.first?.Status else { return nil }
        self.init(
            id: status.header.member_id, leader: status.leader.flatMap { $0 == 0 ? nil : $0 },
            members: printed.members?.facts ?? [], errors: (status.errors ?? []) + [printed.warning].compactMap { $0 })
    }
}
