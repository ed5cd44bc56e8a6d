import Foundation
import Testing

/// Checks how `make test-long` chooses its suites and keeps their results, with a script in place of the suites.
@Suite struct LongRunTests {
    /// Each suite logs its name, and then runs the file of that name if there is one. `long DIGEST` prints the names and the exit code.
    private func run(_ suites: [String], _ script: String) async throws -> Program.Run {
        let preamble = #"""
            printf '%s\n' \#(suites.map { "'\($0)'" }.joined(separator: " ")) | tr , '\t' >list
            cat >suite <<'END'
            #!/bin/sh
            [ "$1" != --list ] || exec cat list
            echo "$1" >>ran
            [ ! -e "$1" ] || . "./$1"
            END
            chmod +x suite
            long() {
                : >ran
                code=0
                "$ROOT/scripts/testing/long-run" --program ./suite --results results.json --logs . --digest "$@" >table || code=$?
                echo $(cat ran) $code
            }

            """#
        return try await Program.with { try await $0.run(preamble + script, environment: ["ROOT": Manual.root.path]) }
    }

    private static let three = ["a,processor,,", "b,processor,,", "c,processor,,"]

    @Test func onlyDueSuitesRunAndFailedOnesFirst() async throws {
        let run = try await run(Self.three, "echo false >c; long old; long old; long old a; rm c; long new; long new")
        #expect(run.output == "a b c 1\nc 1\na 0\nc b a 0\n0\n", "\(run)")
    }

    @Test func suiteThatCannotRunHereIsListed() async throws {
        let run = try await run(["a,machines,,", "b,machines,,IMAGE is not set"], "long new; tr -s ' ' <table | grep -e ^b -e ^suites")
        #expect(run.output == "a 0\nb not run: IMAGE is not set\nsuites: 1 passed, 0 failed, 1 skipped\n", "\(run)")
    }

    @Test func timeLimitStopsASuiteAndLeavesItDue() async throws {
        let script = """
            echo 'echo $$ >pid; exec sleep 600' >a
            long new --seconds 3 >/dev/null; grep -o 'a: stopped' table; echo $code
            kill -0 "$(cat pid)" 2>/dev/null && echo still running
            long new --seconds 4 >/dev/null; grep -cx a ran
            rm a; long new >/dev/null; head -n 1 ran; echo $code
            """
        let run = try await run(Self.three, script)
        #expect(run.output == "a: stopped\n75\n0\na\n0\n", "\(run)")
    }

    @Test func suitesShareNeitherAMockNorAHostThatIsCompared() async throws {
        // `b` and `c` each wait for the other, and a suite that finds a folder taken fails.
        let script = """
            echo 'mkdir mock && sleep 0.5 && [ "$(cat ran)" = a ] && rmdir mock' >a
            echo 'mkdir mock && touch b.up && until [ -e c.up ]; do sleep 0.1; done && sleep 0.5 && rmdir mock' >b
            echo 'touch c.up; until [ -e b.up ]; do sleep 0.1; done' >c
            echo 'mkdir mock' >d
            long new --seconds 120 >/dev/null; tail -n 1 ran; echo $code
            """
        let run = try await run(["a,alone,,", "b,machines,AWSMock,", "d,machines,AWSMock,", "c,machines,,"], script)
        #expect(run.output == "d\n0\n", "\(run)")
    }

    @Test func badInputIsExplained() async throws {
        let run = try await run(Self.three, "long new z; echo '[' >results.json; long new")
        #expect(run.output == "64\n1\n", "\(run)")
        #expect(run.messages.contains("there is no long suite z") && run.messages.contains("results.json is damaged"), "\(run)")
    }

    /// A package that a suite installed by itself would count as a change to the host.
    @Test(arguments: [("", "browser\nguest\n"), ("HetznerBootTests VirtualMachineTests", "guest\n"), ("UpgradeTests", "")])
    func packagesOfSuitesAreKnownInAdvance(suites: String, purposes: String) async throws {
        let run = try await run([], #""$ROOT/scripts/testing/long-suite" --setup \#(suites)"#)
        #expect(run.code == 0 && run.output == purposes, "\(run)")
    }

    @Test func everySuiteWithMachinesIsListedOnce() async throws {
        let script = #"""
            cd "$ROOT"
            grep -lE 'tier[(][.](long|sampled)[)]' Tests/EndToEndTests/*/*Tests.swift | sed 's|.*/||; s/[.]swift//' | sort >"$OLDPWD/tiered"
            scripts/testing/long-suite --list | awk '$2 == "machines" && /Tests/ { print $1 }' | sort | diff - "$OLDPWD/tiered" | grep '^[<>]'
            """#
        let run = try await run([], script)
        #expect(run.output == "> SmokeTests\n", "\(run)")
    }
}
