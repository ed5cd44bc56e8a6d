import ClusterModel
import Foundation
import StateStore
import TestSupport
import Testing

@testable import Operations

/// The files in `Fixtures` are frozen samples of what users have stored. Never edit them.
@Suite struct NotesFileTests {
    private static let cluster = CreatedCluster(Fixtures.cluster(workers: 1)) { _ in }

    private func sample(_ name: String) throws -> Data {
        try Data(contentsOf: URL(filePath: #filePath).appending(path: "../../Fixtures/\(name)").standardized)
    }

    private func json(_ data: Data) throws -> JSONValue { try JSONDecoder().decode(JSONValue.self, from: data) }

    private func stored(_ harness: Harness, _ name: String = "notes.json") async throws -> JSONValue {
        try json(Data(try #require(try await harness.store.keepers.read("demo/\(name)"))))
    }

    @Test(arguments: ["notes.json", "notes-baseline.json"]) func frozenNotesOpenWhole(_ name: String) throws {
        let body = try #require(try json(sample(name))["body"])
        let notes = try JSONDecoder().decode(ClusterNotes.self, from: JSONEncoder().encode(body))
        #expect(try json(JSONEncoder().encode(notes)) == body)
    }

    @Test(arguments: ["plan-1.json", "plan-2.json", "plan-3.json"]) func frozenPlanOpensWhole(_ name: String) throws {
        #expect(try json(PlanFile.decode(sample(name), from: name).encoded()) == json(sample(name)))
    }

    /// A state names the plan that has begun by its digest, so another one would keep that plan from being resumed.
    @Test(arguments: [
        ("plan-1.json", "5ae31de81d8cb4ab5c89dca5e2bfb992320f25aa38ea4a9719dfb3287afc013d"),
        ("plan-3.json", "fe34e79ca2df1fa28622fc513451a0e7a70a202ba07ba1abc7846c53617843cb"),
    ])
    func frozenPlanKeepsItsDigest(_ name: String, _ digest: String) throws {
        #expect(try PlanFile.decode(sample(name), from: name).digest == digest)
    }

    @Test func frozenPlanKeepsTheDigestThatItsNotesHave() throws {
        let digest = try PlanFile.decode(sample("plan-2.json"), from: "plan").digest
        #expect(try json(sample("notes.json"))["body"]?["planProgress"]?["digest"]?.text == digest)
    }

    @Test func writeKeepsThePreviousFileAndTheNotesOfALaterRelease() async throws {
        try await Self.cluster.copy { harness in
            let later = try await stored(harness).merging(["body": ["future": ["a": 1], "hasUncheckedNodes": true]])
            try await harness.store.keepers.write("demo/notes.json", Array(try JSONEncoder().encode(later)))
            try await harness.context.locked("demo", "test") { try await $0.note(.nodesUnchecked(false), in: harness.store) }
            let (body, previous) = (try await stored(harness)["body"], try await stored(harness, "notes.previous.json"))
            #expect(body?["future"]?["a"]?.number == 1)
            #expect(body?["hasUncheckedNodes"] == nil)
            #expect(previous == later)
        }
    }

    @Test func sessionThatLostItsLockWritesNothing() async throws {
        try await Self.cluster.copy { harness in
            let session = LeasedSession(lease: .seconds(60), state: try await harness.state())
            let before = try await stored(harness)
            session.lose()
            let error = await #expect(throws: SlipwayError.self) { try await session.note(.nodesUnchecked(true), in: harness.store) }
            #expect(error?.code == .tryAgain)
            #expect(try await stored(harness) == before)
        }
    }
}
