import AWSAPI
import AWSRequests
public import ClusterModel
import Foundation
import Synchronization

extension AWSCloud {
    public func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await at(Address(.machine, machine), doing: "adding it to the API's endpoint") {
            let instance = try await id(of: machine, cluster)
            let groups = try await part("target group", of: cluster) { $0.targetGroups.isEmpty ? nil : $0.targetGroups }
            for group in groups {
                _ = try await aws.send(
                    ELBv2.RegisterTargetsRequest(targetGroupArn: group, targets: [ELBv2.TargetDescription(id: instance)]))
            }
        }
    }

    public func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await at(Address(.machine, machine), doing: "taking it out of the API's endpoint") {
            let instance = try await id(of: machine, cluster)
            let delay = ELBv2.TargetGroupAttribute(key: "deregistration_delay.timeout_seconds", value: "\(Self.deregistrationDelay)")
            for group in try await ids(cluster).targetGroups {
                // An operator policy from an older release denies this. AWS then drains for its default five minutes.
                try await unlessDone("AccessDenied") {
                    _ = try await aws.send(ELBv2.ModifyTargetGroupAttributesRequest(attributes: [delay], targetGroupArn: group))
                }
            }
            try await leave(cluster, instances: [instance])
        }
    }

    /// Deregisters instances from the API's target groups without waiting for them to drain.
    func leave(_ cluster: ClusterIdentity, instances: [String]) async throws {
        for group in try await ids(cluster).targetGroups {
            let targets = instances.map { ELBv2.TargetDescription(id: $0) }
            try await unlessDone("InvalidTarget") {
                _ = try await aws.send(ELBv2.DeregisterTargetsRequest(targetGroupArn: group, targets: targets))
            }
            known.withLock { known in
                known.healthy[group] = nil
                known.targets[cluster.uid] = nil
            }
        }
    }

    public func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await at(Address(.machine, machine), doing: "checking the API's endpoint") {
            let instance = try await id(of: machine, cluster)
            for group in try await ids(cluster).targetGroups {
                guard try await healthy(in: group).contains(instance) else { return false }
            }
            return true
        }
    }

    /// Returns a target group's healthy instances. The result is cached briefly, so that concurrently waiting machines share it.
    private func healthy(in group: String) async throws -> Set<String> {
        let now = context.now()
        if let last = known.withLock({ $0.healthy[group] }), (0..<2).contains(now.timeIntervalSince(last.asked)) { return last.instances }
        let targets = try await aws.send(ELBv2.DescribeTargetHealthRequest(targetGroupArn: group)).targetHealthDescriptions
        let instances = Set(targets.filter { $0.targetHealth?.state == "healthy" }.compactMap { $0.target?.id })
        known.withLock { $0.healthy[group] = (now, instances) }
        return instances
    }
}
