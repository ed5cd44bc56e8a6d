import ClusterModel
import Foundation
import Glibc
import HostFiles
import Subprocess
import TestSupport
import Testing

@testable import LocalCloud

/// Tests a machine's systemd unit and launch script, with a stub for systemd-nspawn.
@Suite struct LaunchTests {
    private let launch = MachineLaunch(
        name: "demo-nodes-a-1", folder: "/data/demo", imageRoot: "/cache/root", namespace: "slw-0123abcd-demo-nodes-a-1",
        volumes: "/data/volumes/0123abcd", uplink: "slw-0123abcd.uplink", devices: [],
        limits: MachineLimits(InstanceType.local[0], host: HostCapacity(cpus: 8, memory: 16 << 30)), systemReserved: "")

    /// The launch script, which is the second to last argument. The last is the script's name.
    private var script: String { launch.unitArguments("unit").dropLast().last ?? "" }

    @Test func unitIsConfiguredForCleanShutdown() {
        let arguments = launch.unitArguments("slw-0123abcd-demo-nodes-a-1")
        let properties = arguments.filter { $0.hasPrefix("--property=") }.map { String($0.dropFirst("--property=".count)) }
        #expect(
            properties == [
                "Type=exec", "KillMode=mixed", "Delegate=yes", "StandardOutput=append:/data/demo/console.log", "TasksMax=16384",
                "TimeoutStopSec=90s", "After=network.target slw-0123abcd.uplink.service", "RequiresMountsFor=/data/demo",
                "MemoryMax=2147483648", "MemorySwapMax=0", "CPUQuota=200%",
            ])
        // The process that systemd signals must be the one that forwards the signal.
        #expect(arguments.suffix(8) == ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, "launch"])
        // systemd would expand these.
        #expect(!script.contains("${") && !script.contains("$$"))
    }

    /// The events that the machine recorded, and the launch script's exit status.
    private struct LaunchResult {
        var events: [String]
        var end: TerminationStatus
    }

    /// Runs the part of the launch script that follows the mounts.
    /// - Parameters:
    ///   - machine: The shell code of the systemd-nspawn stub. `says` records an event.
    ///   - act: The event after which the script gets SIGTERM.
    private func life(_ machine: String, endingAfter act: String? = nil) async throws -> LaunchResult {
        try await withFolder { folder in
            let events = "\(folder)/acts"
            try disk.create(events, [])
            try disk.create("\(folder)/systemd-nspawn", Array("#!/bin/sh\nsays() { echo \"$1\" >>\(events); }\n\(machine)\n".utf8))
            try ExecutableFile.finish("\(folder)/systemd-nspawn")
            let boot = try #require(script.range(of: "\n# boot ARGUMENT"))
            let part = "set -eu\ncgroup=\n" + script[boot.lowerBound...]
            @Sendable func recorded() throws -> [String] { (try disk.text(events) ?? "").split(separator: "\n").map(String.init) }
            let result = try await run(
                .name("sh"), arguments: ["-c", part, "launch", "--boot"],
                environment: .custom(["PATH": "\(folder):/usr/bin:/bin"]), input: .none, output: .discarded, error: .discarded
            ) { execution in
                guard let act else { return }
                _ = try await RunContext.live.poll(every: .milliseconds(5), for: .seconds(300)) {
                    try recorded().contains(act) ? true : nil
                }
                kill(execution.processIdentifier.value, SIGTERM)
            }
            return LaunchResult(events: try recorded(), end: result.terminationStatus)
        }
    }

    /// Returns a stub that runs until it gets SIGTERM, and then runs `told`.
    private func until(told: String) -> String {
        "trap 'says told; \(told)' TERM\nsays up\nfor _ in $(seq 12000); do sleep 0.05; done"
    }

    @Test func hostShutdownWaitsForMachine() async throws {
        let life = try await life(until(told: "sleep 0.1; says off; exit 0"), endingAfter: "up")
        #expect(life.events == ["up", "told", "off"])
        #expect(life.end == .exited(0))
    }

    /// The host's journal must not show this as a failure.
    @Test func machineKilledAfterStopRequestExitsCleanly() async throws {
        #expect(try await life(until(told: "exit 1"), endingAfter: "up").end == .exited(0))
        #expect(try await life("says up; exit 1").end == .exited(1), "no stop was requested")
    }

    @Test func machineRebootsOnRequest() async throws {
        let reboot = "if [ ! -e \"$0.1\" ]; then touch \"$0.1\"; says reboot; exit 133; fi\n"
        let life = try await life(reboot + "says \"up $*\"; exit 0")
        #expect(life.events == ["reboot", "up --boot"])
        #expect(life.end == .exited(0))
        // The machine does not reboot if the host is shutting down.
        let last = try await self.life(until(told: "exit 133"), endingAfter: "up")
        #expect(last.events == ["up", "told"] && last.end == .exited(0))
    }
}
