import ClusterModel
import Foundation
import Testing

@Suite struct VersionTests {
    private static let stamp = ["STAMP": Manual.root.appending(path: "scripts/compile/commit-stamp").path]
    private static let isClone = FileManager.default.fileExists(atPath: Manual.root.appending(path: ".git").path)

    @Test func textListsTheVersionAndTheReleases() async throws {
        let run = try await Shell.with { await $0.run("version") }
        #expect(run.code == 0 && run.messages.isEmpty)
        try Golden.expect(run.output.replacing(SlipwayVersion.text, with: "VERSION"), equals: "version.txt")
    }

    @Test func jsonHasTheSameFacts() async throws {
        let run = try await Shell.with { await $0.run("version", "-o", "json") }
        #expect(run.code == 0 && run.messages.isEmpty)
        try Golden.expect(run.output.replacing(SlipwayVersion.text, with: "VERSION"), equals: "version.json")
    }

    @Test(.enabled(if: isClone, "this is not a Git clone")) func builtProgramKnowsItsCommit() async throws {
        let run = try await Program.with { try await $0.run(#""$SLIPWAY" version -o json"#, environment: ["SLIPWAY": Program.shipped]) }
        #expect(run.output.contains(/"commit" ?: ?"[0-9a-f]{40}"/), "\(run.output)\(run.messages)")
    }

    @Test(.enabled(if: isClone, "this is not a Git clone")) func commitComesFromTheCloneOrTheArchive() async throws {
        let script = """
            set -e
            mkdir -p clone/scripts/compile clone/copy archive
            cp "$STAMP" clone/scripts/compile
            cp "${STAMP%/*}/../../.gitattributes" clone
            git -C clone init -q
            git -C clone add .
            git -C clone -c user.name=test -c user.email=test@localhost commit -qm test
            git -C clone archive HEAD | tar -x -C archive
            {
                sh "$STAMP" clone out && cat out
                sh archive/scripts/compile/commit-stamp archive out && cat out
                sh "$STAMP" clone/copy out && cat out
            } | sed "s/.* = //; s/$(git -C clone rev-parse HEAD)/HEAD/"
            """
        let run = try await Program.with { try await $0.run(script, environment: Self.stamp) }
        #expect(run.output == "\"HEAD\"\n\"HEAD\"\nnil\n", "\(run.messages)")
    }
}
