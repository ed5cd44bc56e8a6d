import ClusterModel

/// Groups volumes by the nodes that can mount them. A zone's volumes each list all of its nodes, so placement works with the groups.
struct VolumeGroups {
    private struct Key: Hashable {
        var nodes: [String]
        var isOfMachine: Bool
    }

    /// The volumes of each group. No group is empty.
    private(set) var all: [[BoundVolume]] = []
    /// The position in `all`, by `NAMESPACE/CLAIM`.
    private var byClaim: [String: Int] = [:]

    init(_ volumes: [BoundVolume]) {
        var known: [Key: Int] = [:]
        for volume in volumes {
            let key = Key(nodes: volume.nodes, isOfMachine: volume.isOfMachine)
            let group = known[key] ?? all.count
            if group == all.count {
                known[key] = group
                all.append([])
            }
            all[group].append(volume)
            byClaim["\(volume.namespace)/\(volume.claim)"] = group
        }
    }

    /// Returns the groups of the pod's volumes, apart from those that any node can mount.
    func groups(of pod: PodObservation) -> [Int] { (pod.claims ?? []).compactMap { byClaim["\(pod.namespace)/\($0)"] } }

    func isOfMachine(_ group: Int) -> Bool { all[group][0].isOfMachine }

    func nodes(of group: Int) -> [String] { all[group][0].nodes }
}
