import Foundation
import PackagePlugin

/// Generates `buildCommit`, the Git commit that the program is built from.
///
/// Only the executable target uses this plugin, so a new commit recompiles one file.
@main struct CommitStamp: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let root = context.package.directoryURL
        let script = root.appending(path: "scripts/compile/commit-stamp")
        let output = context.pluginWorkDirectoryURL.appending(path: "BuildCommit.swift")
        // Git appends to the reflog whenever HEAD moves. A source archive has neither file.
        let watched = ["HEAD", "logs/HEAD"].map { gitFolder(of: root).appending(path: $0) }
            .filter { FileManager.default.fileExists(atPath: $0.path) }
        return [
            .buildCommand(
                displayName: "Recording the commit", executable: URL(filePath: "/bin/sh"),
                arguments: [script.path, root.path, output.path], inputFiles: [script] + watched, outputFiles: [output])
        ]
    }

    /// In a linked work tree or a submodule, `.git` is a file that names the folder.
    private func gitFolder(of root: URL) -> URL {
        let entry = root.appending(path: ".git")
        let prefix = "gitdir: "
        guard let text = try? String(contentsOf: entry, encoding: .utf8), text.hasPrefix(prefix) else { return entry }
        let path = text.dropFirst(prefix.count).trimmingCharacters(in: .newlines)
        return path.hasPrefix("/") ? URL(filePath: path) : root.appending(path: path)
    }
}
