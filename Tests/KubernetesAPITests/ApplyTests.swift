import ClusterModel
import Foundation
import KubernetesAPI
import Testing

@Suite struct ApplyTests {
    private static let core = "GET /api/v1"
    private static let done = MockResponse.json("{}")

    private func target(_ path: String) -> String { "PATCH \(path)?fieldManager=slipway&force=true" }

    private func configMap(_ name: String, namespace: String? = "kube-system") -> JSONValue {
        var metadata: [String: JSONValue] = ["name": .string(name)]
        metadata["namespace"] = namespace.map { .string($0) }
        return ["apiVersion": "v1", "kind": "ConfigMap", "metadata": .object(metadata), "data": ["a": "1"]]
    }

    @Test func applyCachesDiscovery() async throws {
        let role: JSONValue = [
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": ["name": "slipway:admin"],
        ]
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]),
            ("GET /apis/rbac.authorization.k8s.io/v1", [.json(Recorded.rbacResources)]),
            (target("/api/v1/namespaces/kube-system/configmaps/one"), [Self.done, .json("{}", status: 201)]),
            (target("/api/v1/namespaces/default/configmaps/two"), [Self.done]),
            (target("/api/v1/namespaces/shop"), [Self.done]),
            (target("/api/v1/namespaces/shop/pods/web"), [Self.done]),
            (target("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/slipway%3Aadmin"), [Self.done]),
        ]) { client, server in
            try await client.apply(configMap("one"))
            try await client.apply(configMap("one"))
            try await client.apply(configMap("two", namespace: nil))
            try await client.apply(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "shop"]])
            try await client.apply(["apiVersion": "v1", "kind": "Pod", "metadata": ["name": "web", "namespace": "shop"]])
            try await client.apply(role)
            let patches = server.script.received.filter { $0.method == "PATCH" }
            #expect(patches.allSatisfy { $0.contentType == "application/apply-patch+yaml" })
            #expect(
                patches.first?.body
                    == #"{"apiVersion":"v1","data":{"a":"1"},"kind":"ConfigMap","metadata":{"name":"one","namespace":"kube-system"}}"#)
            #expect(server.script.received.filter { $0.method == "GET" }.count == 2)
        }
    }

    @Test func objectIsReadAndDeleted() async throws {
        let place = "/api/v1/namespaces/kube-system/configmaps/one"
        let absent = #"{"kind":"Status","status":"Failure","reason":"NotFound","code":404}"#
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]), ("GET \(place)", [.json(#"{"data":{"a":"1"}}"#), .json(absent, status: 404)]),
            ("DELETE \(place)", [Self.done, .json(absent, status: 404)]),
            ("GET /apis/example.com/v1", Array(repeating: .text("404 page not found\n", status: 404), count: 2)),
        ]) { client, server in
            #expect(try await client.get(configMap("one"))?["data"]?["a"]?.text == "1")
            #expect(try await client.get(configMap("one")) == nil)
            // The second delete finds nothing, which counts as success.
            for _ in 1...2 { try await client.delete(configMap("one")) }
            #expect(server.script.received.last { $0.method == "DELETE" }?.body.contains(#""propagationPolicy":"Background""#) == true)
            // An object can't exist if the API no longer serves its kind.
            let boat: JSONValue = ["apiVersion": "example.com/v1", "kind": "Boat", "metadata": ["name": "b"]]
            #expect(try await client.get(boat) == nil)
            try await client.delete(boat)
        }
    }

    @Test func dryRunReportsConflictsAndRejections() async throws {
        let place = "/api/v1/namespaces/kube-system/configmaps/one?fieldManager=slipway&dryRun=All"
        let taken = MockResponse.status(
            409, "Conflict", "Apply failed with 2 conflicts",
            details: #"""
                {"causes":[{"reason":"FieldManagerConflict","message":"conflict with \"kubectl-edit\" using v1","field":".data.a"},
                {"reason":"FieldManagerConflict","message":"conflict with \"helm\" with subresource \"x\" using v1","field":".data.b"}]}
                """#)
        // The server includes Go's dump of the rejected object.
        let value = "Invalid value: core.PodTemplateSpec{ObjectMeta:" + String(repeating: "x", count: 300) + "}: field is immutable"
        let fixed = MockResponse.status(
            422, "Invalid", "is invalid", details: #"{"causes":[{"message":"\#(value)","field":"spec.template"}]}"#)
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]), ("PATCH \(place)", [Self.done, taken, taken, fixed]),
            ("PATCH \(place)&force=true", [Self.done, fixed]),
        ]) { client, _ in
            let object = configMap("one")
            let overwritten = [".data.a (kubectl-edit)", ".data.b (helm)"]
            let refusal = "spec.template: field is immutable"
            for expected in [
                ApplyForecast(), ApplyForecast(overwritten: overwritten),
                ApplyForecast(overwritten: overwritten, refusal: refusal, needsRecreation: true),
                ApplyForecast(refusal: refusal, needsRecreation: true),
            ] {
                let forecast = try await client.forecast(applying: object)
                #expect(forecast == expected)
            }
        }
    }

    /// The API reports this as a 500, but a retry would fail in the same way.
    @Test func unknownFieldFailsWithoutRetry() async throws {
        let cause = "failed to create typed patch object (/web; apps/v1, Kind=Deployment): .spec.replcas: field not declared in schema"
        let place = "PATCH /api/v1/namespaces/kube-system/configmaps/one?fieldManager=slipway"
        let answer = MockResponse.status(500, "", cause)
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]), ("\(place)&force=true", [answer]), ("\(place)&dryRun=All", [answer]),
        ]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.apply(configMap("one")) }
            #expect(error?.retry == .permanent && error?.cause.hasSuffix(cause) == true && error?.hint == nil)
            let forecast = try await client.forecast(applying: configMap("one"))
            #expect(forecast == ApplyForecast(refusal: cause))
        }
    }

    /// While `kubectl apply` co-owns a field, omitting the field doesn't remove it.
    @Test func applyTakesOverFieldsFromKubectl() async throws {
        func entry(_ manager: String, _ operation: String, _ fields: String) -> String {
            #"{"manager":"\#(manager)","operation":"\#(operation)","apiVersion":"v1","fieldsV1":\#(fields)}"#
        }
        func answer(version: Int) -> MockResponse {
            let entries = [
                entry("slipway", "Apply", #"{"f:data":{"f:a":{}}}"#), entry("kube-controller-manager", "Update", #"{"f:x":{}}"#),
                entry("kubectl-client-side-apply", "Update", #"{"f:data":{".":{},"f:a":{"f:c":{}},"f:b":{}}}"#),
            ]
            return .json(#"{"metadata":{"resourceVersion":"\#(version)","managedFields":[\#(entries.joined(separator: ","))]}}"#)
        }
        let place = "/api/v1/namespaces/kube-system/configmaps/one"
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]), (target(place), [answer(version: 7), Self.done]),
            ("PATCH \(place)?fieldManager=slipway", [.status(409, "Conflict", "the object has been modified"), Self.done]),
            ("GET \(place)", [answer(version: 8)]),
        ]) { client, server in
            try await client.apply(configMap("one"))
            let patches = server.script.received.filter { $0.contentType == "application/json-patch+json" }.map(\.body)
            let ours = entry("slipway", "Apply", #"{"f:data":{".":{},"f:a":{".":{},"f:c":{}},"f:b":{}}}"#)
            let value = try JSONDecoder().decode(JSONValue.self, from: Data((patches.last ?? "").utf8))
            let expected = try JSONDecoder().decode(JSONValue.self, from: Data(ours.utf8))
            #expect(value.elements.first?["value"]?.elements.first == expected, "\(patches)")
            #expect(value.elements.first?["value"]?.elements.count == 2 && value.elements.last?["value"] == "8")
        }
    }

    /// The next apply removes fields that users added with `kubectl apply`, so the plan must list them.
    @Test func dryRunListsKubectlFieldsToBeRemoved() async throws {
        let applied =
            #"{"metadata":{"name":"one","uid":"u","annotations":{}},"data":{"a":"1","extra":"2"},"list":[{"name":"x"},{"name":"y"}],"status":{"b":1}}"#
        let there: JSONValue = [
            "metadata": [
                "annotations": ["kubectl.kubernetes.io/last-applied-configuration": .string(applied)],
                "managedFields": [["manager": "kubectl-client-side-apply", "operation": "Update", "apiVersion": "v1", "fieldsV1": [:]]],
            ]
        ]
        let answer = MockResponse.json(String(decoding: try JSONEncoder().encode(there), as: UTF8.self))
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]),
            ("PATCH /api/v1/namespaces/kube-system/configmaps/one?fieldManager=slipway&dryRun=All", [answer]),
        ]) { client, _ in
            var object = configMap("one").members
            object["list"] = [["name": "x"]]
            let forecast = try await client.forecast(applying: .object(object))
            #expect(
                forecast.overwritten == [".data.extra (kubectl-client-side-apply)", ".list[y] (kubectl-client-side-apply)"])
        }
    }

    @Test func concurrentAppliesShareOneDiscovery() async throws {
        let names = (1...6).map { "map-\($0)" }
        try await withMockServer(
            [(Self.core, [.json(Recorded.coreResources)])]
                + names.map { (target("/api/v1/namespaces/kube-system/configmaps/\($0)"), [Self.done]) }
        ) { client, _ in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for name in names { group.addTask { try await client.apply(configMap(name)) } }
                try await group.waitForAll()
            }
        }
    }

    @Test func kindsAddedLaterAreDiscovered() async throws {
        let resources = { (kinds: String) in #"{"kind":"APIResourceList","groupVersion":"example.com/v1","resources":[\#(kinds)]}"# }
        let boat: JSONValue = ["apiVersion": "example.com/v1", "kind": "Boat", "metadata": ["name": "b"]]
        try await withMockServer([
            (
                "GET /apis/example.com/v1",
                [
                    .text("404 page not found\n", status: 404), .json(resources("")),
                    .json(resources(#"{"name":"boats","singularName":"boat","namespaced":false,"kind":"Boat","verbs":["patch"]}"#)),
                ]
            ), (target("/apis/example.com/v1/boats/b"), [Self.done]),
        ]) { client, _ in
            for _ in 1...2 {
                let error = await #expect(throws: SlipwayError.self) { try await client.apply(boat) }
                #expect(error?.cause.hasSuffix("does not serve example.com/v1 Boat") == true)
                #expect(error?.retry == .permanent)
            }
            try await client.apply(boat)
        }
    }

    @Test func failedDiscoveryIsNotCached() async throws {
        let trouble = MockResponse.text("no", status: 503)
        try await withMockServer([
            (Self.core, [trouble, trouble, trouble, .json(Recorded.coreResources)]),
            (target("/api/v1/namespaces/kube-system/configmaps/one"), [Self.done]),
        ]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.apply(configMap("one")) }
            #expect(error?.doing == "applying ConfigMap kube-system/one")
            #expect(error?.retry == .transient)
            try await client.apply(configMap("one"))
        }
    }

    /// Old servers quote what they could not decode.
    @Test func messagesAboutSecretsAreWithheld() async throws {
        let message = "illegal base64 data, error found in #10 byte of ...|hunter2|..."
        try await withMockServer([
            (Self.core, [.json(Recorded.coreResources)]),
            (target("/api/v1/namespaces/default/secrets/s"), [.status(400, "BadRequest", message)]),
            (target("/api/v1/namespaces/kube-system/configmaps/one"), [.status(400, "BadRequest", message)]),
        ]) { client, _ in
            let secret: JSONValue = ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": "s"], "data": ["p": "hunter2"]]
            let error = await #expect(throws: SlipwayError.self) { try await client.apply(secret) }
            #expect(error?.cause.contains("400 (BadRequest)") == true)
            #expect(error.map { "\($0)" }?.contains("hunter2") == false)
            let open = await #expect(throws: SlipwayError.self) { try await client.apply(configMap("one")) }
            #expect(open?.cause.contains("error found in") == true)
        }
    }

    @Test(
        arguments: [
            [:], ["apiVersion": "v1", "kind": "Pod"], ["apiVersion": "a/b/c", "kind": "Pod", "metadata": ["name": "x"]],
            ["apiVersion": "", "kind": "Pod", "metadata": ["name": "x"]],
        ] as [JSONValue])
    func objectWithoutIdentityIsRejected(object: JSONValue) async throws {
        try await withMockServer { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.apply(object) }
            #expect(error?.code == .bug)
        }
    }
}
