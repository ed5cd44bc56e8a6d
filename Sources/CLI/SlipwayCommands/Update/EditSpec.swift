import ArgumentParser
import ClusterModel
import Foundation
import Operations
import SpecFormat

struct Edit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "edit",
        abstract: "Edit a cluster's spec.", subcommands: [EditClusterCommand.self])
}

struct EditClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Open a cluster's stored spec in your editor and store the result.",
        usage: "slipway edit cluster <name> [options]",
        discussion: """
            The editor is $VISUAL, $EDITOR or vi, in that order. If the file has errors you can reopen it; otherwise it is kept, so no \
            edits are lost. No machines are changed: slipway update cluster NAME previews the effect.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        try await CommandContext.with(store) { context in
            let stored = try await Inspect(context).spec(name)
            let file = try EditedFile(SpecEncoder.yaml(stored), name: "\(name).yaml")
            do {
                guard let cluster = try await edited(file, console: console) else {
                    file.remove()
                    return console.say("no changes: the file was not modified")
                }
                try await StoredSpec.replace(with: cluster, basis: stored, context: context, console: console)
                file.remove()
            } catch {
                if file.isChanged {
                    // Suggest standard input, so that relative paths resolve against the working directory and not the temporary folder.
                    console.say("your edits are saved in \(file.path); to store them: \(slipway: "replace -f -") < \(file.path.shellWord)")
                } else {
                    file.remove()
                }
                throw error
            }
        }
    }

    /// Opens the editor until the file holds a valid spec or the user quits. Returns nil if the file is unchanged.
    private func edited(_ file: EditedFile, console: Console) async throws -> Cluster? {
        while true {
            try file.open(environment: CommandEnvironment.current.environment)
            guard file.isChanged else { return nil }
            do {
                return try await SpecFile.read(
                    file.path, name: name, folder: FileManager.default.currentDirectoryPath, console: console)
            } catch let diagnostics as SpecDiagnostics {
                console.say(diagnostics)
                console.say("press Enter to open the file again, or type q to quit")
                // The errors were already printed, so just exit if the user quits or there is no terminal.
                guard let answer = CommandEnvironment.current.answer(), answer.lowercased() != "q" else {
                    throw SilentExit(code: SlipwayExit.code(of: .invalidSpec))
                }
            }
        }
    }
}

/// A private temporary file for the editor.
private struct EditedFile {
    let path: String
    private let original: String

    init(_ text: String, name: String) throws {
        var template = Array((FileManager.default.temporaryDirectory.appendingPathComponent("slipway-edit.XXXXXX").path).utf8CString)
        guard mkdtemp(&template) != nil else {
            throw SlipwayError(.failed, doing: "creating a file to edit", cause: SystemErrorText.text(errno: errno))
        }
        let folder = template.withUnsafeBufferPointer { buffer in
            String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        }
        path = URL(fileURLWithPath: folder).appendingPathComponent(name).path
        original = text
        try Data(text.utf8).write(to: URL(fileURLWithPath: path))
    }

    /// Whether the contents differ from the original. An unreadable file counts as changed.
    var isChanged: Bool { (try? UserFile.read(path)) != Array(original.utf8) }

    func open(environment: [String: String]) throws {
        let named = ["VISUAL", "EDITOR"].compactMap { environment[$0] }.first { !$0.isEmpty } ?? "vi"
        // Use a shell, because the editor may be a command with arguments, such as `code --wait`.
        let status = try Foreground.run("/bin/sh", ["-c", "\(named) \"$1\"", "sh", path], environment: environment)
        guard status == 0 else {
            throw SlipwayError(
                .failed, doing: "editing \(path)", cause: "the editor '\(named)' exited with \(status)",
                hint: status == 127 ? "set $EDITOR to an installed editor" : nil)
        }
    }

    func remove() { try? FileManager.default.removeItem(atPath: (path as NSString).deletingLastPathComponent) }
}
