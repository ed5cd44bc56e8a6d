import AWSAPI
import AWSRequests
public import ClusterModel

extension AWSCloud {
    /// Checks the caller's permissions with IAM's policy simulator. EC2 dry runs aren't used: most need IDs of resources that don't exist
    /// yet, and an endpoint that ignores the flag would create resources during a preview.
    public func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] {
        let onlyWarns = try permissionCheckOnlyWarns()
        let isProvided = await hasProvider(for: TokenIssuer(spec.spec, uid: cluster.uid))
        let needed = try RequiredPermissions(spec.spec, cluster: cluster, hasProvider: isProvided)
        let principal: String
        let denials: [PolicySimulation.Denial]
        do {
            guard let simulation = try await callerSimulation(for: cluster) else { return [] }
            principal = simulation.principal
            denials = try await simulation.denials(of: needed)
        } catch let error as AWSError {
            return [Self.unchecked(error.denial.map { "that needs \($0.permission)" } ?? "IAM says: \(error)")]
        } catch let error as SlipwayError {
            try Task.checkCancellation()
            return [Self.unchecked(error.cause)]
        }
        func list(_ some: [PolicySimulation.Denial]) -> String { Set(some.map(\.action)).sorted().joined(separator: ", ") }
        let certain = denials.filter { $0.doubt == nil }
        var warnings: [String] = []
        for doubt in Set(denials.compactMap(\.doubt)).sorted() {
            warnings.append("IAM does not confirm your permission for \(list(denials.filter { $0.doubt == doubt })): \(doubt)")
        }
        guard !certain.isEmpty else { return warnings }
        let refusal = "no policy of \(principal) allows \(list(certain))"
        if onlyWarns { return ["IAM's simulator reports that \(refusal); if it is right, the create stops halfway"] + warnings }
        let ofIAM = certain.contains { $0.action.hasPrefix("iam:") }
        let scope = ofIAM ? " (roles and instance profiles will be named slipway-\(cluster.uid)-*)" : ""
        throw SlipwayError(
            .refused, at: Address(.cluster, spec.name), doing: "checking your permissions on AWS",
            cause: ([refusal] + warnings).joined(separator: "; "),
            hint: "get these actions allowed\(scope), and run the same command again; docs/reference/aws.md has a complete policy; "
                + "if IAM's simulator is wrong, set \(Self.permissionCheckVariable)=warn")
    }

    private static let permissionCheckVariable = "SLIPWAY_AWS_PERMISSION_CHECK"

    private func permissionCheckOnlyWarns() throws -> Bool {
        let mode = aws.variable(Self.permissionCheckVariable) ?? "refuse"
        guard ["refuse", "warn"].contains(mode) else {
            throw SlipwayError(
                .usage, doing: "checking your permissions on AWS",
                cause: "$\(Self.permissionCheckVariable) has the unknown value '\(TerminalText.clean(mode))'",
                hint: "set it to refuse or warn")
        }
        return mode == "warn"
    }

    private static func unchecked(_ reason: String) -> String {
        "your permissions on AWS were not checked, so a missing one stops the create halfway: \(reason)"
    }

    /// Returns nil for the account's root user, which has no policies and needs none.
    private func callerSimulation(for cluster: ClusterIdentity) async throws -> PolicySimulation? {
        let caller: String = try await self.caller().arn ?? ""
        // arn:PARTITION:SERVICE::ACCOUNT:KIND/NAME
        let parts: [String] = caller.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false).map { String($0) }
        let path: [String] = parts.count == 6 ? parts[5].split(separator: "/").map { String($0) } : []
        if path == ["root"] { return nil }
        let principal: String
        if path.first == "user", parts[2] == "iam" {
            principal = caller
        } else if path.first == "assumed-role", path.count > 1 {
            // A session's ARN lacks the role's path.
            let role = try await aws.send(IAM.GetRoleRequest(roleName: path[1])).role
            principal = try requireValue(role?.arn, "the role's ARN")
        } else {
            throw SlipwayError(
                .failed, doing: "checking your permissions on AWS", cause: "IAM simulates only users and roles, not \(caller)")
        }
        return PolicySimulation(aws: aws, principal: principal, partition: parts[1], account: parts[4], cluster: cluster)
    }
}
