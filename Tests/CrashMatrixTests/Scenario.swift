import ClusterModel
import Foundation
import TestSupport

/// An operation, and the cluster that it starts from.
struct Scenario: Sendable, CustomStringConvertible {
    enum ScenarioAction: Sendable, Equatable {
        case create, update, roll, upgrade, delete
        /// Restores a backup after the cluster has lost these machines.
        case restore(lost: [String])
    }

    var description: String
    /// The cluster that exists at the start, if any.
    var before: Cluster?
    /// The desired cluster. For a delete, the cluster to delete.
    var wanted: Cluster
    var action: ScenarioAction
    /// Whether the first worker has a database with two volumes, which the operation moves.
    var movesVolumes = false

    /// Whether the cluster has one control plane node both before and after.
    var isSmall: Bool { wanted.spec.controlPlane.count == 1 && before?.spec.controlPlane.count ?? 1 == 1 }

    /// The standard scenarios. Changes to pools hardly depend on the size of the control plane, so the daily run skips them for three nodes.
    static let tried = all(controlPlane: 1) + all(controlPlane: 3).filter { TestDepth.isLong || $0.changesControlPlane }

    /// Scenarios on a cloud that has its own API endpoint, and whose machines generate their own host keys.
    static let onCloud: [Scenario] = [
        all(controlPlane: 1).first { $0.action == .create }, all(controlPlane: 1).first { $0.action == .delete },
        all(controlPlane: 3).first { $0.action == .update && $0.wanted.spec.controlPlane.count == 1 },
        all(controlPlane: 3).first { $0.rollsControlPlane && $0.action == .roll },
    ].compactMap { $0?.onAWS }

    /// Scenarios on such a cloud with machines that are only reachable through a bastion, which is rolled along with the pools.
    static let hidden: [Scenario] = all(controlPlane: 1).filter { [.create, .delete].contains($0.action) || $0.rollsPools }.map {
        scenario in
        var copy = scenario.onAWS
        copy.description += ", behind a bastion"
        for (path, type) in [(\Scenario.before, "t3.micro"), (\Scenario.wantedOrNone, scenario.action == .roll ? "t3.small" : "t3.micro")] {
            copy[keyPath: path]?.spec.cloud.aws?.topology = .private
            copy[keyPath: path]?.spec.cloud.aws?.bastionType = type
        }
        return copy
    }

    /// Scenarios with a floating address and a proxy on each worker. The daily run has the two that assign the address and move it.
    static let onHetzner: [Scenario] = {
        let daily: [Scenario] =
            all(controlPlane: 1).filter { $0.action == .create }
            + all(controlPlane: 3).filter { $0.action == .update && $0.wanted.spec.controlPlane.count == 1 }
        let long: [Scenario] = all(controlPlane: 1) + all(controlPlane: 3) + restored + upgraded
        return (TestDepth.isLong ? long : daily).map { scenario in
            var copy = scenario
            let cloud = CloudSpec(provider: .hetzner, hetzner: HetznerCloudSpec())
            copy.description += ", on Hetzner"
            copy.before?.spec.cloud = cloud
            copy.wanted.spec.cloud = cloud
            return copy
        }
    }()

    /// Scenarios that restore a cluster from its backup after it has lost its quorum.
    static let restored: [Scenario] = [1, 3].compactMap { controlPlane in
        guard var scenario = all(controlPlane: controlPlane).first(where: { $0.action == .delete }) else { return nil }
        scenario.description = "restore, \(controlPlane == 1 ? "no control plane node" : "1 of 3 control plane nodes") left"
        scenario.action = .restore(
            lost: controlPlane == 1 ? ["demo-control-plane-a-1"] : ["demo-control-plane-a-1", "demo-control-plane-b-2"])
        return scenario
    }

    /// Scenarios whose pod range has room for only one more machine, so new machines reuse the ranges of deleted ones.
    static let crowded: [Scenario] = all(controlPlane: 1).filter(\.rollsPools).map { scenario in
        var copy = scenario
        copy.description += ", the pod range full"
        for path in [\Scenario.before, \.wantedOrNone] {
            copy[keyPath: path]?.spec.network.podCIDR = Fixtures.cidr("10.244.0.0/21")
            copy[keyPath: path]?.spec.pools[0].count = 5
        }
        return copy
    }

    /// Scenarios that roll to another Kubernetes release.
    static let upgraded: [Scenario] = all(controlPlane: 3).filter { $0.rollsPools }.prefix(1).map { scenario in
        var copy = scenario
        copy.description = "upgrade, 3 control plane nodes"
        copy.wanted = scenario.before ?? scenario.wanted
        copy.before?.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 6)
        copy.wanted.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 36, patch: 3)
        return copy
    }

    /// Upgrades on hosts without a spare one, both with `upgrade` and as a roll with no update before it.
    static let upgradedInPlace: [Scenario] = [(3, ScenarioAction.upgrade), (3, .roll), (1, .upgrade), (1, .roll)].map {
        controlPlane, action in
        var before = cluster(controlPlane: controlPlane, zones: controlPlane)
        before.spec.cloud.provider = .simulatedHosts
        before.spec.pools.removeLast()
        before.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        var wanted = before
        before.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 6)
        wanted.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 36, patch: 3)
        return Scenario(
            description: "\(action) to another release in place, \(controlPlane) + 2", before: before, wanted: wanted, action: action)
    }

    /// Replaces the host entries of a worker and of the control plane, with no spare host.
    static let relisted = Scenario(
        description: "swap two host entries", before: listing(controlPlane: 1, workers: [11, 12]),
        wanted: listing(controlPlane: 2, workers: [12, 13]), action: .update)

    /// Moves each worker to the next release through the one free host, in a separate plan each.
    static let throughSpare: Scenario = {
        var before = listing(controlPlane: 1, workers: [11, 12, 13])
        var wanted = before
        before.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 35, patch: 6)
        wanted.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: 36, patch: 3)
        return Scenario(description: "roll through a spare host", before: before, wanted: wanted, action: .roll)
    }()

    /// Replaces the machine of a database, on hosts and on machines that are deleted with their disks.
    static let moved: [Scenario] = {
        var (before, wanted) = (cluster(controlPlane: 1, zones: 1), cluster(controlPlane: 1, zones: 1, type: "local.medium"))
        before.spec.pools.removeLast()
        wanted.spec.pools.removeLast()
        return [
            Scenario(
                description: "move volumes to another host", before: listing(controlPlane: 1, workers: [11, 12]),
                wanted: listing(controlPlane: 1, workers: [12, 13]), action: .update, movesVolumes: true),
            Scenario(description: "move volumes in a resize", before: before, wanted: wanted, action: .roll, movesVolumes: true),
        ]
    }()

    /// Returns a cluster of one control plane node and two workers, on the hosts whose addresses end with these numbers.
    private static func listing(controlPlane: Int, workers: [Int]) -> Cluster {
        func host(_ number: Int) -> HostSpec { HostSpec(address: Fixtures.address("192.0.2.\(number)"), zone: "local-a") }
        var listed = cluster(controlPlane: 1, zones: 1)
        listed.spec.cloud.provider = .simulatedHosts
        listed.spec.pools.removeLast()
        listed.spec.controlPlane.hosts = [host(controlPlane)]
        listed.spec.pools[0].hosts = workers.map(host)
        return listed
    }

    private var wantedOrNone: Cluster? {
        get { wanted }
        set { if let newValue { wanted = newValue } }
    }

    private var onAWS: Scenario {
        var copy = self
        let cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        copy.description += ", on AWS"
        copy.before?.spec.cloud = cloud
        copy.wanted.spec.cloud = cloud
        return copy
    }

    private var rollsPools: Bool { action == .roll && wanted.spec.pools.first?.update.strategy == .replace && !rollsControlPlane }

    private var rollsControlPlane: Bool { wanted.spec.controlPlane.instanceType != before?.spec.controlPlane.instanceType }

    private var changesControlPlane: Bool { action == .delete || wanted.spec.controlPlane != before?.spec.controlPlane }

    /// Returns how often to try something. The daily run tries less often than the long one, and rolls least of all.
    func times(_ number: Int, daily: Int? = nil, roll: Int) -> Int {
        TestDepth.isLong ? number : [.roll, .upgrade].contains(action) ? roll : daily ?? number
    }

    /// Returns a cluster with this many control plane nodes and two pools.
    private static func cluster(
        controlPlane: Int, zones: Int, nodes: Int = 2, memory: Int = 1, batch: Int = 0, type: String = "local.small",
        controlPlaneType: String = "local.small",
        strategy: UpdateStrategy = .replace
    ) -> Cluster {
        let zones = Array(["local-a", "local-b", "local-c"].prefix(zones))
        func pool(_ name: String, _ count: Int) -> PoolSpec {
            PoolSpec(
                name: name, zones: zones, count: count, instanceType: type, labels: ["pool": name],
                update: UpdateSpec(strategy: strategy))
        }
        var cluster = Fixtures.cluster()
        cluster.spec.cloud.provider = .simulated
        cluster.spec.controlPlane = ControlPlaneSpec(count: controlPlane, zones: zones, instanceType: controlPlaneType)
        cluster.spec.pools = [pool("nodes", nodes), pool("memory", memory)] + (batch > 0 ? [pool("batch", batch)] : [])
        return cluster
    }

    static func all(controlPlane: Int) -> [Scenario] {
        let zones = controlPlane == 1 ? 1 : 3
        var named = cluster(controlPlane: controlPlane, zones: zones)
        named.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        var nameless = named
        nameless.spec.addons = []
        let standing = cluster(controlPlane: controlPlane, zones: zones)
        let name = controlPlane == 1 ? "1 control plane node" : "\(controlPlane) control plane nodes"
        return [
            Scenario(description: "create, \(name)", before: nil, wanted: standing, action: .create),
            Scenario(
                description: "scale up, \(name)", before: standing, wanted: cluster(controlPlane: controlPlane, zones: zones, nodes: 4),
                action: .update
            ),
            Scenario(
                description: "add a pool, \(name)", before: standing, wanted: cluster(controlPlane: controlPlane, zones: zones, batch: 2),
                action: .update),
            Scenario(
                description: controlPlane == 1 ? "1 control plane node becomes 3" : "3 control plane nodes become 1", before: standing,
                wanted: cluster(controlPlane: controlPlane == 1 ? 3 : 1, zones: zones), action: .update),
            Scenario(
                description: "roll the pools, \(name)", before: standing,
                wanted: cluster(controlPlane: controlPlane, zones: zones, type: "local.medium"), action: .roll),
            Scenario(
                description: "roll the control plane, \(name)", before: standing,
                wanted: cluster(controlPlane: controlPlane, zones: zones, controlPlaneType: "local.medium"), action: .roll),
            Scenario(
                description: "change the pools in place, \(name)", before: standing,
                wanted: cluster(controlPlane: controlPlane, zones: zones, type: "local.medium", strategy: .inPlace), action: .roll),
            Scenario(description: "delete, \(name)", before: standing, wanted: standing, action: .delete),
        ]
            // Add-ons are installed and removed the same way for any size of control plane.
            + (controlPlane > 1
                ? []
                : [
                    Scenario(description: "install an add-on", before: standing, wanted: named, action: .update),
                    Scenario(description: "remove an add-on", before: named, wanted: nameless, action: .update),
                ])
    }
}
