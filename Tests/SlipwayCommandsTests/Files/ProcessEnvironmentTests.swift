import Testing

/// Runs the built binary on unusual clusters and file systems.
@Suite struct ProcessEnvironmentTests {
    /// Docker and Kubernetes mount secrets this way, and the mode can't be changed from inside the container.
    @Test func worldReadableKeyNeedsAReadOnlyMount() async throws {
        try await Program.with { program in
            let run = try await program.run(
                """
                create --yes >/dev/null 2>&1 && mkdir secrets && install -m 444 key secrets/key || exit
                export SLIPWAY_KEY_FILE=$PWD/secrets/key
                slipway update cluster demo >/dev/null; echo $?
                unshare --map-root-user --mount sh -c 'mount --bind -o ro secrets secrets && "$SLIPWAY" update cluster demo >/dev/null'; echo $?
                """)
            #expect(run.output == "77\n0\n", "\(run.messages)")
        }
    }

    @Test func missingUpgradePathIsReported() async throws {
        try await Program.with { program in
            let run = try await program.run("create --yes >/dev/null 2>&1 && slipway upgrade cluster demo --yes")
            #expect(run.code == 0 && run.messages.contains("there is no upgrade path from 1.20.2"), "\(run.messages)")
        }
    }

    @Test func hostsAreUpgradedInPlace() async throws {
        try await Program.with { program in
            let run = try await program.run(
                """
                slipway create cluster demo --cloud simulated-hosts --kubernetes-version 1.35.6 --yes >/dev/null 2>&1 &&
                slipway upgrade cluster demo --yes 2>&1 && slipway validate cluster demo
                """)
            let words = run.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            #expect(run.code == 0, "\(run.messages)")
            #expect(words.contains("restart the services of demo-nodes-a-1 after its pods have moved, then Kubernetes 1.36.3"), "\(words)")
        }
    }

    @Test func fileSystemErrorIsNotReportedAsABug() async throws {
        try await Program.with { program in
            let run = try await program.run(
                """
                slipway create cluster demo --cloud aws --zones us-east-1a --access 10.0.0.0/8 --kubernetes-version 1.20.2 --dry-run >demo.yaml
                slipway plan cluster demo -f demo.yaml --target terraform --out demo.yaml/network
                """)
            #expect(![0, 70].contains(run.code) && run.messages.contains("demo.yaml/network"), "\(run.code): \(run.messages)")
            #expect(!run.messages.contains("Domain="), "\(run.messages)")
        }
    }
}
