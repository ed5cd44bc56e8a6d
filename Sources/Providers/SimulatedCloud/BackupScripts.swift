import Bootstrap
import ClusterModel
import Foundation

/// Simulates the observable behavior of the etcd backup and restore scripts.
extension Simulator.Machine {
    private static let unpackedPath = "\(NodePaths.etcdData)/restored"

    private static func mark(_ restore: String) -> String { "\(NodePaths.etcdData)/member/restored-\(restore)" }

    func revision(of etcd: SimulatedEtcd) -> Int { etcd.revision + etcd.raised - (etcdLag ?? 0) }

    /// Returns the script's output, or nil if it fails.
    mutating func createBackup(atRest: Bool, of etcd: SimulatedEtcd, _ contents: inout Simulator.Contents, _ moment: Moment) -> String? {
        guard hasEtcdData, respondsToEtcdctl(moment) || atRest else { return nil }
        let time = moment.now.formatted(.iso8601).filter { !"-:".contains($0) }
        let name = "\(time)-\(revision(of: etcd))"
        files[EtcdBackup.path(name)] = SimulatedFile(Array("etcd at \(name)".utf8), keepsText: true)
        if let objects = contents.networks[cluster.uid]?.etcdObjects {
            contents.copies = (contents.copies ?? [:]).merging([name: objects]) { $1 }
        }
        return "\(name)\n"
    }

    var backupList: String {
        files.filter { $0.key.hasPrefix("/var/lib/slipway/etcd-backups/") }.sorted { $0.key < $1.key }
            .map { "\($0.key.split(separator: "/").last ?? "") \($0.value.text.utf8.count)\n" }.joined()
    }

    /// Returns false if the backup is missing. Like etcd, it raises the backup's revision if the version supports that.
    mutating func unpack(_ name: String, above floor: Int, raisesRevisions: Bool) -> Bool {
        guard files[EtcdBackup.path(name)] != nil else { return false }
        let own = name.split(separator: "-").last.flatMap { Int($0) } ?? 0
        let raise = max(floor - own, EtcdBackup.margin)
        files[Self.unpackedPath] = SimulatedFile(raisesRevisions ? "\(name) \(own + raise) 0" : "\(name) \(own) \(raise)")
        return true
    }

    func isRestored(by restore: String) -> Bool { files[Self.mark(restore)] != nil }

    mutating func setEtcdDataAside(for restore: String, of etcd: SimulatedEtcd) {
        if hasEtcdData { files["\(NodePaths.etcdData)/before-\(restore)/member"] = SimulatedFile("\(revision(of: etcd))") }
        files[EtcdFormation.path] = nil
        loseEtcdData()
    }

    /// Moves the unpacked data into place. Returns false if there is none.
    mutating func activateRestore(_ restore: String, _ etcd: inout SimulatedEtcd, _ contents: inout Simulator.Contents) -> Bool {
        guard let unpacked = files.removeValue(forKey: Self.unpackedPath)?.text.split(separator: " "), unpacked.count == 3 else {
            return false
        }
        files[Self.mark(restore)] = SimulatedFile("")
        etcdID = etcd.adopt(record.name, url: EtcdFormation.peerURL("\(record.address)"))
        hasEtcdData = true
        etcd.revision = Int(unpacked[1]) ?? 0
        etcd.raised = Int(unpacked[2]) ?? 0
        if let objects = contents.copies?[String(unpacked[0])] { contents.networks[cluster.uid]?.etcdObjects = objects }
        return true
    }
}

extension Simulator {
    /// The cluster objects that etcd stores.
    public struct EtcdObjects: Codable, Sendable, Equatable {
        var nodes: [NodeObservation]
        var pods: [PodObservation]
        var objects: [String: JSONValue]
        var applied: [String: JSONValue]?
        /// Without these, a pod that was starting during the backup would never become ready after a restore.
        var podTimes: [String: Date]?
        var podRuntime: PodRuntime?
    }
}

extension Simulator.Network {
    var etcdObjects: Simulator.EtcdObjects {
        get {
            Simulator.EtcdObjects(
                nodes: nodes, pods: pods, objects: objects, applied: appliedObjects, podTimes: podTimes, podRuntime: storedPodRuntime)
        }
        set {
            nodes = newValue.nodes
            pods = newValue.pods
            objects = newValue.objects
            appliedObjects = newValue.applied
            podTimes = newValue.podTimes
            storedPodRuntime = newValue.podRuntime
        }
    }
}

extension Simulator.Machine {
    mutating func loseEtcdData() {
        hasEtcdData = false
        etcdID = nil
        files = files.filter { !$0.key.hasPrefix("/var/lib/etcd/member/") }
    }
}
