import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Attaches the user's managed policies to machines' roles, and detaches those that the spec no longer names.
    func changeOwnPolicies() async throws {
        for role in MachineRole.nodeRoles {
            let name = names.profile(role)
            let wanted: [String] = desired.ownPolicies[role] ?? []
            let recorded = found.profiles[role]?.ownPolicies ?? TrackedList([])
            guard recorded != TrackedList(wanted) else { continue }
            try await write(recorded.transitioning(to: wanted), as: AWSTags.ownPolicies, on: name)
            // Detach first, because the number of policies per role is limited.
            let attached = try await cloud.detach(recorded.items.filter { !wanted.contains($0) }, from: name)
            for arn in wanted where !attached.contains(arn) {
                _ = try await aws.send(IAM.AttachRolePolicyRequest(policyArn: arn, roleName: name))
            }
            try await write(TrackedList(wanted), as: AWSTags.ownPolicies, on: name)
        }
    }

    func write(_ record: TrackedList, as key: String, on profile: String) async throws {
        let tags = AWSTags.iam([key: record.iamText])
        _ = try await aws.send(IAM.TagInstanceProfileRequest(instanceProfileName: profile, tags: tags))
    }
}

extension AWSCloud {
    /// Detaches the policies, skipping unattached ones: a caller who wasn't allowed to attach a policy may not be allowed to detach it.
    /// - Returns: all policies that were attached beforehand.
    func detach(_ policies: [String], from role: String, maxWait: Duration? = nil) async throws -> [String] {
        let pages = try await aws.pages(IAM.ListAttachedRolePoliciesRequest(roleName: role), maxWait: maxWait)
        let attached: [String] = pages.flatMap(\.attachedPolicies).compactMap(\.policyArn)
        for arn in policies where attached.contains(arn) {
            try await unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DetachRolePolicyRequest(policyArn: arn, roleName: role)) }
        }
        return attached
    }
}

extension IAM.InstanceProfile {
    var ownPolicies: TrackedList { TrackedList(AWSTags.ownPolicies, iam: tags) }
}
