import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuilder {
    /// Updates the permissions boundaries of existing roles. A boundary set outside Slipway is kept as long as the spec names none.
    func changeBoundaries() async throws {
        for (role, profile) in found.profiles where profile.boundary != desired.boundary {
            let name = names.profile(role)
            try await setBoundary(of: name)
            // Record it only afterwards, so that a user who isn't allowed to change it can revert the spec.
            let marker = AWSTags.iam([AWSTags.boundary: desired.boundary ?? ""])
            _ = try await aws.send(IAM.TagInstanceProfileRequest(instanceProfileName: name, tags: marker))
        }
    }

    /// Sets the boundary of a leftover role that has no profile, so no machine uses it. If that is denied, recreates the role with one.
    func bound(leftOver role: String, by creation: IAM.CreateRoleRequest) async throws {
        do {
            try await setBoundary(of: role)
        } catch let error as AWSError where error.denial != nil {
            try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRoleRequest(roleName: role)) }
            try await cloud.unlessDone("EntityAlreadyExists") { _ = try await aws.send(creation) }
        }
    }

    private func setBoundary(of role: String) async throws {
        if let boundary = desired.boundary {
            _ = try await aws.send(IAM.PutRolePermissionsBoundaryRequest(permissionsBoundary: boundary, roleName: role))
        } else {
            try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRolePermissionsBoundaryRequest(roleName: role)) }
        }
    }
}

extension IAM.InstanceProfile {
    /// The permissions boundary that Slipway set on the profile's role.
    var boundary: String? {
        let recorded: String = AWSTags.read(iam: tags)[AWSTags.boundary] ?? ""
        return recorded.isEmpty ? nil : recorded
    }
}
