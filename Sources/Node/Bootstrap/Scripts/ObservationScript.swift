public import ClusterModel
import Foundation
import Templates

/// Reads what a machine says of itself, in one quick round trip.
public enum ObservationScript {
    /// Prints one JSON document; exits with 0 also on a machine that has nothing installed.
    public static let text =
        "set -- \(NodeService.allCases.map(\.unit).shellWords)\nETCDCTL=\(Etcdctl.observing.shellWord)\n"
        + NodeTemplates.observeScript

    /// So begins what is among the errors of an etcd that has little room left.
    public static let etcdGetsFull = "its data takes"

    /// The facts in what the script printed.
    /// - Throws: `SlipwayError` when it printed something else.
    public static func facts(from output: String) throws -> HostFacts {
        let printed: Printed
        do {
            printed = try JSONDecoder().decode(Printed.self, from: Data(output.utf8))
        } catch {
            throw SlipwayError(
                .failed, doing: "reading what the machine says of itself", cause: "its answer cannot be read",
                log: output.split(separator: "\n").prefix(5).map(String.init))
        }
        var services: [NodeService: String] = [:]
        for (unit, state) in printed.services {
            if let service = NodeService.allCases.first(where: { $0.unit == unit }) { services[service] = state }
        }
        var facts = HostFacts(
            specDigest: printed.specDigest.isEmpty ? nil : printed.specDigest, damagedFiles: Set(printed.damagedFiles).sorted(),
            binaries: KubernetesVersion(printed.binaries),
            companions: printed.companions.flatMap { $0.isEmpty ? nil : $0 }, services: services, hasEtcdData: printed.hasEtcdData,
            isFormingEtcd: printed.isFormingEtcd ?? false, bootID: printed.bootID,
            certificatesUntil: printed.certificatesUntil, etcd: printed.etcd.flatMap(EtcdFacts.init),
            recoveryKit: printed.recoveryKit.flatMap { $0.isEmpty ? nil : $0 }, backupAge: printed.backupAge.map { Seconds($0) },
            unsentBackupAge: printed.unsentBackupAge.map { Seconds($0) })
        facts.diskUsed = printed.diskUsed
        facts.certificatesFrom = printed.certificatesFrom
        facts.time = printed.time
        // What somebody has written there by hand is not the cluster's word.
        let isUnitWhole: Bool = !printed.damagedFiles.contains(NodePaths.unit(NodeService.apiserver.unit))
        if isUnitWhole, let issuers = printed.issuers, !issuers.isEmpty { facts.issuers = issuers }
        facts.secrets = printed.secrets.flatMap { SecretsMark(text: $0) }
        facts.release = printed.release.flatMap { $0.isEmpty ? nil : $0 }
        return facts
    }

    /// The members that `Etcdctl.membersScript` printed, sorted by id.
    /// - Throws: `SlipwayError` when it printed something else.
    public static func etcdMembers(from output: String) throws -> [EtcdFacts.Member] {
        do {
            return try JSONDecoder().decode(PrintedEtcd.Members.self, from: Data(output.utf8)).facts
        } catch {
            throw SlipwayError(
                .failed, doing: "listing etcd's members", cause: "etcdctl's answer cannot be read", log: [String(output.prefix(200))])
        }
    }

    private struct Printed: Decodable {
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
        var recoveryKit: String?
        var backupAge: Int?
        var unsentBackupAge: Int?
        var diskUsed: Int?
        var issuers: [String]?
        var etcd: PrintedEtcd?
    }
}

/// What `etcdctl endpoint status` and `member list` print as JSON, as far as it matters.
private struct PrintedEtcd: Decodable {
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

    /// What there is to say before etcd has no room left and takes no more writes.
    var warning: String? {
        // Started without one it takes as much.
        let quota = quota ?? 2 << 30
        guard let size = status?.first?.Status.dbSize, size / 4 >= quota / 5 else { return nil }
        return "\(ObservationScript.etcdGetsFull) \(size * 100 / quota) % of the \(quota >> 30) GiB that it may"
    }
}

extension EtcdFacts {
    /// Nil when the member said nothing of itself.
    fileprivate init?(_ printed: PrintedEtcd) {
        guard let status = printed.status?.first?.Status else { return nil }
        self.init(
            id: status.header.member_id, leader: status.leader.flatMap { $0 == 0 ? nil : $0 },
            members: printed.members?.facts ?? [], errors: (status.errors ?? []) + [printed.warning].compactMap { $0 })
    }
}
