/// Translates the forms that kops, eksctl and kubectl users type, where Slipway has one with the same meaning. It is applied only to command lines
/// that don't parse, so it can't change the meaning of a valid one.
enum KopsSynonyms {
    private static let poolWords = ["ig", "igs", "instancegroup", "instancegroups", "instance-group", "instance-groups"]

    /// The synonyms of each verb's subcommands.
    private static let subcommands: [String: [(synonyms: [String], word: String)]] = [
        "get": [(poolWords + ["pool"], "pools"), (["instances", "instance", "machine"], "machines")],
        "create": [(poolWords, "pool")],
        "delete": [(poolWords, "pool"), (["instance"], "machine")],
        "export": [(["kubecfg"], "kubeconfig")],
    ]

    private static let options = [
        "-y": "--yes", "--instance-group": "--pool", "--master-size": "--control-plane-size", "--master-count": "--control-plane-count",
        "--admin-access": "--access", "--instance-group-roles": "--role", "--version": "--kubernetes-version",
    ]

    /// The options that kops accepts before the verb, and whether each has a value.
    private static let leading = ["--state": true, "--name": true, "-y": false, "--yes": false]

    static func translate(_ arguments: [String]) -> [String] {
        let remote = arguments.drop { $0 != "--" }
        var words = movingLeadingOptions(Array(arguments.dropLast(remote.count)))
        if words.count > 1 {
            if let match = subcommands[words[0]]?.first(where: { $0.synonyms.contains(words[1]) }) { words[1] = match.word }
            if words[0] == "status", words[1] == "cluster", words.count > 2 { words.remove(at: 1) }
        }
        let path = CommandPath(ImpliedSubcommand.inserted(in: words))
        var rest = [String]()
        var names = [String]()
        var remaining = path.rest[...]
        while let word = remaining.popFirst() {
            let (option, value) = split(word)
            if option == "--name", path.takesClusterName, let name = value ?? remaining.popFirst() {
                names.append(name)
            } else if option == "--admin", path.accepts("--admin-ttl") {
                // An administrator's certificate is Slipway's default.
                rest += value.map { ["--admin-ttl", $0] } ?? []
            } else if let own = options[option], path.accepts(own) {
                rest += [own] + [value].compactMap(\.self)
            } else {
                rest.append(word)
            }
        }
        if path.text == "get clusters", rest.first?.hasPrefix("-") == false { return ["get", "cluster"] + rest }
        return path.words + names + rest + remote
    }

    /// Splits `--option=value`.
    static func split(_ word: String) -> (option: String, value: String?) {
        guard word.hasPrefix("--"), let sign = word.firstIndex(of: "=") else { return (word, nil) }
        return (String(word[..<sign]), String(word[word.index(after: sign)...]))
    }

    private static func movingLeadingOptions(_ words: [String]) -> [String] {
        var count = 0
        while count < words.count, case let (option, value) = split(words[count]), let hasValue = leading[option] {
            count += hasValue && value == nil ? 2 : 1
        }
        return Array(words.dropFirst(count) + words.prefix(count))
    }
}
