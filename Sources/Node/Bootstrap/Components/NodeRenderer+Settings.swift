import ClusterModel

/// Applies the user's settings to Slipway's own command lines and configuration files.
extension NodeRenderer {
    private var settings: NodeSettings { input.settings }

    /// Returns the command with the user's flags, which replace Slipway's own. Feature gates and admission plugins are added instead.
    func customized(_ command: CommandText, as component: FlagComponent) -> CommandText {
        var flags = settings.flags[component] ?? [:]
        if component == .kubeProxy {
            flags = flags.filter { ProxyFlag.all[$0.key] == nil }
        } else {
            let common = component == .etcd ? [] : settings.featureGates.map { "\($0)=\($1)" }.sorted()
            let added = common + Self.items(flags["feature-gates"])
            // A later value of a gate wins.
            if !added.isEmpty { flags["feature-gates"] = (Self.items(command["feature-gates"]) + added).joined(separator: ",") }
        }
        if component == .apiServer, !flags.isEmpty {
            flags["enable-admission-plugins"] = plugins(Self.items(command["enable-admission-plugins"]), with: flags)
        }
        var command = command
        for (name, value) in flags.sorted(by: { $0.key < $1.key }) { command.override(name, value) }
        return command
    }

    private func plugins(_ own: [String], with flags: [String: String]) -> String {
        // The API server refuses a plugin that is in both lists, and EventRateLimit without the limits from Slipway's own file.
        let dropped =
            Self.items(flags["disable-admission-plugins"]) + (flags["admission-control-config-file"] == nil ? [] : ["EventRateLimit"])
        let kept = own.filter { !dropped.contains($0) }
        return (kept + Self.items(flags["enable-admission-plugins"]).filter { !kept.contains($0) }).joined(separator: ",")
    }

    private static func items(_ list: String?) -> [String] { list?.split(separator: ",").map(String.init) ?? [] }

    func customizedKubelet(_ configuration: JSONValue) -> JSONValue { withGates(configuration).merging(.object(settings.kubelet)) }

    func customizedProxy(_ configuration: JSONValue) -> JSONValue {
        (settings.flags[.kubeProxy] ?? [:]).compactMap { ProxyFlag.all[$0]?.configuration($1) }
            .reduce(withGates(configuration)) { $0.merging($1) }
    }

    private func withGates(_ configuration: JSONValue) -> JSONValue {
        guard !settings.featureGates.isEmpty else { return configuration }
        return configuration.merging(["featureGates": .object(settings.featureGates.mapValues(JSONValue.bool))])
    }

    /// Adds the user's files and setup script. Call it last.
    mutating func addUserFiles() throws {
        let own = Set(files.map(\.path))
        for file in settings.files {
            guard !own.contains(file.path), let mode = file.permissions else {
                throw SlipwayError(
                    .invalidSpec, at: Address(.host, input.machine), doing: "rendering node content",
                    cause: "Slipway writes \(file.path) itself, or its mode is invalid", hint: "remove it from the spec's files")
            }
            let users = settings.services(reading: file.path)
            let content: FileContent = file.isSecret ? .secret(.file(file.secretVersion ?? "")) : .text(file.content)
            add(NodeFile(file.path, mode: mode, content: content, effect: users.isEmpty ? .nothing : .restart(users), part: .pool))
        }
        if let script = settings.setupScript {
            add(NodeFile(SetupScript.path, mode: 0o700, content: .text(script), effect: .nothing, part: .pool))
        }
    }
}

extension NodeSettings {
    /// Returns the services with a flag that names this file. They only read it when they start.
    func services(reading path: String) -> [NodeService] {
        FlagComponent.allCases.filter { component in
            flags[component]?.values.contains { $0.split { $0 == "," || $0 == ":" }.contains(path[...]) || $0 == path } == true
        }.map(\.service)
    }
}
