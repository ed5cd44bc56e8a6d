import ClusterModel
import Foundation
import Operations
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct StatusTests {
    private func expectStatus(_ shell: Shell, _ name: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        shell.simulator.changes.clear()
        let run = await shell.run("status")
        #expect(run.code == 0 && run.messages.isEmpty && shell.simulator.changes.all.isEmpty, "\(run)", sourceLocation: sourceLocation)
        expectFits(run.output, 80, sourceLocation: sourceLocation)
        try Golden.expect(shell.stable(run.output), equals: "status/\(name).txt", sourceLocation: sourceLocation)
    }

    private func store(_ shell: Shell) -> FileStateStore {
        FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
    }

    private func read(_ shell: Shell) async throws -> ClusterStatus {
        let context = OperationContext(
            run: shell.clock.context, store: store(shell),
            infrastructure: { [simulator = shell.simulator] _ in
                Infrastructure(cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            })
        return try await ReadStatus(context)("demo")
    }

    @Test func healthyCluster() async throws {
        try await Shell.withCluster { shell in
            try await expectStatus(shell, "healthy")
            try Golden.expect(shell.stable(await shell.run("status", "demo", "-o", "json").output), equals: "status/healthy.json")
            #expect(await shell.run("status", "-o", "yaml").output.contains("health: healthy\n"))
        }
    }

    @Test func clusterThatWasNeverBuilt() async throws {
        try await Shell.with { shell in
            _ = await shell.run(LifecycleTests.create)
            try await expectStatus(shell, "not-built")
        }
    }

    @Test func applyThatWasKilledBeforeItBuiltAnything() async throws {
        try await Shell.with { shell in
            _ = await shell.run(LifecycleTests.create)
            let owner = LockInfo.current(operation: "apply", version: "0")
            let session = try await store(shell).lock("demo", as: owner, timeout: .zero, waiting: { _ in })
            let log = try await session.runLog("20270115T090000000-apply")
            log.append(RunEvent(time: shell.clock.now, elapsed: 0, kind: .runStarted, done: 0, total: 7))
            await log.close()
            await session.abandon()
            let output = await shell.run("status").output
            #expect(output.contains("has not been built yet"), "\(output)")
            #expect(output.contains("the last command, 'apply', didn't finish"), "\(output)")
            #expect(output.contains("run the same command again"), "\(output)")
        }
    }

    @Test func stoppedCluster() async throws {
        try await Shell.withCluster { shell in
            try await shell.clock.context.sleep(.seconds(7200))
            await shell.expectSuccess("stop", "cluster", "demo", "--yes")
            try await shell.clock.context.sleep(.seconds(300))
            try await expectStatus(shell, "stopped")
            #expect(await shell.run("get", "clusters").output.contains(/demo .* stopped\s/))
            let json = await shell.run("get", "cluster", "demo", "-o", "json").output
            #expect(json.contains(#""isStopped" : true"#) && json.contains(#""phase" : "created""#))
            await shell.expectSuccess("start", "cluster", "demo", "--yes")
            #expect(await shell.run("get", "clusters").output.contains(/demo .* created\s/))
        }
    }

    @Test func failedStopIsNotListedAsStopped() async throws {
        try await Shell.withCluster { shell in
            await shell.runFailing(at: "stopMachine", "stop", "cluster", "demo", "--yes")
            #expect(await shell.run("get", "runs", "demo").output.contains(/-stop +failed\s/))
            #expect(await shell.run("get", "clusters").output.contains(/demo .* created\s/))
        }
    }

    @Test func clusterWithoutItsControlPlane() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.with { $0.machines["demo-control-plane-a-1"] = nil }
            try await expectStatus(shell, "half-dead")
            let short = StatusText(status: try await read(shell), page: Page(width: 80, color: false, height: 24)).lines
            #expect(short.count < 24 && short.last?.contains("-create") == true, "\(short)")
        }
    }

    @Test func pendingChanges() async throws {
        try await Shell.withCluster { shell in
            await shell.expectSuccess(
                "set", "cluster", "demo", "pools.nodes.instanceType=local.medium", "pools.nodes.min=2", "pools.nodes.max=5",
                "pools.nodes.count=null")
            try await expectStatus(shell, "pending")
            var text = ""
            for command in ["get pools demo", "get pools demo -o wide", "get machines demo -o wide"] {
                text += "$ slipway \(command)\n\(await shell.run(command.components(separatedBy: " ")).output)\n"
            }
            try Golden.expect(text, equals: "status/pending-tables.txt")
            await shell.expectSuccess("reconcile", "cluster", "demo", "--yes")
            #expect(await shell.run("status").output.contains("Pending changes: none\n"))
        }
    }

    @Test func missingKeyShowsPartialStatusAndFails() async throws {
        try await Shell.withCluster { shell in
            try shell.remove("key")
            let run = await shell.run("status")
            #expect(run.code == 66 && run.messages.hasPrefix("error: "))
            try Golden.expect(shell.stable(run.output), equals: "status/unknown.txt")
        }
    }

    @Test func needsNoLock() async throws {
        try await Shell.withCluster { shell in
            let owner = LockInfo.current(operation: "update cluster demo", version: "0")
            let session = try await store(shell).lock("demo", as: owner, timeout: .zero, waiting: { _ in })
            let log = try await session.runLog("20270115T090000000-update")
            log.append(RunEvent(time: shell.clock.now, elapsed: 0, kind: .runStarted, done: 0, total: 7))
            await log.close()
            let run = await shell.run("status")
            #expect(run.code == 0 && run.output.contains(/-update +running +0\/7\s/), "\(run)")
            await session.abandon()
            #expect(await shell.run("status").output.contains(/-update +killed +0\/7\s/))
        }
    }

    @Test func nameIsNeededUnlessTheStoreHasOneCluster() async throws {
        try await Shell.with { shell in
            let none = await shell.run("status")
            #expect(none.code == 66 && none.messages.replacing(/\s+/, with: " ").contains("has no clusters"))
            for name in ["one", "two"] { await shell.expectSuccess("create", "cluster", name, "--cloud", "local", "--assets", "/mirror") }
            let several = await shell.run("status")
            #expect(several.code == 64 && several.messages.contains("2 clusters: one, two"))
            #expect(await shell.run("status", "two").output.hasPrefix("Cluster two "))
            #expect(await shell.run("status", "three").code == 66)
            #expect(await shell.run("status", "two", "--interval", "3s").code == 64)
            #expect(await shell.run("status", "two", "--watch", "--interval", "0s").code == 64)
        }
    }

    @Test func thousandWorkersFitOnOneScreen() async throws {
        try await Shell.withCluster { shell in
            var status = try await read(shell)
            status.warnings = []
            let worker = status.machines.removeLast()
            status.machines += (1...1000).map { ordinal in
                var machine = worker
                machine.name = "demo-nodes-a-\(ordinal)"
                machine.joined = status.time - Double(ordinal * 600)
                if ordinal == 777 { machine.node = .notReady }
                return machine
            }
            status.pools[1].count = 1000
            let text = StatusText(status: status, page: Page(width: 80, color: false, height: 24))
            #expect(text.lines.count == 23)
            expectFits(text.text, 80)
            try Golden.expect(shell.stable(text.text), equals: "status/1000-workers.txt")
        }
    }

    @Test(arguments: OutputFormat.allCases) func watchInAPipePrintsOnlyChanges(_ output: OutputFormat) async throws {
        try await Shell.withCluster { shell in
            let (console, text) = Console.capturing()
            var watch = StatusWatch(console: console, output: output, terminal: { console.messages })
            for round in 1...3 {
                if round == 3 { shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped } }
                #expect(try watch.show(try await read(shell)))
                try await shell.clock.context.sleep(.seconds(5))
            }
            let lines = text.all.split(separator: "\n")
            #expect(lines.count { $0.hasPrefix(output == .json ? "{" : "---") } == 2)
            if output == .json { #expect(lines.count == 2 && lines[1].contains(#""health":"unhealthy""#)) }
        }
    }

    @Test func watchOnASmallTerminalDrawsOverItsLastFrame() async throws {
        try await Shell.withCluster { shell in
            let text = Text()
            let page = Page(width: 50, color: false, height: 12)
            let console = Console(write: { text.add($0) }, writeError: { text.add($0) }, output: page, messages: page)
            var watch = StatusWatch(console: console, output: .table, terminal: { page })
            let status = try await read(shell)
            _ = try watch.show(status)
            let frame = text.all.replacing("\r\u{1B}[J", with: "").components(separatedBy: "\n").dropLast()
            let rows = frame.map { max(1, ($0.count + 49) / 50) }.reduce(0, +)
            _ = try watch.show(status)
            #expect(rows < 12 && text.all.contains("\r\u{1B}[\(rows)A") && text.all.contains("Cluster demo is healthy"))
        }
    }

    @Test func timesAreShort() {
        let now = Date(timeIntervalSince1970: 1_800_000_000)
        let ages = [-5.0, 119, 120, 7199, 7200, 172_800].map { ShortTime.age(of: now - $0, at: now) }
        #expect(ages == ["0s", "119s", "2m", "119m", "2h", "2d"])
        #expect([0.42, 9.96, 59.6, 185, 7830].map(ShortTime.duration) == ["0.4s", "10s", "1m", "3m5s", "2h10m"])
    }
}
