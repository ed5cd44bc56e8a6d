import Bootstrap
import ClusterModel
import Foundation

/// Simulates etcd's membership, to the extent that Slipway uses it.
public struct SimulatedEtcd: Codable, Sendable, Equatable {
    public struct Member: Codable, Sendable, Equatable {
        public var id: UInt64
        /// The member's name, which is empty until it has started.
        public var name: String
        public var url: String
        public var isLearner: Bool
    }

    public private(set) var members: [Member] = []
    private var lastID: UInt64 = 0
    /// The current revision, which each write increments.
    public var revision = 1
    /// The offset added to backup names when a restore can't raise revisions.
    var raised = 0

    public init() {}

    public var voters: [Member] { members.filter { !$0.isLearner } }

    func member(_ id: UInt64?) -> Member? { members.first { $0.id == id } }

    /// Starts a member for the first time from its formation file. Returns its ID, or nil if etcd would reject it.
    mutating func start(_ name: String, formation text: String) -> UInt64? {
        let fields = Dictionary(
            text.split(separator: "\n").compactMap { line -> (String, String)? in
                let name = line.prefix { $0 != "=" }
                return (String(name), line.dropFirst(name.count + 1).trimmingCharacters(in: ["'"]))
            }, uniquingKeysWith: { $1 })
        let listed = (fields["ETCD_INITIAL_CLUSTER"] ?? "").split(separator: ",").compactMap { entry -> (name: String, url: String)? in
            let name = entry.prefix { $0 != "=" }
            return (String(name), String(entry.dropFirst(name.count + 1)))
        }
        if fields["ETCD_INITIAL_CLUSTER_STATE"] == "new", members.isEmpty {
            for entry in listed { _ = add(name: entry.name, url: entry.url, isLearner: false) }
        }
        // etcd rejects a member list that differs from the cluster's.
        guard Set(listed.map(\.url)) == Set(members.map(\.url)), let own = listed.first(where: { $0.name == name }),
            let index = members.firstIndex(where: { $0.url == own.url })
        else { return nil }
        members[index].name = name
        return members[index].id
    }

    /// Adds an already running voting member and returns its ID.
    mutating func adopt(_ name: String, url: String) -> UInt64 { add(name: name, url: url, isLearner: false).id }

    /// Removes all members after all data is lost, so that the next formation starts a new cluster.
    mutating func forget() { members = [] }

    private mutating func add(name: String, url: String, isLearner: Bool) -> Member {
        lastID += 1
        let member = Member(id: lastID, name: name, url: url, isLearner: isLearner)
        members.append(member)
        return member
    }

    // MARK: Membership changes on a cluster with a quorum

    /// Like etcd by default, this and `remove` reject changes that could lose the quorum.
    /// - Parameter running: The IDs of the running members.
    mutating func addLearner(at url: String, running: Set<UInt64>) -> HostResult {
        guard !members.contains(where: { $0.url == url }) else { return Self.refused("Peer URLs already exists") }
        guard voters.allSatisfy({ running.contains($0.id) }) else { return Self.refused("unhealthy cluster") }
        guard !members.contains(where: \.isLearner) else { return Self.refused("too many learner members in cluster") }
        _ = add(name: "", url: url, isLearner: true)
        return .success("")
    }

    mutating func promote(_ id: UInt64) -> HostResult {
        guard let index = members.firstIndex(where: { $0.id == id }), members[index].isLearner else {
            return Self.refused("can only promote a learner member")
        }
        guard !members[index].name.isEmpty else { return Self.refused("can only promote a learner member which is in sync with leader") }
        members[index].isLearner = false
        return .success("")
    }

    mutating func remove(_ id: UInt64, running: Set<UInt64>) -> HostResult {
        guard let index = members.firstIndex(where: { $0.id == id }) else { return Self.refused("member not found") }
        let left = voters.filter { $0.id != id }
        // Removing a dead member can't lose the quorum.
        let isNeeded = !members[index].isLearner && running.contains(id)
        guard !isNeeded || left.count(where: { running.contains($0.id) }) * 2 > left.count else { return Self.refused("unhealthy cluster") }
        members.remove(at: index)
        return .success("")
    }

    /// The members in the JSON format of `member list`.
    var listed: JSONValue {
        let entries = members.map { member -> JSONValue in
            [
                "ID": .int(Int(member.id)), "name": .string(member.name), "peerURLs": [.string(member.url)],
                "isLearner": .bool(member.isLearner),
            ]
        }
        return ["members": .array(entries)]
    }

    var listing: String {
        guard let json = try? JSONEncoder().encode(listed) else { preconditionFailure("members are encodable") }
        return String(decoding: json, as: UTF8.self)
    }

    private static func refused(_ why: String) -> HostResult {
        HostResult(exitStatus: 1, output: [], errorOutput: Array("Error: etcdserver: \(why)\n".utf8))
    }
}

extension Simulator.Contents {
    /// Returns whether the healthy voters form a quorum.
    func hasQuorum(_ cluster: ClusterIdentity, _ moment: Moment) -> Bool {
        guard let etcd = networks[cluster.uid]?.etcd, !etcd.voters.isEmpty else { return false }
        let running = runningMembers(of: cluster, moment)
        return etcd.voters.count { running.contains($0.id) } * 2 > etcd.voters.count
    }

    /// Returns the IDs of the healthy etcd members.
    func runningMembers(of cluster: ClusterIdentity, _ moment: Moment) -> Set<UInt64> {
        Set(controlPlane(cluster).filter { $0.record.status == .running && $0.isHealthy(.etcd, moment) }.compactMap(\.etcdID))
    }
}
