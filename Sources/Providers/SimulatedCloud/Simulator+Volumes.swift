public import ClusterModel

extension Simulator {
    /// The folder of a volume on one machine.
    public struct VolumeFolder: Codable, Sendable, Equatable {
        /// The number of writes that it holds. Each stands for one megabyte.
        public var writes = 0
        public var isOutdated = false

        public init(writes: Int = 0, isOutdated: Bool = false) {
            self.writes = writes
            self.isOutdated = isOutdated
        }
    }
}

/// Volumes on the machines' own disks, which tie their pods to a node.
extension Simulator.Network {
    private static let megabyte = 1_000_000
    private static let freeMegabytes = 100_000

    /// Creates a volume in `/data/CLAIM`, for a claim in the namespace `default`.
    public mutating func addVolume(_ claim: String, on node: String, writes: Int = 1) {
        let expression: JSONValue = ["key": "kubernetes.io/hostname", "operator": "In", "values": [.string(node)]]
        objects["PersistentVolume/\(claim)"] = [
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": ["name": .string(claim), "uid": .string("uid-\(claim)")],
            "spec": [
                "hostPath": ["path": .string("/data/\(claim)")], "claimRef": ["namespace": "default", "name": .string(claim)],
                "nodeAffinity": ["required": ["nodeSelectorTerms": [["matchExpressions": [expression]]]]],
            ],
        ]
        volumeFolders = volumeFolders ?? [:]
        volumeFolders?[node, default: [:]]["/data/\(claim)"] = Simulator.VolumeFolder(writes: writes)
        acknowledgedWrites = (acknowledgedWrites ?? [:]).merging([claim: writes]) { $1 }
    }

    /// Runs a StatefulSet with one pod, which writes to new volumes on the node.
    public mutating func deployDatabase(_ name: String, claims: [String], on node: String) {
        for claim in claims { addVolume(claim, on: node) }
        var workload = Simulator.Workload(name, kind: .statefulSet, replicas: 1)
        workload.claims = claims
        deploy(workload, on: [node])
    }

    /// The folders of the volumes from `addVolume` whose objects exist, by claim.
    public var claimedFolders: [String: HostVolume.Folder] {
        (acknowledgedWrites ?? [:]).reduce(into: [:]) { folders, entry in
            folders[entry.key] = objects["PersistentVolume/\(entry.key)"].flatMap(HostVolume.init)?.folder
        }
    }

    /// Describes each volume whose folder lacks a write that a pod has made, or is still marked as outdated.
    public var damagedVolumes: [String] {
        (acknowledgedWrites ?? [:]).sorted { $0.key < $1.key }.compactMap { claim, writes in
            let found = claimedFolders[claim].flatMap { volumeFolders?[$0.node]?[$0.path] }
            return found == Simulator.VolumeFolder(writes: writes)
                ? nil : "\(claim) has \(found.map { "\($0)" } ?? "no folder") after \(writes) writes"
        }
    }

    var allBoundVolumes: [BoundVolume] {
        let added = claimedFolders.sorted { $0.key < $1.key }.map { claim, folder in
            var volume = BoundVolume(
                namespace: "default", claim: claim, nodes: node(folder.node) == nil ? [] : [folder.node], isOfMachine: true)
            volume.followsHost = true
            volume.folder = folder
            return volume
        }
        return (boundVolumes ?? []) + added
    }

    func canMountVolumes(of pod: PodObservation, on node: String) -> Bool {
        (pod.claims ?? []).allSatisfy { acknowledgedWrites?[$0] == nil || claimedFolders[$0]?.node == node }
    }

    /// Lets each running pod write to its volumes, as it does until its last moment.
    mutating func writeToVolumes() {
        guard acknowledgedWrites != nil else { return }
        for pod in pods where pod.phase == "Running" {
            for claim in pod.claims ?? [] where acknowledgedWrites?[claim] != nil {
                acknowledgedWrites?[claim]? += 1
                volumeFolders?[pod.node ?? ""]?["/data/\(claim)"]?.writes += 1
            }
        }
    }

    /// Returns the line that `VolumeData.checkScript` prints for a path.
    func finding(at path: String, number: Int, on machine: String) -> String? {
        if let folder = volumeFolders?[machine]?[path] { return folder.isOutdated ? "\(number) outdated\n" : "\(number)\n" }
        return volumeData?[machine]?.contains(path) == true ? "\(number)\n" : nil
    }

    mutating func answer(volumeScript script: HostScript.Name, on machine: String) -> HostResult? {
        let own = volumeFolders?[machine] ?? [:]
        switch script {
        case .measureVolume(let path): return .success((own[path].map { "bytes \($0.writes * Self.megabyte)\n" } ?? "") + "rsync 1\n")
        case .inspectVolumeDestination(let path):
            return .success("room \(Self.freeMegabytes * Self.megabyte)\ntaken \(own[path]?.isOutdated == false ? 1 : 0)\n")
        case .prepareVolumeDestination(let path):
            guard own[path]?.isOutdated != false else { return .status(false) }
            volumeFolders?[machine, default: [:]][path, default: Simulator.VolumeFolder()].isOutdated = true
        case .markVolume(let path, let isOutdated): volumeFolders?[machine]?[path]?.isOutdated = isOutdated
        case .receiveVolume(let path, let source):
            guard let original = volumeFolders?[source]?[path] else { return .status(false) }
            volumeFolders?[machine]?[path]?.writes = original.writes
        default: return nil
        }
        return .success("")
    }
}
