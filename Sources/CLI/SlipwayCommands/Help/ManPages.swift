import ArgumentParser
import ClusterModel
import Foundation
import HostFiles

struct ManPages: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "man", abstract: "Write a manual page for each command.",
        usage: "slipway man <folder>",
        discussion: "Example: slipway man /usr/local/share/man/man1. make install runs this.")

    @Argument(help: "The output folder; created if it does not exist.", completion: .directory) var folder: String

    func run() async throws {
        let pages = try ManPage.all()
        do {
            try Folders.create(folder)
            for page in pages {
                try UserFile.write(Array(page.text.utf8), to: "\(folder)/\(page.file)")
            }
        } catch let error where !(error is SlipwayError) {
            throw SlipwayError(
                .failed, doing: "writing the manual pages to \(folder)",
                cause: (error as? UserFile.Problem)?.writeMessage ?? SystemErrorText.of(error))
        }
        Console.current.say("wrote \(pages.count) manual pages to \(folder)")
    }
}

/// A command's manual page, generated from the same metadata as its help.
struct ManPage {
    /// The command path, for example `slipway`, `create`, `cluster`.
    let path: [String]
    let command: any ParsableCommand.Type
    let options: [HelpDump.Argument]

    static func all() throws -> [ManPage] {
        var pages: [ManPage] = []
        func walk(_ command: any ParsableCommand.Type, _ node: HelpDump?, _ path: [String]) {
            let path = path + [command._commandName]
            pages.append(ManPage(path: path, command: command, options: (node?.arguments ?? []).filter { $0.shouldDisplay != false }))
            for child in command.configuration.subcommands where child.configuration.shouldDisplay {
                walk(child, node?.subcommand(child._commandName), path)
            }
        }
        walk(Slipway.self, try HelpDump.root(), [])
        return pages
    }

    var name: String { path.joined(separator: "-") }
    var file: String { "\(name).1" }

    var text: String {
        let configuration = command.configuration
        var lines = [
            ".TH \(ManPage.escaped(name.uppercased())) 1 \"\" \"slipway \(SlipwayVersion.text)\" \"Slipway\"", ".SH NAME",
            "\(ManPage.escaped(name)) \\- \(ManPage.escaped(configuration.abstract))", ".SH SYNOPSIS",
        ]
        let usage = configuration.usage ?? (path.joined(separator: " ") + (configuration.subcommands.isEmpty ? " [options]" : " <command>"))
        lines += [".nf"] + usage.split(separator: "\n").map { ManPage.escaped(String($0)) } + [".fi"]
        if !configuration.discussion.isEmpty { lines += [".SH DESCRIPTION"] + ManPage.paragraphs(configuration.discussion) }
        let shown = configuration.subcommands.filter { $0.configuration.shouldDisplay }
        if !shown.isEmpty {
            lines.append(".SH COMMANDS")
            for child in shown {
                lines += [".TP", ".B \(ManPage.escaped(child._commandName))", ManPage.escaped(child.configuration.abstract)]
            }
        }
        if !options.isEmpty {
            lines.append(".SH OPTIONS")
            for option in options { lines += [".TP", ManPage.heading(option), ManPage.escaped(option.abstract ?? "")] }
        }
        let others = [path.dropLast().joined(separator: "-")] + shown.map { "\(name)-\($0._commandName)" }
        lines += [".SH SEE ALSO", others.filter { !$0.isEmpty }.map { ".BR \(ManPage.escaped($0)) (1)" }.joined(separator: ",\n")]
        return lines.joined(separator: "\n") + "\n"
    }

    private static func heading(_ option: HelpDump.Argument) -> String {
        let names = option.flags
        let value = option.valueName.map { " <\($0)>" } ?? ""
        switch option.kind {
        case "positional": return ".I \(escaped(String(value.dropFirst())))"
        case "flag": return ".B \(escaped(names.joined(separator: ", ")))"
        default: return ".B \(escaped(names.joined(separator: ", ") + value))"
        }
    }

    /// Converts text to roff paragraphs. Indented lines are examples and keep their layout.
    private static func paragraphs(_ text: String) -> [String] {
        var lines: [String] = []
        var isExample = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("  ") != isExample, !line.isEmpty {
                isExample.toggle()
                lines += isExample ? [".nf", ".RS"] : [".RE", ".fi"]
            }
            lines.append(line.isEmpty ? (isExample ? "" : ".PP") : escaped(isExample ? String(line.dropFirst(2)) : String(line)))
        }
        return isExample ? lines + [".RE", ".fi"] : lines
    }

    /// Escapes text so that roff doesn't interpret any of it as a request.
    static func escaped(_ text: String) -> String {
        let safe = text.replacing("\\", with: "\\e").replacing("-", with: "\\-").replacing("\n", with: " ")
        return safe.hasPrefix(".") || safe.hasPrefix("'") ? "\\&" + safe : safe
    }
}
