import ClusterModel
import Glibc
import SimulatedCloud

/// The final state of a cluster, without the values that differ between any two clusters.
struct EndState: Equatable {
    var lines: [String]

    /// - Parameter normalizesRanges: whether to replace pod ranges and addresses with their machine's name. A rerun may reuse those that a
    ///   machine released, which a single run can't.
    init(_ simulator: Simulator.Contents, _ state: ClusterState?, normalizesRanges: Bool = false) {
        var lines: [String] = []
        for machine in simulator.machines.values.sorted(by: { $0.record.name < $1.record.name }) {
            let name = machine.record.name
            lines.append("\(name) \(machine.record.status) \(machine.record.address) etcd \(machine.hasEtcdData)")
            lines.append("\(name) has a host key of its own: \(machine.ownHostKey != nil), one ready: \(machine.stagedHostKey != nil)")
            lines.append(
                "\(name) services \(machine.services.sorted { $0.key.rawValue < $1.key.rawValue }.map { "\($0.key) \($0.value)" })")
            // Each restore has its own id, and each run of an upgrade starts with a backup.
            // Regular expressions are slow and few file names have an id, so check for one first.
            let files = machine.files.keys.filter { !$0.hasSuffix(".db.gz") }
                .map { strstr($0, "Z-") == nil ? $0 : $0.replacing(/\d{8}T\d{6}Z-[0-9a-f]{4}\b/, with: "ID") }.sorted()
            lines.append("\(name) runs \(machine.kubeletRelease ?? "no kubelet"), starts \(machine.enabled.map(\.rawValue).sorted())")
            lines.append("\(name) files \(files) damaged \(machine.damagedFiles.sorted())")
            lines.append(
                "\(name) tags \(machine.record.tags.keys.sorted()) whole \(machine.specDigest != nil) pause \(machine.hasPauseImage)")
        }
        for network in simulator.networks.values {
            for node in network.nodes.sorted(by: { $0.name < $1.name }) {
                // A rerun may choose another free host, so only a label that names the wrong one counts as a difference.
                let host = state?.machines[node.name]?.host?.labelValue
                let labels = node.labels.mapValues { $0 == host ? "ITS-HOST" : $0 }
                lines.append("node \(node.name) \(node.podCIDR ?? "") \(labels.sorted { $0.key < $1.key }) \(node.taints)")
                if node.unschedulable { lines.append("node \(node.name) is cordoned") }
            }
            lines.append("network \(network.isUp) \(network.record.cidr) routes \(network.routes.sorted { $0.value < $1.value })")
            lines.append("endpoint \(network.endpointMachines.map { "\($0)" } ?? "none")")
            let tags = network.tags.filter { ![Tag.store, Tag.storeID, Tag.clusterUID, Tag.appliedSerial].contains($0.key) }
            let members = network.etcd.members.sorted { $0.name < $1.name }
            lines.append("etcd \(members.map { "\($0.name) \($0.url) \($0.isLearner ? "learner" : "voter")" })")
            lines.append("objects \(network.objects.keys.sorted()) tags \(tags.sorted { $0.key < $1.key })")
        }
        lines.append("made \(simulator.made.sorted())")
        if let state {
            lines.append("between releases \(state.isBetweenReleases)")
            lines.append("state \(state.machines.keys.sorted()) \(state.highWater.sorted { $0.key < $1.key }) \(state.etcd)")
            lines.append(
                "known \(state.machines.values.count { $0.address != nil }) deleting \(state.deleting) \(state.desired.spec.pools)")
        }
        self.lines = lines.map { line in state.map { line.replacing($0.uid, with: "UID") } ?? line }
        guard normalizesRanges else { return }
        for machine in simulator.machines.values {
            let own = [(machine.record.tags[Tag.podCIDR], "RANGE"), ("\(machine.record.address)", "ADDRESS")]
            for case (let text?, let word) in own {
                self.lines = self.lines.map { $0.replacing(text, with: "\(word)-OF-\(machine.record.name)") }
            }
        }
    }

    /// Returns the violations of invariants that hold for every scenario.
    static func problems(_ simulator: Simulator.Contents, _ state: ClusterState?) -> [String] {
        var problems: [String] = []
        if Set(simulator.made).count != simulator.made.count { problems.append("a machine was created twice: \(simulator.made.sorted())") }
        problems += simulator.networks.values.flatMap(\.damagedVolumes)
        let known = Set(state?.machines.keys.map { $0 } ?? [])
        let there = Set(simulator.machines.keys)
        if known != there { problems.append("the state has \(known.sorted()), the cloud has \(there.sorted())") }
        for machine in simulator.machines.values {
            let name = machine.record.name
            if let served = machine.servedHostKey,
                served != machine.record.tags[Tag.hostKey] || served != state?.machines[name]?.hostKeyFingerprint
            {
                problems.append("\(name) serves \(served), which differs from its tag or the state")
            }
            if machine.record.accessAddress != state?.machines[name]?.accessAddress {
                problems.append("\(name) has a different access address in the state")
            }
        }
        for network in simulator.networks.values {
            if network.cluster.uid != state?.uid { problems.append("a network is orphaned: \(network.cluster)") }
            if state?.desired.spec.cloud.settings.usesFloatingAddressService == true,
                network.addressHolder.flatMap({ simulator.machines[$0] })?.services[.apiserver] != .active
            {
                problems.append("the floating address is on \(network.addressHolder ?? "no machine"), which runs no API server")
            }
            let nodes = Set(network.nodes.map(\.name))
            let wanted = Set(simulator.machines.values.filter { $0.record.role.isNodeRole }.map(\.record.name))
            if nodes != wanted { problems.append("nodes \(nodes.sorted()) of machines \(wanted.sorted())") }
            if Set(network.routes.values) != wanted || network.routes.count != wanted.count {
                problems.append("routes \(network.routes) of machines \(wanted.sorted())")
            }
        }
        let addresses = simulator.machines.values.map { "\($0.record.address)" }
        if Set(addresses).count != addresses.count { problems.append("an address was assigned twice: \(addresses.sorted())") }
        let ranges = state?.machines.values.map { "\($0.podCIDR)" } ?? []
        if Set(ranges).count != ranges.count { problems.append("a pod range was assigned twice: \(ranges.sorted())") }
        return problems
    }

    func differences(from other: EndState) -> [String] {
        let change = lines.difference(from: other.lines)
        return change.map { element in
            switch element {
            case .insert(_, let line, _): "+ \(line)"
            case .remove(_, let line, _): "- \(line)"
            }
        }
    }
}
