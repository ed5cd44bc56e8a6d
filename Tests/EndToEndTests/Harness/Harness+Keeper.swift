import ClusterModel
import Foundation
import Glibc

extension Harness {
    /// The folder for `serve --sockets`. Socket paths are limited to 107 bytes, and the run's folder is short enough.
    var sockets: String { "\(folder)/sockets" }

    /// Runs the mock cluster-autoscaler against the cluster's socket.
    /// - Parameter arguments: The arguments of Tests/Mocks/Autoscaler/autoscaler.py that follow the socket.
    func autoscaler(of cluster: String, _ arguments: String...) async throws -> String {
        let script = Manual.root.appendingPathComponent("Tests/Mocks/Autoscaler/autoscaler.py").path
        let all: [String] = ["-B", script, "\(sockets)/\(cluster).sock"] + arguments
        return try await run("python3", all).expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Runs `body` while `slipway serve --yes` is running. Fails if any keeper pass fails, even if a later one succeeds, and prints the
    /// keeper's log on failure.
    /// - Parameter mock: The mock hosts, to run the keeper on their operator's network.
    func withKeeper(store: String, in mock: HostsMock? = nil, _ body: (RunningProgram) async throws -> Void) async throws {
        let serve: [String] = [binary, "serve", "--yes", "--sockets", sockets, "-o", "json"]
        let arguments: [String] = ["-c", Self.tether, "\(getpid())"] + serve
        let variables: [String: String] = ["SLIPWAY_STATE": store]
        var started: RunningProgram?
        func runScenario(_ keeper: RunningProgram) async throws {
            started = keeper
            try await body(keeper)
            try check(!keeper.events.contains { $0.message.hasPrefix("waiting: could not ") }, "a pass of the keeper has failed")
            keeper.send(SIGTERM)
        }
        do {
            if let mock {
                try await mock.run(at: .operatorNetwork, "sh", arguments, environment: variables) { try await runScenario($0) }.expect(0)
            } else {
                try await run("sh", arguments, environment: variables) { try await runScenario($0) }.expect(0)
            }
        } catch {
            say("the keeper's log:\n\(started?.errors ?? "")")
            throw error
        }
    }

    /// Executes the command, and kills it once process `$0` exits. Otherwise a keeper would outlive a killed test forever.
    private static let tether = """
        (
            while kill -0 $$; do
                kill -0 "$0" || { kill -KILL $$; exit; }
                sleep 1
            done
        ) >/dev/null 2>&1 &
        exec "$@"
        """
}

extension RunningProgram {
    /// The events logged so far with `-o json`.
    var events: [RunEvent] {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        return errors.split(separator: "\n").compactMap { try? decoder.decode(RunEvent.self, from: Data($0.utf8)) }
    }
}

/// Waits until the keeper's log contains `words` the given number of times.
func expectLogged(_ words: String, times: Int = 1, by keeper: RunningProgram) async throws {
    _ = try await until(within: .seconds(240), "the keeper says '\(words)':\n\(keeper.errors.suffix(3000))") { () throws -> Bool? in
        try check(keeper.isRunning, "the keeper has exited:\n\(keeper.errors.suffix(3000))")
        return keeper.errors.components(separatedBy: words).count > times ? true : nil
    }
}
