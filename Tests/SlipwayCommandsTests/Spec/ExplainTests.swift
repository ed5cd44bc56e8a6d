import SpecFormat
import Testing

@Suite struct ExplainTests {
    @Test(arguments: ["pools.update", "spec.pools[nodes].update", "pools.nodes.update", "pools[].update"])
    func everyFormOfAPathWorks(_ path: String) async throws {
        try await Shell.with { try Golden.expect(await $0.run("explain", path).output, equals: "explain.txt") }
    }

    @Test func typoGetsASuggestion() async throws {
        let run = try await Shell.with { await $0.run("explain", "pools.instancetyp") }
        #expect(run.code == 64 && run.messages.contains("did you mean instanceType?"), "\(run)")
    }

    @Test func shortenedCloudFieldGetsItsWholePath() async throws {
        let run = try await Shell.with { await $0.run("explain", "aws.vpcCIDR") }
        #expect(run.code == 64 && run.messages.contains("did you mean cloud.aws.vpcCIDR?"), "\(run)")
    }

    @Test func everyCompletedPathHasADescription() throws {
        let paths = FieldDescription.paths(pools: nil)
        let bare = try paths.filter { try FieldDescription(path: $0).summary == nil }
        #expect(paths.count > 100 && bare == [])
    }

    @Test func setCompletesTheFieldsOfTheClustersPools() async throws {
        try await Shell.withCluster { shell in
            let typed = ["slipway", "set", "cluster", "demo", "pools.nodes.cou"]
            let run = await shell.run(["---completion", "set", "cluster", "--", "positional@1", "4", "15"] + typed)
            // ArgumentParser adds a blank line while another test of this process generates the zsh script.
            #expect(run.output.split(whereSeparator: \.isWhitespace) == ["pools.nodes.count="], "\(run)")
        }
    }
}
