import ArgumentParser
import ClusterModel
import Testing

@testable import SlipwayCommands

/// A command line that does nothing must not succeed.
@Suite struct StrictParserTests {
    private static let groups = HelpTests.commands.dropFirst().filter {
        let path = CommandPath($0)
        return !path.subcommands.isEmpty && path.command.configuration.defaultSubcommand == nil
    }

    @Test(arguments: HelpTests.commands) func versionIsPrintedOnlyOnItsOwn(_ words: [String]) async throws {
        try await Shell.with { shell in
            let alone = await shell.run(words + ["--version"])
            #expect(alone.code == 0 && alone.output == "\(SlipwayVersion.text)\n")
            let run = await shell.run(words + ["demo", "--version", "next", "--yes"])
            #expect([64, 65].contains(run.code) && run.output.isEmpty, "\(run)")
        }
    }

    @Test(arguments: groups) func verbAloneDoesItsJobOrFails(_ words: [String]) async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["SLIPWAY_CLUSTER"] = "absent"
            let run = await shell.run(words)
            #expect([64, 66].contains(run.code) && run.output.isEmpty, "\(run)")
        }
    }

    @Test(arguments: [
        ["update", "cluster", "demo", "-refresh"], ["help", "frobnicate"], ["help", "get", "bogus"], ["frobnicate", "--help"],
        ["delete", "--yes"],
    ])
    func mistakeIsAUsageError(_ words: [String]) async throws {
        try await Shell.withCluster { shell in
            var shell = shell
            shell.environment["SLIPWAY_CLUSTER"] = "demo"
            let run = await shell.run(words)
            #expect(run.code == 64 && run.output.isEmpty, "\(run)")
        }
    }

    @Test func validateAloneReportsAStoppedCluster() async throws {
        try await Shell.withCluster { shell in
            try await shell.require("stop --yes")
            #expect(await shell.run("validate").code == 2)
        }
    }
}
