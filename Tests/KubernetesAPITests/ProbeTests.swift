import ClusterModel
import KubernetesAPI
import Testing

@Suite struct ProbeTests {
    @Test func podProbeIsDryRunAndNotRetried() async throws {
        let refusal = MockResponse.status(500, "InternalError", "failed calling webhook")
        try await withMockServer([("POST /api/v1/namespaces/shop/pods?dryRun=All", [refusal, .json("{}", status: 201)])]) { client, _ in
            let request = APIProbeRequest.createPod(["metadata": ["namespace": "shop"]])
            let answers = [try await client.probe(request), try await client.probe(request)]
            #expect(answers == ["failed calling webhook", nil])
        }
    }

    @Test func kubeletIsProbedThroughAPIProxy() async throws {
        let answers = [MockResponse.json("ok"), .status(503, "ServiceUnavailable", "connection refused")]
        try await withMockServer([("GET /api/v1/nodes/a/proxy/healthz", answers)]) { client, _ in
            let answers = [try await client.probe(.kubelet(node: "a")), try await client.probe(.kubelet(node: "a"))]
            #expect(answers == [nil, "connection refused"])
        }
    }

    @Test func unhealthyKubeletIsDescribedByItsFailingCheck() async throws {
        let report = MockResponse.text("[+]ping ok\n[-]syncloop failed: reason withheld\nhealthz check failed\n", status: 500)
        try await withMockServer([("GET /api/v1/nodes/a/proxy/healthz", [report])]) { client, _ in
            let answer = try await client.probe(.kubelet(node: "a"))
            #expect(answer == "syncloop failed")
        }
    }

    @Test func serviceIsReachedIfItsServerSaysAnything() async throws {
        let answers = [
            MockResponse.json("404 page not found", status: 404),
            .status(503, "ServiceUnavailable", "remote error: tls: certificate required"),
            .status(503, "ServiceUnavailable", "no endpoints available"), .status(500, "InternalError", #"failed calling webhook \"b\""#),
        ]
        try await withMockServer([("GET /api/v1/namespaces/a/services/https:b:443/proxy/", answers)]) { client, _ in
            var failures: [String?] = []
            for _ in answers { failures.append(try await client.probe(.service(namespace: "a", name: "b", port: 443))) }
            #expect(failures == [nil, nil, "no endpoints available", #"failed calling webhook "b""#])
        }
    }

    @Test func refusedWriteOfASecretStillNamesTheWebhook() async throws {
        let refusal = MockResponse.status(500, "InternalError", #"failed calling webhook \"policy.example.com\": EOF"#)
        try await withMockServer([("PATCH /api/v1/namespaces/a/secrets/b", [refusal, refusal, refusal])]) { client, _ in
            let error = await #expect(throws: SlipwayError.self) { try await client.rewrite(path: "/api/v1/namespaces/a/secrets/b") }
            #expect(error?.hint?.text.contains("policy.example.com") == true)
        }
    }

    @Test func accessReviewReportsADenial() async throws {
        let answers = [true, false].map { MockResponse.json(#"{"status":{"allowed":\#($0)}}"#, status: 201) }
        try await withMockServer([("POST /apis/authorization.k8s.io/v1/subjectaccessreviews", answers)]) { client, _ in
            let request = APIProbeRequest.authorize(user: "ana", verb: "watch", resource: "pods")
            let answers = [try await client.probe(request), try await client.probe(request)]
            #expect(answers == [nil, "ana may not watch pods"])
        }
    }

    @Test func onlyLongRunningPodsAreCritical() async throws {
        let pods = """
            {"metadata":{},"items":[
              {"metadata":{"name":"agent"},"spec":{"priorityClassName":"system-node-critical","affinity":{"nodeAffinity":{
                "requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchFields":[{"values":["a"]}]}]}}}},
               "status":{"conditions":[{"type":"PodScheduled","status":"False","message":"Insufficient memory"}]}},
              {"metadata":{"name":"helper"},"spec":{"priorityClassName":"system-node-critical","restartPolicy":"Never"}}]}
            """
        try await withMockServer([("GET /api/v1/pods?limit=500", [.json(pods)])]) { client, _ in
            let details = try await client.pods(namespace: nil).map(\.details)
            #expect(details == [.init(isCritical: true, targetNode: "a", unschedulable: "Insufficient memory"), nil])
        }
    }
}
