import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// A loaded image may exist nowhere else, so no command drops one without saying so.
@Suite struct DroppedImageTests {
    private func withLoadedImage(_ body: (Shell) async throws -> Void) async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            #expect(try await warnings(of: shell.loadArguments(for: "shop:1") + ["--yes"], shell) == 0)
            try await body(shell)
        }
    }

    /// Runs a command that has to succeed, and returns how often it warned about dropping the first image.
    private func warnings(of arguments: [String], _ shell: Shell) async throws -> Int {
        let run = await shell.run(arguments)
        try #require(run.code == 0, "\(arguments): \(run.messages)")
        return (run.output + run.messages).ranges(of: "warning: dropping docker.io/library/shop:1 from").count
    }

    private func warnings(of line: String, _ shell: Shell) async throws -> Int { try await warnings(of: Shell.arguments(line), shell) }

    private static let previews = ["update", "rolling-update", "reconcile", "plan", "plan --reconcile"]

    @Test(arguments: ["update", "rolling-update", "reconcile"])
    func plansWarnUntilTheRemovalIsApplied(by verb: String) async throws {
        try await withLoadedImage { shell in
            try await shell.require("set images=[] pools.nodes.instanceType=local.medium")
            #expect(try await warnings(of: "start", shell) == 0)
            for line in Self.previews where line == verb || line.hasPrefix("plan") {
                #expect(try await warnings(of: line, shell) == 1, "\(line)")
            }
            #expect(try await warnings(of: "\(verb) --yes", shell) == 1)
            #expect(try await warnings(of: verb, shell) == 0)
        }
    }

    @Test func plansOfAStoppedClusterWarnToo() async throws {
        try await withLoadedImage { shell in
            try await shell.require("stop --yes")
            #expect(try await warnings(of: "update", shell) == 0)
            #expect(try await warnings(of: shell.loadArguments(for: "shop:2") + ["--replace"], shell) == 1)
            try await shell.require("set images=[]")
            for line in Self.previews { #expect(try await warnings(of: line, shell) == 1, "\(line)") }
            for line in ["stop", "start"] { #expect(try await warnings(of: line, shell) == 0, "\(line)") }
        }
    }

    @Test func loadingAnotherImageLeavesAStoredRemovalPending() async throws {
        try await withLoadedImage { shell in
            try await shell.require("set images=[]")
            #expect(try await warnings(of: shell.loadArguments(for: "cart:1") + ["--yes"], shell) == 0)
            // The new machine gets the image from the store, which must still have its archive.
            #expect(try await warnings(of: ["delete", "machine", "demo", "demo-nodes-a-1", "--yes"], shell) == 0)
            let images = shell.simulator.with { $0.machines.values.filter { $0.record.role == .worker }.map { $0.images ?? [] } }
            let both = try Set(["shop:1", "cart:1"].map { try "\(#require(ContainerImage($0)))" })
            #expect(images.count == MatrixCluster.workerCount && images.allSatisfy(both.isSubset), "\(images)")
            #expect(try await warnings(of: "update", shell) == 1)
        }
    }
}
