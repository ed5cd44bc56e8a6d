import Foundation
import Testing

/// A run continues even if its output can't be written.
@Suite struct LostOutputTests {
    private func expectWholeCluster(_ program: Program) async throws {
        let update = try await program.run("slipway update cluster demo --yes")
        #expect(update.code == 0 && update.messages.contains("no changes"), "\(update.messages)")
    }

    @Test(arguments: [
        // The reader of both streams exits before the first line.
        "create --yes -o json 2>&1 | true; exit ${PIPESTATUS[0]}",
        "create --yes > /dev/full 2>&1",
        "create --yes -o json > /dev/full 2>&1",
        "create --yes >&- 2>&-",
    ])
    func runFinishesWithoutWritableOutput(_ script: String) async throws {
        try await Program.with { program in
            let run = try await program.run(script)
            #expect(run.code == 0, "\(run.messages)")
            try await expectWholeCluster(program)
        }
    }

    @Test func lostOutputIsReportedOnce() async throws {
        try await Program.with { program in
            let run = try await program.run("create --yes -o json > /dev/full")
            #expect(run.code == 0)
            #expect(run.messages.components(separatedBy: "output was lost").count == 2, "\(run.messages)")
            #expect(run.messages.contains("standard output could not be written (No space left on device)"))
            let closed = try await program.run("slipway get spec demo >&-")
            #expect(closed.messages.contains("(Bad file descriptor)"), "\(closed.messages)")
        }
    }

    @Test func unwrittenDataFailsUnlessThePipeWasClosed() async throws {
        try await Program.with { program in
            let full = try await program.run("create && slipway get spec demo > /dev/full")
            #expect(full.code == 1, "\(full)")
            let closed = try await program.run("slipway get spec demo | true; exit ${PIPESTATUS[0]}")
            #expect(closed.code == 0, "the reader closed the pipe: \(closed)")
        }
    }

    @Test func hangupDoesNotStopARun() async throws {
        try await Program.with { program in
            // The process suspends itself in mid-run, so that the signal arrives then.
            let run = try await program.run(
                """
                "$SLIPWAY" create cluster demo --cloud simulated --zones anywhere --node-count 2 --yes &
                for _ in $(seq 6000); do [[ $(cut -d' ' -f3 /proc/$!/stat) == T ]] && break; sleep 0.05; done
                kill -HUP $!
                kill -CONT $!
                wait $!
                """, environment: ["SLIPWAY_SIMULATED_STOP": "20"])
            #expect(run.code == 0, "\(run.code): \(run.messages)")
            try await expectWholeCluster(program)
        }
    }

    /// Otherwise files opened later would get descriptors 0 to 2, and receive the output.
    @Test func closedStandardDescriptorsAreNotReused() async throws {
        try await Program.with { program in
            let made = try await program.run("create --yes <&- >&- 2>&-")
            #expect(made.code == 0)
            let found = try await program.run("grep -rl 'Plan to create' state key kubeconfig; slipway get runs demo | grep -c create")
            #expect(found.output == "1\n", "\(found.output)")
        }
    }
}
