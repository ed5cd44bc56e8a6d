import Foundation
import Glibc

/// The server of `Traffic` on the workers of a cluster on hosts, and a client on the router.
struct HostsTraffic: Sendable {
    let cluster: HostsCluster
    var replicas = 4
    var pool = "nodes"

    private var harness: Harness { cluster.harness }
    var server: TrafficServer { TrafficServer(harness: harness, replicas: replicas, spreads: true, pool: pool) }

    func deploy() async throws {
        try await server.build()
        try await cluster.slipway("load", "image", cluster.name, server.archive, "--yes").expect(0)
        try await cluster.kubectl("apply", "-f", "-", input: server.manifest)
        try await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=300s")
    }

    /// Spreads the pods over the hosts again. A host that shuts down ends its pods, and their replacements stay on the other hosts.
    func respread() async throws {
        try await cluster.kubectl("delete", "deployment/web", "--cascade=foreground")
        try await cluster.kubectl("apply", "-f", "-", input: server.manifest)
        try await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=300s")
    }

    func remove() async throws { try await cluster.kubectl("delete", "-f", "-", input: server.manifest) }

    // MARK: Pod-to-pod traffic

    private struct Pod {
        var name: String
        var address: String
    }

    /// Checks that pods on the two hosts reach each other, both directly and through the Service.
    func expectPodsReachEachOther(on first: HostsMock.Host, _ second: HostsMock.Host) async throws {
        let service = try await cluster.kubectl("get", "service", "web", "-o", "jsonpath={.spec.clusterIP}")
        for (from, to) in [(first, second), (second, first)] {
            var answers = ""
            // Retry, because pods on a freshly booted host still change addresses, and the Service picks a pod at random.
            _ = try await until(within: .seconds(120), "a pod on \(from.rawValue) reaches one on \(to.rawValue): \(answers)") {
                () async throws -> Bool? in
                guard let client = try await pod(on: from), let target = try await pod(on: to) else { return nil }
                let ask = "/bin/busybox timeout 5 /bin/busybox wget -qO-"
                let script = "\(ask) http://\(target.address):8080/ && for i in 1 2 3 4 5 6 7 8; do \(ask) http://\(service)/; done"
                do {
                    answers = try await cluster.kubectl("exec", client.name, "--", "/bin/busybox", "sh", "-ec", script)
                } catch {
                    answers = "\(error)"
                    return nil
                }
                let names = answers.split(separator: "\n").map(String.init)
                return names.first == target.name && names.dropFirst().contains(target.name) ? true : nil
            }
        }
    }

    private func pod(on host: HostsMock.Host) async throws -> Pod? {
        let lines = try await cluster.kubectl(
            "get", "pods", "-l", "app=web", "-o",
            #"jsonpath={range .items[*]}{.status.hostIP} {.metadata.name} {.status.podIP}{"\n"}{end}"#)
        for line in lines.split(separator: "\n") {
            let words = line.split(separator: " ").map(String.init)
            if words.count == 3, words[0] == host.address { return Pod(name: words[1], address: words[2]) }
        }
        return nil
    }

    // MARK: Under load

    /// Sends requests continuously while `body` runs, and checks that none fails.
    /// - Parameter gate: The host whose node port gets the requests. `body` must not disrupt it, as there is no load balancer.
    func expectNoFailure(through gate: HostsMock.Host, _ body: () async throws -> Void) async throws {
        let url = "http://\(gate.address):\(Traffic.nodePort)/"
        _ = try await until(within: .seconds(120), "\(url) answers") { () async throws -> Bool? in
            let answer = try await cluster.mock.run(at: .router, "curl", ["--silent", "--fail", "--max-time", "3", url])
            return answer.status == 0 ? true : nil
        }
        let arguments = ["load", gate.address, "\(Traffic.nodePort)", "\(Traffic.threads)", "70"]
        let load = try await cluster.mock.run(at: .router, server.program, arguments) { client in
            _ = try await until("the client sends requests") { () -> Bool? in client.output.isEmpty ? nil : true }
            try await body()
            client.send(SIGTERM)
        }.expect(0)
        let all = try load.output.split(separator: "\n").map { try Traffic.Request("outside", $0) }
        let failed = all.filter { $0.result != "ok" }
        harness.say("\(all.count) requests in \(text(load.seconds)), \(failed.count) failed")
        try check(failed.isEmpty, "\(failed.count) requests failed:\n\(failed.prefix(20).map(\.text).joined(separator: "\n"))")
        // A thread makes about fourteen requests a second if nothing blocks it.
        try check(all.count >= Int(load.seconds * 2.5) * Traffic.threads, "only \(all.count) requests were made")
    }
}
