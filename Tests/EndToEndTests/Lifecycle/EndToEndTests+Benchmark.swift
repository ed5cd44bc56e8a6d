import Foundation
import TestSupport

extension EndToEndTests {
    /// Runs every node-level check of the security benchmark on every running node.
    static func expectBenchmark(_ sharedCluster: SharedCluster) async throws {
        let release = try await sharedCluster.kubectl("get", "nodes", "-o", "jsonpath={.items[0].status.nodeInfo.kubeletVersion}")
        let minor = try unwrap(release.split(separator: ".").dropFirst().first.flatMap { Int($0) }, "the release is \(release)")
        var problems: [String] = []
        for machine in sharedCluster.machines {
            let report = try await sharedCluster.on(machine, BenchmarkNode.script)
            let node = try BenchmarkNode(isControlPlane: machine.role == "control-plane", minor: minor, report: report)
            let found = Benchmark.checks.flatMap { $0.problems(on: node) }
            let looked = Benchmark.checks.filter { $0.appliesTo(node) }.count
            sharedCluster.harness.say(
                "\(machine.name): \(looked) of \(Benchmark.checks.count) checks of the benchmark, \(found.count) problems")
            problems += found.map { "\(machine.name): \($0)" }
        }
        try check(problems.isEmpty, problems.joined(separator: "\n"))
    }

    /// Runs the benchmark checks that need the API: 5.1.1 to 5.1.4, 5.1.10 and 5.1.11.
    static func expectMinimalPermissions(_ sharedCluster: SharedCluster) async throws {
        let bound = try await sharedCluster.kubectl(
            "get", "clusterrolebindings", "-o",
            "jsonpath={range .items[*]}{.roleRef.name}{\" \"}{.subjects[*].name}{\"\\n\"}{end}")
        let lines = bound.split(separator: "\n").map(String.init)
        let admins = lines.filter { $0.hasPrefix("cluster-admin ") }
        try check(admins == ["cluster-admin system:masters"], "cluster-admin is bound to \(admins)")
        let approved = lines.filter { $0.hasPrefix("system:certificates.k8s.io:certificatesigningrequests") }
        try check(
            approved == ["system:certificates.k8s.io:certificatesigningrequests:selfnodeclient system:nodes"],
            "certificates are approved for \(approved)")
        let roles = try await sharedCluster.kubectl(
            "get", "clusterroles,roles", "--all-namespaces", "-l", "app.kubernetes.io/managed-by=slipway", "-o", "name")
        try check(roles.isEmpty, "Slipway created \(roles)")
        for (verb, resource) in [("get", "secrets"), ("list", "secrets"), ("create", "pods"), ("get", "nodes/proxy")] {
            let answer = try await sharedCluster.harness.run(
                "kubectl",
                [
                    "--context", SharedCluster.name, "auth", "can-i", verb, resource, "--all-namespaces", "--as=somebody",
                    "--as-group=system:authenticated",
                ])
            try check(answer.status == 1 && answer.output.hasPrefix("no"), "any user may \(verb) \(resource): \(answer.output)")
        }
    }

    /// Checks that the audit log records who did what, and contains no probes or secrets.
    static func expectAuditLog(_ sharedCluster: SharedCluster) async throws {
        let (name, word) = ("audited-\(getpid())", "hidden-\(UUID().uuidString)")
        for kind in [["secret", "generic"], ["configmap"]] {
            _ = try await sharedCluster.harness.run(
                "kubectl", ["--context", SharedCluster.name, "create"] + kind + [name, "--from-literal=word=\(word)"]
            ).expect(0)
            _ = try await sharedCluster.kubectl("get", kind[0], name, "-o", "yaml")
        }
        _ = try await sharedCluster.kubectl("create", "serviceaccount", name)
        _ = try await sharedCluster.kubectl("create", "rolebinding", name, "--clusterrole=view", "--serviceaccount=default:\(name)")
        let log = try await until("the audit log has the latest requests") { () -> AuditLog? in
            let log = try await AuditLog(sharedCluster)
            return log.entries.contains { $0.objectRef?.resource == "rolebindings" && $0.objectRef?.name == name } ? log : nil
        }
        func entries(_ resource: String, _ verb: String) -> [AuditLog.Entry] {
            log.entries.filter { $0.objectRef?.resource == resource && $0.verb == verb && $0.requestURI.contains("/default/") }
        }
        for resource in ["secrets", "configmaps"] {
            for verb in ["create", "get"] {
                let found = entries(resource, verb)
                try check(!found.isEmpty, "the audit log does not record \(verb) \(resource)")
                try check(found.allSatisfy { $0.level == "Metadata" && !$0.hasBody }, "it has bodies: \(found)")
            }
        }
        try check(log.text.range(of: Data(word.utf8)) == nil, "the audit log has a Secret's content")
        try check(entries("serviceaccounts", "create").contains { $0.requestObject != nil }, "a write is logged without its body")
        try check(entries("rolebindings", "create").contains { $0.responseObject != nil }, "an RBAC change is logged without its response")
        let noise = log.noise
        try check(noise.isEmpty, "the audit log has \(noise.count) lines of noise, such as \(noise.prefix(5))")
        sharedCluster.harness.say("read \(log.entries.count) lines of the audit log")
        _ = try await sharedCluster.kubectl("delete", "secret,configmap,serviceaccount,rolebinding", name)
    }
}
