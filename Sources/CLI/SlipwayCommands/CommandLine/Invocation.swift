import ClusterModel
import Foundation

/// The options of the running command that select its store, key and spec.
///
/// Code that gives advice writes a bare `slipway update cluster NAME`, and `Console` and `Render` pass it through `complete`. Without these
/// options, a pasted command would act on a cluster of the same name in the default store.
struct Invocation: Sendable {
    private static let storeOptions = ["--state", "--key-file", "--passphrase-file", "--kms-key"]
    /// The commands that plan towards the spec of `-f` without necessarily storing it.
    private static let planningVerbs: Set<String> = ["update", "plan", "reconcile", "rolling-update", "rehearse"]
    /// The commands that change the stored spec. A file would undo their change.
    private static let editingVerbs: Set<String> = ["set", "edit", "replace"]

    private let words: [String]
    private let files: [String]

    /// - Parameter arguments: A command line, which doesn't have to parse.
    init(_ arguments: [String] = []) {
        let words = ImpliedSubcommand.inserted(in: Array(arguments.prefix { $0 != "--" }))
        self.words = words
        files = words.indices.compactMap { index -> String? in
            let parts = words[index].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts[0] == "-f" || parts[0] == "--file" else { return nil }
            return parts.count == 2 ? String(parts[1]) : words.dropFirst(index + 1).first
        }
    }

    /// The value of `--state`.
    var state: String? { words.value(of: "--state") }

    /// Returns the command line for sudo, which would neither search the user's `PATH` nor keep their key, store and kubeconfig.
    func asRoot(environment: [String: String]) -> ShellCommand {
        // sudo logs the values of the variables that it is asked to keep.
        let kept = CommandEnvironment.forChildProcesses(environment).keys.filter {
            $0.hasPrefix("SLIPWAY_") || ["HOME", "KUBECONFIG", "XDG_CONFIG_HOME"].contains($0)
        }
        let options: [String] = kept.isEmpty ? [] : ["--preserve-env=" + kept.sorted().joined(separator: ",")]
        let program = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().path
        return ShellCommand(["sudo"] + options + [program] + words)
    }

    /// Adds the options to each Slipway command in the text that accepts them and doesn't have them yet.
    func complete(_ advice: String) -> String {
        guard !files.isEmpty || Self.storeOptions.contains(where: { words.value(of: $0) != nil }) else { return advice }
        var result = ""
        var rest = advice[...]
        var followsEdit = false
        while let program = rest.firstRange(of: "slipway ") {
            let before = advice[..<program.lowerBound]
            result += rest[..<program.upperBound]
            rest = rest[program.upperBound...]
            guard before.last.map({ " \n(`".contains($0) }) ?? true, let command = PrintedCommand(rest) else { continue }
            // What has to be done first prepares for the file's change, and would be refused too if it included that change.
            let lead = before.split(omittingEmptySubsequences: false) { $0 == ";" || $0 == "\n" }.last ?? ""
            let isPreparation = lead.hasSuffix(" first: ") || command.clause.last == "first"
            var added = followsEdit || isPreparation || !takesFiles(command) ? [] : fileWords
            added += storeWords(for: command)
            var end = command.end
            if let placeholder = command.file, placeholder == "FILE", !files.isEmpty, !files.contains("-") {
                result += rest[..<placeholder.startIndex] + ShellCommand(Array(fileWords.dropFirst())).description
                rest = rest[placeholder.endIndex...]
                end = max(end, placeholder.endIndex)
            }
            result += rest[..<end] + (added.isEmpty ? "" : " \(ShellCommand(added))")
            rest = rest[end...]
            if Self.editingVerbs.contains(command.path[0]) { followsEdit = true }
        }
        return result + rest
    }

    private var fileWords: [String] { files.flatMap { ["-f", $0] } }

    /// Other commands store the file's spec at once, or use `-f` for something else.
    private func takesFiles(_ command: PrintedCommand) -> Bool {
        let verb = words.first ?? ""
        guard command.lacks("--file") else { return false }
        if words.starts(with: ["validate", "cluster"]), command.path == ["validate", "cluster"] { return true }
        return Self.planningVerbs.contains(command.path[0]) && (Self.planningVerbs.contains(verb) || ["validate", "apply"].contains(verb))
    }

    private func storeWords(for command: PrintedCommand) -> [String] {
        let options = Self.storeOptions + (command.has("--recover") ? ["--ssh-key"] : [])
        return options.filter(command.lacks).flatMap { option -> [String] in
            guard let value = words.value(of: option) else { return [] }
            // On its own, such a value would be read as an option.
            return value.hasPrefix("-") && value != "-" ? ["\(option)=\(value)"] : [option, value]
        }
    }
}
