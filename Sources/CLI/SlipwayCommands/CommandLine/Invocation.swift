import ArgumentParser
import ClusterModel
import Foundation
import Operations

/// The options of the running command that select its store, key and spec.
///
/// Code that gives advice names a bare `slipway update cluster NAME`, and `Console` and `Render` pass it through `complete`. Without these
/// options, a pasted command would act on a cluster of the same name in the default store. `FileWorkflow` rewrites the advice first if the
/// cluster is applied from files.
struct Invocation: Sendable {
    private static let storeOptions = ["--state", "--key-file", "--passphrase-file", "--kms-key"]
    /// The commands that plan towards the spec of `-f` without necessarily storing it.
    private static let planningVerbs: Set<String> = ["update", "plan", "reconcile", "rolling-update", "rehearse"]
    /// The commands that change the stored spec. A file would undo their change.
    private static let editingVerbs: Set<String> = ["set", "edit", "replace"]

    private let words: [String]
    private let files: [String]
    let origins = SpecOrigins()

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

    /// The value of `StrictFilesOption`.
    var isStrict: Bool { words.contains("--strict-files") }

    /// Whether the command only previews a spec, which may not have been reviewed yet. `validate hosts` and `doctor` exist to check new
    /// hosts, so they count as previews only with `--strict-files`.
    var isPreview: Bool {
        guard !words.contains("--yes"), !words.contains("--recover") else { return false }
        let path = CommandPath(KopsSynonyms.translate(words)).words
        if path == ["validate", "hosts"] || path == ["doctor"] { return isStrict }
        return origins.given != nil || Self.planningVerbs.contains(path.first ?? "")
    }

    /// The command's verb, with its noun if that is a part of a cluster.
    var verb: String? {
        let path = CommandPath(KopsSynonyms.translate(words)).words
        guard let verb = path.first else { return nil }
        return path.last.flatMap { ["pool", "machine"].contains($0) ? "\(verb)-\($0)" : nil } ?? verb
    }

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

    /// Returns the advice in the terms of the user's workflow, and with the options of the running command.
    func complete(_ advice: Advice) -> Advice {
        let rewritten = workflow(for: advice)?.rewrite(advice, keepsPreparations: origins.given != nil)
        return addingOptions(to: rewritten ?? advice)
    }

    /// Returns nil unless the advice is about a cluster that is applied from files.
    private func workflow(for advice: Advice) -> FileWorkflow? {
        guard let call = advice.commands.lazy.compactMap(ClusterCall.init).first else { return nil }
        let stored = origins.origin(of: call.knownName)
        guard let given = origins.given else { return stored.map(FileWorkflow.init) }
        return stored != nil || words.first == "apply" ? FileWorkflow(typed: files, namesRelease: given.namesRelease) : nil
    }

    /// Adds the options to each Slipway command in the advice that accepts them and doesn't have them yet.
    private func addingOptions(to advice: Advice) -> Advice {
        guard !files.isEmpty || Self.storeOptions.contains(where: { words.value(of: $0) != nil }) else { return advice }
        var followsEdit = false
        return advice.updatingCommands { command in
            guard command.words.first == "slipway" else { return }
            var own = Array(command.words.prefix { $0 != "--" })
            let remote = command.words.dropFirst(own.count)
            let path = CommandPath(ImpliedSubcommand.inserted(in: Array(own.dropFirst())))
            guard let verb = path.words.first else { return }
            let lacking = Self.options(of: path, missingFrom: own)
            if let index = own.firstRange(of: ["-f", "FILE"]), !files.isEmpty, !files.contains("-") {
                own.replaceSubrange(index, with: fileWords)
            }
            if !followsEdit, !command.isPreparation, lacking.contains("--file"), sharesFiles(with: path.words), !own.contains("--from") {
                own += fileWords
            }
            // The file that finds a lost cluster's hosts may be outdated, which only a recovery checks.
            if words.contains("--recover"), !files.isEmpty, own.contains(fileWords), lacking.contains("--recover") {
                own.append("--recover")
            }
            let options = Self.storeOptions + (own.contains("--recover") ? ["--ssh-key"] : [])
            command.words = own + options.filter(lacking.contains).flatMap(arguments(for:)) + remote
            if Self.editingVerbs.contains(verb) { followsEdit = true }
        }
    }

    /// Returns every spelling of the options that a command accepts, and that aren't among the words.
    private static func options(of path: CommandPath, missingFrom words: [String]) -> Set<String> {
        let implied: [String] = path.command.configuration.defaultSubcommand.map { [$0._commandName] } ?? []
        let given = Set(words.map { String($0.prefix { $0 != "=" }) })
        return Set(CommandPath(path.words + implied).arguments.map(\.flags).filter(given.isDisjoint).joined())
    }

    private var fileWords: [String] { files.flatMap { ["-f", $0] } }

    /// Other commands store the file's spec at once, or use `-f` for something else.
    private func sharesFiles(with path: [String]) -> Bool {
        let verb = words.first ?? ""
        if words.starts(with: ["validate", "cluster"]), path == ["validate", "cluster"] { return true }
        // A restore may only be possible once the dead hosts are out of the spec.
        let takesFiles = Self.planningVerbs.contains(path[0]) || path[0] == "restore"
        return takesFiles && (Self.planningVerbs.contains(verb) || ["validate", "apply"].contains(verb))
    }

    private func arguments(for option: String) -> [String] {
        guard let value = words.value(of: option) else { return [] }
        // On its own, such a value would be read as an option.
        return value.hasPrefix("-") && value != "-" ? ["\(option)=\(value)"] : [option, value]
    }
}
