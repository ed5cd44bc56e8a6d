import Foundation
import Testing

/// Runs `scripts/known-settings` in a copy of the files that it reads.
@Suite struct KnownSettingsScriptTests {
    private static let help = """
        Usage of ./cluster-autoscaler:
              --cloud-provider string    The provider. It replaces
                                         --retired
              --eager                    Whether to hurry
          -v, --v Level                  The verbosity
              --write-status-configmap   Whether to report
        """

    private func run(_ commands: String, input: String = "") async throws -> Program.Run {
        let script = """
            set -e
            facts=Tests/BootstrapTests/Facts lists=Sources/Core/SpecFormat/Settings/KnownSettings+Lists.swift
            (cd "$ROOT" && cp -r --parents scripts/known-settings $facts $lists "$OLDPWD")
            record() { printf '%s\\n' "$INPUT" >"$2" && scripts/known-settings --autoscaler "$@"; }
            \(commands)
            """
        return try await Program.with { try await $0.run(script, environment: ["ROOT": Manual.root.path, "INPUT": input]) }
    }

    @Test func committedListsAreUpToDate() async throws {
        let result = try await run(#"rm $lists; scripts/known-settings; diff "$ROOT/$lists" $lists"#)
        #expect(result.code == 0, "run scripts/known-settings\n\(result.output)\(result.messages)")
    }

    @Test func helpReplacesTheFlagsOfItsMinorRelease() async throws {
        let commands = """
            rm $facts/autoscaler-*
            echo cloud-provider retired write-status-configmap | tee $facts/autoscaler-1.40.0.txt >$facts/autoscaler-1.41.0.txt
            record 1.41.2 help.txt
            (cd $facts && echo autoscaler-*)
            grep -A 1 '"cluster-autoscaler"' $lists | tail -n 1 | xargs
            """
        let result = try await run(commands, input: Self.help)
        let expected = """
            added eager
            removed retired
            added v
            autoscaler-1.40.0.txt autoscaler-1.41.2.txt
            cloud-provider eager:41 retired:40 v:41 write-status-configmap

            """
        #expect(result.output == expected, "\(result.messages)")
    }

    @Test func sourceIsCompletedWithTheLibrariesFlags() async throws {
        let source = """
            provider = flag.String("cloud-provider", "none", "The provider")
            reports  = pflag.Bool("write-status-configmap", true, "Whether to report")
            pools    = multiStringFlag(
                "pools", "The pools")
            // old = flag.Bool("retired", false, "")
            flag.IntVar(&options.depth, "depth", 1, "The depth")
            flag.Set("borrowed", "true")
            """
        let result = try await run("record 1.33.99 flags.go >/dev/null; cat $facts/autoscaler-1.33.99.txt", input: source)
        let names = Set(result.output.split(separator: "\n").map(String.init))
        #expect(names.isSuperset(of: ["cloud-provider", "pools", "depth", "leader-elect"]), "\(result.messages)")
        #expect(names.isDisjoint(with: ["retired", "borrowed", "none", "alsologtostderrthreshold"]))
    }

    @Test(arguments: [
        ("record 1.36.9 FAQ.md", "| `cloud-provider` | The provider |", "FAQ.md doesn't define --cloud-provider"),
        ("record 1.36.9 help.txt", "      --cloud-provider string   The provider", "help.txt doesn't define --write-status-configmap"),
        ("record 36 help.txt", "", "write it like 1.36.1"),
        ("scripts/known-settings --autoscaler 1.36.9 missing.txt", "", "can't read missing.txt"),
    ])
    func badInputChangesNothing(command: String, input: String, message: String) async throws {
        let commands = #"\#(command) || echo refused; diff -r "$ROOT/$facts" $facts; diff "$ROOT/$lists" $lists"#
        let result = try await run(commands, input: input)
        #expect(result.output == "refused\n")
        #expect(result.messages.contains(message), "\(result.messages)")
    }
}
