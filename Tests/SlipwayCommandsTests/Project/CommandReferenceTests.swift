import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Generates the manual's command reference from the same data as `--help` and the man pages. `make golden` refreshes it.
@Suite struct CommandReferenceTests {
    /// An option that at least this many commands have is described once, at the top.
    private static let sharedThreshold = 10
    /// The options of `DrainLimits`, which have a section of their own.
    private static let drainFlags: Set = [
        "--drain-timeout", "--delete-emptydir-data", "--delete-unmanaged-pods", "--delete-volumes", "--delete-custom-objects",
        "--delete-manifest-data", "--force-drain", "--skip-pod-wait",
    ]

    /// The options that nearly every command has together.
    private static let storeFlags = ["--state", "--key-file", "--passphrase-file", "--kms-key", "--timeout", "--log-level"]
    /// The argument that the usage line explains by itself.
    private static let nameRow = "| `<name>` | The cluster's name. |"

    @Test func referenceMatchesTheHelp() throws {
        let text = try Self.reference()
        let folder = GoldenFolder(url: Manual.root.appending(path: "docs/reference"))
        #expect(text == (try folder.wanted(for: text, in: "commands.md")))
    }

    private static func reference() throws -> String {
        let pages = try ManPage.all().dropFirst().filter { $0.command.configuration.subcommands.isEmpty }
        let rows = Dictionary(grouping: pages.flatMap(\.options).filter { $0.kind != "positional" }, by: row)
        let update = try #require(pages.first { title($0) == "update cluster" })
        let drain = update.options.filter { !drainFlags.isDisjoint(with: $0.flags) }.map(row)
        let shared = Set(rows.filter { $0.value.count >= sharedThreshold }.keys).subtracting(drain)
        var lines = [
            "# Commands", "", "<!-- Generated from the program's help by `make golden`. Don't edit. -->", "",
            "Each command prints the same text with `--help`. Exit codes and variables are in [environment](environment.md).", "",
            "| command | purpose |", "|---|---|",
        ]
        lines += pages.map { "| [\(title($0))](#\(title($0).replacing(" ", with: "-"))) | \(cell($0.command.configuration.abstract)) |" }
        lines += ["", "## Common options", "", "The store options are \(list(storeFlags)).", ""] + header + shared.sorted()
        lines += ["", "## Drain options", ""] + header + drain
        for page in pages {
            let configuration = page.command.configuration
            let usage = configuration.usage ?? "\(page.path.joined(separator: " ")) [options]"
            let text = [usage, configuration.discussion].filter { !$0.isEmpty }.joined(separator: "\n\n")
            lines += ["", "## \(title(page))", "", cell(configuration.abstract), "", "```text", text, "```"]
            var own = page.options.map(row).filter { !shared.contains($0) && $0 != nameRow }
            let drains = drain.allSatisfy { own.contains($0) }
            if drains { own.removeAll { drain.contains($0) } }
            if !own.isEmpty { lines += [""] + header + own }
            if drains { lines += ["", "Also accepts the [drain options](#drain-options)."] }
            var common = page.options.filter { shared.contains(row($0)) }.compactMap { $0.flags.first { $0.hasPrefix("--") } }
                .filter { !["--help", "--version"].contains($0) }
            let opensStore = storeFlags.allSatisfy { common.contains($0) }
            if opensStore { common.removeAll { storeFlags.contains($0) } }
            let accepted = [opensStore ? "store options" : "", list(common)].filter { !$0.isEmpty }
            if !accepted.isEmpty { lines += ["", "[Common options](#common-options): \(accepted.joined(separator: ", "))"] }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static let header = ["| option | meaning |", "|---|---|"]

    private static func list(_ flags: [String]) -> String { flags.map { "`\($0)`" }.joined(separator: ", ") }

    private static func title(_ page: ManPage) -> String { page.path.dropFirst().joined(separator: " ") }

    private static func row(_ option: HelpDump.Argument) -> String {
        let value = option.kind == "flag" ? "" : option.valueName.map { "<\($0)>" } ?? ""
        let form = [option.flags.joined(separator: ", "), value].filter { !$0.isEmpty }.joined(separator: " ")
        return "| `\(form.replacing("|", with: "\\|"))` | \(cell(option.abstract ?? "")) |"
    }

    private static func cell(_ text: String) -> String {
        text.replacing("\n", with: " ").replacing(/[|<*$\[]/) { "\\\($0.0)" }
    }
}
