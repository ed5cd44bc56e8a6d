import ClusterModel
import KubernetesAPI
import Testing

@Suite struct InventoryTests {
    /// The mock fails the test on any other request, such as one for the aggregated API, Events or ComponentStatuses.
    @Test func listsEachStoredKindOnceAndNoAggregatedAPI() async throws {
        let versions = [
            #"{"spec":{"version":"v1","versionPriority":1}}"#, #"{"spec":{"group":"x.test","version":"v1","versionPriority":100}}"#,
            #"{"spec":{"group":"x.test","version":"v2","versionPriority":101}}"#,
            #"{"spec":{"group":"gone.test","version":"v1","versionPriority":100}}"#,
            #"{"spec":{"group":"metrics.k8s.io","version":"v1beta1","versionPriority":100,"service":{"name":"metrics"}}}"#,
        ]
        func resources(_ all: (name: String, kind: String, verb: String)...) -> MockResponse {
            let items = all.map { #"{"name":"\#($0.name)","namespaced":true,"kind":"\#($0.kind)","verbs":["list","\#($0.verb)"]}"# }
            return .json(#"{"resources":[\#(items.joined(separator: ","))]}"#)
        }
        let core = resources(("secrets", "Secret", "watch"), ("events", "Event", "watch"), ("componentstatuses", "ComponentStatus", "get"))
        let custom = resources(("ws", "W", "watch"), ("ws/status", "W", "get"))
        let object = #"{"metadata":{"name":"w","namespace":"a","uid":"u","resourceVersion":"7"}}"#
        func failure(_ message: String) -> [MockResponse] { Array(repeating: .status(500, "InternalError", message), count: 3) }
        let plans: [(String, [MockResponse])] = [
            ("GET /apis/apiregistration.k8s.io/v1/apiservices?limit=500", [.json(Recorded.list(versions))]),
            ("GET /api/v1", [core]), ("GET /apis/x.test/v1", [custom]), ("GET /apis/x.test/v2", [custom]),
            ("GET /apis/gone.test/v1", [.text("404 page not found", status: 404)]),
            ("GET /api/v1/secrets?limit=500", failure("unable to transform key")),
            ("GET /apis/x.test/v2/ws?limit=500", failure("conversion webhook for x.test/v1, Kind=W failed")),
            ("GET /apis/x.test/v1/ws?limit=500", [.json(Recorded.list([object]))]),
        ]
        try await withMockServer(plans) { client, _ in
            let inventory = try await client.inventory()
            let key = ObjectInventory.Key(kind: "W.x.test", namespace: "a", name: "w")
            #expect(inventory.objects == [key: ObjectInventory.Version(uid: "u", resourceVersion: "7")])
            #expect(inventory.unlisted == ["Secret": "unable to transform key"])
        }
    }
}
