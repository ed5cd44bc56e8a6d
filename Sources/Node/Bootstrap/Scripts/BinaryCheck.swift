public import ClusterModel
import Templates

/// Runs a node's new binaries with their rendered flags and `--version`. Each one parses its flags and exits, so this finds a flag that
/// a release has dropped, or a binary that doesn't run on this machine, while the old services still run.
public enum BinaryCheck {
    /// The script's exit status if a binary fails. It has then printed the binary's name, and the reason on a second line.
    public static let rejected: Int32 = 65

    /// - Parameter staged: the binaries that are at their `stagedPath`. They are removed if the check fails.
    public static func script(for input: NodeContentInput, staged: [NodeBinary]) throws -> HostScript {
        var renderer = try NodeRenderer(input)
        try renderer.addCommands()
        let binaries = NodeBinaries(for: input.role, input.version, companions: input.companions, ecr: false).all
        let checks = binaries.compactMap { binary -> [String]? in
            // Etcd is started through a script, so the binary isn't always the first word.
            let command = renderer.commands.lazy.map { $0.arguments.drop { $0 != binary.path } }.first { !$0.isEmpty }
            guard command != nil || ["containerd", "runc"].contains(binary.name) else { return nil }
            return [staged.contains(binary) ? binary.stagedPath : binary.path] + (command?.dropFirst() ?? [])
        }
        var lines: [String] = ["staged=\(staged.map(\.stagedPath).joined(separator: " ").shellQuoted)"]
        lines.append("failures=$(")
        lines += checks.map { "start \($0.shellWords)" }
        lines += ["all_pass", ") || reject"]
        let text = NodeTemplates.binaryCheckScript + lines.joined(separator: "\n") + "\n"
        return HostScript(.checkBinaries(paths: checks.compactMap(\.first)), text)
    }
}
