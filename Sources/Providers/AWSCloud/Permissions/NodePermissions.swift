import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Gives both node roles a policy for each entry in the desired `nodePermissions`, and removes obsolete policies.
    func updateNodePermissions() async throws {
        let wanted: [String] = desired.nodePermissions
        for role in MachineRole.nodeRoles {
            let name = names.profile(role)
            let recorded: TrackedList = found.profiles[role]?.nodePermissions ?? TrackedList([])
            guard recorded != TrackedList(wanted) || found.hasOutdatedPolicies && !wanted.isEmpty else { continue }
            try await write(recorded.transitioning(to: wanted), as: AWSTags.nodePermissions, on: name)
            try await cloud.revoke(recorded.items.filter { !wanted.contains($0) }, from: name)
            try await grant(wanted, to: name)
            try await write(TrackedList(wanted), as: AWSTags.nodePermissions, on: name)
        }
    }
}

extension AWSCloud {
    /// Deletes Slipway's inline policy for each permission from a role, ignoring missing ones.
    func revoke(_ permissions: [String], from role: String) async throws {
        for permission in permissions {
            try await unlessDone("NoSuchEntity") {
                _ = try await aws.send(IAM.DeleteRolePolicyRequest(policyName: RolePermissions.name(permission), roleName: role))
            }
        }
    }
}

extension IAM.InstanceProfile {
    var nodePermissions: TrackedList { TrackedList(AWSTags.nodePermissions, iam: tags) }
}
