public import ClusterModel

/// Checks that a machine has the files of its extra runtimes. containerd starts without them, and only the pods would fail.
public enum RuntimeCheck {
    /// Returns a script that prints a line for each missing file, or nil if the machine has only runc.
    public static func script(for input: NodeContentInput) throws -> HostScript? {
        guard let runtimes = input.settings.runtimes else { return nil }
        var lines = [
            "PATH=\(try NodeRenderer(input).searchPath.shellWord)",
            #"program() { found=$(command -v "$2") && [ -f "$found" ] && [ -x "$found" ] || echo "runtime $1 lacks the program $2"; }"#,
            #"configuration() { [ -f "$2" ] || echo "runtime $1 lacks the file $2"; }"#,
        ]
        for runtime in runtimes {
            let shim = "containerd-shim-" + runtime.resolvedType.split(separator: ".").suffix(2).joined(separator: "-")
            lines.append(["program", runtime.name, runtime.binary ?? shim].shellWords)
            if runtime.isGVisor, runtime.configPath == nil { lines.append(["program", runtime.name, "runsc"].shellWords) }
            if let path = runtime.configPath { lines.append(["configuration", runtime.name, path].shellWords) }
        }
        let files: [String] = runtimes.flatMap { [$0.binary, $0.configPath].compactMap(\.self) }
        return HostScript(.checkRuntimes(files: files), "# Checks the container runtimes.\n" + lines.joined(separator: "\n"))
    }
}
