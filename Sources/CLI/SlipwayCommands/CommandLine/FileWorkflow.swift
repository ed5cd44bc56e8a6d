import ClusterModel
import Foundation
import HostFiles
import Operations

/// Rewrites advice for a cluster that is applied from files.
///
/// Messages suggest the commands that work on the stored spec, such as `set` and `update`. The next `apply -f` would undo their changes, so
/// its users are told to change their file and apply that instead.
struct FileWorkflow {
    private static let placeholder = "FILE"
    private static let applyingVerbs: Set<String> = ["update", "reconcile", "rolling-update", "upgrade"]

    /// The files as they are to be typed.
    private let files: [String]
    private let namesRelease: Bool
    /// Whether the files are known to have no other edits, which `--yes` would apply unseen.
    private let isReviewed: Bool

    /// The workflow for the files on the running command's line.
    init(typed files: [String], namesRelease: Bool) {
        let hasPipe = files.contains(where: SpecFile.isStream)
        self.files = hasPipe ? [Self.placeholder] : files
        self.namesRelease = namesRelease
        isReviewed = true
    }

    /// The workflow for the files that were last applied, which may have been edited or moved, or be on another computer.
    init(_ origin: SpecOrigin) {
        func areUnchanged(_ paths: [String]) -> Bool {
            let contents = try? paths.map { try UserFile.read($0, limit: .spec) }
            return contents.map(SpecOrigin.digest(of:)) == origin.contentDigest
        }
        func exist(_ paths: [String]) -> Bool { !paths.isEmpty && paths.allSatisfy(UserFile.isRegular) }
        namesRelease = origin.namesRelease
        let namesakes = origin.paths.map { URL(filePath: $0).lastPathComponent }
        if exist(origin.paths) {
            files = origin.paths.map(UserFile.shortened)
            isReviewed = areUnchanged(origin.paths)
        } else if exist(namesakes), areUnchanged(namesakes) {
            files = namesakes
            isReviewed = true
        } else {
            files = [Self.placeholder]
            isReviewed = false
        }
    }

    /// - Parameter keepsPreparations: whether the running command is about a change in its files, which a preparation must leave out.
    func rewrite(_ advice: Advice, keepsPreparations: Bool) -> Advice {
        var parts: [Advice.Part] = []
        var hasEdit = false
        for (index, part) in advice.parts.enumerated() {
            guard case .command(var command) = part, command.isLiteral != true, !(command.isPreparation && keepsPreparations) else {
                parts.append(part)
                continue
            }
            if let edit = edit(replacing: command) {
                let later = Advice(parts: Array(advice.parts.dropFirst(index + 1))).commands
                let isAppliedLater = later.contains { applying($0, afterEdit: true) != nil }
                // `set` names the whole change. After any other edit, the user should see the plan first.
                let consent = ClusterCall(command)?.verb == "set" && isReviewed ? ["--yes"] : []
                let next: Advice = isAppliedLater ? "" : ", then run: \(slipway: "apply \(words: fileOptions + consent)")"
                parts += [.text(edit)] + next.parts
                hasEdit = true
                continue
            }
            command.words = applying(command, afterEdit: hasEdit) ?? fillingInFiles(command.words)
            parts.append(.command(command))
        }
        return Advice(parts: hasEdit ? parts : Self.withoutRepetition(parts))
    }

    /// Ends the advice at its first command if the second and last one has become the same.
    private static func withoutRepetition(_ parts: [Advice.Part]) -> [Advice.Part] {
        let commands = Advice(parts: parts).commands
        guard commands.count == 2, commands[0].words == commands[1].words else { return parts }
        guard let first = parts.firstIndex(of: .command(commands[0])) else { return parts }
        return Array(parts[...first])
    }

    private var fileOptions: [String] { files.flatMap { ["-f", $0] } }

    private var title: String {
        files == [Self.placeholder] ? "your spec file" : files.map(\.shellWord).joined(separator: " or ")
    }

    /// Returns the change to the file that stands for a command, or nil if the command doesn't edit the spec.
    private func edit(replacing command: Advice.Command) -> String? {
        guard let call = ClusterCall(command) else { return nil }
        switch call.verb {
        case "set":
            let changes = call.arguments.map(Self.change(for:))
            // The last file overrides the others.
            let file = files.count > 1 ? files[files.count - 1].shellWord : title
            return "in \(file), \(changes.joined(separator: " and "))"
        case "edit":
            return command.field.map { "change \(Self.path(of: $0)) in \(title)" } ?? "edit \(title)"
        case "upgrade" where namesRelease:
            return command.field.map { "set \(Self.path(of: $0)) to the next minor release in \(title)" }
        default:
            return nil
        }
    }

    private static func change(for assignment: String) -> String {
        let field = assignment.prefix { $0 != "=" }
        let value = assignment.dropFirst(field.count + 1)
        return value.isEmpty ? "remove \(path(of: String(field)))" : "set \(path(of: String(field))) to \(value)"
    }

    private static func path(of field: String) -> String { field.hasPrefix("spec.") ? field : "spec.\(field)" }

    /// Returns the command line that does a command's work from the files, or nil if there is none.
    private func applying(_ command: Advice.Command, afterEdit: Bool) -> [String]? {
        guard command.isLiteral != true, let call = ClusterCall(command) else { return nil }
        var arguments = call.arguments
        let hasOwnFiles = arguments.contains("-f") && !arguments.contains(["-f", Self.placeholder])
        arguments.replace(["-f", Self.placeholder], with: [])
        let files = hasOwnFiles ? [] : fileOptions
        if call.verb == "restore" { return afterEdit ? ["slipway", "restore", "cluster", call.name] + files + arguments : nil }
        // Without a release in the file, only `upgrade` chooses one.
        guard Self.applyingVerbs.contains(call.verb), call.verb != "upgrade" || namesRelease else { return nil }
        let apply = CommandPath(["apply"])
        guard arguments.filter({ $0.hasPrefix("--") }).allSatisfy(apply.accepts) else { return nil }
        if !isReviewed { arguments.removeAll { $0 == "--yes" } }
        return ["slipway", "apply"] + files + arguments
    }

    private func fillingInFiles(_ words: [String]) -> [String] {
        guard words.first == "slipway" else { return words }
        return words.replacing(["-f", Self.placeholder], with: fileOptions)
    }
}

/// A suggested command of the form `slipway VERB cluster NAME ARGUMENTS`.
struct ClusterCall {
    let verb: String
    /// The cluster's name, or a placeholder.
    let name: String
    let arguments: [String]

    init?(_ command: Advice.Command) {
        let words = command.words
        guard words.count >= 3, words[0] == "slipway", words[2] == "cluster" else { return nil }
        verb = words[1]
        let rest = words.dropFirst(3)
        let given = rest.first.flatMap { $0.hasPrefix("-") ? nil : $0 }
        name = given ?? "NAME"
        arguments = Array(rest.dropFirst(given == nil ? 0 : 1))
    }

    /// The cluster's name, or nil if the message doesn't know it.
    var knownName: String? { name == "NAME" ? nil : name }
}
