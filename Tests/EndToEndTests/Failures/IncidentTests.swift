import Foundation
import TestSupport
import TestTiers
import Testing

extension Incident: CustomTestStringConvertible {
    var testDescription: String { title }
}

/// Causes common incidents in a real cluster with a published web site. `validate` has to name each cause first, and its remedy has to
/// work as printed.
@Suite("IncidentTests", .tier(.long), .serialized, .harness("incidents"), .needsMachines)
struct IncidentTests {
    private struct Report: Decodable {
        struct Finding: Decodable {
            var address: String
            var cause: String
            var remedy: String

            var line: String { "\(address): \(cause)" }
            var commands: [String] { remedy.matches(of: /(?:^|: )((?:slipway|kubectl) (?:'[^']*'|\\'|[^;'])+)/).map { String($0.1) } }
        }

        var isHealthy: Bool
        var rootProblems: [Finding]
        var warnings: [Finding]
        var conditions: [Store.Report.Condition]

        var text: String { (rootProblems + warnings).map { "\n    | \($0.line)\n    |   \($0.remedy)" }.joined() }
    }

    private struct Cluster {
        static let name = "incident"
        static let (worker, other) = ("\(name)-nodes-a-1", "\(name)-nodes-a-2")

        let store: Store
        let machines: [Store.Machine]

        /// Creates the cluster if an earlier test hasn't.
        init(_ harness: Harness) async throws {
            store = harness.store("state")
            let isNew = !FileManager.default.fileExists(atPath: "\(store.folder(of: Self.name))/state.json")
            if isNew {
                try await store.slipway(
                    "create", "cluster", Self.name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count",
                    "2", "--assets", try await PodImage.mirrorWithAddons(harness)
                ).expect(0)
                try await store.slipway("set", "cluster", Self.name, "spec.addons=[{name: dns}]").expect(0)
                try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
                try await store.slipway("export", "kubeconfig", Self.name).expect(0)
                let archive = "\(harness.folder)/web.tar"
                try await PodImage.make(WebSite.image, of: harness.busybox, page: WebSite.page, into: archive, harness)
                try await store.slipway("load", "image", Self.name, archive, "--yes").expect(0)
                try await store.kubectl(Self.name, "apply", "-f", "-", input: IncidentTests.site)
            }
            machines = try await store.machines(Self.name)
            try await store.kubectl(Self.name, "rollout", "status", "deployment/web", "--timeout=120s")
        }

        func run(_ script: String, on place: Incident.Place = .api) async throws {
            let range = machines.first { $0.name == Self.worker }?.podCIDR ?? ""
            let script = """
                set -e; NODE=\(Self.worker) OTHER=\(Self.other) RANGE=\(range)
                k() { kubectl --context \(Self.name) "$@"; }; slipway() { '\(store.harness.binary)' "$@"; }
                \(script)
                """
            switch place {
            case .api: try await store.run("sh", ["-c", script]).expect(0)
            case .controlPlane: try await store.on(try machines.control.name, of: Self.name, script)
            case .worker: try await store.on(Self.worker, of: Self.name, script)
            }
        }

        func report() async throws -> Report { try await store.slipway("validate", "cluster", Self.name, "-o", "json").json(Report.self) }

        /// Waits until `validate` prints the line, and returns its finding.
        func finding(_ line: String, isWarning: Bool, within limit: Duration = .seconds(90)) async throws -> Report.Finding {
            let line = line.replacing("$NODE", with: Self.worker)
            var last: Report?
            let found = try? await until(within: limit, every: .seconds(3), line) { () -> Report.Finding? in
                let report = try await report()
                last = report
                let candidates = isWarning ? (report.isHealthy ? report.warnings : []) : Array(report.rootProblems.prefix(1))
                return candidates.first { $0.line.contains(line) }
            }
            store.harness.say("validate says:\(last?.text ?? "")")
            return try unwrap(found, "validate doesn't say '\(line)':\(last?.text ?? "")")
        }

        func expectRecovery(from line: String) async throws {
            try await store.expectHealthy(Self.name, wait: "2m")
            let line = line.replacing("$NODE", with: Self.worker)
            _ = try await until("the warning is gone") { try await report().text.contains(line) ? nil : true }
        }
    }

    private static let site = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: \(WebSite.image)
                  imagePullPolicy: Never
                  command: [/bin/busybox, sh, -c, '[ -z "$CRASH" ] && exec /bin/busybox httpd -f -p 8080 -h /www']
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 10}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}

        """

    @Test(arguments: Incident.all) func incidentIsSeenAndRepaired(_ incident: Incident) async throws {
        try await withHarness { harness in
            let cluster = try await Cluster(harness)
            try await cluster.run(incident.cause, on: incident.place)
            let finding = try await cluster.finding(incident.line, isWarning: incident.isWarning)
            let commands = finding.commands.filter { $0.contains(incident.command) }
            try check(!commands.isEmpty || incident.manualRepair != nil, "the remedy has no such command: \(finding.remedy)")
            for command in commands { try await cluster.run(command) }
            if let repair = incident.manualRepair { try await cluster.run(repair, on: incident.place) }
            try await cluster.expectRecovery(from: incident.line)
        }
    }

    /// These take minutes to count as incidents, so they run together.
    @Test func stuckDeletionsAreSeenAndRepaired() async throws {
        try await withHarness { harness in
            let cluster = try await Cluster(harness)
            let pod = "--image \(WebSite.image) --image-pull-policy Never --command"
            let overrides = #"'{"spec": {"nodeName": "\#(Cluster.worker)", "terminationGracePeriodSeconds": 1}}'"#
            try await cluster.run(
                """
                for name in frozen held; do k run $name --overrides \(overrides) \(pod) -- /bin/busybox sleep 9999; done
                k wait --for condition=Ready pod/frozen pod/held
                k create namespace old; k -n old create configmap data
                for object in 'pod held' '-n old configmap data'; do k patch $object -p '{"metadata": {"finalizers": ["example.com/hold"]}}'; done
                """)
            let sandboxes = #"ctr -n k8s.io containers ls -q 'labels."io.kubernetes.pod.name"==frozen'"#
            try await cluster.run("for id in $(\(sandboxes)); do pkill -STOP -f \"shim.* -id $id\" || true; done", on: .worker)
            try await cluster.run("k delete --wait=false pod/frozen pod/held namespace/old")

            let unstopped = try await cluster.finding("node/$NODE: it can't stop default/frozen", isWarning: false, within: .seconds(200))
            let preview = try await cluster.store.slipway("rolling-update", "cluster", Cluster.name, "--machine", Cluster.worker).output
            let words = preview.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            for name in ["frozen", "held"] { try check(words.contains("pod default/\(name) is long past"), "the preview says: \(preview)") }
            try await cluster.run(try unwrap(unstopped.commands.first, unstopped.remedy))
            try await cluster.expectRecovery(from: "default/frozen")
            for line in ["example.com/hold keeps the pod default/held", "example.com/hold of configmaps/data keeps the namespace old"] {
                let finding = try await cluster.finding(line, isWarning: true)
                try await cluster.run(try unwrap(finding.commands.first, finding.remedy))
                try await cluster.expectRecovery(from: line)
            }
        }
    }

    @Test func nodeThatPullsNothingIsSeen() async throws {
        try await withHarness { harness in
            let cluster = try await Cluster(harness)
            // Nothing listens on the registry's port, and only one worker has the images.
            func tag(on machine: String) async throws {
                let script = "for name in a b; do ctr -n k8s.io images tag \(WebSite.image) 127.0.0.1:9/$name:1; done"
                try await cluster.store.on(machine, of: Cluster.name, script)
            }
            try await tag(on: Cluster.other)
            for name in ["a", "b"] {
                let daemons = """
                    apiVersion: apps/v1
                    kind: DaemonSet
                    metadata: {name: \(name)}
                    spec:
                      selector: {matchLabels: {app: \(name)}}
                      template:
                        metadata: {labels: {app: \(name)}}
                        spec:
                          terminationGracePeriodSeconds: 0
                          containers: [{name: a, image: "127.0.0.1:9/\(name):1", command: [/bin/busybox, sleep, "9999"]}]
                    """
                try await cluster.store.kubectl(Cluster.name, "apply", "-f", "-", input: daemons)
            }
            let line = "node/$NODE: it keeps failing to pull the images"
            let finding = try await cluster.finding(line, isWarning: false, within: .seconds(120))
            for command in finding.commands { try await cluster.run(command) }
            try await cluster.run("k delete daemonsets a b")
            try await cluster.expectRecovery(from: line)
        }
    }

    @Test func deploysAndRollsRaiseNoFalseAlarm() async throws {
        try await withHarness { harness in
            let cluster = try await Cluster(harness)
            let changes = """
                for policy in Local Cluster; do
                    k patch service web -p "{\\"spec\\": {\\"externalTrafficPolicy\\": \\"$policy\\"}}"
                    for replicas in 4 1 2; do
                        k scale deployment web --replicas $replicas; k rollout restart deployment web; k rollout status deployment web
                        sleep 1
                    done
                done
                """
            for (script, isRoll) in [(changes, false), ("slipway rolling-update cluster \(Cluster.name) --machine $NODE --yes", true)] {
                let marker = "\(harness.folder)/done-\(isRoll)"
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await cluster.run("trap 'touch \(marker)' EXIT\n\(script)") }
                    while !FileManager.default.fileExists(atPath: marker) {
                        let report = try await cluster.report()
                        // A roll shows as extra and cordoned machines.
                        let passes = isRoll ? report.conditions.allSatisfy { $0.passed || $0.name != "published" } : report.isHealthy
                        try check(passes && !report.text.contains("published Service"), "a false alarm:\(report.text)")
                    }
                    try await group.waitForAll()
                }
            }
        }
    }

    @Test func clusterIsDeleted() async throws {
        try await withHarness { harness in
            _ = try await harness.store("state").slipway("delete", "cluster", Cluster.name, "--yes").expect(0)
        }
    }
}
