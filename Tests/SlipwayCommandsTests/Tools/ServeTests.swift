import ArgumentParser
import ClusterModel
import Foundation
import Planning
import StateStore
import TestSupport
import Testing

@testable import Operations
@testable import SlipwayCommands

@Suite struct ServeTests {
    @Test(arguments: [
        ["serve", "--port", "70000"], ["serve", "-o", "yaml"], ["serve", "--timeout", "1h"], ["serve", "--recover"],
        ["serve", "--sockets", "/nonexistent"], ["serve", "pause", "demo"], ["serve", "pause", "demo", "--for", "0s"],
    ])
    func invalidOptionsExitWith64(_ arguments: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 64, "\(run.messages)")
        }
    }

    @Test(arguments: [["serve", "other", "--yes"], ["serve", "pause", "other", "--for", "2h"], ["serve", "resume", "other"]])
    func unknownClusterExitsWith66(_ arguments: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 66, "\(run.messages)")
        }
    }

    @Test func helpOmitsUnsupportedOptions() async throws {
        try await Shell.with { shell in
            let help = await shell.run("serve", "run", "--help").output
            #expect(help.contains("--state") && help.contains("--log-level"))
            for word in ["--timeout", "--recover", "--ssh-key", "yaml"] { #expect(!help.contains(word), "\(word)") }
        }
    }

    @Test(arguments: [
        "serve pause demo --for 2x", "serve pause demo --for -5m", "validate cluster demo --wait 10", "get clusters --timeout 1.5h",
        "update cluster demo --lock-timeout 5min -o json", "rolling-update cluster demo --drain-timeout 1s1m",
        "export kubeconfig demo --admin-ttl 1y",
    ])
    func invalidDurationExplainsTheFormat(_ line: String) async throws {
        let arguments: [String] = line.split(separator: " ").map { String($0) }
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            #expect(run.code == 64 && run.messages.contains("the units d, h, m and s"), "\(run.messages)")
        }
    }

    @Test func pauseAcceptsDays() async throws {
        let pause = try await ServePause.asyncParse(["demo", "--for", "2d"])
        #expect(pause.time == Seconds(48 * 3600))
        #expect(Seconds(argument: "1d12h") == Seconds(36 * 3600))
        for wrong in ["d", "1h2d", "1d1d", "1.5d", "1d2", "99999999999999999d"] { #expect(Seconds(argument: wrong) == nil, "\(wrong)") }
    }

    @Test func keeperIsShownOnlyIfThereIsOne() async throws {
        try await Shell.withCluster { shell in
            let paused = await shell.run("serve", "pause", "demo", "--for", "2h")
            #expect(paused.code == 0 && paused.messages.contains("until"), "\(paused.messages)")
            let commands = [["get", "clusters"], ["get", "clusters", "-o", "json"], ["validate", "cluster", "demo"]]
            for command in commands {
                let run = await shell.run(command)
                #expect(!run.output.lowercased().contains("keeper"))
            }
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let status = KeeperStatus(
                uid: try shell.uid, keeper: LockInfo.current(operation: "serve", version: "0"), time: shell.clock.now, phase: .paused,
                detail: "")
            try await KeeperFiles("demo", in: store).save(status)
            for command in commands {
                let run = await shell.run(command)
                #expect(run.code == 0 && run.output.lowercased().contains("keeper") && run.output.contains("paused"), "\(run.output)")
            }
        }
    }

    @Test func boardExportsMetricsAndDetectsAStuckLoop() {
        let now = Date(timeIntervalSince1970: 1_800_000_000)
        let board = KeeperBoard(now: { now })
        var status = KeeperStatus(uid: "", keeper: LockInfo.current(operation: "serve", version: "0"), time: now, phase: .held, detail: "")
        board.track(status, of: "demo")
        board.count(.gone, .done, of: "demo")
        #expect(board.stuck.isEmpty)
        #expect(board.metrics.contains("slipway_keeper_phase{cluster=\"demo\",phase=\"held\"} 1\n"))
        #expect(board.metrics.contains("slipway_keeper_repairs_total{cluster=\"demo\",fault=\"gone\",result=\"done\"} 1\n"))
        status.time = now.addingTimeInterval(-181)
        board.track(status, of: "demo")
        #expect(board.stuck == ["demo"])
    }

    @Test func yieldingPassDoesNotMentionCtrlC() {
        let event = RunEvent(time: Date(timeIntervalSince1970: 0), elapsed: 0, kind: .interrupted, message: "leaving out 4")
        let line = EventLines.text(event, page: Page(width: 80, color: false, height: nil))
        #expect(line == "00:00.0  stop    leaving out 4")
    }

    @Test func portInUseIsAnError() async throws {
        let board = KeeperBoard(now: { Date() })
        let server = try await StatusServer(port: 0, board: board)
        defer { server.close() }
        #expect(server.port > 0)
        await #expect(throws: SlipwayError.self) { _ = try await StatusServer(port: server.port, board: board) }
    }
}
