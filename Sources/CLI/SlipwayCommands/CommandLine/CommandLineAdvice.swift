import ArgumentParser
import ClusterModel
import SpecFormat

/// Explains a command line that doesn't parse, if it has a typo or another tool's command whose equivalent is different.
enum CommandLineAdvice {
    /// Advice for commands that Slipway doesn't have. An entry applies if one of its `words` follows the command `after`.
    private static let commands: [(words: Set<String>, after: String, advice: Advice)] = [
        (["all"], "get", "the spec includes the pools: \(slipway: "get spec NAME")"),
        (
            ["keypairs", "keypair", "secrets", "secret"], "get",
            "secrets stay encrypted in the store; for access: \(slipway: "export kubeconfig NAME")"
        ),
        (["sshpublickey", "sshpublickeys"], "get", "the keys are in access.sshPublicKeys: \(slipway: "get spec NAME")"),
        (["nodes", "node"], "get", "for the machines and their nodes: \(slipway: "get machines NAME")"),
        (["ig", "instancegroup", "instancegroups", "pool"], "edit", "the spec includes the pools: \(slipway: "edit cluster NAME")"),
        (["ig", "instancegroup", "pool"], "set", "address the pool in the spec: \(slipway: "set cluster NAME pools.POOL.count=3")"),
        (["secret"], "create", "for a registry's password: \(slipway: "login registry NAME REGISTRY --username USER")"),
        (["sshpublickey"], "create", "add the key to access.sshPublicKeys: \(slipway: "edit cluster NAME")"),
        (["keypair"], "create", "to replace keys and authorities: \(slipway: "rotate cluster NAME --all")"),
        (["promote", "distrust", "trust"], "", "to replace keys and authorities: \(slipway: "rotate cluster NAME --all")"),
        (["toolbox", "dump"], "", "to collect the state and logs: \(slipway: "report NAME")"),
        (
            ["scale"], "",
            "change the pool's count in your spec file and apply it; without a file: \(slipway: "set cluster NAME pools.POOL.count=3")"
        ),
        (["restart", "reboot"], "", "to see what needs a repair: \(slipway: "validate cluster NAME")"),
        (["top"], "", "for the machines and their health: \(slipway: "status NAME"); for their load: \(command: "kubectl top nodes")"),
        (["destroy", "reset"], "", "\(slipway: "delete cluster NAME")"),
        (["list", "ls"], "", "\(slipway: "get clusters")"),
        (["describe", "show"], "", "\(slipway: "status NAME")"),
        (["log"], "", logs), (["logs", "log"], "get", logs),
        (["diff"], "", "a command without --yes shows its changes: \(slipway: "apply -f FILE")"),
        (["kubeconfig"], "", "\(slipway: "export kubeconfig NAME")"), (["kubeconfig"], "get", "\(slipway: "export kubeconfig NAME")"),
        (["node", "nodes", "nodegroup", "nodepool", "machine"], "create", "workers come in pools: \(slipway: "create pool NAME POOL")"),
        (["nodegroup", "nodepool"], "delete", "\(slipway: "delete pool NAME POOL")"),
        (["node", "nodes"], "delete", "\(slipway: "delete machine NAME MACHINE")"),
    ]

    /// The verbs that delete data or interrupt applications. A similar spelling is no reason to suggest one.
    static let disruptiveVerbs: Set<String> = [
        "delete", "restore", "stop", "rotate", "replace", "clean", "patch", "upgrade", "rolling-update", "unlock",
    ]

    private static let logs: Advice = "for Slipway's runs: \(slipway: "get runs NAME"); for the machines' logs: \(slipway: "logs NAME")"

    /// Advice for other tools' options. An entry applies to every command that has the `equivalent` instead.
    private static let foreignOptions: [(options: Set<String>, equivalent: String, advice: Advice)] = [
        (["--config", "--config-file", "-c", "--filename"], "--file", "name the spec with -f"),
        (["--provider"], "--cloud", "use --cloud"),
        (["--auto-approve", "-auto-approve", "--approve"], "--yes", "use --yes"),
        (["--dry-run"], "--yes", "leave it out: without --yes, the command only shows its plan"),
    ]

    /// Whether the word is another tool's subcommand, and so is unlikely to be a cluster's name.
    static func explains(_ word: String, after path: CommandPath) -> Bool {
        commands.contains { $0.after == path.text && $0.words.contains(word) }
    }

    /// Advice for options that Slipway doesn't have, keyed by the command that was given the option.
    private static let options: [String: [(options: Set<String>, advice: Advice)]] = [
        "rolling-update cluster": [
            (["--cloudonly"], "machines are always drained first; if pods can't be evicted, use --force-drain"),
            (
                ["--node-interval", "--master-interval", "--control-plane-interval", "--post-drain-delay", "--validation-timeout"],
                "leave it out: Slipway waits until each machine is healthy and its pods run again; a pool's update.soak adds time"
            ),
        ],
        "edit cluster": [(["--set", "--unset"], "\(slipway: "set cluster NAME PATH=VALUE")")],
        "update cluster": [
            (["--target", "--out"], "\(slipway: "plan cluster NAME --target terraform --out FOLDER")"),
            (
                ["--admin", "--create-kube-config", "--user"],
                "the first build exports a kubeconfig; for another: \(slipway: "export kubeconfig NAME")"
            ),
        ],
        "create cluster": [
            (["--ssh-public-key"], inSpec("access.sshPublicKeys")), (["--networking"], inSpec("network.provider")),
            (["--master-zones", "--control-plane-zones"], inSpec("controlPlane.zones")), (["--dns-zone"], inSpec("cloud.aws.hostedZone")),
            (["--network-id", "--vpc"], inSpec("cloud.aws.vpcID")), (["--image"], inSpec("cloud.aws.image")),
            (["--node-volume-size", "--master-volume-size", "--control-plane-volume-size"], inSpec("cloud.aws.volumeSize")),
            (["--cloud-labels"], inSpec("cloud.aws.tags")), (["--ssh-access"], "--access covers both the API and SSH"),
        ],
        "create pool": [(["--subnet"], "use --zones"), (["--role"], "leave it out: pools have workers")],
        "delete cluster": [
            (["--unregister"], "to move the state instead of deleting the cluster: \(slipway: "state move NAME --to STORE")")
        ],
        "export kubeconfig": [
            (["--all"], "export each cluster by its name; to list them: \(slipway: "get clusters")"), (["--user"], "use --as"),
        ],
        "apply": [
            (["--wait"], "leave it out: apply waits until the cluster is ready; --timeout limits how long"),
            (["--name"], "leave it out: the spec has the cluster's name in metadata.name"),
        ],
        "logs": [(["--tail", "-n", "--lines"], "limit the entries by their age, as in --since 5m")],
        "replace": [(["--force"], "to create a cluster that doesn't exist: \(slipway: "create cluster -f FILE")")],
    ]

    private static func inSpec(_ field: String) -> Advice {
        "set \(field) in a spec file; add --dry-run -o yaml to get one from the other flags"
    }

    /// Returns the error to report, or nil if the parser's own message is the best there is.
    static func error(for arguments: [String]) -> SlipwayError? {
        let path = CommandPath(arguments)
        func usage(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.usage, doing: "reading the command line", cause: cause, hint: hint)
        }
        let command = (["slipway"] + path.words).joined(separator: " ")
        guard !path.subcommands.isEmpty, path.command.configuration.defaultSubcommand == nil else {
            for option in path.rest.prefix(while: { $0 != "--" }).map({ KopsSynonyms.split($0).option }) {
                let foreign = foreignOptions.first { $0.options.contains(option) && !path.accepts(option) && path.accepts($0.equivalent) }
                guard let advice = options[path.text]?.first(where: { $0.options.contains(option) })?.advice ?? foreign?.advice else {
                    continue
                }
                return usage("\(command) has no option \(option)", advice)
            }
            // The value of an unknown option would be taken for a saved plan, and the parser would complain about that instead.
            if path.text == "apply", let unknown = path.unknownOption {
                let near = Suggestion.nearest(to: unknown, among: path.arguments.flatMap(\.flags))
                let hint: Advice = near.map { "did you mean \($0)?" } ?? "list the options: \(command) --help"
                return usage("\(command) has no option \(TerminalText.clean(unknown))", hint)
            }
            let operands = path.rest.prefix { !$0.hasPrefix("-") }
            if ["get pools", "get machines"].contains(path.text), operands.count > 1, let cluster = operands.first {
                return usage(
                    "\(command) takes only the cluster's name, and lists them all", "\(slipway: "\(words: path.words) \(cluster)")")
            }
            // A mistyped subcommand has been taken for the cluster's name.
            let verb = CommandPath(Array(path.words.dropLast()))
            guard path.words.last == "cluster", operands.count > path.arguments.count(where: { $0.kind == "positional" }),
                let word = operands.first, let near = Suggestion.nearest(to: word, among: verb.subcommands)
            else { return nil }
            let corrected: [String] = verb.words + [near] + operands.dropFirst()
            return usage("slipway \(verb.text) has no command \(TerminalText.quoted(word))", "\(slipway: "\(words: corrected)")")
        }
        guard let word = path.rest.first, !word.hasPrefix("-") else {
            guard !path.words.isEmpty, !path.rest.contains(where: path.subcommands.contains) else { return nil }
            return usage("\(command) needs a subcommand", "add one of: \(path.subcommands.joined(separator: ", "))")
        }
        let cause = "\(command) has no command \(TerminalText.quoted(word))"
        if let match = commands.first(where: { $0.after == path.text && $0.words.contains(word) }) { return usage(cause, match.advice) }
        func suggesting(_ rest: [String]) -> SlipwayError { usage(cause, "\(slipway: "\(words: path.words + rest)")") }
        // Options aren't repeated, because one may hold a secret.
        let operands = Array(path.rest.prefix { !$0.hasPrefix("-") })
        let harmless = path.subcommands.filter { !path.words.isEmpty || !disruptiveVerbs.contains($0) }
        if let near = Suggestion.nearest(to: word, among: harmless) { return suggesting([near] + operands.dropFirst()) }
        // Some tools put the noun first.
        if path.words.isEmpty, operands.count > 1 {
            let swapped: [String] = operands[1] == "list" ? ["get", word + "s"] : [operands[1], word]
            if CommandPath(swapped).rest.isEmpty { return suggesting(swapped + operands.dropFirst(2)) }
        }
        if !path.words.isEmpty { return usage(cause, "use one of: \(path.subcommands.joined(separator: ", "))") }
        return usage(cause, "list the commands: \(command) --help")
    }
}
