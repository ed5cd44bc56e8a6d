import Bootstrap
import ClusterModel
import Foundation
import Redaction
import SpecFormat

/// Leaves out the user's free-form values, except those that are known to be safe.
extension Redactor {
    /// Flags that take a size, or choose among names that the program defines.
    private static let safeFlags: Set<String> = [
        "enable-admission-plugins", "disable-admission-plugins", "runtime-config", "controllers", "proxy-mode", "ipvs-scheduler",
        "tls-min-version", "tls-cipher-suites", "cipher-suites", "log-level", "logging-format", "quota-backend-bytes",
        "auto-compaction-mode", "expander",
    ]

    /// Returns the spec with only its safe values, and removes the others from all text from now on.
    mutating func keepSafeValues(of original: ClusterSpec) throws -> ClusterSpec {
        var spec = original
        if let manifests = spec.manifests { spec.manifests = try keepSafeFields(of: manifests) }
        for component in FlagComponent.allCases {
            guard let flags = spec.components?[keyPath: component.path]?.flags else { continue }
            spec.components?[keyPath: component.path]?.flags = keepSafe(flags: flags)
        }
        spec.addons = spec.addons?.map { addon in
            var addon = addon
            addon.flags = addon.flags.map { keepSafe(flags: $0) }
            return addon
        }
        spec.nodeDefaults = spec.nodeDefaults.map { keepSafeValues(ofGroup: $0) }
        spec.controlPlane = keepSafeValues(ofGroup: spec.controlPlane)
        spec.pools = spec.pools.map { keepSafeValues(ofGroup: $0) }
        // The query of a download's URL is usually what authorizes it.
        if let url = spec.keeper?.package, let mark = url.firstIndex(of: "?") {
            leaveOut(.string(String(url[mark...].dropFirst())))
            spec.keeper?.package = "\(url[...mark])\(Self.marker)"
        }
        return spec
    }

    /// Returns the observation without the nodes' annotations and the machines' unsafe settings, which may be older than the spec's.
    mutating func keepSafeValues(of original: Observation) -> Observation {
        var observation = original
        for (machine, host) in original.hosts {
            guard var facts = host.facts, let settings = facts.settings else { continue }
            facts.settings = settings.reduce(into: [:]) { $0[$1.key] = keepSafe(setting: $1.key, $1.value) }
            observation.hosts[machine] = .reached(facts)
        }
        for (index, node) in original.cluster.nodes.enumerated() {
            for (name, value) in node.annotations where !name.hasPrefix("slipway.dev/") && Bool(value) == nil {
                observation.cluster.nodes[index].annotations[name] = Self.marker
            }
        }
        return observation
    }

    /// Redacts a message of a run. A change of settings keeps only their names, because its values may no longer be in the spec.
    func redact(runMessage message: String) -> String {
        let prefix = "\(SettingsChange.reasonField): "
        guard message.hasPrefix(prefix) else { return redact(message) }
        let names = message.matches(of: /[:,] (?:set|add|change|remove) (setupScript|file|(?:kubelet|featureGates|\w+\.flags)\.[\w\-]+)/)
        return redact(prefix + names.map { String($0.1) }.joined(separator: ", ") + " (values left out)")
    }

    private mutating func keepSafeValues<Group: NodeSettingsSpec>(ofGroup original: Group) -> Group {
        let omitted = "(left out of the report)"
        var group = original
        group.files = group.files?.map { $0.isSecret ? $0 : FileSpec(path: $0.path, content: omitted, mode: $0.mode) }
        if group.setupScript != nil { group.setupScript = omitted }
        group.kubelet = group.kubelet?.reduce(into: [String: JSONValue]()) { $0[$1.key] = keepSafe(kubeletField: $1.key, $1.value) }
        return group
    }

    /// - Parameter name: A name in `NodeSettings.summary`.
    private mutating func keepSafe(setting name: String, _ text: String) -> String {
        if name.hasPrefix("kubelet.") {
            let value = (try? JSONDecoder().decode(JSONValue.self, from: Data(text.utf8))) ?? .string(text)
            return keepSafe(kubeletField: String(name.dropFirst("kubelet.".count)), value) == value ? text : Self.marker
        }
        // This also leaves out the digests of files and scripts, with which a short password could be guessed.
        guard let flag = name.firstRange(of: ".flags.") else { return Bool(text) == nil ? Self.marker : text }
        return keepSafe(flag: String(name[flag.upperBound...]), text)
    }

    private mutating func keepSafe(kubeletField field: String, _ value: JSONValue) -> JSONValue {
        // The spec's rules check the type of maxPods together with its range.
        if value == .null || value.flag != nil || field == "maxPods" || value.hasKnownType(asKubeletField: field) { return value }
        guard case .object(let members) = value else {
            leaveOut(value)
            return .string(Self.marker)
        }
        return .object(members.reduce(into: [:]) { $0[$1.key] = keepSafe(kubeletField: "\(field).\($1.key)", $1.value) })
    }

    private mutating func keepSafe(flags: [String: String]) -> [String: String] {
        flags.reduce(into: [:]) { $0[$1.key] = keepSafe(flag: $1.key, $1.value) }
    }

    /// Switches, small numbers and durations are safe whatever the flag.
    private mutating func keepSafe(flag name: String, _ value: String) -> String {
        let isPlain = value.isEmpty || value.wholeMatch(of: /true|false|[0-9]{1,5}(\.[0-9]{1,3})?|([0-9]{1,5}(ms|s|m|h)){1,3}/) != nil
        if isPlain || Self.safeFlags.contains(name) { return value }
        leaveOut(.string(value))
        return Self.marker
    }
}
