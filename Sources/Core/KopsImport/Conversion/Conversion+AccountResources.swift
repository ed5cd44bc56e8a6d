import ClusterModel

/// Converts references to the account's existing policies, security groups and keys. A setting that only some instance groups had isn't
/// applied to all machines.
extension Conversion {
    mutating func convertAccountResources() {
        convertBoundary()
        convertRegistryAccess()
        // v1alpha3 uses a different name for the role.
        let ofControlPlane = old["externalPolicies.master"].children + old["externalPolicies.control-plane"].children
        aws.controlPlanePolicies = convertPolicies(ofControlPlane, of: .controlPlane, to: "aws.controlPlanePolicies")
        aws.nodePolicies = convertPolicies(old["externalPolicies.node"].children, of: .node, to: "aws.nodePolicies")
        aws.controlPlaneSecurityGroups = convertSecurityGroups(of: .controlPlane, to: "aws.controlPlaneSecurityGroups")
        aws.nodeSecurityGroups = convertSecurityGroups(of: .node, to: "aws.nodeSecurityGroups")
        convertVolumeKey()
    }

    private mutating func convertRegistryAccess() {
        let field = old["iam.allowContainerRegistry"]
        guard field.flag == true else { return }
        aws.pullFromECR = true
        ledger.record(field, .carried("aws.pullFromECR: repositories of other accounts must allow the new cluster's roles"))
    }

    private mutating func convertBoundary() {
        let field = old["iam.permissionsBoundary"]
        guard let arn = field.text else { return }
        if let validationError = Self.validationError(to: { $0.spec.cloud.aws?.permissionsBoundary = arn }) {
            ledger.record(field, .lost(validationError))
        } else {
            aws.permissionsBoundary = arn
            ledger.record(field, .carried("aws.permissionsBoundary: it must allow what the add-ons and backups need"))
        }
    }

    private mutating func convertPolicies(_ items: [KopsValue], of role: KopsObject.Role, to place: String) -> [String]? {
        // kops doesn't attach policies to the role of an instance profile that it didn't create.
        let appliesToAll = groups(role).allSatisfy { $0.spec["iam.profile"].text == nil }
        var arns: [String] = []
        for item in items {
            guard let arn = item.text else { continue }
            let all: [String] = arns.contains(arn) ? arns : arns + [arn]
            if !appliesToAll {
                ledger.record(item, .lost("groups with their own iam.profile did not have it: to use it for all, add it to \(place)"))
            } else if let validationError = Self.validationError(to: { $0.spec.cloud.aws?.nodePolicies = all }) {
                ledger.record(item, .lost(validationError))
            } else {
                arns = all
                ledger.record(item, .changed("\(place): only pods on the host network get its permissions"))
            }
        }
        return arns.isEmpty ? nil : arns
    }

    private mutating func convertSecurityGroups(of role: KopsObject.Role, to place: String) -> [String]? {
        let lists: [[KopsValue]] = groups(role).map { $0.spec["additionalSecurityGroups"].children }
        var ids: [String] = []
        for item in lists.joined() {
            guard let id = item.text else { continue }
            guard let vpc = aws.vpcID else {
                ledger.record(item, .lost("the security group is in the old VPC, and the cluster gets a new one: see the option --vpc"))
                continue
            }
            let appliesToAll = lists.allSatisfy { list in list.contains { $0.text == id } }
            let all: [String] = ids.contains(id) ? ids : ids + [id]
            let validationError = Self.validationError { trial in
                trial.spec.cloud.aws?.vpcID = vpc
                trial.spec.cloud.aws?.nodeSecurityGroups = all
            }
            if !appliesToAll {
                ledger.record(item, .lost("only some groups of this role use it: to use it for all of them, add it to \(place)"))
            } else if let validationError {
                ledger.record(item, .lost(validationError))
            } else {
                ids = all
                ledger.record(item, .carried(place))
            }
        }
        return ids.isEmpty ? nil : ids
    }

    private mutating func convertVolumeKey() {
        let keys: [String?] = nodeGroups.map { Self.volumeKey(of: $0) }
        var verdict = Verdict.lost("there is one key for all volumes, and not all groups used this one: set aws.volumeKey before create")
        if let key = keys.compactMap({ $0 }).first, Set(keys).count == 1 {
            if let reason = validationError(toVolumeKey: key) {
                verdict = .lost(reason)
            } else {
                aws.volumeKey = key
            }
        }
        let taken = Verdict.changed("aws.volumeKey, also for etcd and claims: the key's policy must allow the new cluster's roles")
        let unused = Verdict.lost("kops uses the key only with rootVolumeEncryption: true. To use it, set aws.volumeKey before create")
        for group in input.all(.group) {
            let field = group.spec["rootVolumeEncryptionKey"]
            guard let key = field.text else { continue }
            if key == aws.volumeKey {
                ledger.record(field, taken)
            } else {
                ledger.record(field, Self.volumeKey(of: group) == nil ? unused : verdict)
            }
        }
    }

    private static func volumeKey(of group: KopsObject) -> String? {
        group.spec["rootVolumeEncryption"].flag == true ? group.spec["rootVolumeEncryptionKey"].text : nil
    }

    /// Validates the key in the cluster's region, because a key is valid only in its own region.
    private func validationError(toVolumeKey key: String) -> String? {
        let region = aws.region
        let zones = [region + "a"]
        return Self.validationError { trial in
            trial.spec.cloud.aws?.region = region
            trial.spec.cloud.aws?.volumeKey = key
            trial.spec.controlPlane.zones = zones
            trial.spec.pools[0].zones = zones
        }
    }
}
