public import ClusterModel

/// Checks the names and values of the user's flags, kubelet fields and files. The machines check flags again with the real programs, which
/// also covers values and feature gates.
public struct SettingRules: Sendable {
    /// Why a setting is refused.
    public struct Problem: Sendable, Equatable {
        public var message: String
        public var suggestion: Advice?
        /// Whether Slipway reserves the setting, as opposed to it being unknown or malformed.
        public var isReserved = false
    }

    /// The Kubernetes release, or nil if it isn't chosen yet.
    let release: KubernetesVersion?
    private var minor: Int? { release?.minor }
    /// Whether the release is newer than the lists of names. It may have other names, so only likely typos are refused.
    let acceptsUnknownNames: Bool
    /// Whether to look for the name that a typo stands for.
    var correctsTypos = true

    /// - Parameter release: the Kubernetes release, or nil to accept the names of every known release.
    public init(release: KubernetesVersion?) {
        self.release = release
        acceptsUnknownNames = release.map { !KnownSettings.minors.contains($0.minor) } ?? false
    }

    // MARK: Flags

    public func problem(flag name: String, value: String, of component: FlagComponent) -> Problem? {
        let program = component.service.rawValue
        guard name.wholeMatch(of: /[a-z0-9][a-z0-9-]*/) != nil else {
            let bare = String(name.drop { $0 == "-" })
            let near = correctsTypos ? Suggestion.nearest(to: bare, among: names(in: program)) : nil
            return Problem(
                message: "\(TerminalText.quoted(name)) is not the name of a flag",
                suggestion: near.map { "did you mean '\($0)'?" } ?? "write it in lower case, without the leading dashes")
        }
        if OwnSettings.flags(of: component)[name] == value { return nil }
        if let problem = reserved(name, value: value, among: ReservedSetting.flags(of: component)) { return problem }
        if let problem = unknown(name, in: program, as: "flag", of: program) { return problem }
        if value.unicodeScalars.contains(where: { $0.value < 32 }) {
            return Problem(
                message: "the value of \(name) has a line break or another control character", suggestion: "write it on one line")
        }
        if let problem = problem(value: value, ofFlag: name, of: component) { return problem }
        if component == .kubeProxy { return problem(proxyFlag: name, value: value) }
        if component == .apiServer, name == "runtime-config" { return problem(runtimeConfig: value) }
        return component == .apiServer && name.hasSuffix("able-admission-plugins") ? problem(plugins: value, in: name) : nil
    }

    private func problem(proxyFlag name: String, value: String) -> Problem? {
        guard !ProxyFlag.commandLine.contains(name) else { return nil }
        guard let flag = ProxyFlag.all[name] else {
            return Problem(message: "kube-proxy ignores \(name) when it has a configuration file", suggestion: "leave it out")
        }
        guard flag.configuration(value) == nil else { return nil }
        return Problem(message: "\(TerminalText.quoted(value)) is not a valid value of \(name)", suggestion: "\(flag.kind.rawValue)")
    }

    /// Refuses alpha and beta APIs that the release has dropped, because the API server wouldn't start.
    private func problem(runtimeConfig: String) -> Problem? {
        guard let minor, !acceptsUnknownNames else { return nil }
        let named = runtimeConfig.split(separator: ",").compactMap { $0.prefixMatch(of: /[a-z0-9.]+\/v[0-9]+(?:alpha|beta)[0-9]+/)?.output }
        guard let dropped = named.first(where: { !names(in: "apis").contains(String($0)) }) else { return nil }
        return Problem(message: "Kubernetes 1.\(minor) has no API \(dropped)", suggestion: "leave it out")
    }

    private func problem(plugins: String, in flag: String) -> Problem? {
        for plugin in plugins.split(separator: ",").map(String.init) {
            if let problem = unknown(plugin, in: "admission", as: "admission plugin", of: "kube-apiserver") { return problem }
            guard flag.hasPrefix("disable"), ["NodeRestriction", "ServiceAccount", "NamespaceLifecycle", "Priority"].contains(plugin) else {
                continue
            }
            return Problem(message: "\(plugin) can't be turned off: the nodes and add-ons depend on it", isReserved: true)
        }
        return nil
    }

    // MARK: Kubelet

    /// Returns the first problem with a field of `KubeletConfiguration` or with the fields inside it.
    /// - Parameter path: the field's name, with dots between the levels.
    public func problem(kubeletField path: String, value: JSONValue) -> Problem? {
        if OwnSettings.kubelet[path] == value { return nil }
        if let problem = reserved(path, value: nil, among: ReservedSetting.kubelet) { return problem }
        if let type = KubeletFieldType(field: path), !type.accepts(value) {
            return Problem(message: "kubelet wouldn't start with this value of \(path)", suggestion: "\(type.rawValue)")
        }
        if let problem = problem(value: value, ofKubeletField: path) { return problem }
        let fields = names(in: "kubelet")
        if fields.contains("\(path)[]") {
            guard case .array(let elements) = value else { return Problem(message: "\(path) takes a list", suggestion: "write it in [ ]") }
            return elements.lazy.compactMap { problem(inside: "\(path)[]", value: $0, fields: fields) }.first
        }
        return unknown(path, in: "kubelet", as: "field", of: "KubeletConfiguration") ?? problem(inside: path, value: value, fields: fields)
    }

    private func problem(inside path: String, value: JSONValue, fields: [String]) -> Problem? {
        guard fields.contains(where: { $0.hasPrefix("\(path).") }) else { return nil }
        guard case .object(let members) = value else { return Problem(message: "\(path) takes a mapping", suggestion: "write it in { }") }
        return members.sorted { $0.key < $1.key }.lazy.compactMap { problem(kubeletField: "\(path).\($0.key)", value: $0.value) }.first
    }

    // MARK: Files

    /// The longest path. A delivery's archive stores it without the first slash, in a field of 100 bytes.
    private static let maximumPathLength = 100

    public static func problem(filePath path: String) -> Problem? {
        let parts = path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
        guard path.wholeMatch(of: /(\/[A-Za-z0-9._+@:=,-]+)+/) != nil, !parts.contains("."), !parts.contains("..") else {
            return Problem(
                message: "\(TerminalText.quoted(path)) is not a plain absolute path of a file",
                suggestion: "for example /etc/sysctl.d/90-app.conf, with letters, digits and ._+@:=,- between the slashes")
        }
        guard path.utf8.count <= maximumPathLength else {
            return Problem(message: "the path is too long", suggestion: "at most \(maximumPathLength) characters")
        }
        // With the slash, the reserved folders themselves match too.
        guard let rule = ReservedSetting.paths.first(where: { $0.matches(path) || $0.matches("\(path)/") }) else { return nil }
        return Problem(message: "\(path) can't be written: \(rule.reason)", suggestion: rule.alternative, isReserved: true)
    }

    // MARK: Names

    private func reserved(_ name: String, value: String?, among rules: [ReservedSetting]) -> Problem? {
        guard let rule = rules.first(where: { $0.matches(name) }), !rule.allowed.contains(value ?? "") else { return nil }
        let allowed: Advice = rule.allowed.isEmpty ? "leave it out" : "use \(Suggestion.choice(rule.allowed))"
        return Problem(message: "\(name) can't be changed: \(rule.reason)", suggestion: rule.alternative ?? allowed, isReserved: true)
    }

    private func names(in list: String) -> [String] { KnownSettings.names(in: list, minor: minor) }

    private func unknown(_ name: String, in list: String, as kind: String, of owner: String) -> Problem? {
        let known = names(in: list)
        guard !known.contains(name) else { return nil }
        if acceptsUnknownNames, name.count > 64 || !known.contains(where: { Suggestion.isWithin(2, name, $0) }) { return nil }
        let message = "\(owner) has no \(kind) \(TerminalText.quoted(name))"
        if let minor, KnownSettings.names(in: list, minor: nil).contains(name) {
            return Problem(message: "\(message) in Kubernetes 1.\(minor)", suggestion: "leave it out")
        }
        let near = correctsTypos ? Suggestion.nearest(to: name, among: known.map { $0.replacing("[]", with: "") }) : nil
        return Problem(message: message, suggestion: near.map { "did you mean '\($0)'?" } ?? "see the reference of \(owner)")
    }
}
