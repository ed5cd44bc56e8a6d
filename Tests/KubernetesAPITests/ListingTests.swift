import ClusterModel
import KubernetesAPI
import Testing

@Suite struct ListingTests {
    /// A list of a thousand nodes is many megabytes, and single nodes are read often.
    @Test func singleNodeIsReadWithoutListing() async throws {
        let missing = MockResponse.status(404, "NotFound", #"nodes \"m\" not found"#, details: #"{"name":"m","kind":"nodes"}"#)
        try await withMockServer([("GET /api/v1/nodes/n", [.json(Recorded.node)]), ("GET /api/v1/nodes/m", [missing])]) { client, _ in
            let access: any ClusterAccess = client
            let (there, none) = (try await access.node("n"), try await access.node("m"))
            #expect(there?.podCIDR != nil && none == nil)
        }
    }

    @Test func nodeChangesStartWithAListAndContinueWithAWatch() async throws {
        func node(_ name: String, _ version: Int, cordoned: Bool = false) -> String {
            #"{"metadata":{"name":"\#(name)","resourceVersion":"\#(version)"},"spec":{"unschedulable":\#(cordoned)}}"#
        }
        let events = [("MODIFIED", node("a", 8)), ("DELETED", node("b", 9)), ("MODIFIED", node("a", 11, cordoned: true))]
        let expired = #"{"type":"ERROR","object":{"kind":"Status","metadata":{},"reason":"Expired","code":410}}"#
        func watch(_ version: Int) -> String { "GET /api/v1/nodes?watch=true&resourceVersion=\(version)&timeoutSeconds=1" }
        func list(_ names: [String]) -> MockResponse {
            .json(#"{"metadata":{"resourceVersion":"7"},"items":[\#(names.map { node($0, 3) }.joined(separator: ","))]}"#)
        }
        let many: [String] = ["a", "b"] + (3...100).map { "n\($0)" }
        try await withMockServer([
            ("GET /api/v1/nodes?limit=500", [list(["a", "b"]), list(many)]),
            (watch(7), [.json(events.map { #"{"type":"\#($0)","object":\#($1)}"# + "\n" }.joined())]),
            (watch(11), [.json("")]), (watch(1), [.json(expired + "\n")]), (watch(2), [.status(410, "Expired", "too old")]),
        ]) { client, _ in
            // Without a version, the caller lists a small cluster again instead of waiting a second for a watch.
            let few = try await client.nodeChanges(since: nil)
            #expect(few?.version == nil && few?.changed.map(\.name) == ["a", "b"])
            let all = try await client.nodeChanges(since: nil)
            #expect(all?.version == "7" && all?.changed.map(\.name) == many)
            let changes = try await client.nodeChanges(since: "7")
            #expect(changes?.version == "11" && changes?.changed.map(\.unschedulable) == [true] && changes?.deleted == ["b"])
            let none = try await client.nodeChanges(since: "11")
            #expect(none == NodeChanges(version: "11", changed: []))
            for version in ["1", "2"] {
                let changes = try await client.nodeChanges(since: version)
                #expect(changes == nil)
            }
        }
    }

    @Test func readsAllPages() async throws {
        try await withMockServer([
            ("GET /api/v1/nodes?limit=500", [.json(Recorded.list([Recorded.node], next: "eyJ2IjoiYSt/In0="))]),
            (
                "GET /api/v1/nodes?limit=500&continue=eyJ2IjoiYSt%2FIn0%3D",
                [.json(Recorded.list([Recorded.bareNode("b")], next: "third"))]
            ),
            ("GET /api/v1/nodes?limit=500&continue=third", [.json(Recorded.list([Recorded.bareNode("c")]))]),
        ]) { client, server in
            let nodes = try await client.nodes()
            #expect(nodes.map(\.name) == ["demo-control-plane-local-a-1", "b", "c"])
            #expect(server.accepted == 1)
        }
    }

    /// The API writes a custom resource's items before the list's metadata.
    @Test(arguments: [true, false]) func pagesKeepTheirOrder(areItemsFirst: Bool) async throws {
        let sizes = [500, 1, 300, 0, 2]
        let plans = sizes.enumerated().map { number, size -> (String, [MockResponse]) in
            let item = #"{"metadata":{"continue":"decoy"},"items":\#(number)}"#
            let items = #""items":[\#(Array(repeating: item, count: size).joined(separator: ","))]"#
            let metadata = #""metadata":{"continue":"\#(number == sizes.count - 1 ? "" : "page\(number + 1)")"}"#
            let query = number == 0 ? "" : "&continue=page\(number)"
            return (
                "GET /apis/example.com/v1/fleet?limit=500\(query)",
                [.json(areItemsFirst ? "{\(items),\(metadata)}" : "{\(metadata),\(items)}")]
            )
        }
        let expected: [Int] = sizes.enumerated().flatMap { Array(repeating: $0.offset, count: $0.element) }
        try await withMockServer(plans) { client, _ in
            let numbers = try await client.get(path: "/apis/example.com/v1/fleet")?["items"]?.elements.compactMap { $0["items"]?.number }
            #expect(numbers == expected)
        }
    }

    @Test func damagedPageFailsTheList() async throws {
        try await withMockServer([
            ("GET /api/v1/nodes?limit=500", [.json(#"{"metadata":{"continue":"more"},"items":[{"metadata":"#)]),
            ("GET /api/v1/nodes?limit=500&continue=more", [.json(Recorded.list([Recorded.bareNode("a")]))]),
        ]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            #expect(error?.cause.contains("not valid JSON") == true)
        }
    }

    @Test func listRestartsWhenContinueTokenExpires() async throws {
        try await withMockServer([
            (
                "GET /api/v1/nodes?limit=500",
                [
                    .json(Recorded.list([Recorded.bareNode("gone")], next: "old")),
                    .json(Recorded.list([Recorded.bareNode("a")], next: "new")),
                ]
            ),
            (
                "GET /api/v1/nodes?limit=500&continue=old",
                [.status(410, "Expired", "The provided continue parameter is too old to display a consistent list result.")]
            ),
            ("GET /api/v1/nodes?limit=500&continue=new", [.json(Recorded.list([Recorded.bareNode("b")]))]),
        ]) { client, _ in
            let nodes = try await client.nodes()
            #expect(nodes.map(\.name) == ["a", "b"])
        }
    }

    @Test(arguments: ["/api/v1/services?", "/apis/batch/v1/namespaces/shop/jobs?", "/api/v1/namespaces?labelSelector=a&"])
    func listAtAnyPathIsPaged(prefix: String) async throws {
        try await withMockServer([
            ("GET \(prefix)limit=500", [.json(Recorded.list([#"{"n":1}"#], next: "more"))]),
            ("GET \(prefix)limit=500&continue=more", [.json(Recorded.list([#"{"n":2}"#]))]),
        ]) { client, _ in
            let list = try await client.get(path: String(prefix.dropLast()))
            #expect(list?["items"] == [["n": 1], ["n": 2]])
        }
    }

    @Test func repeatedContinueTokenIsRejected() async throws {
        try await withMockServer([
            ("GET /api/v1/nodes?limit=500", [.json(Recorded.list([Recorded.bareNode("a")], next: "x"))]),
            ("GET /api/v1/nodes?limit=500&continue=x", [.json(Recorded.list([Recorded.bareNode("a")], next: "x"))]),
        ]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.nodes() }
            #expect(error?.cause.contains("repeats its continue token") == true)
        }
    }

    @Test func emptyList() async throws {
        try await withMockServer([("GET /api/v1/nodes?limit=500", [.json(#"{"kind":"NodeList","metadata":{},"items":null}"#)])]) {
            client, _ in
            let nodes = try await client.nodes()
            #expect(nodes.isEmpty)
        }
    }

    @Test func listsNamesByLabel() async throws {
        let maps = Recorded.list(
            [
                #"{"metadata":{"name":"one","namespace":"shop"}}"#,
                #"{"metadata":{"name":"going","namespace":"shop","deletionTimestamp":"2026-12-01T00:00:00Z"}}"#,
            ], kind: "PartialObjectMetadataList")
        try await withMockServer([
            ("GET /api/v1/configmaps?labelSelector=owner&limit=500", [.json(maps)]),
            ("GET /apis/example.com/v1", [.text("404 page not found\n", status: 404)]),
        ]) { client, _ in
            let maps = try await client.names(of: ObjectKind(apiVersion: "v1", kind: "ConfigMap"), label: "owner")
            let boats = try await client.names(of: ObjectKind(apiVersion: "example.com/v1", kind: "Boat"), label: "owner")
            #expect(maps == ["shop/one"] && boats == nil)
        }
    }

    @Test func customKindsAreDiscoveredAndRemovedVersionIsNil() async throws {
        let boats = Recorded.list([#"{"metadata":{"name":"one"}}"#], kind: "PartialObjectMetadataList")
        try await withMockServer([
            ("GET /apis/example.com/v1", [.json(#"{"resources":[{"name":"fleet","namespaced":false,"kind":"Boat"}]}"#)]),
            ("GET /apis/example.com/v1/fleet?labelSelector=owner&limit=500", [.json(boats)]),
            ("GET /apis/policy/v1beta1/poddisruptionbudgets?labelSelector=owner&limit=500", [.text("404 page not found\n", status: 404)]),
        ]) { client, _ in
            let boats = try await client.names(of: ObjectKind(apiVersion: "example.com/v1", kind: "Boat"), label: "owner")
            let budgets = try await client.names(of: ObjectKind(apiVersion: "policy/v1beta1", kind: "PodDisruptionBudget"), label: "owner")
            #expect(boats == ["one"] && budgets == nil)
        }
    }

    @Test func volumeAffinityResolvesToNodes() async throws {
        func volume(_ claim: String, _ expressions: [String]) -> String {
            let terms = expressions.map { #"{"matchExpressions":[\#($0)]}"# }.joined(separator: ",")
            let affinity = expressions.isEmpty ? "" : #","nodeAffinity":{"required":{"nodeSelectorTerms":[\#(terms)]}}"#
            return #"{"metadata":{"name":"pv-\#(claim)"},"spec":{"claimRef":{"namespace":"shop","name":"\#(claim)"}\#(affinity)}}"#
        }
        let inZoneA = #"{"key":"zone","operator":"In","values":["a"]}"#
        let onB = #"{"key":"kubernetes.io/hostname","operator":"In","values":["b"]}"#
        let volumes = Recorded.list(
            [
                volume("free", []), volume("zonal", [inZoneA]), volume("local", [onB]), volume("either", [inZoneA, onB]),
                volume("both", [inZoneA + "," + onB]), volume("other", [#"{"key":"zone","operator":"NotIn","values":["a"]}"#]),
            ], kind: "PersistentVolumeList")
        let nodes = [("a1", "a"), ("a2", "a"), ("b", "b")].map { name, zone in
            NodeObservation(name: name, labels: ["zone": zone, "kubernetes.io/hostname": name])
        }
        try await withMockServer([("GET /api/v1/persistentvolumes?limit=500", [.json(volumes)])]) { client, _ in
            let found = try await client.boundVolumes(among: nodes)
            #expect(
                found.map { "\($0.claim): \($0.nodes.joined(separator: " ")) \($0.isOfMachine)" } == [
                    "zonal: a1 a2 false", "local: b true", "either: a1 a2 b true", "both:  true", "other: b false",
                ])
        }
    }

    @Test func onlyALongListOfVolumesIsWatched() async throws {
        func volume(_ name: String, _ version: Int = 1) -> String {
            let term = #"{"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"In","values":["n"]}]}"#
            return #"{"metadata":{"name":"\#(name)","resourceVersion":"\#(version)"},"#
                + #""spec":{"claimRef":{"name":"\#(name)"},"nodeAffinity":{"required":{"nodeSelectorTerms":[\#(term)]}}}}"#
        }
        func list(_ names: [String], next: String = "") -> MockResponse {
            let items = names.map { volume($0) }.joined(separator: ",")
            return .json(#"{"metadata":{"resourceVersion":"7","continue":"\#(next)"},"items":[\#(items)]}"#)
        }
        func watch(_ version: Int) -> String { "GET /api/v1/persistentvolumes?watch=true&resourceVersion=\(version)&timeoutSeconds=1" }
        let page: [String] = (100..<600).map { "v\($0)" }
        let events = #"{"type":"ADDED","object":\#(volume("new", 8))}\#n{"type":"DELETED","object":\#(volume("z", 9))}\#n"#
        try await withMockServer([
            ("GET /api/v1/persistentvolumes?limit=500", [list(page), list(page, next: "more"), list(["a"]), list(["b"])]),
            ("GET /api/v1/persistentvolumes?limit=500&continue=more", [list(["z"])]),
            (watch(7), [.json(events)]), (watch(9), [.json(""), .status(410, "Expired", "too old")]),
        ]) { client, _ in
            for expected in [page, page + ["z"], ["new"] + page, ["new"] + page, ["a"], ["b"]] {
                let claims = try await client.boundVolumes(among: [NodeObservation(name: "n")]).map(\.claim)
                #expect(claims == expected)
            }
        }
    }

    @Test func listsPodsInAllOrOneNamespace() async throws {
        let pods = Recorded.list([Recorded.runningPod, Recorded.pendingPod], kind: "PodList")
        try await withMockServer([
            ("GET /api/v1/pods?limit=500", [.json(pods)]),
            ("GET /api/v1/namespaces/shop/pods?limit=500", [.json(Recorded.list([Recorded.runningPod], kind: "PodList", next: "p"))]),
            ("GET /api/v1/namespaces/shop/pods?limit=500&continue=p", [.json(Recorded.list([Recorded.pendingPod], kind: "PodList"))]),
        ]) { client, _ in
            let everywhere = try await client.pods(namespace: nil)
            #expect(everywhere.map(\.isReady) == [true, false])
            let shop = try await client.pods(namespace: "shop")
            #expect(shop.map(\.phase) == ["Running", "Pending"])
        }
    }

    @Test func eventsOldestFirst() async throws {
        let target = "GET /api/v1/events?fieldSelector=involvedObject.kind%3DNode%2CinvolvedObject.name%3Dn&limit=500"
        try await withMockServer([(target, [.json(Recorded.events)])]) { client, _ in
            let events = try await client.events(kind: "Node", name: "n")
            #expect(
                events == [
                    "Normal Starting: Starting kubelet.",
                    "Normal Registered: from the new API",
                    "Warning NodeNotReady: Node n status is now: NodeNotReady",
                ])
        }
    }

    @Test func eventsAreLimitedToNewest() async throws {
        let target = "GET /api/v1/events?fieldSelector=involvedObject.kind%3DPod%2CinvolvedObject.name%3Dp&limit=500"
        let items = (10...59).reversed().map {
            #"{"metadata":{"name":"e\#($0)"},"lastTimestamp":"2024-05-02T10:00:\#($0)Z","type":"Normal","reason":"R","message":"\#($0)"}"#
        }
        try await withMockServer([(target, [.json(Recorded.list(items, kind: "EventList"))])]) { client, _ in
            let events = try await client.events(kind: "Pod", name: "p")
            #expect(events.count == 20)
            #expect(events.first == "Normal R: 40")
            #expect(events.last == "Normal R: 59")
        }
    }
}
