import AWSAPI
import AWSRequests
import ClusterModel

/// Writes the inline policies of the control plane's role.
extension NetworkBuilder {
    func updateControlPlanePermissions() async throws {
        let hadNodePermissions = (found.profiles[.controlPlane]?.nodePermissions.items ?? []) == desired.nodePermissions
        guard found.permitted != desired.permitted || found.hasOutdatedPolicies || !hadNodePermissions else { return }
        let name = names.profile(.controlPlane)
        let wanted = Set(desired.permitted.map(RolePermissions.name))
        let obsolete = found.permitted.filter { !wanted.contains(RolePermissions.name($0)) }
        let extended = try await extendedPolicies(of: name)
        // Additions come first, so that a controller never lacks a permission, unless IAM's limit leaves no room for both.
        let hasRoom = try fit(obsolete + desired.permitted + desired.nodePermissions, extended: extended)
        if !hasRoom { try await cloud.revoke(obsolete, from: name) }
        // Rewrite the existing policies first. Older releases wrote longer ones.
        let ordered = desired.permitted.filter(found.permitted.contains) + desired.permitted.filter { !found.permitted.contains($0) }
        try await grant(ordered, extended: extended, to: name)
        if hasRoom { try await cloud.revoke(obsolete, from: name) }
        // Write the tags last, because they mark the change as complete. Without a new fingerprint, the policies stay outdated.
        var marks = [AWSTags.permissions: desired.permitted.joined(separator: " ")]
        if extended.isEmpty {
            marks[AWSTags.policies] = try RolePermissions.fingerprint(
                of: desired.permitted + desired.nodePermissions, cluster: request.cluster, region: aws.region)
        }
        _ = try await aws.send(IAM.TagInstanceProfileRequest(instanceProfileName: name, tags: AWSTags.iam(marks)))
    }

    private func document(for permission: String) throws -> String {
        try RolePermissions.document(for: permission, cluster: request.cluster, region: aws.region)
    }

    /// Adds Slipway's inline policy for each permission to a role.
    func grant(_ permissions: [String], extended: [String: String] = [:], to role: String) async throws {
        for permission in permissions {
            let policy = try extended[permission] ?? document(for: permission)
            _ = try await aws.send(
                IAM.PutRolePolicyRequest(policyDocument: policy, policyName: RolePermissions.name(permission), roleName: role))
        }
    }

    private func fit(_ permissions: [String], extended: [String: String]) throws -> Bool {
        try RolePermissions.size(of: permissions, extended: extended, cluster: request.cluster, region: aws.region)
            <= RolePermissions.sizeLimit
    }

    /// Returns, by add-on, this release's policy together with the statements that only the installed one has. The add-on may still be
    /// the other release's, and need them.
    private func extendedPolicies(of role: String) async throws -> [String: String] {
        guard found.hasOutdatedPolicies, request.replacesPolicies != true else { return [:] }
        let consequence = "so an add-on may lack a permission until it is updated"
        var extended: [String: String] = [:]
        for addon in desired.permitted.filter(found.permitted.contains).filter(DesiredAWSNetwork.addonsNeedingPermissions.contains) {
            let installed: String?
            do {
                installed = try await AWSInventory.missing("NoSuchEntity") {
                    try await aws.send(IAM.GetRolePolicyRequest(policyName: RolePermissions.name(addon), roleName: role)).policyDocument
                }
            } catch let error as AWSError where error.denial != nil {
                cloud.say("without the permission iam:GetRolePolicy, the machines' policies are replaced at once, \(consequence)")
                return [:]
            }
            if let installed { extended[addon] = try RolePermissions.extending(try document(for: addon), with: installed) }
        }
        guard !extended.isEmpty, try !fit(desired.permitted + desired.nodePermissions, extended: extended) else { return extended }
        cloud.say("IAM has no room for the policies of both releases, \(consequence)")
        return [:]
    }
}
