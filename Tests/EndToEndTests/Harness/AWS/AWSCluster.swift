import ClusterModel
import Foundation
import TestSupport

/// Drives a cluster on the AWS mock through its lifecycle.
struct AWSCluster: Sendable {
    static let name = AWSClusterTests.name
    /// The size of the pool `nodes`. Up to two workers are replaced at a time.
    private static let workers = TestDepth.isLong ? 3 : 1

    let store: Store
    let mock: AWSMock

    var harness: Harness { store.harness }

    // MARK: Lifecycle steps

    /// Creates the cluster with flags, as a user would: the pool `nodes` and three control plane nodes.
    func create(assets: String? = nil) async throws {
        let calls = try await self.calls()
        let created = try await store.slipway(
            "create", "cluster", Self.name, "--cloud", "aws", "--zones", AWSClusterTests.zones.joined(separator: ","), "--access",
            "10.0.0.0/8", "--node-count", "\(Self.workers)",
            "--assets", assets ?? harness.mirror, "--yes"
        ).expect(0)
        let made = try await self.calls() - calls
        harness.say("created with \(made) calls")
        // A slower run polls more often.
        try check(made <= 225 + Int(max(0, created.seconds - 120) * 2), "the create made \(made) calls")
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    /// Creates the cluster from a custom spec.
    func create(_ specification: String) async throws {
        let path = "\(harness.folder)/aws.yaml"
        try Data(specification.utf8).write(to: URL(filePath: path))
        let calls = try await self.calls()
        try await store.slipway("create", "cluster", Self.name, "-f", path, "--yes").expect(0)
        harness.say("created with \(try await self.calls() - calls) calls")
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    /// Checks that an update changes nothing, and makes at most `most` API calls.
    func expectNothingToDo(most: Int = 25) async throws {
        let calls = try await self.calls()
        let mutating = try await mutatingCalls()
        let result = try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try check(
            result.errors.contains("no changes") || result.output.contains("no changes"), "there is something to do:\(result.outputTail)")
        let made = try await self.calls() - calls
        harness.say("a no-op update made \(made) calls")
        try check(made <= most, "a no-op update made \(made) calls")
        let changed = try await mutatingCalls() - mutating
        try check(changed == 0, "\(changed) calls changed something")
    }

    /// Checks that the initial host keys in user data can no longer be used to impersonate a machine.
    func expectInitialHostKeysReplaced(on machines: [Store.Machine]) async throws {
        for machine in machines {
            let address = try unwrap(machine.accessAddress, "\(machine.name) has no public address")
            let scanned = try await harness.run(
                "sh", ["-c", "ssh-keyscan -T 60 -t ed25519 \"$0\" 2>/dev/null | ssh-keygen -lf -", address]
            )
            .expect(0)
            let id = try unwrap(machine.providerID?.split(separator: "/").last, "\(machine.name) has no id")
            let seed = try await python(
                """
                import base64, re, subprocess, tempfile
                data = ec2.describe_instance_attribute(InstanceId="\(id)", Attribute="userData")["UserData"]["Value"]
                text = base64.b64decode(data).decode()
                key = re.search(r"ed25519_private: \\|\\n((?:    .*\\n)+)", text).group(1)
                key = "".join(line[4:] + "\\n" for line in key.splitlines())
                with tempfile.NamedTemporaryFile("w") as file:
                    file.write(key)
                    file.flush()
                    words = ["ssh-keygen", "-y", "-f", file.name]
                    public = subprocess.run(words, text=True, capture_output=True, check=True).stdout
                print(subprocess.run(["ssh-keygen", "-lf", "-"], input=public, text=True, capture_output=True, check=True).stdout.split()[1])
                """)
            let print = seed.trimmingCharacters(in: .whitespacesAndNewlines)
            try check(print.hasPrefix("SHA256:"), "no fingerprint: \(print)")
            try check(!scanned.output.contains(print), "\(machine.name) still shows the host key of its user data")
            let own = try unwrap(machine.hostKey, "\(machine.name) has no host key")
            try check(scanned.output.contains(own), "\(machine.name) shows another host key than the one that is pinned")
            let left = try await store.on(
                machine.name, of: Self.name,
                "for f in $(find /var/lib/cloud /etc/ssh /run/cloud-init -type f 2>/dev/null); do "
                    + "ssh-keygen -lf \"$f\" 2>/dev/null | grep -F '\(print)' && echo \"$f\"; done; "
                    + "grep -rl 'OPENSSH PRIVATE KEY' /var/lib/cloud /run/cloud-init 2>/dev/null || true")
            try check(left.isEmpty, "\(machine.name) still has the key of its user data:\n\(left)")
        }
    }

    /// Adds a second pool for the clients, which must not be rolled.
    func addPool() async throws {
        let path = "\(harness.folder)/aws.yaml"
        try Data(specification(type: "t3.medium").utf8).write(to: URL(filePath: path))
        try await store.slipway("replace", "-f", path).expect(0)
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    /// Rolls the pool to another instance type under continuous load.
    func expectRollWithoutFailure() async throws {
        // Add a foreign rule to the cluster's security group. Slipway must keep it.
        try await python(
            """
            group = next(g for g in ec2.describe_security_groups()["SecurityGroups"] if g["GroupName"].endswith("-nodes"))
            ec2.authorize_security_group_ingress(GroupId=group["GroupId"], IpPermissions=[{
                "IpProtocol": "tcp", "FromPort": \(Traffic.nodePort), "ToPort": \(Traffic.nodePort),
                "IpRanges": [{"CidrIp": "10.0.0.0/8"}, {"CidrIp": "172.20.0.0/16"}]}])
            """)
        let traffic = Traffic(store, cluster: Self.name)
        try await traffic.deploy()
        let old = try await machines("nodes")
        try Data(specification(type: "t3.large").utf8).write(to: URL(filePath: "\(harness.folder)/aws.yaml"))
        try await store.slipway("replace", "-f", "\(harness.folder)/aws.yaml").expect(0)
        var rolls: [ProgramResult] = []
        let (all, fewest) = try await withLoadBalancer { loadBalancer in
            try await expectMoveToANewZoneRefused()
            return try await traffic.during(loadBalancer: loadBalancer) {
                rolls.append(
                    try await store.slipway(
                        "rolling-update", "cluster", Self.name, "--pool", "nodes", "--yes", "-o", "json"
                    ).expect(0))
            }
        }
        // The client would slow down everything that follows.
        try await store.kubectl(Self.name, "delete", "pod/client", "--wait=false")
        let counted = try RollReport.expectNoFailure(all, in: try RollReport.window(of: rolls), harness)
        try check(counted.count { $0.client == "balancer" } * 20 >= counted.count, "too few requests went through the load balancer")
        try check(fewest >= Traffic.replicas - 1, "only \(fewest) pods were available")
        let new = try await machines("nodes")
        try check(new.count == Self.workers && Set(new).isDisjoint(with: old), "the pool is now \(new)")
        let types = try await store.kubectl(
            Self.name, "get", "nodes", "-l", "slipway.dev/pool=nodes", "-o", "jsonpath={.items[*].status.capacity.memory}")
        harness.say("the new nodes have \(types)")
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    /// Rolls the control plane to another instance type while probing the API.
    func expectAPIRolledWithoutFailure() async throws {
        let old = try await machines("control-plane")
        try await store.slipway("set", "cluster", Self.name, "spec.controlPlane.instanceType=t3.large").expect(0)
        // A slow response on a busy host isn't a failure. A deleted machine never responds.
        let probe = try await APIProbe.during(Self.name, on: harness, in: mock, timeout: 15) {
            try await store.slipway("rolling-update", "cluster", Self.name, "--yes").expect(0)
        }
        try check(probe.failed == 0, "\(probe.failed) requests to the API failed")
        let new = try await machines("control-plane")
        try check(new.count == 3 && Set(new).isDisjoint(with: old), "the control plane is now \(new)")
        try await expectAPIRestartedWithoutFailure(on: new)
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    /// The Service's load balancer has no subnet in that zone.
    private func expectMoveToANewZoneRefused() async throws {
        let moved = specification(type: "t3.large").replacing(/(nodes|other), zones: \[[^\]]*\]/) { "\($0.1), zones: [us-east-1d]" }
        let path = "\(harness.folder)/moved.yaml"
        try Data(moved.utf8).write(to: URL(filePath: path))
        try await store.slipway("apply", "-f", path).expect(77).expectErrors(contain: "\(Self.name)-service reaches only")
    }

    /// Calls `body` with the address of a load balancer for the traffic's Service. It is deleted with the cluster.
    private func withLoadBalancer<Result>(_ body: (String) async throws -> Result) async throws -> Result {
        var result: Result?
        try await mock.run(
            try AWSMock.python, ["-B", AWSMock.serviceController, Self.name, "\(Traffic.nodePort)"],
            environment: ["AWS_DEFAULT_REGION": "us-east-1"]
        ) { controller in
            let address = try await until("the Service's load balancer has healthy targets") { () async throws -> String? in
                try check(controller.isRunning, "the Service's controller has exited: \(controller.errors)")
                return controller.output.split(separator: "\n").first.map(String.init)
            }
            result = try await body(address)
            controller.send(SIGTERM)
        }.expect(0)
        return try unwrap(result, "nothing was done")
    }

    /// Deletes rules and routes one at a time. Checks that validate names each, and that an update restores it.
    /// - Parameter every: Tests only every nth one, because each takes a while to restore.
    func expectLossesReported(every: Int) async throws {
        let losses = try await python(
            """
            groups = {g["GroupId"]: g for g in ec2.describe_security_groups()["SecurityGroups"] if g["GroupName"].startswith("slipway-")}
            def role(id): return "nodes" if groups[id]["GroupName"].endswith("-nodes") else "control-plane"
            def say(id, direction, p, peer, name):
                port = "" if p.get("FromPort", -1) == -1 else f" {p['FromPort']}"
                if port and p["IpProtocol"] == "icmp":
                    port += f"/{p['ToPort']}"
                what = ("all" if p["IpProtocol"] == "-1" else p["IpProtocol"]) + port
                word = "from" if direction == "ingress" else "to"
                print(id, direction, p["IpProtocol"], p.get("FromPort", -1), peer, f"rule {role(id)}: {what} {word} {name}", sep="|")
            for id, g in groups.items():
                for direction, key in (("ingress", "IpPermissions"), ("egress", "IpPermissionsEgress")):
                    for p in g[key]:
                        for r in p.get("IpRanges", []):
                            if r.get("Description", "").startswith("slipway: ") or direction == "egress":
                                say(id, direction, p, r["CidrIp"], r["CidrIp"])
                        for r in p.get("UserIdGroupPairs", []):
                            say(id, direction, p, r["GroupId"], role(r["GroupId"]))
            for t in ec2.describe_route_tables()["RouteTables"]:
                if any(tag["Key"] == "slipway.dev/cluster-uid" for tag in t.get("Tags", [])):
                    for r in t["Routes"]:
                        if r.get("GatewayId") != "local":
                            print(t["RouteTableId"], "route", "-", "-", r["DestinationCidrBlock"], r["DestinationCidrBlock"], sep="|")
            """
        ).split(separator: "\n").map { $0.split(separator: "|").map(String.init) }
        try check(losses.count >= 20, "only \(losses.count) rules and routes were found")
        let tried = losses.enumerated().filter { $0.offset % every == 0 }.map(\.element)
        for loss in tried {
            try await python(Self.remove(loss))
            try await mock.post("flush")
            let report = try await store.validate(Self.name)
            try check(report.problems.contains { $0.cause.contains(loss[5]) }, "the loss of '\(loss[5])' is not reported:\(report.text)")
            try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        }
        harness.say("\(tried.count) of \(losses.count) deleted rules and routes were reported and restored")
        try await store.expectHealthy(Self.name, wait: "8m")
    }

    private static func remove(_ words: [String]) -> String {
        if words[1] == "route" { return "ec2.delete_route(RouteTableId='\(words[0])', DestinationCidrBlock='\(words[4])')" }
        return """
            group = ec2.describe_security_groups(GroupIds=["\(words[0])"])["SecurityGroups"][0]
            for p in group["\(words[1] == "ingress" ? "IpPermissions" : "IpPermissionsEgress")"]:
                if (p["IpProtocol"], str(p.get("FromPort", -1))) != ("\(words[2])", "\(words[3])"):
                    continue
                only = {key: p[key] for key in ("IpProtocol", "FromPort", "ToPort") if key in p}
                only["IpRanges"] = [r for r in p.get("IpRanges", []) if r["CidrIp"] == "\(words[4])"]
                only["UserIdGroupPairs"] = [r for r in p.get("UserIdGroupPairs", []) if r["GroupId"] == "\(words[4])"]
                if only["IpRanges"] or only["UserIdGroupPairs"]:
                    ec2.revoke_security_group_\(words[1])(GroupId="\(words[0])", IpPermissions=[only])
            """
    }

    /// Checks that a terminated worker and a terminated control plane node are detected and replaced.
    func expectReplaced() async throws {
        let all = try await store.machines(Self.name).filter { $0.status == "running" }
        let lost = [try unwrap(all.first { $0.name.contains("-nodes-") }, "no worker"), try all.control]
        let ids = lost.compactMap { $0.providerID?.split(separator: "/").last.map { "\"\($0)\"" } }.joined(separator: ", ")
        try await python("ec2.terminate_instances(InstanceIds=[\(ids)])")
        for machine in lost { try await store.expectProblem(Self.name, at: "machine/\(machine.name)") }
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try await store.expectHealthy(Self.name, wait: "8m")
        let now = try await store.machines(Self.name).filter { $0.status == "running" }
        try check(now.count == all.count && Set(now.map(\.name)).isDisjoint(with: lost.map(\.name)), "the machines are \(now.map(\.name))")
    }

    func delete() async throws {
        try await store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
        try await store.slipway("delete", "cluster", Self.name, "--cloud", "aws", "--yes").expect(66)
    }

    // MARK: Inspecting

    private func machines(_ pool: String) async throws -> [String] {
        try await store.machines(Self.name).filter { $0.status == "running" && $0.name.hasPrefix("\(Self.name)-\(pool)-") }.map(\.name)
    }

    private func specification(type: String) -> String {
        let zones = AWSClusterTests.zones.joined(separator: ", ")
        return """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: \(Self.name)}
            spec:
              cloud: {provider: aws}
              access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}
              controlPlane: {zones: [\(zones)]}
              pools:
                - {name: nodes, zones: [\(zones)], count: \(Self.workers), instanceType: \(type), update: {maxSurge: 2}}
                - {name: other, zones: [us-east-1b], count: 1}
              assets: {source: "\(harness.mirror)"}

            """
    }

    private func calls() async throws -> Int { try await mock.query("calls", as: [String: Int].self).values.reduce(0, +) }

    private func mutatingCalls() async throws -> Int {
        AWSCalls.changing(try await mock.query("calls", as: [String: Int].self)).values.reduce(0, +)
    }

    /// Runs a Python script with an `ec2` client, to read or change the account independently of Slipway.
    @discardableResult
    func python(_ script: String) async throws -> String {
        let head = "import boto3\nec2 = boto3.client('ec2')\n"
        return try await mock.run(
            try AWSMock.python, ["-c", head + script], environment: ["AWS_DEFAULT_REGION": "us-east-1"]
        ).expect(0).output
    }

    /// Returns every resource in the account.
    func listing() async throws -> String {
        let script = Manual.root.appending(path: "Tests/AWSCloudTests/account.py").path
        return try await mock.run(try AWSMock.python, [script, "http://127.0.0.1:\(mock.ready.port)"]).expect(0).output
    }
}
