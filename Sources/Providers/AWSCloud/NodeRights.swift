import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Gives both node roles a policy for each entry in the desired `nodeRights`, and removes obsolete policies.
    func changeNodeRights() async throws {
        let wanted: [String] = desired.nodeRights
        for role in MachineRole.ofNodes {
            let name = names.profile(role)
            let recorded: TrackedList = found.profiles[role]?.nodeRights ?? TrackedList([])
            guard recorded != TrackedList(wanted) else { continue }
            try await write(recorded.onTheWay(to: wanted), as: AWSTags.nodeRights, on: name)
            try await cloud.revoke(recorded.items.filter { !wanted.contains($0) }, from: name)
            try await grant(wanted, to: name)
            try await write(TrackedList(wanted), as: AWSTags.nodeRights, on: name)
        }
    }

    /// Adds Slipway's inline policy for each permission to a role.
    func grant(_ rights: [String], to role: String) async throws {
        for right in rights {
            let document = try RolePermissions.document(for: right, cluster: request.cluster, region: aws.region)
            _ = try await aws.send(
                IAM.PutRolePolicyRequest(policyDocument: document, policyName: RolePermissions.name(right), roleName: role))
        }
    }
}

extension AWSCloud {
    /// Deletes Slipway's inline policy for each permission from a role, ignoring missing ones.
    func revoke(_ rights: [String], from role: String) async throws {
        for right in rights {
            try await unlessDone("NoSuchEntity") {
                _ = try await aws.send(IAM.DeleteRolePolicyRequest(policyName: RolePermissions.name(right), roleName: role))
            }
        }
    }
}

extension IAM.InstanceProfile {
    var nodeRights: TrackedList { TrackedList(AWSTags.nodeRights, iam: tags) }
}
