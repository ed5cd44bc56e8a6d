import Bootstrap
import ClusterModel
import Foundation

/// Simulates the observable behavior of the etcd backup and restore scripts.
enum BackupScripts {
    private static let data = "/var/lib/etcd"
    private static let mark = "restored-"

    /// Returns whether a backup script changes the machine, or nil for any other script.
    static func changes(_ script: String) -> Bool? {
        if ["snapshot save", "snapshot restore", "aside=before-"].contains(where: { script.has($0) }) { return true }
        let reads = ["-printf '%f %s", "sha256sum /var/lib/slipway", "status=none", "test -e \(data)/member/\(mark)", "before-*/member"]
        return reads.contains { script.has($0) } ? false : nil
    }

    /// Returns a short label for the log, or nil for any other script.
    static func label(_ script: String) -> String? {
        if script.has("snapshot save") { return "copy etcd's data" }
        if script.has("snapshot restore") { return "unpack a copy of etcd's data" }
        return script.has("mv restored/member") ? "put a copy of etcd's data in place" : nil
    }

    /// Simulates a backup script. Returns nil for any other script.
    static func answer(
        _ script: String, on machine: inout Simulator.Machine, _ etcd: inout SimulatedEtcd,
        _ contents: inout Simulator.Contents, isLast: Bool, _ moment: Moment
    ) -> HostResult? {
        guard changes(script) != nil else { return nil }
        let copies = machine.files.filter { $0.key.hasPrefix("/var/lib/slipway/etcd-backups/") }
        func named() -> SimulatedFile? { copies.first { script.has($0.key) }?.value }
        func success(_ text: String) -> HostResult { HostResult(exitStatus: 0, output: Array(text.utf8), errorOutput: []) }
        let failed = HostResult(exitStatus: 1, output: [], errorOutput: [])
        let revision = etcd.revision + etcd.raised - (machine.etcdLag ?? 0)
        if script.has("snapshot save") {
            let answers = machine.respondsToEtcdctl(moment)
            guard machine.hasEtcdData, answers || script.has("AT_REST=yes") else { return failed }
            let time = moment.now.formatted(.iso8601).filter { !"-:".contains($0) }
            let name = "\(time)-\(revision)"
            machine.files[EtcdBackup.path(name)] = SimulatedFile(Array("etcd at \(name)".utf8), keepsText: true)
            if let objects = contents.networks[machine.cluster.uid]?.etcdObjects {
                contents.copies = (contents.copies ?? [:]).merging([name: objects]) { $1 }
            }
            return success("\(name)\n")
        }
        if script == EtcdBackup.listScript {
            return success(
                copies.sorted { $0.key < $1.key }.map { "\($0.key.split(separator: "/").last ?? "") \($0.value.text.utf8.count)\n" }
                    .joined())
        }
        if script.has("sha256sum /var/lib/slipway") { return named().map { success("\($0.sha256)  file\n") } ?? failed }
        if script.has("status=none") { return named().map { success($0.text) } ?? failed }
        if script.has("before-*/member") { return success("\(revision)\n") }
        if script.has("test -e ") {
            let path = script.dropFirst("test -e ".count).trimmingCharacters(in: .newlines)
            return machine.files[path] == nil ? failed : success("")
        }
        if script.has("snapshot restore") {
            guard let path = copies.keys.first(where: { script.has($0) }) else { return failed }
            return unpack(script, name: String(path.dropFirst("/var/lib/slipway/etcd-backups/".count).dropLast(".db.gz".count)), &machine)
        }
        guard let id = script.firstMatch(of: /aside=before-(\S+)/).map({ String($0.1) }),
            machine.files["\(data)/member/\(mark)\(id)"] == nil
        else { return success("") }
        if machine.hasEtcdData { machine.files["\(data)/before-\(id)/member"] = SimulatedFile("\(revision)") }
        machine.loseEtcdData()
        if isLast { etcd.forget() }
        guard script.has("mv restored/member") else { return success("") }
        guard let unpacked = machine.files.removeValue(forKey: "\(data)/restored")?.text.split(separator: " "), unpacked.count == 3 else {
            return failed
        }
        machine.files["\(data)/member/\(mark)\(id)"] = SimulatedFile("")
        machine.etcdID = etcd.adopt(machine.record.name, url: EtcdFormation.peerURL("\(machine.record.address)"))
        machine.hasEtcdData = true
        etcd.revision = Int(unpacked[1]) ?? 0
        etcd.raised = Int(unpacked[2]) ?? 0
        if let objects = contents.copies?[String(unpacked[0])] { contents.networks[machine.cluster.uid]?.etcdObjects = objects }
        return success("")
    }

    /// Simulates unpacking a backup. Like etcd, it raises the backup's revision if the version supports that.
    private static func unpack(_ script: String, name: String, _ machine: inout Simulator.Machine) -> HostResult {
        let own = name.split(separator: "-").last.flatMap { Int($0) } ?? 0
        let floor = script.firstMatch(of: /raise=\$\(\((\d+) - revision/).flatMap { Int($0.1) } ?? 0
        let raise = max(floor - own, EtcdBackup.margin)
        let isRaised = script.has("--bump-revision")
        machine.files["\(data)/restored"] = SimulatedFile("\(name) \(isRaised ? own + raise : own) \(isRaised ? 0 : raise)")
        return HostResult(exitStatus: 0, output: [], errorOutput: [])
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
            (nodes, pods, objects, appliedObjects) = (newValue.nodes, newValue.pods, newValue.objects, newValue.applied)
            (podTimes, storedPodRuntime) = (newValue.podTimes, newValue.podRuntime)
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
