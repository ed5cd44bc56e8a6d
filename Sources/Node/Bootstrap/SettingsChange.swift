public import ClusterModel
import Foundation

/// The difference between the settings that a machine last applied and the ones in the spec.
public struct SettingsChange: Sendable {
    /// The field of the `Reason` of a step that changes settings.
    public static let reasonField = "settings"

    private let old: [String: String]
    private let new: [String: String]
    private let wanted: NodeSettings
    /// The machine's services, in start order.
    private let all: [NodeService]
    /// The names of the settings that differ, sorted.
    private let names: [String]

    /// Returns nil if nothing differs, or if the machine has never had a complete delivery.
    public init?(on facts: HostFacts?, to wanted: NodeSettings, role: MachineRole, nodeServices: [NodeService] = NodeService.node) {
        guard let facts, facts.specDigest != nil else { return nil }
        let old = facts.settings ?? [:]
        let new = wanted.summary
        guard old != new else { return nil }
        self.old = old
        self.new = new
        self.wanted = wanted
        all = (role == .controlPlane ? NodeService.controlPlane : []) + nodeServices
        names = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
    }

    /// Whether the setup script or one of the files changed, which makes the script run again.
    public var runsSetupScript: Bool {
        wanted.setupScript != nil && names.contains { $0 == NodeSettings.scriptName || $0.hasPrefix(NodeSettings.filePrefix) }
    }

    /// Whether a command line changes.
    public var changesFlags: Bool {
        let others = [NodeSettings.scriptName, NodeSettings.podSecurityName]
        return names.contains { !others.contains($0) && !$0.hasPrefix(NodeSettings.filePrefix) && !$0.hasPrefix("kubelet.") }
    }

    /// The policies that kubelet records in a checkpoint, along with what it assigned to running pods. It doesn't start with others.
    public static let checkpointedNames = ["kubelet.cpuManagerPolicy", "kubelet.memoryManagerPolicy"]

    /// Those of `checkpointedNames` that change.
    public var checkpointedPolicies: [String] { names.filter { Self.checkpointedNames.contains($0) } }

    /// A script that removes kubelet's checkpoints. Run it only while kubelet is stopped.
    public static let checkpointRemoval = HostScript(
        .removeCheckpoints, "rm -f /var/lib/kubelet/cpu_manager_state /var/lib/kubelet/memory_manager_state")

    /// The services that restart, in start order.
    public var restarts: [NodeService] {
        let affected = Set(names.flatMap(services))
        return all.filter(affected.contains)
    }

    private func services(affectedBy name: String) -> [NodeService] {
        if name.hasPrefix(NodeSettings.filePrefix) {
            return wanted.services(reading: String(name.dropFirst(NodeSettings.filePrefix.count)))
        }
        switch name.prefix(while: { $0 != "." }) {
        case "featureGates": return [.apiserver, .controllerManager, .scheduler, .proxy, .kubelet]
        case "kubelet": return [.kubelet]
        case "runtimes": return [.containerd]
        case NodeSettings.podSecurityName[...]: return [.apiserver]
        case let other: return FlagComponent(rawValue: String(other)).map { [$0.service] } ?? []
        }
    }

    /// Describes what changes and what restarts, for the plan. It never includes the text of a file or script.
    public var reason: Reason {
        let changes = names.map { name -> String in
            guard let value = new[name] else { return "remove \(name)" }
            let isDigest = name == NodeSettings.scriptName || name.hasPrefix(NodeSettings.filePrefix)
            if isDigest { return "\(old[name] == nil ? "add" : "change") \(name)" }
            return old[name].map { "change \(name) from \($0) to \(value)" } ?? "set \(name) to \(value)"
        }
        let effects = [
            checkpointedPolicies.isEmpty ? nil : "needs rolling-update --all", runsSetupScript ? "runs setupScript" : nil,
            restarts.isEmpty ? "restarts nothing" : "restarts \(restarts.map(\.rawValue).joined(separator: ", "))",
        ]
        var reason = Reason(Self.reasonField, new: ([changes.joined(separator: ", ")] + effects.compactMap { $0 }).joined(separator: "; "))
        reason.needsDrain = !checkpointedPolicies.isEmpty
        return reason
    }
}

extension NodeSettings {
    fileprivate static let scriptName = "setupScript"
    fileprivate static let podSecurityName = "podSecurity"
    fileprivate static let filePrefix = "file "
    private static let secretPrefix = "secret "

    /// The settings by name, with digests in place of files and scripts. Machines report it as `HostFacts.settings`.
    public var summary: [String: String] {
        var summary: [String: String] = [:]
        for (name, isOn) in featureGates { summary["featureGates.\(name)"] = "\(isOn)" }
        for (component, flags) in flags {
            for (name, value) in flags { summary["\(component.rawValue).flags.\(name)"] = value.isEmpty ? "''" : value }
        }
        for (name, value) in kubelet { summary["kubelet.\(name)"] = CanonicalJSON.text(value) }
        for file in files {
            let mode = file.permissions ?? 0
            summary[Self.filePrefix + file.path] =
                file.isSecret ? "\(Self.secretPrefix)\(mode) \(file.secretVersion ?? "")" : Self.digest("\(mode) \(file.content)")
        }
        summary[Self.scriptName] = setupScript.map(Self.digest)
        for runtime in runtimes ?? [] { summary["runtimes.\(runtime.name)"] = runtime.summary }
        summary[Self.podSecurityName] = podSecurity?.rawValue
        return summary
    }

    /// Returns the versions of the secret files in a summary.
    public static func secretVersions(in summary: [String: String]) -> [String] {
        summary.filter { $0.key.hasPrefix(filePrefix) && $0.value.hasPrefix(secretPrefix) }
            .map { String($0.value.suffix(FileSpec.versionDigits)) }
    }

    /// Returns whether the setup script must run because one of these paths was rewritten.
    public func rerunsSetupScript(after paths: [String]) -> Bool {
        setupScript != nil && paths.contains { path in path == SetupScript.path || files.contains { $0.path == path } }
    }

    private static func digest(_ text: String) -> String { String(CanonicalJSON.sha256(text).prefix(16)) }

    /// Returns a summary in the form that a machine stores: Base64, which its scripts can pass on without escaping.
    public static func encoded(summary: [String: String]) -> String { Data(CanonicalJSON.text(summary).utf8).base64EncodedString() }

    static func summary(encoded text: String) -> [String: String]? {
        Data(base64Encoded: text).flatMap { try? JSONDecoder().decode([String: String].self, from: $0) }
    }
}
