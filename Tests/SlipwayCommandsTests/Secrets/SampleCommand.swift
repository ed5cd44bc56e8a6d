import Foundation
import Testing

@testable import SlipwayCommands

/// A command of the command tree, with arguments that fit `PlantedCluster`. `FOLDER` stands for the shell's folder.
struct SampleCommand: Sendable, CustomTestStringConvertible {
    let path: [String]
    /// The arguments that the command can't do without.
    let required: [String]
    /// Its options, with the names of their values.
    let options: [String: String]
    /// The names of its positional arguments.
    let positionals: [String]

    var testDescription: String { path.joined(separator: " ") }

    /// `ssh` hands the terminal to another program, `serve run` ends only at a signal, and `help` belongs to the parser.
    private static let leftOut: Set<String> = ["ssh", "serve run", "help"]

    /// A value for each required argument. A new kind of argument fails the tests until it has one.
    private static let samples = [
        "name": "demo", "pool": "nodes", "path=value": "pools.nodes.count=3", "machine": "demo-nodes-a-1", "host": "192.0.2.1",
        "path": "FOLDER/demo.yaml", "namespace/account": "default/web", "archive|image": "FOLDER/image.tar", "id": "0123",
        "registry": "registry.example", "shell": "bash", "folder": "FOLDER/pages", "--for": "1h", "--to": "FOLDER/moved",
        "--out": "FOLDER/issuer", "--file": "FOLDER/demo.yaml",
    ]

    /// What makes a command do its work, or write its file.
    private static let extras: [String: [String]] = [
        "init": ["--out", "FOLDER/new.yaml"], "plan cluster": ["--out", "FOLDER/demo.plan"], "report": ["--out", "FOLDER/report.tar.gz"],
        "rotate cluster": ["--all"], "login registry": ["--remove"], "login backups": ["--remove"], "create pool": ["--count", "1"],
        "get assets": ["--assets", "/mirror"],
    ]

    static let all: [SampleCommand] = ((try? HelpDump.root())?.subcommands ?? []).flatMap { leaves(of: $0, below: []) }

    private static func leaves(of command: HelpDump, below parent: [String]) -> [SampleCommand] {
        let path = parent + [command.commandName]
        if let children = command.subcommands, !children.isEmpty { return children.flatMap { leaves(of: $0, below: path) } }
        guard !leftOut.contains(path.joined(separator: " ")) else { return [] }
        var (required, options, positionals) = ([String](), [String: String](), [String]())
        for argument in command.arguments ?? [] {
            let name = argument.valueName ?? ""
            let flag = argument.flags.first { $0.hasPrefix("--") }
            if let flag { options[flag] = name } else { positionals.append(name) }
            guard !argument.isOptional || flag == nil && name == "name" else { continue }
            required += [flag, samples[flag ?? name]].compactMap(\.self)
        }
        return [SampleCommand(path: path, required: required, options: options, positionals: positionals)]
    }

    /// Returns the command line, with each of these options that the command has.
    func words(with wanted: [[String]] = [], in shell: Shell) -> [String] {
        let own = required + (Self.extras[testDescription] ?? [])
        let more = wanted.filter { options[$0[0]] != nil && !own.contains($0[0]) }
        return (path + own + more.joined()).map { $0.replacing("FOLDER", with: shell.folder) }
    }
}
