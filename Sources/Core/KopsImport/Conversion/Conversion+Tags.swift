import ClusterModel

/// Converts kops' `cloudLabels`. Slipway applies one set of tags to everything it creates.
extension Conversion {
    /// Tag domains, including subdomains, that kops and its controllers use to find the resources they manage and delete.
    private static let claimingDomains = [
        "k8s.io", "kubernetes.io", "k8s.aws", "k8s.amazonaws.com", "karpenter.sh", "aws-node-termination-handler",
    ]

    mutating func convertTags() {
        for tag in Self.tags(in: old) { convertTag(tag, as: .carried("aws.tags")) }
        let nodeRoles: [[KopsValue]] = nodeGroups.map { Self.tags(in: $0.spec) }
        for group in input.all(.group) {
            for tag in Self.tags(in: group.spec) {
                let value: String = tag.text ?? ""
                let appliesToAll = nodeRoles.allSatisfy { tags in tags.contains { $0.key == tag.key && $0.text == tag.text } }
                let known: String? = aws.tags?[tag.key]
                if known == value || (known == nil && appliesToAll) {
                    convertTag(tag, as: .changed("aws.tags: it applies to all of the cluster's resources, not only to this group"))
                } else {
                    let alone = "groups have no tags of their own: aws.tags has one value for all of the cluster's resources"
                    ledger.record(tag, .lost(claim(by: tag) ?? alone))
                }
            }
        }
    }

    private static func tags(in spec: KopsValue) -> [KopsValue] { spec["cloudLabels"].children.filter { $0.field != nil } }

    private mutating func convertTag(_ tag: KopsValue, as verdict: Verdict) {
        var tags: [String: String] = aws.tags ?? [:]
        tags[tag.key] = tag.text ?? ""
        if let reason = claim(by: tag) ?? validationError(toTags: tags) {
            ledger.record(tag, .lost(reason))
        } else {
            aws.tags = tags
            ledger.record(tag, verdict)
        }
    }

    /// Returns why a tag would make the new cluster's resources look like the old one's, or nil if it is safe.
    private func claim(by tag: KopsValue) -> String? {
        let domain = String(tag.key.lowercased().prefix { $0 != "/" })
        let isClaiming = Self.claimingDomains.contains { domain == $0 || domain.hasSuffix(".\($0)") }
        if isClaiming || tag.key == "KubernetesCluster" || tag.key == old["nodeTerminationHandler.managedASGTag"].text {
            return "this tag could make kops or the old cluster's controllers claim the new cluster's resources: leave it out"
        }
        // A name without dots, such as "prod", could just as well be an environment's name.
        let name = input.cluster.name
        guard name.contains("."), tag.key == name || tag.text == name else { return nil }
        return "the tag names the old cluster: add it to aws.tags with the new name, if you need it"
    }

    private func validationError(toTags tags: [String: String]) -> String? {
        guard tags.count + cluster.spec.pools.count <= AWSCloudSpec.spareTags else {
            return "the number of tags and pools together is limited to \(AWSCloudSpec.spareTags): choose which to keep in aws.tags"
        }
        let keys: [String: String] = tags.mapValues { _ in "" }
        if let reason = Self.validationError(to: { $0.spec.cloud.aws?.tags = keys }) { return reason }
        guard Self.validationError(to: { $0.spec.cloud.aws?.tags = tags }) != nil else { return nil }
        // Don't use the validation message, which would repeat the value.
        return "the value is too long, or has characters that IAM refuses: add the tag to aws.tags with another value"
    }
}
