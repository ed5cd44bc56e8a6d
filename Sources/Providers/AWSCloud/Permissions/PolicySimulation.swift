import AWSAPI
import AWSRequests
import ClusterModel

/// Queries IAM's policy simulator for a user or role. It has less context than a real request, so only one kind of denial is certain.
struct PolicySimulation: Sendable {
    struct Denial: Sendable, Hashable {
        var action: String
        /// The reason that the real request may still be allowed, or nil if the denial is certain.
        var doubt: String?
    }

    let aws: AWSAccount
    /// The ARN of a user or role.
    let principal: String
    let partition: String
    let account: String
    let cluster: ClusterIdentity

    /// Returns true for condition keys of the documented policy that a create has only if `simulate` passes them. Their absence doesn't
    /// make a denial uncertain.
    private static func isAbsent(_ key: String) -> Bool {
        let others: [String] = ["iam:awsservicename", "aws:resourcetag/guarddutymanaged", "aws:resourcetag/\(ClusterModel.Tag.clusterUID)"]
        return key.hasPrefix("kms:") || others.contains(key)
    }

    /// Returns the denied actions. One call covers those that are allowed on all resources; the rest are simulated per resource.
    func denials(of needed: RequiredPermissions) async throws -> [Denial] {
        let everywhere = try await simulate(needed.allActions, on: .any)
        let allowed = Set(everywhere.filter { $0.evalDecision == "allowed" }.compactMap(\.evalActionName))
        return try await withThrowingTaskGroup(of: [Denial].self) { tasks in
            for (resource, actions) in needed.actions where !actions.isSubset(of: allowed) {
                let open = actions.subtracting(allowed)
                tasks.addTask { try await self.simulate(open, on: resource).compactMap { Self.denial($0, on: resource) } }
            }
            var all: [Denial] = []
            for try await some in tasks { all += some }
            return all
        }
    }

    private func simulate(_ actions: Set<String>, on resource: RequiredPermissions.Resource) async throws -> [IAM.EvaluationResult] {
        var request = IAM.SimulatePrincipalPolicyRequest(
            actionNames: actions.sorted(), policySourceArn: principal,
            resourceArns: [resource.arn(partition: partition, region: aws.region, account: account)])
        // In other partitions, the region of a global service varies by service. Omitting the key makes a denial uncertain.
        if !resource.isGlobal || partition == "aws" {
            let region = resource.isGlobal ? "us-east-1" : aws.region
            request.contextEntries = [
                IAM.ContextEntry(contextKeyName: "aws:RequestedRegion", contextKeyType: "string", contextKeyValues: [region])
            ]
        }
        // Resources that Slipway creates have the cluster's tag before any other action is performed on them.
        if case .new = resource {
            let key = "aws:ResourceTag/\(ClusterModel.Tag.clusterUID)"
            request.contextEntries.append(IAM.ContextEntry(contextKeyName: key, contextKeyType: "string", contextKeyValues: [cluster.uid]))
        }
        do {
            return try await aws.pages(request).flatMap(\.evaluationResults)
        } catch let error as AWSError where error.code == "InvalidInput" && actions.count > 1 {
            // IAM refuses actions in one call that "require different authorization information", and documents no list of them.
            var results: [IAM.EvaluationResult] = []
            for action in actions.sorted() { results += try await simulate([action], on: resource) }
            return results
        }
    }

    /// Converts a result to a denial, which is certain only if no statement allows the action. The simulator doesn't report missing
    /// condition keys for organizations or boundaries, and an explicit deny is often caused by a missing key.
    static func denial(_ result: IAM.EvaluationResult, on resource: RequiredPermissions.Resource) -> Denial? {
        let details = result.resourceSpecificResults
        guard let action = result.evalActionName, let decision = details.first?.evalResourceDecision ?? result.evalDecision,
            decision != "allowed"
        else { return nil }
        let missing: [String] = result.missingContextValues + details.flatMap(\.missingContextValues)
        let unknown = Set(missing).filter { !isAbsent($0.lowercased()) }.sorted()
        let bounds: [IAM.PermissionsBoundaryDecisionDetail?] =
            [result.permissionsBoundaryDecisionDetail] + details.map(\.permissionsBoundaryDecisionDetail)
        var doubt: String?
        if result.organizationsDecisionDetail?.allowedByOrganizations == false {
            doubt = "a service control policy may deny it"
        } else if bounds.contains(where: { $0?.allowedByPermissionsBoundary == false }) {
            doubt = "your permissions boundary may deny it"
        } else if decision != "implicitDeny" {
            doubt = "a statement may deny it"
        } else if !unknown.isEmpty {
            doubt = "it may depend on \(unknown.joined(separator: ", "))"
        } else if resource.isExisting {
            doubt = "it may be allowed on certain resources only"
        }
        return Denial(action: action, doubt: doubt)
    }
}
