import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

/// Tests the service that drains a spot instance when AWS reclaims it.
@Suite struct SpotNoticeTests {
    private static let script = "\(NodePaths.scripts)/slipway-spot-notice"
    private static let unit = "\(NodePaths.units)/slipway-spot-notice.service"

    private func content(isSpot: Bool) throws -> NodeContent {
        var input = try Fixture.input(.worker)
        input.isSpot = isSpot
        return try NodeContent.render(input)
    }

    @Test func addingServiceRestartsNothingElse() throws {
        let plain = try content(isSpot: false)
        let spot = try content(isSpot: true)
        let added: [String] = spot.files.filter { plain.file(at: $0.path) != $0 }.map(\.path)
        #expect(Set(added) == [Self.script, Self.unit, "\(NodePaths.units)/kubelet.service.d/slipway-spot-notice.conf"])
        let effects = spot.effects(ofChanged: added)
        #expect(effects.reloadsUnits && effects.starts == ["slipway-spot-notice.service"] && effects.restart.isEmpty)
        #expect(spot.effects(ofChanged: plain.files.map(\.path)).starts.isEmpty)
        #expect(spot.text(at: Self.unit).contains("https://100.96.8.2:6443") && spot.text(at: Self.unit).contains("demo-nodes-a-1"))
    }

    @Test(.enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
    func interruptionNoticeCordonsNodeAndEvictsPods() async throws {
        let folder = try TemporaryFolder()
        defer { folder.remove() }
        try folder.write(try content(isSpot: true).text(at: Self.script), to: "script")
        // Each iteration of the script decrements the counter in `left`. The script exits when the counter runs out.
        try folder.write("#!/bin/sh\nleft=$(($(cat left) - 1)); echo $left >left; [ $left -gt 0 ]\n", to: "bin/sleep", mode: 0o755)
        try folder.write("6\n", to: "left")
        let python = try #require(S3Server.python)
        let result = try await Shell.run("cd \"$1\" && exec \"$2\" -c \"$3\"", arguments: [folder.path, python, Self.server])
        let turns: [String] = result.output.split(separator: "\n").map { String($0) }
        let cordon =
            "cordon \(DesiredNode.excludeFromLoadBalancersLabel)=\(DesiredNode.spotNoticeValue) without \(DesiredNode.cordonAnnotation)"
        let expected: [String] = [
            "no token", "no notice", "api is down, notice",
            "\(cordon), evict bare/alone, evict shop/web, list, refuse shop/guarded", "\(cordon), evict shop/guarded, list",
            "\(cordon), list",
        ]
        #expect(turns == expected, "\(result.errors)")
        #expect(result.errors.contains("shop/guarded: its disruption budget refuses for now"))
    }

    /// Mocks the metadata service and the API on a loopback port, runs the script once, and prints the requests of each iteration.
    private static let server = #"""
        import collections, http.server, json, os, subprocess, sys, threading

        def pod(space, name, **more):
            # Decoy keys and values that resemble the ones the script searches for.
            traps = {"name": "trap", "kind": "DaemonSet", "applied": '{"deletionTimestamp":"x\\"}]', "deletionTimestamp": "a:"}
            metadata = {"name": name, "namespace": space, "annotations": traps, **more}
            return {"metadata": metadata, "spec": {"containers": [{"name": "trap", "args": ["}", "["]}], "volumes": []}}

        def owner(kind): return [{"kind": kind, "name": "owner", "controller": True}]

        pods = [
            pod("system", "agent", ownerReferences=owner("DaemonSet")), pod("shop", "web", ownerReferences=owner("ReplicaSet")),
            pod("system", "static", annotations={"kubernetes.io/config.mirror": "1"}), pod("bare", "alone"),
            pod("shop", "ending", deletionTimestamp="2030-01-01T00:00:00Z"), pod("shop", "guarded")]
        asked = collections.defaultdict(list)

        def answer(method, path, headers, body, turn):
            if (method, path) == ("PUT", "/latest/api/token") and headers["X-aws-ec2-metadata-token-ttl-seconds"]:
                return (503, "busy", "no token") if turn == 0 else (200, "secret", None)
            if (method, path) == ("GET", "/latest/meta-data/spot/instance-action"):
                if headers["X-aws-ec2-metadata-token"] != "secret": return 401, "", "unauthorized"
                return (404, "not found", "no notice") if turn < 2 else (200, '{"action": "terminate"}', "notice")
            if turn == 2: return 503, "", "api is down"
            if (method, path, headers["Content-Type"]) == ("PATCH", "/api/v1/nodes/n", "application/merge-patch+json"):
                (label, value), = body["metadata"]["labels"].items()
                gone, = (key for key, text in body["metadata"]["annotations"].items() if text is None)
                if body["spec"] == {"unschedulable": True}: return 200, "{}", f"cordon {label}={value} without {gone}"
            if method == "GET" and path.startswith("/api/v1/pods?fieldSelector=spec.nodeName%3Dn,"):
                # The API indents its JSON for curl, but the script must not rely on that.
                form = {"indent": 2} if turn == 3 else {"separators": (",", ":")}
                return 200, json.dumps({"kind": "PodList", "metadata": {}, "items": pods}, **form), "list"
            for metadata in (each["metadata"] for each in pods):
                space, name = metadata["namespace"], metadata["name"]
                if (method, path) == ("POST", f"/api/v1/namespaces/{space}/pods/{name}/eviction") and body["metadata"]["name"] == name:
                    if name == "guarded" and turn == 3: return 429, "{}", f"refuse {space}/{name}"
                    metadata["deletionTimestamp"] = "2030-01-01T00:00:00Z"
                    return 201, "{}", f"evict {space}/{name}"
            return 403, "{}", f"forbidden: {method} {path}"

        class Handler(http.server.BaseHTTPRequestHandler):
            def serve(self):
                turn = 6 - int(open("left").read())
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
                status, text, note = answer(self.command, self.path, self.headers, body, turn)
                if note: asked[turn].append(note)
                self.send_response(status)
                self.end_headers()
                self.wfile.write(text.encode())
            do_GET = do_PUT = do_PATCH = do_POST = serve
            def log_message(self, *_): pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        environment = {"PATH": f"{os.getcwd()}/bin:{os.environ['PATH']}", "AWS_EC2_METADATA_SERVICE_ENDPOINT": url}
        subprocess.run(["sh", "script", "/dev/null", "/dev/null", url, "n"], env=environment, stdout=sys.stderr)
        for turn in sorted(asked): print(", ".join(sorted(asked[turn])))
        """#
}
