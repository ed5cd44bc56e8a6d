import ClusterModel

/// Rules for enterprise settings: tags, IAM, encryption keys, security groups and prefix lists.
extension SpecRules {
    /// Slipway sets about twenty tags on each machine, and records the custom keys in further tags on the workers' group.
    private static let maxTags = 20
    /// Lower-case keys by which AWS, Slipway, the cloud controller and the volume driver recognize their resources.
    private static let reservedTags = ["name", "kubernetescluster", "csivolumename", "csivolumesnapshotname"]
    private static let reservedTagPrefixes = ["aws:", "slipway.dev/", "kubernetes.io", "ebs.csi.aws.com/", "elbv2.k8s.aws/"]

    mutating func checkEnterpriseRules(_ aws: AWSCloudSpec) {
        checkTags(aws.tags ?? [:], at: .awsTags, most: max(0, min(Self.maxTags, AWSCloudSpec.spareTags - spec.pools.count)))
        for (group, path) in groups {
            checkTags(group.tags ?? [:], at: path.field("tags"), most: max(0, Self.maxTags - (aws.tags?.count ?? 0)))
        }
        if let boundary = aws.permissionsBoundary { error(.permissionsBoundary, Self.policyProblem(boundary)) }
        if let path = aws.rolePath { error(.rolePath, Self.pathProblem(path)) }
        if let key = aws.volumeKey { error(.volumeKey, Self.volumeKeyProblem(key, region: aws.region)) }
        checkGroups(aws.controlPlaneSecurityGroups ?? [], at: .controlPlaneSecurityGroups, in: aws.vpcID)
        checkGroups(aws.nodeSecurityGroups ?? [], at: .nodeSecurityGroups, in: aws.vpcID)
        checkPolicies(aws.controlPlanePolicies ?? [], at: .controlPlanePolicies)
        checkPolicies(aws.nodePolicies ?? [], at: .nodePolicies)
        checkPrefixLists(aws.apiPrefixLists ?? [], at: .apiPrefixLists)
        checkPrefixLists(aws.sshPrefixLists ?? [], at: .sshPrefixLists)
    }

    private mutating func checkTags(_ tags: [String: String], at path: FieldPath, most: Int) {
        if tags.count > most {
            error(path, "there is no room for \(TerminalText.counted(tags.count, "tag")) beside Slipway's own", "at most \(most)")
        }
        var seen: Set<String> = []
        for (key, value) in tags.sorted(by: { $0.key < $1.key }) {
            let isFirst = seen.insert(key.lowercased()).inserted
            let twice = SpecTextProblem("the tag \(TerminalText.quoted(key)) is given twice: IAM ignores case", "keep one of them")
            let problem: SpecTextProblem? = isFirst ? Self.tagKeyProblem(key) : twice
            error(path.key(key), problem, isAboutKey: true)
            // A value of 256 characters would be mistaken for the first piece of a split value.
            if !Self.isTagText(value, marks: "_.:/=+-@", most: 255) {
                error(
                    path.key(key), "\(TerminalText.quoted(value)) is not a valid tag value",
                    "at most 255 letters, digits, inner spaces and _.:/=+-@")
            }
        }
    }

    private static func tagKeyProblem(_ key: String) -> SpecTextProblem? {
        let quoted = TerminalText.quoted(key)
        // The volume driver treats the first equals sign as the end of the key.
        guard !key.isEmpty, isTagText(key, marks: "_.:/+-@", most: 127) else {
            return SpecTextProblem("\(quoted) is not a valid tag key", "1 to 127 letters, digits, inner spaces and _.:/+-@")
        }
        let folded = key.lowercased()
        guard reservedTags.contains(folded) || reservedTagPrefixes.contains(where: { folded.hasPrefix($0) }) else { return nil }
        return SpecTextProblem("the tag \(quoted) is set by AWS, Kubernetes or Slipway", "a key of your own, for example team")
    }

    /// Whether both IAM and load balancers accept the text in a tag.
    private static func isTagText(_ text: String, marks: String, most: Int) -> Bool {
        guard text.unicodeScalars.count <= most, text.first != " ", text.last != " " else { return false }
        return text.unicodeScalars.allSatisfy { scalar in
            let character = Character(scalar)
            return character.isLetter || character.isNumber || character == " " || marks.contains(character)
        }
    }

    /// Checks a policy's ARN. It is recorded in an IAM tag, which can't contain a comma.
    private static func policyProblem(_ arn: String) -> SpecTextProblem? {
        let parts = arn.split(separator: ":", omittingEmptySubsequences: false)
        let isPolicy = parts.count == 6 && parts[0] == "arn" && parts[2] == "iam" && parts[5].hasPrefix("policy/")
        if isPolicy, !arn.hasSuffix("/"), !arn.contains(" "), isTagText(arn, marks: "_.:/=+-@", most: 700) { return nil }
        return SpecTextProblem(
            "\(TerminalText.quoted(arn)) is not a policy ARN that consists of letters, digits and _.:/=+-@",
            "for example arn:aws:iam::123456789012:policy/NAME")
    }

    private static func pathProblem(_ path: String) -> SpecTextProblem? {
        let isPrintable = path.utf8.allSatisfy { $0 > 32 && $0 < 127 }
        if isPrintable, path.utf8.count <= 512, path.hasPrefix("/"), path.hasSuffix("/"), path != "//" { return nil }
        return SpecTextProblem(
            "\(TerminalText.quoted(path)) is not a valid path in IAM",
            "at most 512 characters with a slash at both ends, such as /teams/shop/")
    }

    /// Checks a key's ARN. Aliases are rejected, because an alias can be pointed at another key.
    private static func volumeKeyProblem(_ arn: String, region: String) -> SpecTextProblem? {
        let parts = arn.split(separator: ":", omittingEmptySubsequences: false)
        let isKey = parts.count == 6 && parts[0] == "arn" && parts[2] == "kms" && parts[5].hasPrefix("key/")
        guard isKey, !arn.hasSuffix("/"), isTagText(arn, marks: ":/-", most: 255) else {
            return SpecTextProblem("\(TerminalText.quoted(arn)) is not a KMS key's ARN", "for example arn:aws:kms:REGION:ACCOUNT:key/ID")
        }
        guard AWSZone.isRegion(region), String(parts[3]) != region else { return nil }
        return SpecTextProblem("the key is not in the region \(region)", "a key of the cluster's region")
    }

    private mutating func checkGroups(_ ids: [String], at path: FieldPath, in vpc: String?) {
        for (index, id) in ids.enumerated() where !AWSID.isSecurityGroup(id) {
            error(path.index(index), "\(TerminalText.quoted(id)) is not a valid security group id", "for example sg-0123456789abcdef0")
        }
        if ids.count > 4 { error(path, "a machine can be in five security groups, and one is Slipway's", "at most 4") }
        if vpc == nil, !ids.isEmpty {
            error(path, "existing security groups require an existing VPC", "set vpcID to their VPC", related: [.vpcID])
        }
    }

    private mutating func checkPolicies(_ arns: [String], at path: FieldPath) {
        for (index, arn) in arns.enumerated() { error(path.index(index), Self.policyProblem(arn)) }
        if arns.count > 20 { error(path, "\(arns.count) managed policies are too many for a role", "at most 20") }
    }

    private mutating func checkPrefixLists(_ ids: [String], at path: FieldPath) {
        for (index, id) in ids.enumerated() where !AWSID.isPrefixList(id) {
            error(path.index(index), "\(TerminalText.quoted(id)) is not a valid prefix list id", "for example pl-0123456789abcdef0")
        }
    }
}
