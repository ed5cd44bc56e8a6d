import ClusterModel

/// Converts kops' `cloudLabels` to the tags of the cluster and of its machines.
extension Conversion {
    /// Tag domains, including subdomains, that kops and its controllers use to find the resources they manage and delete.
    private static let claimingDomains = [
        "k8s.io", "kubernetes.io", "k8s.aws", "k8s.amazonaws.com", "karpenter.sh", "aws-node-termination-handler",
    ]

    mutating func convertTags() {
        var tags: [String: String] = [:]
        for tag in Self.tags(in: old) {
            let all = tags.merging([tag.key: tag.text ?? ""]) { $1 }
            let isFull = all.count + cluster.spec.pools.count > AWSCloudSpec.spareTags
            let full = "the number of tags and pools together is limited to \(AWSCloudSpec.spareTags): choose which to keep in aws.tags"
            if let reason = claim(by: tag) ?? (isFull ? full : Self.validationError(toTags: all) { $0.spec.cloud.aws?.tags = $1 }) {
                ledger.record(tag, .lost(reason))
            } else {
                tags = all
                ledger.record(tag, .carried("aws.tags"))
            }
        }
        if !tags.isEmpty { aws.tags = tags }
        for tag in groups(.bastion).flatMap({ Self.tags(in: $0.spec) }) {
            let alone = Verdict.lost(claim(by: tag) ?? "the bastion has no tags of its own: add the tag to aws.tags")
            ledger.record(tag, tags[tag.key] == tag.text ?? "" ? .carried("aws.tags") : alone)
        }
    }

    mutating func convertTags(of machines: MachineGroup) -> [String: String]? {
        let common = aws.tags
        let settings: [GroupSetting<String>] = shared(by: machines) { conversion, group in
            Self.tags(in: group.spec).compactMap { tag in
                guard let reason = conversion.claim(by: tag) else {
                    return GroupSetting(name: tag.key, value: tag.text ?? "", sources: [tag], verdict: .carried("\(machines.place).tags"))
                }
                conversion.ledger.record(tag, .lost(reason))
                return nil
            }
        }
        var tags: [String: String] = [:]
        for setting in settings {
            let all = tags.merging([setting.name: setting.value]) { $1 }
            let reason = Self.validationError(toTags: all) { trial, tags in
                trial.spec.cloud.aws?.tags = common
                trial.spec.pools[0].tags = tags
            }
            if let reason { record(setting, .lost(reason)) } else { tags = all }
        }
        return tags.isEmpty ? nil : tags
    }

    private static func tags(in spec: KopsValue) -> [KopsValue] { spec["cloudLabels"].children.filter { $0.field != nil } }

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

    private static func validationError(toTags tags: [String: String], _ set: (inout Cluster, [String: String]) -> Void) -> String? {
        if let reason = validationError(to: { set(&$0, tags.mapValues { _ in "" }) }) { return reason }
        guard validationError(to: { set(&$0, tags) }) != nil else { return nil }
        // Don't use the validation message, which would repeat the value.
        return "the value is too long, or has characters that IAM refuses: add the tag with another value"
    }
}
