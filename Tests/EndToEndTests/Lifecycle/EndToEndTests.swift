import ClusterModel
import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Runs the built binary on real machines, as a user would. The tests run in source order and share clusters. Each requests the cluster it
/// needs and gets it healthy, whatever the previous test did to it.
@Suite(
    "EndToEndTests", .serialized, .harness("end-to-end"),
    .needsMachines)
struct EndToEndTests {
    // MARK: Creating the cluster

    /// The other tests use this cluster. `ReadmeTests` has a create that is not interrupted.
    @Test("create converges to the same cluster without duplicates after being killed at nine points")
    func killedCreateConverges() async throws {
        try await withHarness { harness in
            let store = harness.sharedStore
            let cluster = SharedCluster.name
            var seen: [String: [String?]] = [:]
            var etcdFiles: String?
            let moments = Self.moments(cluster)
            try await harness.arguments.watch(store) { watched in
                for (number, moment) in moments.enumerated() {
                    // Machines receive files in any order. From the first etcd mark on, the steps are sequential.
                    let later = Array(moments.dropFirst(max(number + 1, 4)))
                    try await watched.kill(at: moment, or: later, Store.createArguments(cluster, mirror: harness.mirror))
                    for machine in try await store.machines(cluster) where machine.providerID != nil && machine.status == "running" {
                        let before = seen.updateValue(machine.identity, forKey: machine.name)
                        try check(before == nil || before == machine.identity, "\(machine.name) was replaced")
                    }
                    if moment.title.hasPrefix("while the API server") { etcdFiles = try await Self.etcdFiles(cluster, store) }
                }
                try check(seen.count == 2, "two machines were seen while it was killed, not \(seen.keys.sorted())")
                try await watched.create(cluster).expect(0)
            }
            try await store.expectHealthy(cluster, wait: "8m")

            let machines = try await store.machines(cluster)
            try check(
                Dictionary(uniqueKeysWithValues: machines.map { ($0.name, $0.identity) }) == seen, "the machines have changed: \(machines)")
            let host = try await HostMachines(cluster, of: store)
            try check(host.leaders().keys.sorted() == machines.map(\.name), "these run on the host: \(host.leaders())")
            let folders = HostMachines.names(in: "\(host.folder(in: harness))/machines").sorted()
            try check(folders == machines.map(\.name), "the cloud's folders are \(folders)")
            let records = HostMachines.names(in: harness.localRoot).filter { uid in
                let record = try? String(contentsOfFile: "\(harness.localRoot)/\(uid)/network.json", encoding: .utf8)
                return record?.contains("\"name\" : \"\(cluster)\"") == true
            }
            try check(records == [host.uid], "the cloud has more than one cluster of this name: \(records)")
            try check(try await Self.etcdFiles(cluster, store) == etcdFiles, "etcd was formed again after it was initialised")
            try await Self.expectKubeconfig(harness, contexts: ["elsewhere", cluster])
            let again = try await store.slipway("update", "cluster", cluster, "--yes").expect(0)
            try check((again.output + again.errors).contains("no changes"), "update has something to do:\(again.outputTail)")
        }
    }

    @Test("the cluster has one control plane node and one worker, and its nodes are those machines")
    func nodesAreTheMachines() async throws {
        try await withHarness { harness in
            let store = try await harness.sharedCluster().store
            let machines = try await store.machines(SharedCluster.name)
            try check(machines.map(\.role).sorted() == ["control-plane", "worker"], "the machines are \(machines)")
            try check(machines.allSatisfy { $0.status == "running" }, "not all machines run: \(machines)")
            let nodes = try await store.kubectl(
                SharedCluster.name, "get", "nodes", "-o", "jsonpath={range .items[*]}{.metadata.name} {.spec.providerID}{\"\\n\"}{end}")
            let expected = machines.map { "\($0.name) \($0.providerID ?? "")" }.sorted().joined(separator: "\n")
            try check(nodes.split(separator: "\n").sorted().joined(separator: "\n") == expected, "the nodes are not the machines: \(nodes)")
        }
    }

    @Test("a web site in two pods on the worker answers through its Service, inside and outside")
    func webSiteIsReachableThroughItsService() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let site = WebSite(sharedCluster: sharedCluster)
            try await site.deploy()
            let places = try await sharedCluster.kubectl("get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].spec.nodeName}")
            let worker = try sharedCluster.worker.name
            try check(places == "\(worker) \(worker)", "the pods are on: \(places)")
            for machine in sharedCluster.machines { try await site.fetch(through: machine) }
            for machine in sharedCluster.machines { try await site.fetch(on: machine) }
        }
    }

    @Test("the manual's ingress example matches its Service")
    func manualIngressExampleMatchesService() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let site = WebSite(sharedCluster: sharedCluster)
            try await site.deploy()
            let example = try Manual.examples("yaml", in: "docs/start/aws.md", under: "Publish an application").joined(
                separator: "---\n")
            _ = try await sharedCluster.kubectl("apply", "-f", "-", input: example)
            try await site.fetch(through: try sharedCluster.worker)
            let path = "{.spec.rules[0].http.paths[0].backend.service"
            let backend = try await sharedCluster.kubectl("get", "ingress/web", "-o", "jsonpath=\(path).name} \(path).port.number}")
            let service = try await sharedCluster.kubectl("get", "service/web", "-o", "jsonpath={.metadata.name} {.spec.ports[0].port}")
            try check(backend == service, "the ingress leads to \(backend), and the Service is \(service)")
            _ = try await sharedCluster.kubectl("delete", "ingress/web", "service/web")
        }
    }

    @Test("create again and update --yes change nothing and make no mutating call")
    func secondRunChangesNothing() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let before = try await NoChangeSnapshot(sharedCluster)
            let created = try await sharedCluster.store.create(SharedCluster.name).expect(0)
            try check(created.output.contains("\"steps\":[]"), "create has something to do:\n\(created.output.prefix(2000))")
            for arguments in [
                Store.createArguments(SharedCluster.name, mirror: harness.mirror), ["update", "cluster", SharedCluster.name, "--yes"],
            ] {
                let result = try await harness.run(harness.binary, arguments, environment: sharedCluster.store.environment).expect(0)
                harness.say("\(text(result.seconds))  \(result.status)  slipway \(arguments.prefix(3).joined(separator: " ")), again")
                try check((result.output + result.errors).contains("no changes"), "it does not say 'no changes':\(result.outputTail)")
            }
            try await sharedCluster.store.slipway("plan", "cluster", SharedCluster.name, "--detailed-exit-code").expect(0)
            try await Self.linkKubeletAsAnotherClusterWould(sharedCluster)
            let after = try await NoChangeSnapshot(sharedCluster)
            let differences = after.differences(from: before)
            try check(differences.isEmpty, "changed:\n\(differences.joined(separator: "\n"))")
            // The log must record Slipway's writes, or finding none would prove nothing.
            try check(try before.allRequests().contains(where: \.isWrite), "the audit log has no write by Slipway, not even from create")
            let requests = try after.requests(since: before)
            try check(!requests.isEmpty, "the audit log has no request by Slipway, although it listed the nodes")
            let writes = requests.filter(\.isWrite)
            try check(writes.isEmpty, "Slipway wrote: \(writes)")
            // Equal snapshots prove something only if they show a change to a shared binary, even one that keeps its content and mode.
            let (worker, binary) = (try sharedCluster.worker, "/opt/slipway/bin/kube-proxy")
            try await sharedCluster.on(worker, "chmod 755 \(binary)")
            let noticed = try await NoChangeSnapshot(sharedCluster).differences(from: after)
            try check(noticed.count == 1 && noticed[0].hasPrefix("\(binary) on \(worker.name): "), "the snapshots differ in: \(noticed)")
        }
    }

    @Test("create with a different spec for an existing name exits 73 and shows the difference")
    func createWithDifferentSpecIsRefused() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let result = try await sharedCluster.store.slipway(
                "create", "cluster", SharedCluster.name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1",
                "--node-count",
                "2", "--assets", harness.mirror, "--yes")
            try result.expect(73).expectErrors(contain: "exists with a different spec", "count")
            try check(result.errors.contains(/1 ->\s+2/), "the difference is not shown:\(result.outputTail)")
            try await sharedCluster.store.expectHealthy(SharedCluster.name)
        }
    }

    @Test("an instance type larger than the host is refused with alternatives; an oversized total is only a warning")
    func instanceTypeLargerThanHostIsRefused() async throws {
        try await withHarness { harness in
            let store = harness.store("state-small")
            // Make the program see a host with 3 GiB of memory.
            let meminfo = "\(harness.folder)/meminfo"
            let text = HostMachines.text("/proc/meminfo").replacing(/MemTotal: +[0-9]+/, with: "MemTotal: 3145728")
            try Data(text.utf8).write(to: URL(filePath: meminfo))
            func slipway(_ arguments: [String]) async throws -> ProgramResult {
                let script = "mount -n --bind \"$1\" /proc/meminfo && shift && exec \"$@\""
                return try await harness.run(
                    "unshare", ["--mount", "sh", "-c", script, "sh", meminfo, harness.binary] + arguments, environment: store.environment)
            }
            let create = ["create", "cluster", "tiny", "--cloud", "local", "--assets", harness.mirror]
            let refused = try await slipway(create + ["--node-size", "local.large", "--yes"])
            try refused.expect(77).expectErrors(
                contain: "this host has", "3 GiB of memory: too little for local.large", "use a type that fits this host: local.small")
            let made = HostMachines.names(in: store.path).filter { $0.hasPrefix("tiny") }
            try check(made.isEmpty, "the refused create left \(made)")
            let types = try await slipway(["get", "instance-types"]).expect(0)
            try check(
                types.output.contains(/local\.small .* yes\n/) && types.output.contains(/local\.medium .* no\n/),
                "the types are:\n\(types.output)")
            let preview = try await slipway(create + ["--node-count", "3"]).expect(0)
            try check(
                preview.output.contains("the machines may use 8 GiB of memory in all, this host has 3 GiB"),
                "the preview has no warning:\(preview.outputTail)")
            try await store.slipway("delete", "cluster", "tiny", "--yes").expect(0)
        }
    }

    @Test("an unknown cluster exits 66")
    func unknownClusterIsNotFound() async throws {
        try await withHarness { harness in
            let store = harness.sharedStore
            for verb in [["validate"], ["update"], ["update", "--yes"], ["delete", "--yes"], ["get"]] {
                let result = try await harness.run(
                    harness.binary, [verb[0], "cluster", "nobody"] + verb.dropFirst(), environment: store.environment)
                try result.expect(66).expectErrors(contain: "nobody")
            }
            try await store.slipway("export", "kubeconfig", "nobody").expect(66)
            let traces = HostMachines.names(in: store.path).filter { $0.hasPrefix("nobody") }
            try check(traces.isEmpty, "the failed commands left \(traces)")
        }
    }

    @Test("a locked cluster exits 75 and names the holder, time and operation; the lock is released when its process dies")
    func lockErrorNamesHolder() async throws {
        try await withHarness { harness in
            let store = harness.sharedStore
            let first = try await store.create("locked") { holder in
                try await holder.reach(Moment("the run starts") { $0.kind == .runStarted })
                holder.send(SIGSTOP)
                let second = try await harness.run(
                    harness.binary, ["update", "cluster", "locked", "--yes"], environment: store.environment)
                harness.say("\(text(second.seconds))  \(second.status)  slipway update cluster locked, while another holds it")
                try second.expect(75).expectErrors(contain: "process \(holder.pid)", "create cluster locked", "since")
                let waiting = try await harness.run(
                    harness.binary, ["update", "cluster", "locked", "--yes", "--lock-timeout", "1s"], environment: store.environment)
                try waiting.expect(75)
                try check(waiting.seconds >= 1, "it did not wait for the lock: \(text(waiting.seconds))")
                holder.send(SIGKILL)
            }
            try check(first.wasKilled, "the holder ended with \(first.status):\(first.outputTail)")
            try await store.slipway("delete", "cluster", "locked", "--yes").expect(0)
        }
    }

    // MARK: Using the cluster

    @Test("kubectl and the Python client use the exported kubeconfig")
    func kubectlAndPythonUseTheKubeconfig() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let site = WebSite(sharedCluster: sharedCluster)
            try await site.deploy()
            try await sharedCluster.store.slipway("export", "kubeconfig", SharedCluster.name, "--admin-ttl", "1h").expect(0)
            // Pods of earlier tests may still be terminating.
            let listed = try await until("only the site's pods are there") {
                let all = try await sharedCluster.kubectl(
                    "get", "pods", "--all-namespaces", "-o",
                    "jsonpath={range .items[*]}{.status.podIP} {.metadata.namespace} {.metadata.name}{\"\\n\"}{end}")
                return all.split(separator: "\n").count == 2 ? all : nil
            }
            let pods = try await harness.run("python3", ["-c", Self.listPods]).expect(0).output
            let lines = pods.split(separator: "\n").sorted()
            try check(lines.count == 2, "the Python client lists: \(pods)")
            try check(lines == listed.split(separator: "\n").sorted(), "kubectl lists:\n\(listed)\nand the Python client:\n\(pods)")
            // With the auth plugin, both clients run Slipway to get a certificate.
            try await sharedCluster.store.slipway("export", "kubeconfig", SharedCluster.name, "--auth-plugin").expect(0)
            try check(
                try await sharedCluster.kubectl("get", "pods", "-o", "name").contains("pod/web"),
                "kubectl lists no pods with the auth plugin")
            try check(
                try await harness.run("python3", ["-c", Self.listPods]).expect(0).output == pods, "the Python client lists different pods")
            // Otherwise every kubectl call in later tests would start Slipway too.
            try await sharedCluster.store.slipway("export", "kubeconfig", SharedCluster.name).expect(0)
            try await Self.expectKubeconfig(harness, contexts: ["elsewhere", SharedCluster.name])
        }
    }

    @Test("a loaded image is available to pods without a registry, and is pinned")
    func loadedImagesArePinned() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let spec = try await sharedCluster.store.slipway("get", "spec", SharedCluster.name).expect(0).output
            let (archive, image) = ("\(harness.folder)/loaded.tar", "docker.io/library/loaded:1")
            try await PodImage.make("loaded:1", of: harness.busybox, into: archive, harness)
            try await sharedCluster.store.slipway("load", "image", SharedCluster.name, archive, "--yes").expect(0)
            // Kubelet keeps pinned images when the disk is full.
            let there = try await sharedCluster.on(
                sharedCluster.worker, "ctr -n k8s.io images ls -q 'labels.\"io.cri-containerd.pinned\"==pinned' | grep -Fx \(image)")
            try check(there == "\(image)\n", "the worker has: \(there)")
            let plan = try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name).expect(0).output
            try check(plan.contains("no changes"), "there is still something to do: \(plan)")
            let dropped = try await sharedCluster.update(spec + "  images: []\n")
            try dropped.expectErrors(contain: "warning: dropping \(image) from")
        }
    }

    @Test("the user's manifests are applied, repaired and removed with the cluster's spec, including custom resources")
    func userManifestsAreAppliedAndRemoved() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await WebSite(sharedCluster: sharedCluster).deploy()
            let spec = try await sharedCluster.store.slipway("get", "spec", SharedCluster.name).expect(0).output
            let folder = "\(harness.folder)/shop"
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            func release(_ number: Int) throws {
                try Data(Self.shop(release: number).utf8).write(to: URL(filePath: "\(folder)/shop.yaml"))
            }
            let wanted = spec + "  manifests: [{name: shop, files: [\(folder)]}]\n"
            try release(1)
            try await sharedCluster.update(wanted)
            let ready = try await sharedCluster.kubectl(
                "get", "--namespace", "shop", "deployment/shop", "-o", "jsonpath={.status.readyReplicas}")
            try check(ready == "1", "\(ready) pods are ready")
            let cart = try await sharedCluster.kubectl("get", "--namespace", "shop", "carts", "-o", "name")
            try check(cart == "cart.shop.example/first", "the carts are: \(cart)")
            // The objects are now stored in the state, so the file is no longer needed.
            try FileManager.default.removeItem(atPath: "\(folder)/shop.yaml")
            let plan = try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name).expect(0).output
            try check(plan.contains("no changes"), "there is still something to do: \(plan)")
            // Deleted objects are re-created, outside changes are reported before they are overwritten, and a changed Job runs again.
            _ = try await sharedCluster.kubectl("delete", "--namespace", "shop", "cart/first")
            _ = try await sharedCluster.kubectl("patch", "--namespace", "shop", "deployment/shop", "--patch", #"{"spec":{"replicas":2}}"#)
            let health = try await sharedCluster.store.slipway("validate", "cluster", SharedCluster.name).expect(2).output
            try check(health.contains("objects were deleted: Cart shop/first"), "validate says: \(health)")
            try release(2)
            let file = "\(harness.folder)/wanted.yaml"
            try Data(wanted.utf8).write(to: URL(filePath: file))
            let preview = try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "-f", file).expect(0).output
            for line in [
                "outside changes to Deployment shop/shop will be overwritten: .spec.replicas (kubectl-patch)",
                "Job shop/migrate cannot be changed: it is deleted and re-created",
            ] { try check(preview.contains(line), "the preview says: \(preview)") }
            try await sharedCluster.update(wanted)
            let now = try await sharedCluster.kubectl(
                "get", "--namespace", "shop", "cart/first", "deployment/shop", "job/migrate", "-o",
                "jsonpath={.items[*].spec.replicas} {.items[*].spec.template.metadata.labels.release}")
            try check(now == "1 2", "replicas and release are: \(now)")
            let uids = ["get", "--namespace", "shop", "cart/first", "deployment/shop", "-o", "jsonpath={.items[*].metadata.uid}"]
            let before = try await sharedCluster.kubectl(uids)
            try await sharedCluster.update(wanted.replacing("name: shop", with: "name: store"))
            try check(try await sharedCluster.kubectl(uids) == before, "renaming the manifest re-created its objects")
            try await sharedCluster.update(spec)
            let left = try await sharedCluster.kubectl("get", "--namespace", "shop", "deployments,jobs,pods", "-o", "name")
            try check(left.isEmpty, "the manifest has left behind: \(left)")
            _ = try await sharedCluster.kubectl("delete", "namespace/shop", "crd/carts.shop.example", "--wait=false")
        }
    }

    @Test("Helm's starter chart is installed by Helm itself, and by Slipway as a manifest")
    func helmChartIsInstalled() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await WebSite(sharedCluster: sharedCluster).deploy()
            try await HelmChart(sharedCluster: sharedCluster).installBothWays()
        }
    }

    @Test("a user in the spec has their role's permissions until they are removed")
    func userAccessFollowsSpec() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let spec = try await sharedCluster.store.slipway("get", "spec", SharedCluster.name).expect(0).output
            try await sharedCluster.store.slipway("set", "cluster", SharedCluster.name, "access.people=[{name: ana, role: view}]").expect(0)
            try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
            let kubeconfig = "\(harness.folder)/ana.yaml"
            try await harness.run(
                harness.binary, ["export", "kubeconfig", SharedCluster.name, "--as", "ana"],
                environment: sharedCluster.store.environment.merging(["KUBECONFIG": kubeconfig]) { $1 }
            ).expect(0)
            func mayAna(_ verb: String, _ what: String) async throws -> Bool {
                try await harness.run("kubectl", ["--kubeconfig", kubeconfig, "auth", "can-i", verb, what]).output.hasPrefix("yes")
            }
            // The API server sees a binding shortly after it is stored.
            _ = try await until("she may list pods") { try await mayAna("list", "pods") ? true : nil }
            for (verb, what) in [("delete", "pods"), ("get", "secrets")] {
                try check(try await !mayAna(verb, what), "she may \(verb) \(what)")
            }
            try await sharedCluster.store.slipway("set", "cluster", SharedCluster.name, "access.people=[{name: ana, role: edit}]").expect(0)
            try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
            _ = try await until("her new role gives her more") { try await mayAna("delete", "pods") ? true : nil }
            try await sharedCluster.update(spec)
            _ = try await until("her permissions are revoked") { try await mayAna("list", "pods") ? nil : true }
        }
    }

    @Test("kubectl logs and exec work with verified serving certificates")
    func logsAndExecWorkWithVerifiedCertificates() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await WebSite(sharedCluster: sharedCluster).deploy()
            // Without this flag, the API server would accept any kubelet certificate.
            let arguments = try await sharedCluster.on(sharedCluster.control, "tr '\\0' '\\n' </proc/$(pidof kube-apiserver)/cmdline")
            try check(arguments.contains("--kubelet-certificate-authority="), "the API server does not verify kubelets")
            let kubeconfig = try String(contentsOfFile: harness.kubeconfig, encoding: .utf8)
            try check(!kubeconfig.contains("insecure"), "the kubeconfig disables verification")
            let logs = try await sharedCluster.kubectl("logs", "deployment/web")
            try check(logs.contains(WebSite.startupMessage), "the log is: \(logs)")
            let page = try await sharedCluster.kubectl("exec", "deployment/web", "--", "/bin/busybox", "cat", "/www/index.html")
            try check(page == WebSite.page, "exec gave: \(page)")
        }
    }

    // MARK: Health

    @Test("validate reports a stopped kubelet, and passes once it runs again")
    func validateReportsStoppedKubelet() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let worker = try sharedCluster.worker
            try await sharedCluster.on(worker, "systemctl stop kubelet")
            try await sharedCluster.store.expectProblem(SharedCluster.name, at: "service/\(worker.name)/kubelet")
            try await sharedCluster.on(worker, "systemctl start kubelet")
            try await sharedCluster.store.expectHealthy(SharedCluster.name, wait: "8m")
        }
    }

    @Test("validate names what keeps a node from starting pods, and its advice repairs the node")
    func brokenInstallationIsNamedAndRepaired() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await sharedCluster.store.expectRepairOfSample(on: try sharedCluster.worker, of: SharedCluster.name)
        }
    }

    @Test("validate reports a stopped etcd, and update --yes restarts it", .tier(.long))
    func validateReportsStoppedEtcd() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let control = try sharedCluster.control
            try await sharedCluster.on(control, "systemctl stop etcd")
            try await sharedCluster.store.expectProblem(SharedCluster.name, at: "etcd/\(control.name)")
            try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
            try await sharedCluster.store.expectHealthy(SharedCluster.name, wait: "8m")
        }
    }

    // MARK: Security

    @Test("no secret is in a plan, log, event, argument or file of the store, nor readable by others")
    func secretsAreNotLeaked() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let search = try await SecretSearch(sharedCluster)
            // Produce a full plan, as text and as JSON.
            let arguments = Store.createArguments("preview", mirror: harness.mirror).dropLast()
            for output in ["table", "json"] {
                try await harness.run(harness.binary, arguments + ["-o", output], environment: sharedCluster.store.environment).expect(0)
            }
            var texts: [(place: String, bytes: Data)] = []
            for folder in [sharedCluster.store.path, harness.outputs] {
                for path in try FileManager.default.subpathsOfDirectory(atPath: folder).map({ "\(folder)/\($0)" }) {
                    guard let data = try? Data(contentsOf: URL(filePath: path)), !Self.isRequestedSecret(data) else { continue }
                    texts.append((path, data))
                }
            }
            let places = texts.count
            let commands = await harness.arguments.seen
            try check(commands.count > 50, "only \(commands.count) processes were seen while the cluster was created")
            for line in commands { texts.append(("the arguments of \(line.prefix(80))", Data(line.utf8))) }
            let found = search.found(in: texts)
            try check(found.isEmpty, found.joined(separator: "\n"))
            harness.say("searched \(places) files and \(commands.count) command lines for \(search.count) secrets")
            for path in ["\(sharedCluster.store.folder(of: SharedCluster.name))/secrets.enc", harness.keyFile, harness.kubeconfig] {
                let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
                try check(mode == 0o600, "\(path) has mode \(String(mode ?? 0, radix: 8))")
            }
            for machine in sharedCluster.machines {
                let open = try await sharedCluster.on(
                    machine,
                    "find /etc/kubernetes /etc/ssh -type f \\( -name '*.key' -o -name '*_key' -o -name '*.kubeconfig' \\) -perm /077")
                try check(open.isEmpty, "readable by others on \(machine.name): \(open)")
            }
        }
    }

    @Test("running nodes pass the security benchmark; the audit log has no noise and no secrets")
    func nodesPassSecurityBenchmark() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await Self.expectBenchmark(sharedCluster)
            try await Self.expectMinimalPermissions(sharedCluster)
            try await Self.expectAuditLog(sharedCluster)
        }
    }

    @Test("rotating the CAs and the encryption key invalidates old credentials", .tier(.long))
    func rotationInvalidatesOldCredentials() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let store = sharedCluster.store
            let name = "kept-\(getpid())"
            // The site's image is only on this worker, and a roll would wait for its pods to run elsewhere.
            _ = try await sharedCluster.kubectl("delete", "deployment/web", "--ignore-not-found")
            _ = try await sharedCluster.kubectl("create", "secret", "generic", name, "--from-literal=word=kept")
            let old = "\(harness.folder)/kubeconfig-from-before"
            try FileManager.default.copyItem(atPath: harness.kubeconfig, toPath: old)

            try await store.slipway("rotate", "cluster", SharedCluster.name, "--authorities", "--encryption-key", "--yes").expect(0)
            try await store.expectHealthy(SharedCluster.name, wait: "8m")
            let plan = try await store.slipway("update", "cluster", SharedCluster.name).expect(0).output
            try check(plan.contains("no changes"), "there is still something to do: \(plan)")
            let word = try await sharedCluster.kubectl("get", "secret", name, "-o", "jsonpath={.data.word}")
            try check(word == Data("kept".utf8).base64EncodedString(), "the Secret has: \(word)")
            let refused = try await harness.run("kubectl", ["--kubeconfig", old, "--context", SharedCluster.name, "get", "nodes"])
            try check(refused.status != 0, "the old kubeconfig still works")
            try refused.expectErrors(contain: "certificate signed by unknown authority")
            // Each value starts with the name of the key that encrypted it.
            let written = try await sharedCluster.on(
                sharedCluster.control,
                HighAvailabilityTests.etcdctl(
                    "get --prefix /registry/secrets/ --print-value-only | grep -ao 'secretbox:v1:key[0-9]*' | sort -u"))
            try check(written == "secretbox:v1:key2\n", "Secrets in etcd are written with: \(written)")
        }
    }

    // MARK: Restarts of the control plane

    @Test("after a reboot of the host, update --yes brings the cluster back with its data", .tier(.long))
    func clusterSurvivesHostReboot() async throws {
        try await withHarness { harness in
            try await Self.expectSurvivalOfReboot(try await harness.sharedCluster(), hidingEtcdData: false)
        }
    }

    @Test("after a reboot, update exits 77 while etcd's data is missing, and brings the whole cluster back once the data is there")
    func etcdIsNeverStartedWithoutItsData() async throws {
        try await withHarness { harness in
            try await Self.expectSurvivalOfReboot(try await harness.sharedCluster(), hidingEtcdData: true)
        }
    }

    /// The issuer stays in the spec after it stops, because removing it would restart the API server again.
    @Test("users log in at the spec's OIDC issuer, and get the roles of their groups")
    func oidcUsersGetTheirGroupRoles() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await LoginServer.serving(sharedCluster) { issuer in
                let authority = issuer.certificate.replacing("\n", with: "\\n")
                try await sharedCluster.store.slipway(
                    "set", "cluster", SharedCluster.name, "access.groups=[{name: web team, role: view}]",
                    "access.oidc={issuer: \"\(issuer.url)\", clientID: \(LoginServer.client), certificateAuthority: \"\(authority)\"}"
                ).expect(0)
                try await sharedCluster.store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
                let kubeconfig = "\(harness.folder)/team.yaml"
                let path = "\(issuer.programs):\(Setup.environment["PATH"] ?? "")"
                try await harness.run(
                    harness.binary, ["export", "kubeconfig", SharedCluster.name, "--oidc"],
                    environment: sharedCluster.store.environment.merging(["KUBECONFIG": kubeconfig]) { $1 }
                ).expect(0)
                func mayBen(_ verb: String, _ what: String) async throws -> Bool {
                    let question = ["--kubeconfig", kubeconfig, "auth", "can-i", verb, what]
                    return try await harness.run("kubectl", question, environment: ["PATH": path]).output.hasPrefix("yes")
                }
                _ = try await until("the API knows the issuer") { try await mayBen("list", "pods") ? true : nil }
                // His token also claims the group system:masters.
                for (verb, what) in [("delete", "pods"), ("get", "secrets")] {
                    try check(try await !mayBen(verb, what), "he may \(verb) \(what)")
                }
                let asked = try String(contentsOfFile: "\(issuer.programs)/asked", encoding: .utf8)
                try check(asked.contains("get-token --oidc-issuer-url=\(issuer.url)"), "the plugin was called with: \(asked)")
            }
        }
    }

    // MARK: Add-ons and registries

    @Test("the DNS add-on is installed from the mirror with its image, and resolves names")
    func dnsAddonResolvesNames() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await sharedCluster.installAddonsAndRegistries()
            let report = try await sharedCluster.store.validate(SharedCluster.name, wait: "8m")
            try check(report.isHealthy && report.conditions.contains { $0.name == "addons" }, "with DNS the cluster is:\(report.text)")
            try await WebSite(sharedCluster: sharedCluster).deploy()
            let resolver = try await sharedCluster.inPod(of: WebSite.image, pull: "Never", "cat", "/etc/resolv.conf")
            try check(
                resolver.contains("nameserver 10.96.0.10\n") && resolver.contains("search default.svc.cluster.local "),
                "a pod's resolv.conf is: \(resolver)")
            let answers = try await sharedCluster.inPod(
                of: WebSite.image, pull: "Never", "sh", "-c",
                "for name in web mistyped; do /bin/busybox nslookup -type=A $name.default.svc.cluster.local; done; "
                    + "/bin/busybox nslookup -type=A outside.example")
            try check(answers.contains("Name:\tweb.default.svc.cluster.local"), "the Service has no name: \(answers)")
            try check(answers.ranges(of: "NXDOMAIN").count == 2, "unknown names are not reported as unknown: \(answers)")
        }
    }

    /// Right after a create, the DNS pods are ready a moment before kube-proxy routes to them.
    @Test("validate passes although its first DNS queries are refused")
    func briefRefusalOfDNSIsNoProblem() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await sharedCluster.installAddonsAndRegistries()
            // A lookup uses one connection from a worker, and every node tries three queries in a row.
            let refusals = [(try sharedCluster.worker, "tcp --syn", 1), (try sharedCluster.control, "udp", 3)].map { machine, kind, count in
                let limit = "-m limit --limit 1/hour --limit-burst \(count)"
                return (machine: machine, count: count, rule: "OUTPUT -p \(kind) -m conntrack --ctorigdst 10.96.0.10 \(limit) -j REJECT")
            }
            for refusal in refusals { try await sharedCluster.on(refusal.machine, "iptables -w -I \(refusal.rule)") }
            let report = try await sharedCluster.store.validate(SharedCluster.name)
            for refusal in refusals {
                let counters = try await sharedCluster.on(refusal.machine, "iptables -w -vnxL OUTPUT && iptables -w -D \(refusal.rule)")
                let refused = counters.firstMatch(of: /([0-9]+) +[0-9]+ REJECT .*limit/).flatMap { Int($0.1) }
                try check(refused == refusal.count, "\(refusal.machine.name) didn't refuse \(refusal.count) packets:\n\(counters)")
            }
            try check(report.isHealthy, "the cluster is:\(report.text)")
        }
    }

    @Test("an image is pulled through the registry's mirror, with the stored login")
    func imageIsPulledThroughMirror() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await WebSite(sharedCluster: sharedCluster).deploy()
            try await sharedCluster.installAddonsAndRegistries()
            try await ImageRegistry.serving(sharedCluster) { registry in
                try await sharedCluster.on(
                    sharedCluster.worker,
                    "ctr -n k8s.io images push --plain-http --user '\(ImageRegistry.user):\(ImageRegistry.password)' "
                        + "\(registry.address)/web:1 \(WebSite.image)")
                // Pull it under the name that this host uses for the registry.
                try await sharedCluster.on(
                    sharedCluster.worker,
                    "ctr -n k8s.io images pull --hosts-dir /etc/containerd/certs.d --user '\(ImageRegistry.user):\(ImageRegistry.password)' "
                        + "localhost:5000/web:1")
                let page = try await sharedCluster.inPod(of: "registry.example/web:1", pull: "Always", "cat", "/www/index.html")
                try check(page == WebSite.page, "the image holds: \(page)")
                _ = try await sharedCluster.kubectl(
                    "create", "deployment", "lost", "--namespace", "kube-system", "--image", "localhost:5000/none:1")
                var health = ""
                let isTold: Bool? = try? await until("validate shows the registry's response") {
                    // The cluster is healthy until the pod exists.
                    health = try await sharedCluster.store.slipway("validate", "cluster", SharedCluster.name, "-o", "json").output
                    return health.contains("localhost:5000/none:1") && health.contains("uthoriz") ? true : nil
                }
                // Other tests share this cluster.
                _ = try await sharedCluster.kubectl("delete", "deployment", "lost", "--namespace", "kube-system")
                try check(isTold == true, "validate does not show the registry's response: \(health)")
            }
        }
    }

    @Test("a claim gets the default class, and all machines share its volume's folder")
    func volumeIsSharedByAllMachines() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            try await WebSite(sharedCluster: sharedCluster).deploy()
            try await sharedCluster.installAddonsAndRegistries()
            _ = try await sharedCluster.kubectl("apply", "-f", "-", input: Self.writer)
            _ = try await until("the pod has written to its volume") {
                try await sharedCluster.kubectl("get", "pod", "writer", "-o", "jsonpath={.status.phase}") == "Succeeded" ? true : nil
            }
            let folder = try await sharedCluster.kubectl("get", "pv", "-o", "jsonpath={.items[*].spec.hostPath.path}")
            for machine in sharedCluster.machines {
                let there = try await sharedCluster.on(machine, "cat \(folder)/file")
                try check(there == "precious\n", "\(machine.name) has: \(there)")
            }
            let mode = try await harness.run("stat", ["--format=%a", "\(harness.localRoot)/volumes"]).expect(0).output
            try check(mode == "700\n", "every user of the host may enter the volumes: \(mode)")
            let preview = try await sharedCluster.store.slipway("delete", "cluster", SharedCluster.name).expect(0).output
            try check(
                preview.contains("volumes are kept with their data") && preview.contains("default/data"), "the preview says: \(preview)")
            _ = try await sharedCluster.kubectl("delete", "pod/writer", "pvc/data")
            _ = try await until("the volume is gone with its claim") {
                try await sharedCluster.on(sharedCluster.worker, "ls \(folder) 2>&1 || true").contains("No such file") ? true : nil
            }
        }
    }

    @Test("the tutorial's application keeps its data when the database's pod is replaced")
    func tutorialApplicationKeepsItsData() async throws {
        try await withHarness { harness in
            let tutorial = Tutorial(sharedCluster: try await harness.sharedCluster())
            try await tutorial.deploy()
            let first = try await tutorial.request("--data text=First")
            try check(first == #"{"notes": ["First"]}"#, "it answers: \(first)")
            // The watcher may start before or after the pods that it reports.
            try await tutorial.expectWatched { $0.contains(/(ADDED|MODIFIED) web-\S+ Running 10\./) && $0.contains("ADDED db-0") }
            _ = try await tutorial.kubectl("delete", "pod/db-0")
            _ = try await tutorial.kubectl("rollout", "status", "statefulset/db", "--timeout=500s")
            let later = try await tutorial.request()
            try check(later == first, "with another pod of the database it answers: \(later)")
            let secure = try await tutorial.requestThroughIngress()
            try check(secure == first, "through its ingress it answers: \(secure)")
            try await tutorial.expectWatched { $0.contains("DELETED db-0") }
            // The claim stays, so that the cluster has a volume when it is deleted.
            _ = try await tutorial.kubectl("delete", "deployments,statefulsets", "--all", "--wait=false")
        }
    }

    @Test("add-ons, registries and a login are removed from the cluster and its nodes")
    func addonsAndRegistriesAreRemoved() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let store = sharedCluster.store
            try await sharedCluster.installAddonsAndRegistries()
            try await store.slipway("set", "cluster", SharedCluster.name, "addons=[]", "registries=[]", "manifests=[]").expect(0)
            try await store.slipway("login", "registry", SharedCluster.name, "registry.example", "--remove", "--yes").expect(0)
            try await store.slipway("update", "cluster", SharedCluster.name, "--yes").expect(0)
            let pods = try await sharedCluster.kubectl("get", "pods", "--namespace", "kube-system", "-o", "name")
            try check(pods.isEmpty, "the add-on has left pods behind: \(pods)")
            _ = try await until("nothing of the DNS add-on is left") {
                let listing = ["get", "all,configmaps,clusterroles", "-A", "-l", "slipway.dev/addon=dns", "-o", "name"]
                return try await sharedCluster.kubectl(listing).isEmpty ? true : nil
            }
            let left = try await sharedCluster.on(
                sharedCluster.worker,
                "find /etc/containerd/certs.d /var/lib/kubelet/config.json -type f ! -path '*/slipway.invalid/*' 2>&1 || true")
            try check(!left.contains("hosts.toml") && left.contains("No such file"), "the node still has the settings: \(left)")
            try await store.expectHealthy(SharedCluster.name, wait: "8m")
        }
    }

    // MARK: Two stores, and deleting damaged clusters

    /// The cluster has the name of the shared one, in another store.
    /// The next test installs a pod network on this cluster, and expects it to be healthy without another update.
    @Test("Ctrl-C at a terminal exits 75, leaves machines running and the lock free; the same command again converges")
    func ctrlCLeavesMachinesRunning() async throws {
        try await withHarness { harness in
            let store = harness.store("state-b")
            let cluster = SharedCluster.name
            let create = try Self.createWithoutNetwork(cluster, harness)
            let terminal = try await Terminal.run(store, typingControlCAt: "starting kubelet", create)
            try check(terminal.typed, "create never reached the kubelet step:\n\(terminal.transcript.suffix(2000))")
            try check(terminal.status == 75, "create ended with \(terminal.status):\n\(terminal.transcript.suffix(2000))")
            try check(terminal.seconds < 120, "it took \(text(terminal.seconds)) to exit")
            try check(terminal.closed, "something keeps the terminal open")
            harness.say("ended \(text(terminal.seconds)) after Ctrl-C")

            let host = try await HostMachines(cluster, of: store)
            let machines = try await store.machines(cluster)
            try check(machines.count == 2 && machines.allSatisfy { $0.status == "running" }, "after Ctrl-C the machines are \(machines)")
            try check(host.leaders().count == 2, "these machines run on the host: \(host.leaders())")
            // Pipes, sockets and files are identified by inode. Descriptors that every process has don't show a leak.
            let slipways = Set(terminal.descriptors.filter { $0 != "/dev/null" && !$0.hasPrefix("anon_inode:") })
            try check(slipways.count > 3, "Slipway's descriptors were not seen: \(terminal.descriptors)")
            for member in host.members() {
                let place = "process \(member.pid) (\(member.command)) of \(member.machine)"
                try check(
                    member.session != terminal.session && member.terminal == 0, "\(place) is in Slipway's session or has its terminal")
                let shared = member.descriptors.filter { slipways.contains($0) || $0.hasPrefix(store.path) || $0 == harness.keyFile }
                try check(shared.isEmpty, "\(place) holds \(shared)")
            }
            try await harness.run("flock", ["--nonblock", "\(store.folder(of: cluster))/lock", "true"]).expect(0)

            let leaders = host.leaders()
            try await store.run(harness.binary, create).expect(0)
            let after = try await store.machines(cluster)
            try check(after.map(\.identity) == machines.map(\.identity), "the machines have changed: \(after)")
            try check(host.leaders() == leaders, "the machines were restarted")
        }
    }

    @Test("without Slipway's pod network, nodes become ready once another one is installed")
    func customNetworkConnectsPods() async throws {
        try await withHarness { harness in
            let (store, cluster) = (harness.store("state-b"), SharedCluster.name)
            if !FileManager.default.fileExists(atPath: "\(store.folder(of: cluster))/state.json") {
                try await store.run(harness.binary, try Self.createWithoutNetwork(cluster, harness)).expect(0)
            }
            let context = try await Self.exportedContext(of: cluster, in: store)
            _ = try await until("validate says that there is no network") {
                try await store.validate(cluster).problems.contains { $0.cause.contains("cni") } ? true : nil
            }
            let archive = "\(harness.folder)/installer.tar"
            try await PodImage.make("installer:1", of: harness.busybox, into: archive, harness)
            // The network's pod on the control plane needs this image too.
            try await store.slipway("load", "image", cluster, archive, "--yes").expect(0)
            let machines = try await store.machines(cluster)
            try await store.kubectl(context, "apply", "-f", "-", input: Self.network(of: machines))
            try await store.expectHealthy(cluster, wait: "8m")
            let pod = ["run", "once", "--image", "docker.io/library/installer:1", "--image-pull-policy", "Never", "--restart", "Never"]
            let ask = "until /bin/busybox nc -w 5 10.96.0.1 443 -e /bin/busybox true; do /bin/busybox sleep 1; done"
            let command = ["--command", "--", "/bin/busybox", "sh", "-c", ask]
            try await store.run("kubectl", ["--context", context] + pod + command).expect(0)
            _ = try await until("a pod reaches the API") {
                try await store.kubectl(context, "get", "pod", "once", "-o", "jsonpath={.status.phase}") == "Succeeded" ? true : nil
            }
        }
    }

    @Test("clusters with the same name in two stores are isolated; one with a dead machine and a dead API can be deleted")
    func sameNameClustersAreIsolated() async throws {
        try await withHarness { harness in
            let sharedCluster = try await harness.sharedCluster()
            let (first, second, cluster) = (sharedCluster.store, harness.store("state-b"), SharedCluster.name)
            if !FileManager.default.fileExists(atPath: "\(second.folder(of: cluster))/state.json") {
                try await second.create(cluster).expect(0)
            }
            let (one, other) = (try await HostMachines(cluster, of: first), try await HostMachines(cluster, of: second))
            try check(one.uid != other.uid, "they share a uid")
            let addresses = try await (sharedCluster.machines + second.machines(cluster)).compactMap(\.address)
            try check(addresses.count == 4 && Set(addresses).count == 4, "the machines' addresses are \(addresses)")
            try await first.expectHealthy(cluster, wait: "8m")
            let leaders = other.leaders()
            let contexts = try await Self.contexts(of: cluster, harness)

            let worker = try sharedCluster.worker
            kill(try unwrap(one.leaders()[worker.name], "\(worker.name) does not run"), SIGKILL)
            try await Self.expectStopped(worker, of: first)
            try await sharedCluster.on(sharedCluster.control, "systemctl stop kube-apiserver")
            try await first.slipway("delete", "cluster", cluster, "--delete-volumes", "--yes").expect(0)
            try await Self.expectNothing(one, harness)
            try await Self.expectKubeconfig(harness, contexts: ["elsewhere"] + contexts.filter { $0 != cluster })

            try check(other.leaders() == leaders, "machines of the other cluster were touched")
            try await second.expectHealthy(cluster, wait: "8m")
            // This cluster's context has a different name, because the first cluster had taken the usual one.
            let context = try await Self.exportedContext(of: cluster, in: second)
            let nodes = try await second.kubectl(context, "get", "nodes", "-o", "jsonpath={.items[*].spec.providerID}")
            try check(nodes.contains(other.uid) && !nodes.contains(one.uid), "its kubeconfig leads to: \(nodes)")
        }
    }

    @Test("a cluster whose state is lost is deleted by its tags, from its own store only, and only once")
    func clusterWithLostStateIsDeletedByTags() async throws {
        try await withHarness { harness in
            let (first, second) = (harness.store("state"), harness.store("state-b"))
            let cluster = SharedCluster.name
            if !FileManager.default.fileExists(atPath: "\(second.folder(of: cluster))/state.json") {
                try await second.create(cluster).expect(0)
            }
            let host = try await HostMachines(cluster, of: second)
            try FileManager.default.removeItem(atPath: second.path)
            try await first.slipway("delete", "cluster", cluster, "--yes").expect(66).expectErrors(contain: second.path)
            try check(host.leaders().count == 2, "a delete from another store deleted machines")
            try await second.slipway("delete", "cluster", cluster, "--yes").expect(77).expectErrors(contain: host.uid)
            try await second.slipway("delete", "cluster", cluster, "--uid", host.uid, "--yes").expect(0)
            try await Self.expectNothing(host, harness)
            try await second.slipway("delete", "cluster", cluster, "--yes").expect(66)
            try await Self.expectKubeconfig(harness, contexts: ["elsewhere"])
        }
    }

    @Test("a second delete finds nothing and exits 66")
    func secondDeleteFindsNothing() async throws {
        try await withHarness { harness in
            let store = harness.sharedStore
            if FileManager.default.fileExists(atPath: store.folder(of: SharedCluster.name)) {
                try await store.slipway("delete", "cluster", SharedCluster.name, "--yes").expect(0)
            }
            try await store.slipway("delete", "cluster", SharedCluster.name, "--yes").expect(66).expectErrors(
                contain: "the cluster was deleted already")
        }
    }

    @Test("clusters with the same name, created and deleted concurrently from two stores, are isolated", .tier(.sampled))
    func concurrentlyCreatedClustersAreIsolated() async throws {
        try await withHarness { harness in
            let stores = [harness.store("state-left"), harness.store("state-right")]
            let cluster = "pair"
            let create: [String] = [
                "create", "cluster", cluster, "--cloud", "local", "--zones", "local-a", "--node-count", "0", "--assets", harness.mirror,
                "--yes",
            ]
            try await Self.runConcurrently(stores) { (store: Store) async throws -> ProgramResult in
                if TestDepth.isLong { return try await store.run(harness.binary, create) }
                // They only compete for the host until their machines run. `KubeconfigFileTests` covers concurrent kubeconfig writes.
                let booted = Moment("when its machine has booted") { $0.kind == .stepDone && $0.action == .connect }
                try await store.kill(at: booted, create)
                return try await store.slipway("get", "machines", cluster)
            }
            var (hosts, addresses): ([HostMachines], [String]) = ([], [])
            for store in stores {
                if TestDepth.isLong { try await store.expectHealthy(cluster, wait: "8m") }
                hosts.append(try await HostMachines(cluster, of: store))
                addresses += try await store.machines(cluster).compactMap(\.address)
            }
            try check(hosts[0].uid != hosts[1].uid, "they share a uid")
            let networks = Set(addresses.map { $0.split(separator: ".").prefix(3).joined(separator: ".") })
            try check(addresses.count == 2 && networks.count == 2, "the machines' addresses are \(addresses)")
            try check(hosts.allSatisfy { $0.leaders().count == 1 }, "these run: \(hosts.map { $0.leaders() })")
            if TestDepth.isLong {
                // Both were written to one kubeconfig, and each context must reach its own cluster.
                var reached: Set<String> = []
                for context in try await Self.contexts(of: cluster, harness) {
                    let nodes = try await stores[0].kubectl(context, "get", "nodes", "-o", "jsonpath={.items[*].spec.providerID}")
                    reached.formUnion(hosts.map(\.uid).filter { nodes.contains($0) })
                }
                try check(reached == Set(hosts.map(\.uid)), "the contexts lead to \(reached)")
            }

            try await Self.runConcurrently(stores) { try await $0.slipway("delete", "cluster", cluster, "--yes") }
            for host in hosts { try await Self.expectNothing(host, harness) }
            let left = try await Self.contexts(of: cluster, harness)
            try check(left.isEmpty, "the kubeconfig still has \(left)")
        }
    }

    @Test("the host is left unchanged")
    func hostIsLeftUnchanged() async throws {
        try await withHarness { harness in
            for store in [harness.sharedStore, harness.store("state-b")]
            where FileManager.default.fileExists(atPath: "\(store.folder(of: SharedCluster.name))/state.json") {
                try await store.slipway("delete", "cluster", SharedCluster.name, "--delete-volumes", "--yes").expect(0)
            }
            try check(HostMachines.names(in: harness.localRoot).isEmpty, "the local cloud still has clusters")
            let differences = try await harness.hostDifferences()
            try check(differences.isEmpty, "the host has changed:\n\(differences.joined(separator: "\n"))")
            harness.say("compared the host\(Setup.isSharedHost ? ", only this run's resources" : "")")
        }
    }
}
