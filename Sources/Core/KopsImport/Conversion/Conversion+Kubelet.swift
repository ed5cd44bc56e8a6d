import ClusterModel
import SpecFormat

/// Converts kops' kubelet settings to fields of `KubeletConfiguration`.
extension Conversion {
    /// The fields that have another name in `KubeletConfiguration`, with dots between the levels.
    private static let kubeletNames = [
        "authenticationTokenWebhookCacheTtl": "authentication.webhook.cacheTTL", "anonymousAuth": "authentication.anonymous.enabled",
        "authenticationTokenWebhook": "authentication.webhook.enabled", "authorizationMode": "authorization.mode",
        "clientCaFile": "authentication.x509.clientCAFile",
        "crashLoopBackOffMaxContainerRestartPeriod": "crashLoopBackOff.maxContainerRestartPeriod", "eventQPS": "eventRecordQPS",
        "experimentalAllowedUnsafeSysctls": "allowedUnsafeSysctls", "logFormat": "logging.format", "logLevel": "logging.verbosity",
        "memorySwapBehavior": "memorySwap.swapBehavior", "podManifestPath": "staticPodPath", "volumePluginDirectory": "volumePluginDir",
    ]

    /// The mappings that kops has as text, such as `memory.available<100Mi,nodefs.available<10%`.
    private static let pairSeparators: [String: Character] = [
        "evictionHard": "<", "evictionSoft": "<", "evictionSoftGracePeriod": "=", "evictionMinimumReclaim": "=",
    ]

    mutating func convertKubelet(of machines: MachineGroup) -> [String: JSONValue]? {
        let settings = shared(by: machines) { $0.kubeletSettings(of: $1, at: "\(machines.place).kubelet") }
        let rules = SettingRules(release: cluster.spec.kubernetesVersion ?? SupportedVersions.example)
        var fields: [String: JSONValue] = [:]
        for setting in settings {
            let nested = setting.name.split(separator: ".").reversed().reduce(setting.value) { .object([String($1): $0]) }
            let own = nested.members
            // Another setting may resolve a conflict, so those are judged once all are merged.
            if rules.conflicts(inKubelet: own, on: provider).isEmpty, let reason = settingError(to: { $0.spec.pools[0].kubelet = own }) {
                record(setting, .lost(reason))
            } else {
                fields = JSONValue.object(fields).merging(nested).members
            }
        }
        // Slipway's time for critical pods might exceed this total, which kubelet refuses. In kops, they get none.
        if fields["shutdownGracePeriod"] != nil, fields["shutdownGracePeriodCriticalPods"] == nil, let group = machines.groups.first {
            fields["shutdownGracePeriodCriticalPods"] = "0s"
            ledger.choose("it is 0s, as in kops", for: group.spec["kubelet.shutdownGracePeriodCriticalPods"], of: group)
        }
        while let conflict = rules.conflicts(inKubelet: fields, on: provider).first {
            fields[conflict.name] = nil
            for setting in settings where setting.name == conflict.name { record(setting, .lost(conflict)) }
        }
        return fields.isEmpty ? nil : fields
    }

    /// Returns a group's settings. As in kops, its own override those for the control plane, which override the cluster's.
    private mutating func kubeletSettings(of group: KopsObject, at place: String) -> [GroupSetting<JSONValue>] {
        var sections: [(KopsValue, KopsObject.Kind)] = [(old["kubelet"], .cluster)]
        if group.role == .controlPlane { sections.append((old["masterKubelet"], .cluster)) }
        sections.append((group.spec["kubelet"], .group))
        var settings: [String: GroupSetting<JSONValue>] = [:]
        for (section, kind) in sections {
            for field in section.children where FieldTable.isSetting(field, of: kind) {
                for setting in kubeletSettings(from: field, at: place) {
                    guard let replaced = settings.updateValue(setting, forKey: setting.name) else { continue }
                    record(replaced, .ignored("a more specific setting replaces it"))
                }
            }
        }
        return settings.values.sorted { $0.name < $1.name }
    }

    private mutating func kubeletSettings(from field: KopsValue, at place: String) -> [GroupSetting<JSONValue>] {
        let name = Self.kubeletNames[field.key] ?? field.key
        if field.isBlank {
            ledger.record(field, FieldTable.empty)
            return []
        }
        // The members of these mappings override each other one by one.
        if ["featureGates", "kubeReserved", "systemReserved"].contains(name) {
            return field.children.compactMap { member in
                let path = "\(name).\(member.key)"
                guard name == "featureGates" else {
                    guard let text = member.text, !member.key.contains(".") else { return nil }
                    return GroupSetting(name: path, value: .string(text), sources: [member], verdict: .carried(place))
                }
                return convertGate(member, to: place).map { GroupSetting(name: path, value: .bool($0), sources: [member], verdict: $1) }
            }
        }
        guard let value = Self.kubeletValue(of: field) else { return [] }
        return [GroupSetting(name: name, value: value, sources: [field], verdict: .carried(place))]
    }

    private static func kubeletValue(of field: KopsValue) -> JSONValue? {
        if let separator = pairSeparators[field.key] {
            var members: [String: JSONValue] = [:]
            for pair in (field.text ?? "").filter({ $0 != " " }).split(separator: ",").map({ $0.split(separator: separator) }) {
                guard pair.count == 2 else { return nil }
                members[String(pair[0])] = .string(String(pair[1]))
            }
            return members.isEmpty ? nil : .object(members)
        }
        if let value = field.field?.value { return value }
        let items = field.children.compactMap { $0.key.hasPrefix("[") ? $0.text : nil }
        return items.count == field.fields.count ? .array(items.map { .string($0) }) : nil
    }
}
