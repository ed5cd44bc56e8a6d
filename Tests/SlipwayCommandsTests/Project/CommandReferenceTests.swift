import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// Generates the manual's command reference from the same data as `--help` and the man pages. `make golden` refreshes it.
@Suite struct CommandReferenceTests {
    /// An option that at least this many commands have with the same meaning is described at the top.
    private static let commonThreshold = 4
    /// The options of `DrainLimits`, which commands have together.
    private static let drainFlags = [
        "--drain-timeout", "--delete-emptydir-data", "--delete-unmanaged-pods", "--delete-volumes", "--delete-custom-objects",
        "--delete-manifest-data", "--force-drain", "--skip-pod-wait",
    ]
    /// The options that nearly every command has together.
    private static let storeFlags = ["--state", "--key-file", "--passphrase-file", "--kms-key", "--timeout", "--log-level"]

    @Test func referenceMatchesTheHelp() throws {
        let text = try Self.reference()
        let folder = GoldenFolder(url: Manual.root.appending(path: "docs/reference"))
        #expect(text == (try folder.wanted(for: text, in: "commands.md")))
    }

    @Test func referenceDescribesEachOptionOnce() throws {
        let described = try Self.reference().matches(of: /\n- `(--[a-z-]+)/).map { $0.1 }
        #expect(described.count > 20)
        #expect(described.count == Set(described).count)
    }

    private static func reference() throws -> String {
        let pages = try ManPage.all().dropFirst().filter { $0.command.configuration.subcommands.isEmpty }
        let common = commonOptions(of: pages)
        let otherFlags = common.keys.filter { !storeFlags.contains($0) && !drainFlags.contains($0) }.sorted()
        var lines = [
            "# Commands", "", "<!-- Generated from the program's help by `make golden`. Don't edit. -->", "",
            "`slipway COMMAND --help` and the man pages explain each command and all its options, with examples. Exit codes and variables",
            "are in [environment](environment.md).",
        ]
        for (heading, flags) in [("Store options", storeFlags), ("Drain options", drainFlags), ("Common options", otherFlags)] {
            lines += ["", "## \(heading)", ""]
            lines += try flags.map { try #require(common[$0]) }
        }
        lines += pages.flatMap(section)
        return lines.joined(separator: "\n") + "\n"
    }

    /// Returns the most frequent description of each common option, by its flag.
    private static func commonOptions(of pages: [ManPage]) -> [String: String] {
        let options = pages.flatMap(\.options)
        var common: [String: String] = [:]
        for (flag, uses) in Dictionary(grouping: options, by: longFlag) {
            let counts = Dictionary(uses.map { (description($0), 1) }, uniquingKeysWith: +)
            let mostFrequent = counts.max { ($0.value, $0.key) < ($1.value, $1.key) }
            guard let flag, let mostFrequent, mostFrequent.value >= commonThreshold else { continue }
            common[flag] = mostFrequent.key
        }
        return common
    }

    private static func section(_ page: ManPage) -> [String] {
        let configuration = page.command.configuration
        let usage = configuration.usage ?? "\(page.path.joined(separator: " ")) [options]"
        var lines = ["", "## \(title(page))", "", escaped(configuration.abstract), "", "```text", usage, "```"]

        var flags = page.options.compactMap(longFlag)
        var groups: [String] = []
        for (name, members) in [("store", storeFlags), ("drain", drainFlags)] where Set(members).isSubset(of: flags) {
            flags.removeAll(where: members.contains)
            groups.append("[\(name) options](#\(name)-options)")
        }
        let accepted = flags.map { "`\($0)`" } + groups
        if !accepted.isEmpty {
            lines += ["", "Options: \(accepted.joined(separator: ", "))"]
        }
        return lines
    }

    /// Returns nil for an argument, and for the two options that every command has.
    private static func longFlag(_ option: HelpDump.Argument) -> String? {
        option.flags.first { $0.hasPrefix("--") && $0 != "--help" && $0 != "--version" }
    }

    private static func title(_ page: ManPage) -> String { page.path.dropFirst().joined(separator: " ") }

    private static func description(_ option: HelpDump.Argument) -> String {
        var form = option.flags.joined(separator: ", ")
        if option.kind != "flag", let value = option.valueName {
            form += " <\(value)>"
        }
        return "- `\(form)`: \(escaped(option.abstract ?? ""))"
    }

    private static func escaped(_ text: String) -> String {
        text.replacing("\n", with: " ").replacing(/[<*$\[]/) { "\\\($0.0)" }
    }
}
