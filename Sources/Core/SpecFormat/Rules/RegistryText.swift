import ClusterModel

/// Validates registry names and mirror URLs, in the formats that containerd accepts.
enum RegistryText {
    static func problem(name: String) -> SpecTextProblem? {
        if name == RegistrySpec.others { return nil }
        let example: Advice = "for example docker.io or registry.example.com:5000"
        if name.contains("/") {
            let host = name.split(separator: "/", omittingEmptySubsequences: true).first { !$0.hasSuffix(":") }
            return SpecTextProblem(
                "\(TerminalText.quoted(name)) is more than a registry's name", host.map { "\(TerminalText.clean($0))" } ?? example)
        }
        let parts = name.split(separator: ":", omittingEmptySubsequences: false)
        let isHost =
            parts[0].contains { $0 != "." } && !parts[0].hasPrefix(".") && !parts[0].hasPrefix("-")
            && parts[0].allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "." || $0 == "-") }
        let isPort = parts.count == 1 || parts.count == 2 && UInt16(parts[1]) != nil
        return isHost && isPort ? nil : SpecTextProblem("\(TerminalText.quoted(name)) is not a valid registry name", example)
    }

    static func problem(mirror: String) -> SpecTextProblem? {
        let example: Advice = "for example https://mirror.example.com:5000"
        if AssetSourceText.mayHoldSecret(mirror) {
            return SpecTextProblem(
                "the URL contains a user or a password, and secrets do not belong in a spec",
                "the URL without them; pods can use imagePullSecrets")
        }
        guard let scheme = ["https://", "http://"].first(where: mirror.hasPrefix) else {
            return SpecTextProblem("\(TerminalText.quoted(mirror)) is not a valid registry URL", example)
        }
        let rest = mirror.dropFirst(scheme.count)
        let isPlain = rest.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-:/_".contains($0)) }
        guard isPlain, let first = rest.first, first.isLetter || first.isNumber else {
            return SpecTextProblem("\(TerminalText.quoted(mirror)) is not a valid registry URL", example)
        }
        return nil
    }
}
