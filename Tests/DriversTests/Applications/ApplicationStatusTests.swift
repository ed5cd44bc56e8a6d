import ClusterModel
import TestSupport
import Testing

@testable import Drivers

@Suite struct ApplicationStatusTests {
    private static let herd = Application(namespace: "shop", kind: "Herd", name: "db", apiVersion: "example.com/v1")

    /// Returns what a resource with one pod and no `spec.replicas` wants.
    private func status(scale: JSONValue?) async throws -> ApplicationStatus? {
        let pod = PodObservation(
            namespace: "shop", name: "db-0", uid: "0", node: "a", phase: "Running", isReady: true, podIP: nil, labels: [:],
            controller: .init(apiVersion: "example.com/v1", kind: "Herd", name: "db"))
        let plain: JSONValue = ["name": "herds", "kind": "Herd"]
        let resources: [JSONValue] = scale == nil ? [plain] : [plain, ["name": "herds/scale", "kind": "Scale"]]
        let responses: [String: JSONValue?] = [
            "/apis/example.com/v1": .object(["resources": .array(resources)]), "/apis/example.com/v1/namespaces/shop/herds/db/scale": scale,
        ]
        let cluster = FakeClusterAccess { stubs in
            stubs.getObject = { _ in ["spec": ["members": 3]] }
            stubs.pods = { _ in [pod] }
            stubs.get = { responses[$0] ?? nil }
        }
        return try await ApplicationStatus.read(Self.herd, from: cluster)
    }

    @Test func resourceWantsTheCountOfItsScaleSubresource() async throws {
        let status = try #require(try await status(scale: ["spec": ["replicas": 3]]))
        #expect(status.wanted == 3 && !status.isCountGuessed)
    }

    @Test func resourceWithoutOneSeemsToWantItsPods() async throws {
        let status = try #require(try await status(scale: nil))
        #expect(status.wanted == 1 && status.isCountGuessed)
    }
}
