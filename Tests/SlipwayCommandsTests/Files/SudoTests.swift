import Foundation
import TestSupport
import Testing

/// Runs the program as root with the variables that sudo sets, in a home folder that belongs to another user.
@Suite(.enabled(if: geteuid() == 0, "changing owners needs root")) struct SudoTests {
    private static let prelude = """
        set -e
        # The simulated cloud's file stands for a remote service, so it is outside the home folder.
        export SLIPWAY_SIMULATED_WORLD=$PWD/world.json HOME=$PWD/home SUDO_UID=61234 SUDO_GID=61235
        unset SLIPWAY_STATE SLIPWAY_KEY_FILE KUBECONFIG
        install -d -o $SUDO_UID -g $SUDO_GID home
        cd home
        not_the_users() { find . ! -uid 61234 -o ! -gid 61235; }

        """

    @Test func everythingInTheHomeFolderBelongsToTheUser() async throws {
        let script = """
            create --yes >&2
            slipway set cluster demo 'spec.pools[nodes].count=3' >&2
            slipway plan cluster demo --out plan.json >&2
            slipway update cluster demo --yes >&2
            slipway export kubeconfig demo >&2
            slipway man manual/man1 >&2
            slipway report demo --out report.tar.gz >&2
            ls -d report.tar.gz state/demo .config/slipway/key .kube/config plan.json manual/man1/slipway.1 >&2
            not_the_users
            """
        let run = try await Program.with { try await $0.run(Self.prelude + script) }
        #expect(run.code == 0, "\(run.messages)")
        #expect(run.output == "")
    }

    @Test func cachesAndMirrorsBelongToTheUser() async throws {
        try await AssetTests.with { _, server in
            let script = """
                SLIPWAY_CACHE=$HOME/cache slipway \(AssetTests.arguments.joined(separator: " ")) --mirror mirror >&2
                ls -d cache/downloads/* mirror/stable.txt >&2
                not_the_users
                """
            let run = try await Program.with { try await $0.run(Self.prelude + script, environment: ReleaseServer.environment(server.url)) }
            #expect(run.code == 0, "\(run.messages)")
            #expect(run.output == "")
        }
    }

    @Test func onlyTheSudoUsersKeyIsTrusted() async throws {
        let script = """
            create --yes >&2
            SUDO_UID=61236 slipway update cluster demo --yes
            """
        let run = try await Program.with { try await $0.run(Self.prelude + script) }
        #expect(run.code == 77)
        #expect(run.messages.replacing(/\s+/, with: " ").contains("the file belongs to user 61234"), "\(run.messages)")
    }

    @Test func keeperAcceptsOnlyTheSudoUsersStore() async throws {
        let script = """
            create --yes >&2
            SUDO_UID=61236 timeout 60 "$SLIPWAY" serve demo --yes 2>../refusal || echo "another user: $?"
            grep -c 'belongs to user 61234, who' ../refusal
            before=$(find state | sort)
            "$SLIPWAY" serve demo --yes >../log 2>&1 &
            while kill -0 $! && [[ $(find state | sort) == "$before" ]] && ((SECONDS < 120)); do sleep 0.1; done
            kill $! && echo 'the owner: running'
            wait $! || cat ../log >&2
            not_the_users
            """
        let run = try await Program.with { try await $0.run(Self.prelude + script, environment: ["COLUMNS": "1000"]) }
        #expect(run.output == "another user: 77\n1\nthe owner: running\n", "\(run.messages)")
    }
}
