import ClusterModel
import Foundation
import Glibc
import PKI
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

/// Runs the built binary's `slipway ssh` against an sshd that has a machine's address and host key, in a private network namespace.
@Suite(.enabled(if: geteuid() == 0, "creating network namespaces needs root")) struct SSHSessionTests {
    private static let machine = "demo-nodes-a-1"

    /// A user's SSH configuration, meant for their other hosts.
    private static let configuration = """
        Host *
          IdentitiesOnly yes
          IdentityFile /nonexistent/key
          RemoteCommand echo another command
          ProxyJump nobody@127.0.0.1:1
          ForwardAgent yes
          ControlMaster auto
          ControlPath ~/.ssh/control-%C
          ControlPersist 30

        """

    /// Runs a script in a namespace where the machine is reachable.
    private func run(_ script: String) async throws -> Program.Run {
        try await Shell.withCluster { shell in
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let address = try #require(try await store.readState("demo")?.machines[Self.machine]?.loginAddress)
            let secrets = try ClusterSecrets(decoding: try #require(try await store.readSecrets("demo")))
            let hostKey = try shell.write(
                String(decoding: secrets.hostKey(for: Self.machine).privateKeyFile.reveal(), as: UTF8.self), to: "host-key")
            chmod(hostKey, 0o600)
            _ = try shell.write(secrets.sshKey.authorizedKey(comment: "") + "\n", to: "authorized_keys")
            _ = try shell.write(
                """
                ListenAddress \(address):22
                HostKey \(hostKey)
                AuthorizedKeysFile \(shell.folder)/authorized_keys
                PidFile none
                StrictModes no
                UsePAM no
                PasswordAuthentication no
                PermitRootLogin prohibit-password

                """, to: "sshd_config")
            for folder in ["home/.ssh", "run/sshd", "tmp"] {
                try FileManager.default.createDirectory(atPath: "\(shell.folder)/\(folder)", withIntermediateDirectories: true)
            }
            _ = try shell.write(Self.configuration, to: "home/.ssh/config")
            let place = """
                ip link set lo up
                ip address add \(address)/32 dev lo
                mount --bind run /run
                # The binary may be in the home folder, which is mounted over below.
                mkdir bin
                mount --bind "${SLIPWAY%/*}" bin
                SLIPWAY=$PWD/bin/${SLIPWAY##*/}
                mount --bind home "$(getent passwd 0 | cut -d: -f6)"
                /usr/sbin/sshd -D -f "$PWD/sshd_config" -E "$PWD/log" &
                server=$!
                trap 'kill $server' EXIT
                for _ in $(seq 6000); do (exec 3<>/dev/tcp/\(address)/22) 2> /dev/null && break; sleep 0.05; done
                export TMPDIR=$PWD/tmp
                """
            _ = try shell.write("\(place)\n\(script)\n", to: "script")
            // Tests that compare the host before and after would notice these processes.
            return try await HostLock.with {
                try await Program(folder: shell.folder).run("unshare -mn --propagation private bash script")
            }
        }
    }

    @Test func userSSHConfigurationIsIgnored() async throws {
        let run = try await run(
            """
            "$SLIPWAY" ssh demo \(Self.machine) -- 'echo "hello, ${SSH_AUTH_SOCK:-no agent}"; exit 3' < /dev/null
            status=$?
            for _ in $(seq 6000); do [[ -z $(ls tmp) ]] && break; sleep 0.05; done
            echo "status $status, left: $(ls home/.ssh tmp | xargs)"
            """)
        #expect(run.output == "hello, no agent\nstatus 3, left: home/.ssh: config tmp:\n", "\(run)")
    }

    @Test func stdinIsPassedToTheRemoteCommand() async throws {
        let run = try await run("echo to the machine | \"$SLIPWAY\" ssh demo \(Self.machine) -- cat")
        #expect(run.code == 0 && run.output == "to the machine\n", "\(run)")
    }

    @Test func agentExitsWithTheSession() async throws {
        let run = try await run(
            """
            # Find the agent by its command line: it runs setgid, so its socket isn't in our TMPDIR.
            agent() { pgrep -f '^[^ ]*ssh-agent .*touch here'; }
            setsid "$SLIPWAY" ssh demo \(Self.machine) -- 'touch here; sleep 600' < /dev/null &
            for _ in $(seq 6000); do [[ -e home/here ]] && break; sleep 0.05; done
            [[ -n $(agent) ]] || echo "there was no agent"
            # Signal the whole process group, as closing a terminal does.
            kill -HUP -- -$!
            for _ in $(seq 6000); do [[ -z $(agent) ]] && break; sleep 0.05; done
            echo "left: $(agent | xargs)"
            """)
        #expect(run.output == "left: \n", "\(run)")
    }
}
