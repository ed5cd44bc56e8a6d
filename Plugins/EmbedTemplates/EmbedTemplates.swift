import Foundation
import PackagePlugin

/// Generates `Embedded`, which has a string constant for each file in the target's subfolders.
///
/// SwiftPM's own `embedInCode` writes arrays of integers, which take many times as long to compile.
@main struct EmbedTemplates: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let script = context.package.directoryURL.appending(path: "scripts/compile/embed-templates")
        let output = context.pluginWorkDirectoryURL.appending(path: "Embedded.swift")
        let templates = try entries(of: target.directoryURL).filter { $0.pathExtension.isEmpty }.flatMap(entries)
        return [
            .buildCommand(
                displayName: "Embedding the templates", executable: URL(filePath: "/bin/sh"),
                arguments: ([script, output] + templates).map(\.path), inputFiles: [script] + templates, outputFiles: [output])
        ]
    }

    /// Leaves out the swap and backup files of editors.
    private func entries(of folder: URL) throws -> [URL] {
        try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
            .filter { $0.first?.isLetter == true && !$0.hasSuffix("~") }.map { folder.appending(path: $0) }
    }
}
