import Foundation
import TestSupport

/// Helpers for a cluster with an on-demand pool, and a spot pool for which AWS is short of capacity.
extension AWSCluster {
    /// The spot machine, in the only zone that has capacity.
    private static let spare = "\(AWSClusterTests.name)-spare-1b-2"

    func createShortOfCapacity() async throws {
        try await sellOut("t3a.medium t3.large@us-east-1a")
        try await create(
            """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: aws, aws: {issuerStore: "s3://tokens"}}
              access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
              controlPlane: {zones: [us-east-1a], count: 1}
              pools:
                - {name: steady, zones: [us-east-1a], count: 1}
                - name: spare
                  zones: [us-east-1a, us-east-1b]
                  count: 1
                  spot: true
                  instanceType: t3a.medium
                  otherInstanceTypes: [t3.large]
              assets: {source: "\(harness.mirror)"}

            """)
        let type = try await spareNode(#"{.metadata.labels.node\.kubernetes\.io/instance-type}"#)
        try check(type == "t3.large", "\(Self.spare) is a \(type)")
    }

    /// Checks the drain with kubelet's credentials against a real API server. The mock points the unit at a local port (`image.py`).
    func expectNoticeMovesPods() async throws {
        let machines = try await store.machines(Self.name)
        let steady = try unwrap(machines.first { $0.name.contains("-steady-") && $0.status == "running" }, "steady has no machine").name
        try await store.kubectl(Self.name, "cordon", steady)
        try await store.kubectl(Self.name, "apply", "-f", "-", input: Self.spotWorkload)
        try await store.kubectl(Self.name, "rollout", "status", "deployment/moves", "--timeout=500s")
        try await store.kubectl(Self.name, "rollout", "status", "daemonset/stays", "--timeout=500s")
        try await store.kubectl(Self.name, "uncordon", steady)
        let before = try await pods("moves", ".spec.nodeName")
        try check(before == Self.spare, "the pod is on \(before)")
        let daemons = try await pods("stays", ".metadata.uid")

        try await store.on(
            Self.spare, of: Self.name, "cat >/run/notice.py && systemd-run --quiet python3 /run/notice.py", input: Array(Self.notice.utf8))
        _ = try await until("the pod has moved") { () async throws -> Bool? in
            let now = try await pods("moves", ".spec.nodeName")
            return now == steady ? true : nil
        }
        let left = try await pods("stays", ".metadata.uid")
        try check(left == daemons, "a pod of a DaemonSet was evicted")
        // Otherwise the machine would cordon itself again, hiding an update that uncordoned it. The update would start a stopped unit.
        try await store.on(Self.spare, of: Self.name, "systemctl kill --signal STOP slipway-spot-notice")
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        let marks = try await spareNode(
            #"{.spec.unschedulable} {.metadata.labels.node\.kubernetes\.io/exclude-from-external-load-balancers}"#)
        try check(marks == "true spot-notice", "after an update the node has '\(marks)'")
    }

    /// Changes the on-demand pool to spot while AWS has no spot capacity at all, and rolls it again once there is some.
    func expectFallbackAndReturnToSpot() async throws {
        func expectMarkets(_ wanted: String) async throws {
            let found = try await python(
                """
                filters = [{"Name": "tag:slipway.dev/pool", "Values": ["steady"]}, {"Name": "instance-state-name", "Values": ["running"]}]
                found = ec2.describe_instances(Filters=filters)["Reservations"]
                print(*(i.get("InstanceLifecycle") or "on-demand" for r in found for i in r["Instances"]), end="")
                """)
            try check(found == wanted, "the pool's instances are '\(found)', not '\(wanted)'")
        }
        try await sellOut("spot")
        try await store.slipway("set", "cluster", Self.name, "pools.steady.spot=true", "pools.steady.onDemandFallback=true").expect(0)
        let roll = ["rolling-update", "cluster", Self.name, "--pool", "steady", "--yes"]
        try await store.run(harness.binary, roll).expect(0).expectErrors(contain: "uses on-demand machines")
        try await expectMarkets("on-demand")
        try await sellOut("")
        try await store.run(harness.binary, roll).expect(0)
        try await expectMarkets("spot")
    }

    private func sellOut(_ value: String) async throws {
        try await python(
            """
            home = next(v["VpcId"] for v in ec2.describe_vpcs()["Vpcs"] if v["IsDefault"])
            ec2.create_tags(Resources=[home], Tags=[{"Key": "double/sold-out", "Value": "\(value)"}])
            """)
    }

    private func spareNode(_ fields: String) async throws -> String {
        try await store.kubectl(Self.name, "get", "node", Self.spare, "-o", "jsonpath=\(fields)")
    }

    private func pods(_ app: String, _ field: String) async throws -> String {
        try await store.kubectl(Self.name, "get", "pods", "-l", "app=\(app)", "-o", "jsonpath={.items[*]\(field)}")
    }

    private static var spotWorkload: String {
        [("Deployment", "moves"), ("DaemonSet", "stays")].map { (kind: String, name: String) -> String in
            """
            apiVersion: apps/v1
            kind: \(kind)
            metadata: {name: \(name)}
            spec:
              selector: {matchLabels: {app: \(name)}}
              template:
                metadata: {labels: {app: \(name)}}
                spec:
                  terminationGracePeriodSeconds: 1
                  containers: [{name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never}]

            """
        }.joined(separator: "---\n")
    }

    /// A metadata service that reports a spot interruption.
    private static let notice = """
        import http.server
        class Handler(http.server.BaseHTTPRequestHandler):
            def say(self, status, text):
                self.send_response(status)
                self.end_headers()
                self.wfile.write(text.encode())
            def do_PUT(self): self.say(200, "token")
            def do_GET(self):
                if self.headers["X-aws-ec2-metadata-token"] != "token": return self.say(401, "")
                self.say(200 if self.path == "/latest/meta-data/spot/instance-action" else 404, '{"action": "terminate"}')
        http.server.HTTPServer(("127.0.0.1", 8169), Handler).serve_forever()

        """
}
