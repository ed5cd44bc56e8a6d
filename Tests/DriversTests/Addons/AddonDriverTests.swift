import Addons
import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests how the user's manifests are installed, updated and removed.
@Suite struct AddonDriverTests {
    private let store = ObjectStore()

    /// Applies the manifests in `entries`, then removes the add-ons named in `removing`.
    /// - Parameter loading: An image to load instead of applying the entries.
    private func applyAddons(
        _ entries: [(name: String, text: String)], removing: [String] = [], deletes: [String] = [], loading: String? = nil
    ) async throws -> StepHarness {
        var state = Fixtures.state([])
        state.desired.spec.images = loading.map { [ImageSpec(name: $0, sha256: "abc")] }
        state.desired.spec.manifests = entries.map { ManifestSpec(name: $0.name, content: $0.text) }
        let harness = StepHarness(state)
        let secretsCache = try Sample.secretsCache()
        let access = store.access
        let driver = AddonDriver(api: APIConnection(secretsCache: secretsCache, run: harness.clock.context, connect: { _ in access }))
        let applied = loading == nil ? entries : [(name: Addon.imagesName, text: "")]
        let actions =
            applied.map { ($0.name, ClusterAction.applyAddon(digest: "\($0.text.hashValue)")) } + removing.map { ($0, .removeAddon) }
        for (name, action) in actions {
            var step = Sample.step(.addon, name, .cluster(action))
            step.deletes = deletes.map { DeletedObject($0, holdsData: true) }
            _ = try await driver.perform(step, in: harness.context)
        }
        return harness
    }

    private func object(_ kind: String, _ name: String, _ more: String = "", metadata: String = "", apiVersion: String = "v1") -> String {
        "{apiVersion: \(apiVersion), kind: \(kind), metadata: {name: \(name), namespace: shop\(metadata)}\(more)}\n---\n"
    }

    private func deployment(_ name: String, _ more: String = "") -> String {
        object("Deployment", name, ", spec: {replicas: 1\(more)}", apiVersion: "apps/v1")
    }

    private static let serving: JSONValue = ["updatedReplicas": 1, "availableReplicas": 1, "replicas": 1]

    private func pod(of deployment: String, _ change: (inout PodObservation) -> Void) -> PodObservation {
        var pod = PodObservation(
            namespace: "shop", name: "\(deployment)-5d9-x", uid: deployment, node: "n", phase: "Running", isReady: false, podIP: nil,
            labels: ["pod-template-hash": "5d9"], controller: .init(kind: "ReplicaSet", name: "\(deployment)-5d9"))
        change(&pod)
        return pod
    }

    // MARK: Pods that crash

    @Test func crashingPodErrorHasExitCodeAndLogCommand() async throws {
        store.pods.withLock { $0 = [pod(of: "web") { $0.crash = .init(container: "app", exitCode: 255) }] }
        store.events.withLock { $0 = ["Normal Started: Started container app"] }
        let error = try await expectError(.failed) { _ = try await applyAddons([("shop", deployment("web"))]) }
        #expect(error.cause.hasSuffix("container app of shop/web-5d9-x exited with code 255"))
        #expect(error.log.isEmpty && error.events == ["Normal Started: Started container app"])
        #expect(error.hint?.hasSuffix("logs --previous --namespace shop web-5d9-x --container app") == true)
    }

    @Test func loadingAnImageRestartsOnlyOurPodsThatCrashWithIt() async throws {
        func using(_ name: String, _ image: String) -> String {
            deployment(name, ", template: {spec: {containers: [{image: \"\(image)\"}]}}")
        }
        let crashing = ["web", "other-image", "not-ours"].map { pod(of: $0) { $0.crash = .init(container: "app", exitCode: 1) } }
        store.pods.withLock { $0 = crashing + [pod(of: "healthy") { $0.isReady = true }] }
        let text = using("web", "web:1") + using("healthy", "web:1") + using("other-image", "db:1")
        _ = try await applyAddons([("shop", text)], loading: "docker.io/library/web:1")
        #expect(store.changes.filter { $0.hasPrefix("delete") } == ["delete Pod shop/web-5d9-x"])
    }

    // MARK: Deletion

    /// A kubelet that restarts can't release a pod whose ConfigMap is gone.
    @Test(arguments: [false, true]) func podsAreDeletedBeforeTheObjectsTheyMount(wasInterrupted: Bool) async throws {
        store.watch { store, title in if title.hasPrefix("Deployment") { store.setStatus(title, Self.serving) } }
        _ = try await applyAddons([("shop", object("ConfigMap", "settings") + deployment("web"))])
        if wasInterrupted { store["Deployment shop/web"] = nil }
        store.pods.withLock { $0 = ["web", "web-admin"].map { pod(of: $0) { $0.isEnding = true } } }
        store.log.clear()
        let harness = try await applyAddons([], removing: ["shop"])
        #expect(store.changes.drop { $0 == "delete Deployment shop/web" } == ["force delete web-5d9-x", "delete ConfigMap shop/settings"])
        #expect(harness.progress.first == "waiting for shop/web-5d9-x to terminate")
    }

    /// Many charts set a namespace on cluster-scoped objects, and the API ignores it.
    @Test func clusterScopedObjectSurvivesNamespaceChange() async throws {
        for namespace in ["shop", "prod"] {
            let role = object("ClusterRole", "reader", apiVersion: "rbac.authorization.k8s.io/v1")
            _ = try await applyAddons([("shop", role.replacing("namespace: shop", with: "namespace: \(namespace)"))])
            #expect(store["ClusterRole reader"] != nil, "\(namespace)")
        }
        #expect(!store.changes.contains("delete ClusterRole reader"))
        let note = try #require(
            store["ConfigMap kube-system/slipway-addon-shop"].flatMap { AddonRecord($0, cluster: Fixtures.state.identity) })
        #expect(try await AddonRecord.lostObjects(of: [note], in: store.access).isEmpty, "the object was not deleted")
    }

    /// Otherwise the permissions that it grants would never be revoked.
    @Test func objectWithSpaceInItsNameIsDeleted() async throws {
        _ = try await applyAddons([("shop", object("RoleBinding", "Web Team admins", apiVersion: "rbac.authorization.k8s.io/v1"))])
        #expect(store["RoleBinding shop/Web Team admins"] != nil)
        _ = try await applyAddons([], removing: ["shop"])
        #expect(store.titles.isEmpty)
    }

    @Test func customObjectsAreKeptUnlessThePlanListsThem() async throws {
        let database = object("Cluster", "orders", apiVersion: "postgresql.cnpg.io/v1")
        let settings = object("ConfigMap", "settings")
        _ = try await applyAddons([("shop", database + settings)])
        _ = try await applyAddons([], removing: ["shop"])
        #expect(store["Cluster shop/orders"] != nil && store["ConfigMap shop/settings"] == nil)
        _ = try await applyAddons([("shop", database + settings)])
        _ = try await applyAddons([], removing: ["shop"], deletes: ["Cluster shop/orders"])
        #expect(store["Cluster shop/orders"] == nil)
    }

    /// A plan that was created while the API was down, e.g. for a stopped cluster, lists no deletions.
    @Test func dataIsDeletedOnlyIfThePlanListsIt() async throws {
        let policy = ", spec: {replicas: 0, persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}"
        let database = object("StatefulSet", "db", policy, apiVersion: "apps/v1")
        let settings = object("ConfigMap", "settings")
        _ = try await applyAddons([("shop", database + settings)])
        let error = try await expectError(.refused) { _ = try await applyAddons([("shop", settings)]) }
        #expect(error.cause.contains("StatefulSet shop/db") && store["StatefulSet shop/db"] != nil)
        _ = try await applyAddons([("shop", settings)], deletes: ["StatefulSet shop/db"])
        #expect(store["StatefulSet shop/db"] == nil)
    }

    /// A controller runs the finalizers of its objects, so it has to outlive them.
    @Test func controllerIsDeletedAfterItsObjects() async throws {
        let text =
            deployment("operator") + object("Service", "web", metadata: ", finalizers: [example.com/cleanup]")
            + object("Bucket", "files", metadata: ", finalizers: [example.com/cleanup]", apiVersion: "example.com/v1")
        store.watch { store, title in if title.hasPrefix("Deployment") { store.setStatus(title, Self.serving) } }
        _ = try await applyAddons([("shop", text)])
        store.log.clear()
        store.watch { store, title in
            // The controller finalizes the object on the second poll.
            guard store[title]?["metadata"]?["deletionTimestamp"] != nil, store["Deployment shop/operator"] != nil else { return }
            if store.log.all.contains("seen \(title)") { store[title] = nil }
            store.log.add("seen \(title)")
        }
        _ = try await applyAddons([], removing: ["shop"], deletes: ["Bucket shop/files"])
        #expect(store.titles.isEmpty)
        #expect(store.changes.last == "delete Deployment shop/operator", "\(store.changes)")
    }

    /// Without its controller the object could never be finalized. The second run's plan no longer lists the object.
    @Test func controllerIsKeptUntilItsObjectsAreFinalized() async throws {
        let bucket = object("Bucket", "files", metadata: ", finalizers: [example.com/cleanup]", apiVersion: "example.com/v1")
        store.watch { store, title in if title.hasPrefix("Deployment") { store.setStatus(title, Self.serving) } }
        _ = try await applyAddons([("shop", deployment("operator") + bucket)])
        await #expect(throws: SlipwayError.self) { _ = try await applyAddons([], removing: ["shop"], deletes: ["Bucket shop/files"]) }
        await #expect(throws: SlipwayError.self) { _ = try await applyAddons([], removing: ["shop"]) }
        #expect(store["Deployment shop/operator"] != nil)
        store["Bucket shop/files"] = nil
        _ = try await applyAddons([], removing: ["shop"])
        #expect(store.titles.isEmpty)
    }

    /// The new pods only get the port, volume or address of the old pods once those are deleted.
    @Test func renamedWorkloadReplacesTheOldOne() async throws {
        store.watch { store, title in
            let rival = title == "Deployment shop/edge" ? "Deployment shop/proxy" : "Deployment shop/edge"
            if title.hasPrefix("Deployment"), store[rival] == nil { store.setStatus(title, Self.serving) }
        }
        _ = try await applyAddons([("shop", deployment("proxy"))])
        _ = try await applyAddons([("shop", deployment("edge"))])
        #expect(store["Deployment shop/proxy"] == nil && store["Deployment shop/edge"] != nil)
    }

    // MARK: Objects that Kubernetes creates

    /// Editing the default service account is the standard way to give a namespace registry credentials.
    @Test func defaultServiceAccountIsAdoptedAndReleased() async throws {
        store.put(["apiVersion": "v1", "kind": "ServiceAccount", "metadata": ["name": "default", "namespace": "shop"]])
        let account = object("ServiceAccount", "default", ", imagePullSecrets: [{name: registry}]")
        _ = try await applyAddons([("pull", account)])
        #expect(store["ServiceAccount shop/default"]?["imagePullSecrets"] != nil)
        _ = try await applyAddons([], removing: ["pull"])
        let left = try #require(store["ServiceAccount shop/default"], "pods still use its tokens")
        #expect(left["imagePullSecrets"] == nil && left["metadata"]?["labels"] == nil)
        store.put(["apiVersion": "v1", "kind": "ServiceAccount", "metadata": ["name": "web", "namespace": "shop"]])
        try await expectError(.refused) { _ = try await applyAddons([("pull", object("ServiceAccount", "web"))]) }
    }

    // MARK: Waiting

    /// The pods of either add-on may depend on those of the other.
    @Test func namespaceFromAnotherAddonIsCreatedFirst() async throws {
        let shop = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {tier: front}}}\n---\n"
        _ = try await applyAddons([("db", object("ConfigMap", "db")), ("web", shop)])
        #expect(store.changes == ["apply Namespace shop", "apply ConfigMap shop/db", "apply Namespace shop"])
        #expect(store["Namespace shop"]?["metadata"]?["labels"]?[Addon.label] == "web")
    }

    /// The custom resource has no pods, and its status never reports any.
    @Test func customKindNamedLikeAWorkloadIsNotAwaited() async throws {
        _ = try await applyAddons([("api", object("Deployment", "stage", apiVersion: "apigateway.aws.upbound.io/v1beta1"))])
        #expect(store.changes == ["apply Deployment shop/stage"])
    }

    /// The nodes are updated one by one, each within the progress deadline.
    @Test(arguments: [(12, true), (5, false)]) func rolloutHasNoTimeoutWhileItProgresses(updates: Int, isDone: Bool) async throws {
        let start = TestClock().now
        let polls = Mutex(0)
        store.watch { store, title in
            guard title == "DaemonSet shop/agent" else { return }
            // Polls are half a second apart.
            let pollCount = polls.withLock { polls in
                polls += 1
                return polls
            }
            let updated = min(updates, pollCount / 300)
            store.setStatus(title, ["desiredNumberScheduled": 12, "updatedNumberScheduled": .int(updated), "numberAvailable": 12])
        }
        let text = object("DaemonSet", "agent", apiVersion: "apps/v1")
        guard !isDone else {
            let harness = try await applyAddons([("agent", text)])
            #expect(harness.clock.now.timeIntervalSince(start) > 1500)
            return #expect(harness.progress.contains("11 of 12 pods are updated, 12 of 12 are ready"))
        }
        let error = try await expectError(.failed) { _ = try await applyAddons([("agent", text)]) }
        #expect(error.cause == "no progress for 180.0 seconds: 5 of 12 pods are updated, 12 of 12 are ready")
        #expect(error.hint == "kubectl --context demo describe pods --namespace shop")
    }

    /// Returns a DaemonSet on the nodes `a`, `b` and `c`, where `c` has the Ready status `lastNode`. The pod on `c` uses up
    /// `maxUnavailable`, so the other pods are only updated when they are evicted.
    private func stalledSet(lastNode: String, newPodsServe: Bool) -> String {
        let node = NodeObservation(name: "c", conditions: [NodeObservation.Condition(type: "Ready", status: lastNode)])
        store.nodes.withLock { $0 = [node] }
        store.watch { store, title in
            guard title == "DaemonSet shop/agent" else { return }
            let updated: [String] = ["a", "b"].filter { store.log.all.contains("evict agent-\($0)") }
            let pods: [PodObservation] = ["a", "b", "c"].map { (node: String) -> PodObservation in
                let isNew = updated.contains(node)
                let fails = isNew && !newPodsServe
                return PodObservation(
                    namespace: "shop", name: "agent-\(node)", uid: node, node: node, phase: "Running", isReady: node != "c" && !fails,
                    podIP: nil, labels: ["pod-template-generation": isNew ? "2" : "1"],
                    controller: PodObservation.Controller(kind: "DaemonSet", name: "agent"), waiting: fails ? "CrashLoopBackOff" : nil,
                    isEnding: node == "c")
            }
            let ready = pods.filter(\.isReady).count
            store.pods.withLock { $0 = pods }
            store.setStatus(
                title, ["desiredNumberScheduled": 3, "updatedNumberScheduled": .int(updated.count), "numberAvailable": .int(ready)])
        }
        let generation = ", annotations: {deprecated.daemonset.template.generation: \"2\"}"
        return object("DaemonSet", "agent", metadata: generation, apiVersion: "apps/v1")
    }

    @Test func daemonSetRollsOutPastUnresponsiveNode() async throws {
        let harness = try await applyAddons([("agent", stalledSet(lastNode: "Unknown", newPodsServe: true))])
        #expect(store.changes == ["apply DaemonSet shop/agent", "evict agent-a", "evict agent-b"])
        #expect(harness.progress.contains("not waiting for unresponsive nodes: c"))
    }

    @Test func failingPodStopsRolloutPastUnresponsiveNode() async throws {
        let text = stalledSet(lastNode: "Unknown", newPodsServe: false)
        let error = try await expectError(.failed) { _ = try await applyAddons([("agent", text)]) }
        #expect(error.cause == "CrashLoopBackOff")
        #expect(store.changes == ["apply DaemonSet shop/agent", "evict agent-a"])
    }

    /// The DaemonSet may provide the pod network that the node is missing.
    @Test func rolloutWaitsForNodeThatReportsNotReady() async throws {
        let text = stalledSet(lastNode: "False", newPodsServe: true)
        try await expectError(.failed) { _ = try await applyAddons([("agent", text)]) }
        #expect(store.changes == ["apply DaemonSet shop/agent"])
    }

    /// Kubernetes stores `Int32.max` for a Deployment without a deadline.
    @Test(arguments: [("2147483647", 600.0, false), ("60", 150, true), ("60", 200, false)])
    func deploymentDeadlineIsClamped(deadline: String, seconds: Double, isDone: Bool) async throws {
        putPod("app-1", phase: "Running", controller: "ReplicaSet")
        let polls = Mutex(0.0)
        store.watch { store, title in
            guard title == "Deployment shop/app" else { return }
            let pollCount = polls.withLock { polls in
                polls += 1
                return polls
            }
            let isReady = isDone && pollCount / 2 > seconds
            store.setStatus(title, isReady ? Self.serving : ["updatedReplicas": 1, "availableReplicas": 0, "replicas": 1])
        }
        let app = deployment("app", ", progressDeadlineSeconds: \(deadline)")
        guard !isDone else { return _ = try await applyAddons([("app", app)]) }
        let error = try await expectError(.failed) { _ = try await applyAddons([("app", app)]) }
        #expect(error.cause.hasPrefix("no progress for \(deadline == "60" ? 180.0 : seconds) seconds"))
    }

    private func putPod(_ name: String, phase: String, controller: String, waiting: String? = nil) {
        let pod = PodObservation(
            namespace: "shop", name: name, uid: name, node: "demo-nodes-1", phase: phase, isReady: false, podIP: nil, labels: [:],
            controller: .init(kind: controller, name: String(name.prefix { $0 != "-" })), waiting: waiting)
        store.pods.withLock { $0 = [pod] }
    }

    @Test func progressSaysWhyAPodIsWaiting() async throws {
        putPod("app-1", phase: "Pending", controller: "ReplicaSet", waiting: "ImagePullBackOff: no such image")
        let polls = Mutex(0)
        store.watch { store, title in
            let pollCount = polls.withLock { polls in
                polls += 1
                return polls
            }
            if pollCount > 30 { store.setStatus(title, Self.serving) }
        }
        let progress = try await applyAddons([("app", deployment("app"))]).progress
        #expect(progress.contains { $0.hasSuffix("are ready: ImagePullBackOff: no such image") }, "\(progress)")
    }

    /// After each failure the pod is re-created and pulls its image again.
    @Test func podAlternatingBetweenPullAndFailureTimesOut() async throws {
        let polls = Mutex(0)
        store.watch { [self] store, title in
            let pollCount = polls.withLock { polls in
                polls += 1
                return polls
            }
            putPod("app-1", phase: pollCount / 360 % 2 == 0 ? "Pending" : "Running", controller: "ReplicaSet")
            // Polls are half a second apart, so this is two hours.
            if pollCount > 14_400 { store.setStatus(title, Self.serving) }
        }
        let error = try await expectError(.failed) { _ = try await applyAddons([("app", deployment("app"))]) }
        #expect(error.cause.hasPrefix("no progress for"))
    }

    // MARK: Charts

    private func hook(_ name: String, _ events: String, _ more: String = "") -> String {
        object("Job", name, metadata: ", annotations: {helm.sh/hook: \"\(events)\"\(more)}", apiVersion: "batch/v1")
    }

    @Test func hooksRunInHelmOrder() async throws {
        store.watch { store, title in
            store.setStatus(title, title.hasPrefix("Job") ? ["conditions": [["type": "Complete", "status": "True"]]] : Self.serving)
        }
        let chart =
            deployment("app") + hook("migrate", "pre-install,pre-upgrade", ", helm.sh/hook-weight: \"5\"")
            + hook("check", "pre-install", ", helm.sh/hook-weight: \"-1\", helm.sh/hook-delete-policy: hook-succeeded")
            + object("ConfigMap", "token", metadata: ", annotations: {helm.sh/hook: pre-install}")
            + hook("only-on-upgrade", "pre-upgrade") + hook("announce", "post-install,post-upgrade")
        _ = try await applyAddons([("app", chart)])
        #expect(
            store.changes == [
                "apply Job shop/check", "apply ConfigMap shop/token", "apply Job shop/migrate", "delete Job shop/check",
                "apply Deployment shop/app",
                "apply Job shop/announce",
            ])
        store.log.clear()
        _ = try await applyAddons([("app", chart + object("ConfigMap", "more"))])
        #expect(store["ConfigMap shop/token"] != nil, "the application uses it")
        #expect(
            store.changes == [
                "apply Job shop/only-on-upgrade", "delete Job shop/migrate", "apply Job shop/migrate", "apply ConfigMap shop/more",
                "apply Deployment shop/app", "delete Job shop/announce", "apply Job shop/announce",
            ])
    }

    @Test func failedHookStopsTheInstallation() async throws {
        store.watch { store, title in
            let isFirst = store.log.all.count { $0 == "apply Job shop/migrate" } < 2
            let condition: JSONValue = ["type": isFirst ? "Failed" : "Complete", "status": "True"]
            store.setStatus(title, title.hasPrefix("Job") ? ["conditions": [condition]] : Self.serving)
        }
        let chart = deployment("app") + hook("migrate", "pre-install")
        let error = try await expectError(.failed) { _ = try await applyAddons([("app", chart)]) }
        #expect(error.cause == "the hook failed" && error.hint == "kubectl --context demo logs --namespace shop job/migrate")
        #expect(store["Deployment shop/app"] == nil)
        // The hook runs again, because this is still the first installation.
        _ = try await applyAddons([("app", chart)])
        #expect(store.log.all.count { $0 == "apply Job shop/migrate" } == 2 && store["Deployment shop/app"] != nil)
    }

    /// A hook gets extra time for a slow image pull or a Job's retries, but not if it can never run.
    @Test(arguments: [
        ("Pending", nil, true), ("Failed", nil, true), ("Running", "CrashLoopBackOff: back-off 2m40s", true),
        ("Pending", "ImagePullBackOff: no such image", false),
    ])
    func slowHookIsAwaitedUnlessItCannotRun(phase: String, waiting: String?, isDone: Bool) async throws {
        putPod("migrate-1", phase: phase, controller: "Job", waiting: waiting)
        let polls = Mutex(0)
        store.watch { store, title in
            guard title.hasPrefix("Job") else { return store.setStatus(title, Self.serving) }
            let pollCount = polls.withLock { polls in
                polls += 1
                return polls
            }
            // Polls are half a second apart.
            if pollCount > 1000 { store.setStatus(title, ["conditions": [["type": "Complete", "status": "True"]]]) }
        }
        let chart = deployment("app") + hook("migrate", "pre-install")
        guard !isDone else {
            _ = try await applyAddons([("app", chart)])
            return #expect(store["Deployment shop/app"] != nil)
        }
        let error = try await expectError(.failed) { _ = try await applyAddons([("app", chart)]) }
        #expect(error.cause == waiting)
    }
}
