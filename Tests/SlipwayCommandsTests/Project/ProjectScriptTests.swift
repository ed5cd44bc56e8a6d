import Foundation
import TestTiers
import Testing

/// Runs the scripts behind `make` on what looks like another computer: `fake NAME SCRIPT` puts a program first on PATH.
@Suite struct ProjectScriptTests {
    private func run(_ script: String) async throws -> Program.Run {
        let preamble = #"""
            mkdir bin; PATH=$PWD/bin:$PATH
            fake() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"; chmod +x "bin/$1"; }

            """#
        return try await Program.with { try await $0.run(preamble + script, environment: ["ROOT": Manual.root.path]) }
    }

    @Test(arguments: ["demo", "test", "install"]) func makeExplainsItselfOnMacOS(_ target: String) async throws {
        let run = try await run(#"fake uname 'echo Darwin'; make --dry-run -C "$ROOT" \#(target)"#)
        #expect(run.code == 2 && run.messages.contains("make container"), "\(run)")
    }

    /// CI keeps only the summary, so it has to show why a test failed.
    @Test func summaryKeepsTheUnindentedLinesOfAFailure() async throws {
        let run = try await run(
            #"""
            printf '%s\n' '✘ Test a() recorded an issue: changed:' first second third fourth fifth '✘ Test a() failed' other >log
            bash -c 'indent() { cat; }; . "$ROOT/scripts/testing/runner.sh"; first_issues log'
            """#)
        #expect(run.output == "✘ Test a() recorded an issue: changed:\nfirst\nthird\nfourth\nfifth\n", "\(run)")
    }

    @Test func summaryExplainsARunnerThatFailsAfterItsTestsPassed() async throws {
        let run = try await run(
            #"""
            fake slipwayPackageTests.xctest 'echo "<testcase name=a />" >"$4"; echo double free; exit 134'
            SLIPWAY_TEST_BINARY=$PWD/bin/slipway artifacts=$PWD bash -c '
              . "$ROOT/scripts/lib.sh"; . "$ROOT/scripts/testing/runner.sh"
              swift_test matrix 1 "$shown_failures" >/dev/null
              print_totals'
            """#)
        #expect(run.output.contains("matrix: the runner exited with status 134\n           double free\n"), "\(run)")
        #expect(run.output.hasSuffix("1 passed, 1 failed, 0 skipped\n"), "\(run)")
    }

    /// In its own PID namespace, the script can choose the ID of its next child.
    @Test(.enabled(if: geteuid() == 0, "a namespace needs root"), arguments: [0, 3])
    func jobKeepsItsStatusAfterItsProcessIDIsReused(status: Int) async throws {
        let run = try await run(
            #"""
            unshare --pid --fork --mount-proc bash -c '
              . "$ROOT/scripts/lib.sh"
              start_job early early.log sh -c "exit \#(status)"
              while kill -0 "${job_pid[early]}" 2>/dev/null; do sleep 0.01; done
              echo $((job_pid[early] - 1)) >/proc/sys/kernel/ns_last_pid
              /bin/true
              await_job early'
            """#)
        #expect(run.code == status, "\(run)")
    }

    @Test func hostCheckNamesAnotherArchitecture() async throws {
        let run = try await run(#"fake uname 'echo aarch64'; "$ROOT/scripts/prepare/host" demo"#)
        #expect(run.code == 1 && run.messages.contains("its processor is aarch64"), "\(run)")
    }

    @Test(.enabled(if: geteuid() == 0, "mounting needs root"), arguments: [true, false])
    func hostCheckLoadsTheBridgeModule(exists: Bool) async throws {
        let run = try await run(
            #"""
            fake df 'echo 99'
            fake modprobe '\#(exists ? "mkdir /proc/sys/net/bridge" : "false")'
            unshare --mount sh -c 'mount -t tmpfs none /proc/sys/net && "$ROOT/scripts/prepare/host" demo && ls /proc/sys/net'
            """#)
        let isReported = exists ? run.output.hasSuffix("\nbridge\n") : run.messages.contains("br_netfilter can't be loaded")
        #expect(run.code == (exists ? 0 : 1) && isReported, "\(run)")
    }

    @Test(.enabled(if: geteuid() == 0, "installing needs root")) func setupDisablesUbuntusSSHSocket() async throws {
        let run = try await run(
            #"""
            mkdir enabled; touch enabled/ssh.socket
            fake swift 'echo Swift version 6.3.1'; fake apt-get true; fake dpkg-query 'echo installed git'
            fake systemctl 'if [ $1 = is-enabled ]; then [ -e enabled/$2 ] && echo enabled; else rm enabled/$3; fi'
            unshare --mount sh -c 'mount -t tmpfs none /usr/sbin && "$ROOT/scripts/setup" test' && rmdir enabled
            """#)
        #expect(run.code == 0, "\(run)")
    }

    /// A copy of the build script, whose `swift` prints its compiler and options, and warns about a file only if it has changed.
    private static let build = #"""
        cp -r "$ROOT/scripts" "$ROOT/.swift-version" .
        mkdir -p Sources toolchain/bin; touch -d yesterday Sources/A.swift; cp /bin/true toolchain/bin/clang
        printf '#!/bin/sh\necho swiftc "$@"\n' >toolchain/bin/swiftc; chmod +x toolchain/bin/swiftc
        export SLIPWAY_CACHE=$PWD/cache
        fake swiftc 'echo "\"runtimeResourcePath\": \"$HOME/toolchain/lib/swift\""'
        fake swift '[ $1 = build ] || exec echo "Swift version $(cat version)"
            echo "optimized=${SLIPWAY_BUILD_OPTIMIZED:-0} $(command -v clang) $*"
            for module in NIOCore Yams; do [ -z "$SWIFT_EXEC" ] || "$SWIFT_EXEC" -module-name $module -O; done
            [ built -nt Sources/A.swift ] || echo "$HOME/Sources/A.swift:1:1: warning: unused"
            touch -d "1 hour ago" built'

        """#

    @Test func buildUsesTheToolchainsClangAndOneFolder() async throws {
        let script = """
            cp .swift-version version
            SWIFTPM_BUILD_DIR=$PWD/elsewhere scripts/build --optimize >&2
            cat artifacts/build.log; ls -d .build elsewhere/optimized
            """
        let run = try await run(Self.build + script)
        #expect(run.output.contains("/toolchain/bin/clang build --build-system native"), "\(run)")
        #expect(run.output.hasSuffix("\nelsewhere/optimized\n") && !run.output.contains(".build\n"), "\(run)")
    }

    @Test func onlyTestsOptimizeAndTheDemoKeepsTheirBuild() async throws {
        let script = """
            cp .swift-version version
            for o in '--product slipway' --build-tests '--product slipway' --incremental; do
              scripts/build $o >&2; grep -c '^optimized=1' artifacts/build.log || true
            done
            """
        let run = try await run(Self.build + script)
        #expect(run.output == "0\n1\n1\n0\n", "\(run)")
    }

    @Test func debugBuildsStayIncrementalAndAReleaseNeverIs() async throws {
        let script = """
            cp .swift-version version
            for o in '' --incremental '' '--configuration release'; do
              scripts/build $o >&2; grep -c whole-module-optimization artifacts/build.log || true
            done
            """
        let run = try await run(Self.build + script)
        #expect(run.output == "1\n0\n0\n1\n", "\(run)")
    }

    @Test func onlyAReleaseWithTheTestedSwiftChangesTheOptionsOfDependencies() async throws {
        let script = """
            compile() { scripts/build --configuration $1 >&2; grep ^swiftc artifacts/build.log || echo plain; }
            cp .swift-version version; compile debug; compile release
            echo 99.1 >version; compile release
            """
        let run = try await run(Self.build + script)
        let release = "swiftc -module-name NIOCore -O -Onone -assert-config Release\nswiftc -module-name Yams -O\n"
        #expect(run.output == "plain\n\(release)plain\n", "\(run)")
    }

    @Test func warningFailsOnlyAStrictBuildEvenIfItIsOld() async throws {
        let run = try await run(Self.build + "cp .swift-version version; for o in '' '' --strict; do scripts/build $o >&2; echo $?; done")
        #expect(run.output == "0\n0\n1\n", "\(run)")
    }

    @Test func harnessRefusesTheProgramOfAnotherCommit() async throws {
        let run = try await run(
            #"""
            fake git 'echo \#(String(repeating: "a", count: 40))'
            . "$ROOT/scripts/lib.sh"; . "$ROOT/scripts/testing/environment.sh"
            SLIPWAY_TEST_BINARY=$SLIPWAY expect_own_program
            """#)
        #expect(run.code == 1 && run.messages.contains("not from aaaa"), "\(run)")
    }

    @Test(arguments: ["SLIPWAY_TEST_CASE", "SLIPWAY_TEST_SEED", "SLIPWAY_TEST_LIFE"])
    func wholeRunsRefuseASelectionOfCases(_ variable: String) async throws {
        for script in ["test", "test-long"] {
            // Without the refusal, these arguments would only print the usage.
            let run = try await run(#"\#(variable)=7 "$ROOT/scripts/\#(script)" --unknown"#)
            #expect(run.code == 1 && run.output.contains("unset \(variable)"), "\(run)")
        }
    }

    /// A copy of the scripts for which the file `host` is the host's snapshot. As in a real harness, the first test deletes leftovers.
    private static let sharedHost = #"""
        cp -r "$ROOT/scripts" .
        printf '#!/bin/sh\n[ $# = 0 ] && exec cat host\nexec "$ROOT/scripts/testing/host-snapshot" "$@"\n' >scripts/testing/host-snapshot
        printf 'links: %s\n' eth0 slipaws0 slwf6a6a475 >host
        . scripts/lib.sh; . scripts/testing/environment.sh; artifacts=$PWD
        swift_test() { sed -i /slw/d host; }
        snapshot_host; swift_test

        """#

    @Test func leftoversOfAKilledRunDontFailTheNextOne() async throws {
        let run = try await run(Self.sharedHost + "sed -i /slipaws/d host; compare_host")
        #expect(run.code == 0 && run.output.isEmpty, "\(run)")
    }

    @Test func hostComparisonShowsTheFirstDifferencesOfEachKind() async throws {
        let run = try await run(Self.sharedHost + "{ echo 'links: slipaws1'; seq -f 'routes: %g' 100; } >host; compare_host")
        let routes = (1...5).map { "new   routes: \($0)\n" }.joined()
        #expect(run.code == 1 && run.output == "gone  links: eth0\nnew   links: slipaws1\n" + routes, "\(run)")
    }

    @Test(.tier(.realTime)) func onlySilenceEndsTests() async throws {
        let run = try await run(
            #"""
            "$ROOT/scripts/testing/end-if-silent" 4 log sh -c 'for i in $(seq 30); do echo; sleep 0.2; done; exit 3' >log; echo $?
            "$ROOT/scripts/testing/end-if-silent" 1 log sleep 600 >log; echo $?
            """#)
        #expect(run.output == "3\n124\n", "\(run)")
    }

    @Test func containerKeepsTheUsersFilesAndHidesTheirSecrets() async throws {
        let run = try await run(
            #"""
            fake docker 'printf "%s\n" "$@" | sed "s|$HOME|~|g"'
            mkdir .aws work; touch agent; cd work; unset KUBECONFIG SLIPWAY_KEY_FILE
            HCLOUD_TOKEN=planted SSH_AUTH_SOCK=~/agent "$ROOT/packaging/slipway-container" state move demo --to '../my store'
            """#)
        let words = run.output.components(separatedBy: "\n")
        for path in ["work", "state", "my store", ".kube", ".config/slipway", ".aws", ".ssh", "agent"] {
            #expect(words.contains("~/\(path):~/\(path)"), "\(run)")
        }
        #expect(words.contains("HCLOUD_TOKEN") && !run.output.contains("planted") && run.output.hasSuffix("--to\n../my store\n"))
    }

    /// A copy of the scripts in which every download of the official release fails, and the packages would be the next source.
    private static let brokenDownload = #"""
        cp -r "$ROOT/scripts" .
        export SLIPWAY_CACHE=$PWD/cache
        fake micromamba true
        fake slipway 'echo 429 Too Many Requests >&2; exit 69'
        install -D bin/slipway .build/debug/slipway
        for name in setup build; do cp /bin/true scripts/$name; done
        printf '#!/bin/sh\nmkdir "$1"; echo v1.34.3 >"$1/stable.txt"\n' >scripts/prepare/assets-from-packages

        """#

    @Test(arguments: [
        ("CI=true", true, false), ("SLIPWAY_NO_FALLBACK=1", true, false), ("SLIPWAY_TEST_OFFICIAL=1", false, false),
        ("CI=true", false, true), ("CI=", true, true),
    ])
    func mirrorFallsBackOnlyWhereThatHidesNothing(setting: String, isOnline: Bool, fallsBack: Bool) async throws {
        let run = try await run(Self.brokenDownload + "fake curl \(isOnline); \(setting) scripts/prepare/assets")
        #expect(run.code == (fallsBack ? 0 : 1), "\(run)")
        #expect(run.messages.contains(isOnline ? "429 Too Many Requests" : "out of reach"), "\(run)")
    }
}
