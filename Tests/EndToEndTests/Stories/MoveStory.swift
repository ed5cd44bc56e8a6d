import Foundation
import Glibc

/// An owner replaces the server of a database, and everything that can go wrong does. The new server's sudo wants a password.
struct MoveStory {
    private static let folder = "/var/lib/slipway/volumes"

    private let cluster: HostsCluster
    private let database: DatabaseUnderLoad
    private var mock: HostsMock { cluster.mock }

    init(_ mock: HostsMock) {
        let cluster = HostsCluster(mock: mock)
        self.cluster = cluster
        database = DatabaseUnderLoad { arguments, input in
            try await mock.run(at: .router, "kubectl", ["--context", cluster.name] + arguments, input: Array(input.utf8)).expect(0).output
        }
    }

    func run() async throws {
        try await list(.cp2)
        try await apply("--yes").expect(0)
        try await cluster.slipway("load", "image", cluster.name, try await DatabaseUnderLoad.packImage(mock.harness), "--yes").expect(0)
        try await database.deploy()
        let (first, claims) = (try await database.node(), try await database.claims())

        try await list(.w2)
        try await apply("--yes").expect(77).expect(saying: "--move-volumes")
        try await apply("--move-volumes").expect(0).expect(saying: "default/wal-db-0 (").expect(
            saying: "default/db-0 is down for the last pass")
        try await fillDestination()
        try await stop(by: SIGINT, at: "the last changes")
        try await database.expectAllRows()
        try check(try await database.node() == first, "the database has left \(first) after an interrupt")

        try await cutDestination(keeping: first)
        for moment in ["copying the volume", "default/db-0 to terminate", "the last changes", "handing over", "waiting for a ready pod"] {
            try await stop(by: SIGKILL, at: moment)
        }
        try await finish(on: .w2).expect(saying: "passes through this computer", false)
        let marks = try await mock.on(.cp2, "ls -A \(Self.folder)/*")
        try check(marks.contains("17") && marks.contains(".slipway-outdated"), "the old host has: \(marks)")

        try await list(.cp2)
        try await removeRsync(from: .cp2)
        try await mock.on(.cp2, "iptables -I INPUT -p tcp --dport 10873 -j DROP")
        try await finish(on: .cp2).expect(saying: "passes through this computer")
        try check(try await database.claims() == claims, "the claims have changed")
        try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.cp2, .cp3])
        try await cluster.expectNothingToDo()
    }

    /// The plan sees a disk that is too small, but not one that runs out of inodes.
    private func fillDestination() async throws {
        let node = try await database.node()
        try await mock.on(.w2, "mkdir -p \(Self.folder); mount -t tmpfs -o size=20M tmpfs \(Self.folder)")
        try await apply("--move-volumes", "--yes").expect(77).expect(saying: "has room for")
        try await mock.on(.w2, "mount -o remount,size=1G,nr_inodes=200 \(Self.folder)")
        try await apply("--move-volumes", "--yes").expect(1).expect(saying: "No space left").expect(saying: "the last changes", false)
        try await mock.on(.w2, "umount \(Self.folder)")
        try await database.expectAllRows()
        try check(try await database.node() == node, "the database has left \(node) after a failure")
    }

    private func cutDestination(keeping node: String) async throws {
        let result = try await cluster.withDeadHost.slipway("apply", "-f", cluster.specFile, "--move-volumes", "--yes") { slipway in
            try await wait(for: "the last changes", of: slipway)
            try await mock.cause(.cut, .w2)
        }
        try result.expect(77).expect(saying: "is no longer ready").expect(saying: "the volume stays on \(node)")
        try await database.expectAllRows()
        try await mock.cause(.mend, .w2)
        try await cluster.kubectl("wait", "--for=condition=Ready", "nodes", "--all", "--timeout=120s")
    }

    private func removeRsync(from host: HostsMock.Host) async throws {
        try await mock.offer("rsync", to: host)
        try await mock.on(host, "dpkg --remove rsync")
    }

    private func stop(by signal: Int32, at moment: String) async throws {
        let result = try await cluster.slipway("apply", "-f", cluster.specFile, "--move-volumes", "--yes") { slipway in
            try await wait(for: moment, of: slipway)
            slipway.send(signal)
        }
        try result.expect(signal == SIGKILL ? 128 + SIGKILL : 75)
    }

    private func wait(for moment: String, of slipway: RunningProgram) async throws {
        _ = try await until(every: .milliseconds(10), "apply says '\(moment)'") { () throws -> Bool? in
            try check(slipway.isRunning, "apply has exited before '\(moment)':\n\(slipway.errors)")
            return slipway.errors.contains(moment) ? true : nil
        }
    }

    private func finish(on host: HostsMock.Host) async throws -> ProgramResult {
        let result = try await apply("--move-volumes", "--yes").expect(0)
        try check(try await database.node() == cluster.machine(on: host), "the database isn't on \(host.rawValue)")
        mock.harness.say("\(try await database.expectAllRows()) rows were acknowledged, and all were found")
        let marks = try await mock.on(host, "find \(Self.folder) -name .slipway-outdated")
        try check(marks.isEmpty, "the live copy is marked: \(marks)")
        return result
    }

    private func list(_ worker: HostsMock.Host) async throws {
        try cluster.writeSpec(controlPlane: [.cp1], workers: [worker], count: 1, controlPlaneCount: 1)
        let clients = "{name: clients, hosts: [{address: \(HostsMock.Host.cp3.address), hostKey: \"\(try mock.fingerprint(.cp3))\"}]}"
        let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8)
            .replacing("  addons: []", with: "    - \(clients)\n  addons: [{name: storage}]")
            .replacing(mock.harness.mirror, with: try await PodImage.mirrorWithAddons(mock.harness))
        try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
    }

    private func apply(_ options: String...) async throws -> ProgramResult {
        try await cluster.slipway(["apply", "-f", cluster.specFile] + options)
    }
}
