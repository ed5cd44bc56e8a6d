import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation
import Synchronization

extension AWSCloud {
    /// Seconds for which target states are cached, so that concurrent waiters share them.
    private static let targetsAge = 2.0
    /// Seconds for which the list of Services' target groups is cached. The groups change as Services come and go.
    private static let groupsAge = 60.0

    public func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] { try await readTargets(cluster).states }

    public func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] { try await readTargets(cluster).balancers }

    private func readTargets(_ cluster: ClusterIdentity) async throws -> (states: [String: TargetState], balancers: [ServiceBalancer]) {
        let now = context.now()
        if let last = known.withLock({ $0.targets[cluster.uid] }), (0..<Self.targetsAge).contains(now.timeIntervalSince(last.asked)) {
            return (last.states, last.balancers)
        }
        return try await at(Address(.cluster, cluster.name), doing: "asking load balancers for their targets") {
            var states: [String: TargetState] = [:]
            var healthy: [String: Set<String>] = [:]
            let own = try await ids(cluster).targetGroups
            // The API's load balancers have the cluster's tag too.
            var balancers = try await serviceGroups(cluster).filter { !own.contains($0.id) }
            for group in own + balancers.map(\.id) {
                let health = try await AWSInventory.missing("TargetGroupNotFound") {
                    try await aws.send(ELBv2.DescribeTargetHealthRequest(targetGroupArn: group)).targetHealthDescriptions
                }
                let passing = (health ?? []).filter { $0.targetHealth?.state == "healthy" }.compactMap { $0.target?.id }
                healthy[group] = Set(passing)
                for target in health ?? [] {
                    guard let id = target.target?.id, let state = target.targetHealth.flatMap(TargetState.init) else { continue }
                    states[id] = max(state, states[id] ?? state)
                }
            }
            let instances = known.withLock { $0.instances[cluster.uid] } ?? [:]
            let targets = instances.compactMapValues { states[$0] }
            for (index, balancer) in balancers.enumerated() {
                balancers[index].healthy = Set(instances.filter { healthy[balancer.id]?.contains($0.value) == true }.keys)
            }
            known.withLock { [balancers] in $0.targets[cluster.uid] = (now, targets, balancers) }
            return (targets, balancers)
        }
    }

    /// Returns the target groups of load balancers created by controllers in the cluster, without their targets.
    private func serviceGroups(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] {
        let now = context.now()
        if let last = known.withLock({ $0.serviceGroups[cluster.uid] }), (0..<Self.groupsAge).contains(now.timeIntervalSince(last.asked)) {
            return last.groups
        }
        let vpc = try await ids(cluster).vpc
        let found = try await AWSInventory.missing("LoadBalancerNotFound") { () async throws -> [ServiceBalancer]? in
            let made = try await DiscoveredLoadBalancer.current(in: vpc, aws).filter { AWSTags.claim($0.tags, for: cluster.name) }
            var groups: [ServiceBalancer] = []
            for balancer in made.sorted(by: { $0.name < $1.name }) {
                guard let arn = balancer.arn else { continue }
                let pages = try await aws.pages(ELBv2.DescribeTargetGroupsRequest(loadBalancerArn: arn))
                groups += pages.flatMap(\.targetGroups).compactMap(\.targetGroupArn).map { group in
                    ServiceBalancer(name: balancer.name, id: group, zones: balancer.zones, healthy: [])
                }
            }
            return groups
        }
        guard let groups = found else {
            throw SlipwayError(.failed, doing: "listing target groups", cause: "a load balancer was deleted meanwhile", retry: .transient)
        }
        known.withLock { $0.serviceGroups[cluster.uid] = (now, groups) }
        return groups
    }
}

extension TargetState {
    /// Returns nil for an unused target.
    init?(_ health: ELBv2.TargetHealth) {
        switch health.state {
        case nil, "unused": return nil
        case "draining", "unhealthy.draining": self = .draining
        case "initial": self = .initial
        default: self = .registered
        }
    }
}
