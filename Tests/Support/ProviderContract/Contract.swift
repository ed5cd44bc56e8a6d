import Foundation
import Testing

/// What a user observes in each `ContractCase`, on every provider.
public struct Contract {
    private let subject: any ContractSubject

    public init(_ subject: any ContractSubject) { self.subject = subject }

    public func check(_ situation: ContractCase) async throws {
        switch situation {
        case .wrongAccount: try await invisibleClusterIsLeftAlone()
        case .wrongAccountAfterInterruption: try await resumedDeleteKeepsTheState()
        case .wrongRegion: try await anotherRegionIsRefused()
        case .withdrawnType, .withdrawnImage, .withdrawnZone: try await runningClusterOutlives(situation)
        case .soldOut: try await createFollowsTheSpecToAnotherZone()
        case .impossibleResize: try await resizeIsRefusedBeforeTheStop()
        case .failedResize: try await machineRunsAgainAfterFailedResize()
        case .protectedResource: try await protectionIsFoundBeforeAnyHarm()
        case .lostResponse: try await nothingIsCreatedTwice()
        case .foreignResource: try await anotherStoresClusterIsLeftAlone()
        }
    }

    // MARK: Not visible

    private func invisibleClusterIsLeftAlone() async throws {
        try await create()
        try await run("backup cluster demo")
        let before = try await subject.resources()
        try await subject.begin(.wrongAccount)
        let changes = ["update", "reconcile", "rolling-update", "start", "stop", "restore", "delete"].map { "\($0) cluster demo --yes" }
        for command in ["validate cluster demo", "backup cluster demo"] + changes {
            let outcome = try await subject.slipway(Self.words(command))
            #expect(outcome.code != 0, "\(command) succeeded: \(outcome.text)")
            #expect(!outcome.text.contains("slipway restore"), "\(command) advises a restore: \(outcome.text)")
        }
        try await subject.end(.wrongAccount)
        try await expectResources(before)
        try await run("validate cluster demo --wait 2m")
        try await deleteEverything()
    }

    private func resumedDeleteKeepsTheState() async throws {
        try await create()
        try await subject.interruptDelete()
        let left = try await subject.resources()
        try #require(!left.isEmpty, "the delete wasn't interrupted")
        try await subject.begin(.wrongAccount)
        let outcome = try await subject.slipway(Self.words("delete cluster demo --yes"))
        #expect(outcome.code != 0, "\(outcome.text)")
        try await subject.end(.wrongAccount)
        try await run("get spec demo")
        try await deleteEverything()
    }

    private func anotherRegionIsRefused() async throws {
        try await create()
        let before = try await subject.resources()
        let change = try await subject.slipway(["set", "cluster", "demo"] + subject.begin(.wrongRegion))
        #expect(change.code != 0, "\(change.text)")
        try await expectResources(before)
        try await run("validate cluster demo")
        try await deleteEverything()
    }

    // MARK: The catalog

    /// `begin` returns the change to the spec that avoids what was withdrawn.
    private func runningClusterOutlives(_ situation: ContractCase) async throws {
        try await create()
        try await run("backup cluster demo")
        let before = try await machines()
        let remedy = try await subject.begin(situation)
        for command in ["plan cluster demo", "update cluster demo --yes"] {
            let outcome = try await run(command)
            #expect(outcome.text.contains("new machines that need it will fail"), "\(command): \(outcome.text)")
        }
        for verb in ["stop", "start", "restore"] { try await run("\(verb) cluster demo --yes") }
        try await run("validate cluster demo")

        let worker = try #require(before.keys.first { $0.contains("-nodes-") })
        for ending in ["", " --yes"] { try await run("rolling-update cluster demo --machine \(worker)\(ending)", expecting: 77) }
        let after = try await machines()
        #expect(after == before)

        try await run("set cluster demo \(remedy.joined(separator: " "))")
        try await run("rolling-update cluster demo --pool nodes --yes")
        let replaced = try await machines()
        #expect(replaced.count == 2 && replaced[worker] == nil, "\(replaced)")
        try await deleteEverything()
    }

    /// `begin` returns the change to another zone.
    private func createFollowsTheSpecToAnotherZone() async throws {
        let remedy = try await subject.begin(.soldOut)
        let failed = try await subject.create()
        #expect(failed.code != 0, "\(failed.text)")
        try await run("set cluster demo \(remedy.joined(separator: " "))")
        try await run("update cluster demo --yes")
        try await run("validate cluster demo")
        let created = try await machines()
        #expect(created.count == 2, "\(created)")
        try await deleteEverything()
    }

    /// `begin` returns the change of the control plane's type.
    private func resizeIsRefusedBeforeTheStop() async throws {
        try await create()
        let before = try await machines()
        try await run("set cluster demo \(try await subject.begin(.impossibleResize).joined(separator: " "))")
        for ending in ["", " --yes"] { try await run("rolling-update cluster demo\(ending)", expecting: 77) }
        let after = try await machines()
        #expect(after == before)
        // The refusal suggests this.
        try await run("set cluster demo controlPlane.update.strategy=replace")
        try await run("rolling-update cluster demo --yes")
        try await run("validate cluster demo")
        try await deleteEverything()
    }

    /// `begin` returns the change of the control plane's type.
    private func machineRunsAgainAfterFailedResize() async throws {
        try await create()
        let before = try await machines()
        try await run("set cluster demo \(try await subject.begin(.failedResize).joined(separator: " "))")
        let failed = try await subject.slipway(Self.words("rolling-update cluster demo --yes"))
        let after = try await machines()
        #expect(failed.text.contains("the resize failed") && failed.code != 0, "\(failed.text)")
        #expect(after == before, "\(failed.text)")
        let nodes = try await run("get machines demo")
        #expect(nodes.text.components(separatedBy: " running ready ").count == 3, "\(nodes.text)")
        try await subject.end(.failedResize)
        try await run("rolling-update cluster demo --yes")
        try await run("validate cluster demo")
        try await deleteEverything()
    }

    // MARK: Resources

    private func protectionIsFoundBeforeAnyHarm() async throws {
        try await create()
        try await subject.begin(.protectedResource)
        let before = try await subject.resources()
        let worker = try #require(try await machines().keys.first { $0.contains("-nodes-") })
        let preview = try await run("delete cluster demo")
        #expect(preview.text.contains("\(worker) has") && preview.text.contains("protection"), "\(preview.text)")
        try await run("delete cluster demo --yes", expecting: 77)
        try await run("rolling-update cluster demo --machine \(worker) --yes", expecting: 77)
        try await expectResources(before)
        try await run("validate cluster demo")
        try await subject.end(.protectedResource)
        try await deleteEverything()
    }

    private func nothingIsCreatedTwice() async throws {
        try await subject.begin(.lostResponse)
        if try await subject.create().code != 0 { try await create() }
        try await subject.end(.lostResponse)
        try await run("validate cluster demo --wait 2m")
        if let count = try await (subject as? any CatalogSubject)?.machines().count { #expect(count == 2) }
        try await deleteEverything()
    }

    private func anotherStoresClusterIsLeftAlone() async throws {
        try await subject.begin(.foreignResource)
        let theirs = try await subject.resources()
        try #require(!theirs.isEmpty)
        // A provider may be unable to hold both clusters.
        let created = try await subject.create()
        #expect([0, 77].contains(created.code), "\(created.text)")
        for _ in 1...2 { _ = try await subject.slipway(Self.words("delete cluster demo --yes")) }
        try await expectResources(theirs)
        try await subject.end(.foreignResource)
    }

    // MARK: Steps

    private static func words(_ command: String) -> [String] { command.split(separator: " ").map(String.init) }

    @discardableResult
    private func run(_ command: String, expecting code: Int32 = 0, at location: SourceLocation = #_sourceLocation) async throws
        -> CommandOutcome
    {
        let outcome = try await subject.slipway(Self.words(command))
        try #require(outcome.code == code, "\(command): \(outcome.text.suffix(1500))", sourceLocation: location)
        return outcome
    }

    private func create(at location: SourceLocation = #_sourceLocation) async throws {
        let outcome = try await subject.create()
        try #require(outcome.code == 0, "\(outcome.text.suffix(1500))", sourceLocation: location)
    }

    private func machines() async throws -> [String: String] { try await #require(subject as? any CatalogSubject).machines() }

    private func expectResources(_ expected: [String], at location: SourceLocation = #_sourceLocation) async throws {
        let found = try await subject.resources()
        #expect(found == expected, sourceLocation: location)
    }

    private func deleteEverything(at location: SourceLocation = #_sourceLocation) async throws {
        try await run("delete cluster demo --yes", at: location)
        try await expectResources([], at: location)
    }
}
