import ClusterModel
import Foundation
import Operations
import SimulatedCloud
import SimulatedProgram
import StateStore
import TestSupport
import Testing

@testable import SlipwayCommands

/// The simulated provider of the test binary, which keeps its cloud in a file.
@Suite struct SimulatedTests {
    private static let create = ["create", "cluster", "demo", "--cloud", "simulated", "--zones", "anywhere", "--node-count", "2", "--yes"]

    @Test func lifecycleUsesOnlyFiles() async throws {
        try await Shell.with { shell in
            let created = await shell.run(Self.create)
            #expect(created.code == 0, "\(created.messages)")
            #expect(shell.simulator.isEmpty, "the in-memory simulator isn't used")
            #expect(shell.exists("state/.simulated-world.json"))
            #expect(await shell.run("update", "cluster", "demo", "--yes").messages.contains("no changes"))
            #expect(await shell.run("validate", "cluster", "demo").output.contains("cluster demo is healthy"))
            let machines = await shell.run("get", "machines", "demo")
            #expect(machines.output.contains("demo-nodes-anywhere-2") && machines.output.contains("running"))
            #expect(await shell.run("delete", "cluster", "demo", "--yes").code == 0)
            #expect(await shell.run("delete", "cluster", "demo", "--cloud", "simulated", "--yes").code == 66)
        }
    }

    @Test func clusterWithLostStateIsFoundInTheFile() async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["SLIPWAY_SIMULATED_WORLD"] = "\(shell.folder)/elsewhere/world.json"
            #expect(await shell.run(Self.create).code == 0)
            #expect(shell.exists("elsewhere/world.json") && !shell.exists("state/.simulated-world.json"))
            try FileManager.default.removeItem(atPath: "\(shell.folder)/state/demo")
            let asked = await shell.run("delete", "cluster", "demo", "--cloud", "simulated", "--yes")
            let uid = try #require(
                asked.messages.replacing(/\s+/, with: " ").firstMatch(of: /--uid ([0-9a-f]+)/)?.output.1, "\(asked.messages)")
            #expect(asked.code == 77)
            let deleted = await shell.run("delete", "cluster", "demo", "--cloud", "simulated", "--uid", String(uid), "--yes")
            #expect(deleted.code == 0, "\(deleted.messages)")
        }
    }

    @Test func eachKeeperRoundSeesTheSimulator() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(Self.create).code == 0)
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            let state = try #require(try await store.readState("demo"))
            let overrides = try Simulation.overrides(store) { _ in nil }
            for round in 1...2 {
                let infrastructure: Infrastructure? = try overrides.infrastructure(state.place)
                let seen = try await infrastructure?.cloud.observe(state.identity)
                #expect(seen?.machines.count == 3, "round \(round)")
            }
        }
    }

    @Test func simulatedProviderIsNotAdvertised() async throws {
        try await Shell.with { shell in
            for arguments in [["create", "cluster", "x", "--cloud", "nowhere"], ["delete", "cluster", "x", "--cloud", "nowhere"]] {
                let run = await shell.run(arguments)
                #expect(run.code != 0 && run.messages.contains("local"))
                #expect(!run.messages.contains("simulated"))
            }
        }
    }

    @Test func shippedBinaryHasNoSimulator() async throws {
        try await Program.with { program in
            let run = try await program.run("create --yes", environment: ["SLIPWAY": Program.shipped])
            #expect(run.code == 64 && run.messages.contains("this binary has no simulated cloud"), "\(run)")
            #expect(!FileManager.default.fileExists(atPath: "\(program.folder)/state/demo/state.json"))
        }
    }

    @Test func killVariableIsRefusedForRealProviders() async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["SLIPWAY_SIMULATED_KILL"] = "1000"
            let run = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(run.code == 64 && run.messages.contains("$SLIPWAY_SIMULATED_KILL"), "\(run.messages)")
            #expect(shell.simulator.isEmpty)
            shell.environment["SLIPWAY_SIMULATED_KILL"] = "soon"
            #expect(await shell.run(Self.create).code == 64)
        }
    }

    @Test func simulatedMachineHasNoShell() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(Self.create).code == 0)
            let run = await shell.run("ssh", "demo", "demo-nodes-anywhere-1")
            #expect(run.code == 77 && run.messages.contains("simulated machines have"), "\(run.messages)")
        }
    }

    @Test func failpointsAreTraced() async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.environment["SLIPWAY_SIMULATED_TRACE"] = "\(shell.folder)/trace"
            #expect(await shell.run(Self.create).code == 0)
            let lines = try String(contentsOfFile: "\(shell.folder)/trace", encoding: .utf8).split(separator: "\n").map(String.init)
            #expect(lines.first == "lock: taken" && lines.last == "lock: held")
            for moment in ["asked for, not done", "done, not answered"] {
                #expect(lines.filter { $0 == "createMachine demo-nodes-anywhere-1: \(moment)" }.count == 1)
            }
            let intended = try #require(lines.firstIndex(of: "machineIntended demo-nodes-anywhere-1: recorded"))
            let asked = try #require(lines.firstIndex(of: "createMachine demo-nodes-anywhere-1: asked for, not done"))
            let made = try #require(lines.firstIndex(of: "machineMade demo-nodes-anywhere-1: not recorded"))
            #expect(intended < asked && asked < made)
        }
    }
}
