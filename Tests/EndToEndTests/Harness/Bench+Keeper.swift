import ClusterModel
import Foundation
import Glibc

extension Bench {
    /// For `serve --sockets`. A socket's path has at most 107 bytes, and the run's folder is short enough.
    var sockets: String { "\(folder)/sockets" }

    /// Plays cluster-autoscaler at the cluster's socket.
    /// - Parameter arguments: those that Tests/Mocks/Autoscaler/autoscaler.py takes after the socket.
    func autoscaler(of cluster: String, _ arguments: String...) async throws -> String {
        let script = Manual.root.appendingPathComponent("Tests/Mocks/Autoscaler/autoscaler.py").path
        let all: [String] = ["-B", script, "\(sockets)/\(cluster).sock"] + arguments
        return try await run("python3", all).expect(0).output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    /// Runs the body beside `slipway serve --yes`. No pass may fail, not even one that the next makes up for. After any failure the
    /// keeper's whole log is printed.
    /// - Parameter world: at whose operator's desk it runs.
    func withKeeper(store: String, in world: HostsWorld? = nil, _ body: (RunningProgram) async throws -> Void) async throws {
        let serve: [String] = [binary, "serve", "--yes", "--sockets", sockets, "-o", "json"]
        let arguments: [String] = ["-c", Self.tether, "\(getpid())"] + serve
        let variables: [String: String] = ["SLIPWAY_STATE": store]
        var started: RunningProgram?
        func story(_ keeper: RunningProgram) async throws {
            started = keeper
            try await body(keeper)
            try check(!keeper.events.contains { $0.message.hasPrefix("waiting: could not ") }, "a pass of the keeper has failed")
            keeper.send(SIGTERM)
        }
        do {
            if let world {
                try await world.run(at: .operatorsDesk, "sh", arguments, environment: variables) { try await story($0) }.expect(0)
            } else {
                try await run("sh", arguments, environment: variables) { try await story($0) }.expect(0)
            }
        } catch {
            say("the keeper's log:\n\(started?.errors ?? "")")
            throw error
        }
    }

    /// Becomes the command, and has it killed once the process `$0` is gone: a keeper would outlive a test that is killed, for ever.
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
    /// What it has logged so far with `-o json`.
    var events: [RunEvent] {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        return errors.split(separator: "\n").compactMap { try? decoder.decode(RunEvent.self, from: Data($0.utf8)) }
    }
}

/// Waits until the keeper's log has these words so many times.
func said(_ words: String, times: Int = 1, by keeper: RunningProgram) async throws {
    _ = try await until(within: .seconds(240), "the keeper says '\(words)':\n\(keeper.errors.suffix(3000))") { () throws -> Bool? in
        try check(keeper.isRunning, "the keeper has ended:\n\(keeper.errors.suffix(3000))")
        return keeper.errors.components(separatedBy: words).count > times ? true : nil
    }
}
