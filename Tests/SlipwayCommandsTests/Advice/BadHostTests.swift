import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// Exit codes and error messages for broken machines.
@Suite struct BadHostTests {
    /// The simulated machines, except that one service on one of them never becomes healthy.
    private struct UnhealthyHosts: HostAccess {
        let simulator: Simulator
        let service: NodeService
        let machine: String
        let log: String

        func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
            if host.machine == machine {
                if case .listUnhealthyServices(let services, skipsStopped: false) = script.name, services.contains(service) {
                    return HostResult(exitStatus: 0, output: Array("\(service.rawValue)\n".utf8), errorOutput: [])
                }
                if script.name == .readUnitLog { return HostResult(exitStatus: 0, output: Array(log.utf8), errorOutput: []) }
            }
            return try await simulator.run(script, on: host, input: input, timeout: timeout)
        }

        func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
            try await simulator.upload(content, to: path, mode: mode, on: host, timeout: timeout)
        }

        func close() async {}
    }

    @Test(arguments: [
        (NodeService.kubelet, "demo-nodes-a-1", "service/demo-nodes-a-1/kubelet"),
        (.apiserver, "demo-control-plane-a-1", "service/demo-control-plane-a-1/api"),
    ])
    func unhealthyServiceIsReportedWithItsLog(_ service: NodeService, _ machine: String, _ address: String) async throws {
        try await Shell.with { shell in
            var sick = shell
            sick.hosts = UnhealthyHosts(
                simulator: shell.simulator, service: service, machine: machine, log: "first words\nlisten tcp: address already in use\n")
            let run = await sick.run(LifecycleTests.create + ["--yes"])
            let printed = run.messages.replacing(/\s+/, with: " ")
            #expect(run.code == 1, "\(run.messages)")
            #expect(
                printed.contains("error: \(address): starting \(service.rawValue): the service was not healthy within"), "\(run.messages)")
            #expect(run.messages.contains("last lines of its log:\n    | first words\n    | listen tcp: address already in use"))
            #expect(printed.contains("try: slipway ssh demo \(machine) -- journalctl -u \(service.rawValue)"))
            // Once the service is healthy, the same command resumes.
            let again = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(again.code == 0, "\(again.messages)")
            #expect(await shell.run("validate", "cluster", "demo").code == 0)
        }
    }

    @Test func unresponsiveMachineExitsWith69() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.machine("demo-nodes-a-1") { $0.hangs = true }
            shell.simulator.changes.clear()
            let looked = await shell.run("validate", "cluster", "demo")
            #expect(looked.code == 2 && looked.output.contains("host/demo-nodes-a-1: no answer from 100.96.8.12"), "\(looked)")
            let run = await shell.run("update", "cluster", "demo", "--yes")
            #expect(run.code == 69, "\(run.messages)")
            let printed = run.messages.replacing(/\s+/, with: " ")
            #expect(printed.contains("error: host/demo-nodes-a-1: logging in: no login at 100.96.8.12 within 180.0 seconds"))
            #expect(printed.contains("try: is the machine running? slipway get machines demo"))
            #expect(shell.simulator.changes.all.isEmpty, "\(shell.simulator.changes.all)")
            shell.simulator.machine("demo-nodes-a-1") { $0.hangs = false }
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
        }
    }

    @Test func changedHostKeyExitsWith77() async throws {
        try await Shell.withCluster { shell in
            shell.simulator.machine("demo-nodes-a-1") { $0.record.tags[Tag.hostKey] = "SHA256:other" }
            shell.simulator.changes.clear()
            let looked = await shell.run("validate", "cluster", "demo")
            #expect(looked.code == 2 && looked.output.contains("host/demo-nodes-a-1: it has another host key"), "\(looked)")
            let run = await shell.run("update", "cluster", "demo", "--yes")
            #expect(run.code == 77 && run.messages.contains("error: host/demo-nodes-a-1: connecting: it has another host key"))
            #expect(shell.simulator.changes.all.isEmpty, "\(shell.simulator.changes.all)")
        }
    }
}
