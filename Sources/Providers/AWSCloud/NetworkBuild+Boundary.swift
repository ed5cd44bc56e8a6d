import AWSAPI
import AWSRequests
import ClusterModel

extension NetworkBuild {
    /// Of roles that were there. One that somebody else has set stays while the spec names none.
    func changeBoundaries() async throws {
        for (role, profile) in found.profiles where profile.boundary != design.boundary {
            let name = names.profile(role)
            try await setBoundary(of: name)
            // Only afterwards: who may not change it can go back to the spec of before.
            let note = AWSTags.iam([AWSTags.boundary: design.boundary ?? ""])
            _ = try await aws.send(IAM.TagInstanceProfileRequest(instanceProfileName: name, tags: note))
        }
    }

    /// For a role that never got its profile, so that no machine has it. Who may not set a boundary may still make it again with one.
    func bound(leftOver role: String, by creation: IAM.CreateRoleRequest) async throws {
        do {
            try await setBoundary(of: role)
        } catch let error as AWSError where error.denial != nil {
            try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRoleRequest(roleName: role)) }
            try await cloud.unlessDone("EntityAlreadyExists") { _ = try await aws.send(creation) }
        }
    }

    private func setBoundary(of role: String) async throws {
        if let boundary = design.boundary {
            _ = try await aws.send(IAM.PutRolePermissionsBoundaryRequest(permissionsBoundary: boundary, roleName: role))
        } else {
            try await cloud.unlessDone("NoSuchEntity") { _ = try await aws.send(IAM.DeleteRolePermissionsBoundaryRequest(roleName: role)) }
        }
    }
}

extension IAM.InstanceProfile {
    /// What Slipway has given its role.
    var boundary: String? {
        let noted: String = AWSTags.read(iam: tags)[AWSTags.boundary] ?? ""
        return noted.isEmpty ? nil : noted
    }
}
