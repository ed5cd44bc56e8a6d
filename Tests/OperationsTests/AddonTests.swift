import Addons
import ClusterModel
import Engine
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Add-ons, from the cluster spec to the Kubernetes objects.
@Suite struct AddonTests {
    private static var named: Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        return cluster
    }

    @Test func unreadableAddonsAreNeitherReportedMissingNorRemoved() async throws {
        try await Bench.with { bench in
            try await bench.create(Self.named)
            let copy = try await BackupCluster(bench.context)("demo")
            let results = try await RestoreCluster(bench.context)("demo", backup: copy.id, yes: true) { _ in }
            let removals = results.flatMap(\.plan.steps).filter { $0.action.name == .removeAddon }.map(\.id)
            #expect(removals == [])
            bench.world.machine(Bench.controlPlaneNode) { $0.services[.apiserver] = "failed" }
            #expect(try await bench.validate()["addons"] == ["cluster/demo: the add-ons cannot be read while the API is not ready"])
        }
    }

    private func objects(_ bench: Bench) async throws -> [String: JSONValue] {
        let uid = try await bench.uid
        return try #require(bench.world.with { $0.networks[uid]?.objects })
    }

    /// Runs `body` on a cluster in which a user has created the namespace `shop`.
    private func withShop(_ body: (Bench) async throws -> Void) async throws {
        try await Bench.withCluster { bench in
            bench.world.network(try await bench.uid) { $0.objects["Namespace/shop"] = ["kind": "Namespace", "metadata": ["name": "shop"]] }
            try await body(bench)
        }
    }

    private func status(_ bench: Bench) async throws -> [String: String] {
        Dictionary(try await Inspect(bench.context).addons("demo").map { ($0.name, $0.status) }, uniquingKeysWith: { first, _ in first })
    }

    private func note(_ bench: Bench) async throws -> AddonNote? {
        let identity = try await bench.state().identity
        return try await objects(bench)["ConfigMap/kube-system/slipway-addon-dns"].flatMap { AddonNote($0, cluster: identity) }
    }

    @Test func createInstallsAddons() async throws {
        try await Bench.with { bench in
            let created = try await bench.create(Self.named)
            let step = try #require(created.plan.steps.first { $0.action.name == .applyAddon })
            #expect(step.after.contains { $0.hasSuffix("#admit-node") }, "its pods need nodes")
            #expect(try await objects(bench)["Deployment/kube-system/coredns"] != nil)
            #expect(try await bench.validate() == [:])
            bench.world.changes.clear()
            #expect(try await bench.update().plan.isEmpty && bench.world.changes.all.isEmpty)
            // The image is loaded only on machines that run the add-on's pods.
            let images = bench.world.with { $0.machines.mapValues { $0.images ?? [] } }
            #expect(images[Bench.controlPlaneNode] == [] && images[Bench.worker]?.count == 1)
        }
    }

    @Test func updateInstallsAndRemovesAddons() async throws {
        try await Bench.withCluster { bench in
            let before = try await objects(bench)
            #expect(try await status(bench) == ["dns": "available", "metrics": "available", "storage": "available"])
            try await bench.update(Self.named)
            #expect(try await status(bench)["dns"] == "installed")
            #expect(try await bench.validate() == [:])
            #expect(try await note(bench)?.objects.contains { $0.kind == "Service" && $0.name == "kube-dns" } == true)
            #expect(bench.world.with { $0.machines[Bench.worker]?.images?.isEmpty } == false, "the image is loaded on the existing machine")
            var without = Self.named
            without.spec.addons = []
            let removed = try await bench.update(without)
            #expect(removed.plan.steps.map(\.action.name).contains(.removeAddon))
            #expect(try await Set(objects(bench).keys) == Set(before.keys))
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func severalAddonsInstallInOneUpdate() async throws {
        try await Bench.withCluster { bench in
            var cluster = Fixtures.cluster()
            cluster.spec.addons = ["dns", "metrics", "storage"].map { AddonSpec(name: $0) }
            try await bench.update(cluster)
            #expect(try await bench.validate() == [:])
            let images = bench.world.with { $0.machines[Bench.worker]?.images?.count }
            #expect(images == 4, "the worker has them all")
        }
    }

    @Test func installWaitsForTerminatingNamespace() async throws {
        try await Bench.withCluster { bench in
            let (uid, key) = (try await bench.uid, "Namespace/local-path-storage")
            bench.world.network(uid) { network in
                network.objects[key] = [
                    "kind": "Namespace",
                    "metadata": [
                        "name": "local-path-storage", "labels": [Addon.label: "storage"], "deletionTimestamp": "2026-12-01T00:00:00Z",
                    ],
                ]
            }
            bench.events.watch { [world = bench.world] event in
                if event.message.contains("still being deleted") { world.network(uid) { $0.objects[key] = nil } }
            }
            var cluster = Fixtures.cluster()
            cluster.spec.addons = [AddonSpec(name: "storage")]
            try await bench.update(cluster)
            let made = try #require(try await objects(bench)[key])
            #expect(made["metadata"]?["deletionTimestamp"] == nil, "the namespace was re-created")
        }
    }

    @Test func foreignObjectBlocksAddonAndIsLeftAlone() async throws {
        try await Bench.withCluster { bench in
            let uid = try await bench.uid
            let theirs: JSONValue = [
                "apiVersion": "v1", "kind": "Service", "metadata": ["name": "kube-dns", "namespace": "kube-system"],
            ]
            bench.world.network(uid) { $0.objects["Service/kube-system/kube-dns"] = theirs }
            let preview = try await bench.update(Self.named, yes: false).plan
            #expect(preview.warnings.contains { $0.hasPrefix("dns: it will be refused: the cluster has a Service kube-system/kube-dns") })
            let run = await #expect(throws: RunFailure.self) { try await bench.update(Self.named) }
            let failure = try #require(run?.report.errors.first)
            #expect(failure.code == .refused && failure.cause.contains("Service kube-system/kube-dns"), "\(failure)")
            #expect(try await objects(bench)["Service/kube-system/kube-dns"] == theirs)
            #expect(try await objects(bench)["Deployment/kube-system/coredns"] == nil, "no object of the add-on was applied")
        }
    }

    /// Removal keeps the objects that hold, or may hold, user data.
    @Test func updateAppliesAndRemovesUserManifests() async throws {
        let shop = """
            {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: carts.shop.example},
             spec: {group: shop.example, names: {kind: Cart, plural: carts}, versions: [{name: v1, served: true}]}}
            ---
            {apiVersion: shop.example/v1, kind: Cart, metadata: {name: first, namespace: shop}}
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
            ---
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}}
            ---
            {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop}, spec: {}}

            """
        try await Bench.withCluster { bench in
            var cluster = try await bench.state().desired
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: shop)]
            let before = try await objects(bench)
            #expect(try await bench.update(cluster).plan.steps.map(\.action.name).contains(.applyAddon))
            #expect(try await objects(bench)["Cart/shop/first"] != nil)
            #expect(try await bench.validate() == [:])
            #expect(try await status(bench)["shop"] == "installed")
            #expect(try await bench.update(cluster).plan.isEmpty)
            cluster.spec.manifests = nil
            let removed = try await bench.update(cluster).plan
            let step = try #require(removed.steps.first { $0.action.name == .removeAddon })
            #expect(step.deletes == [DeletedObject("StatefulSet shop/db")] && !step.isIrreversible)
            #expect(
                removed.warnings.contains { $0.hasPrefix("shop: these stay") && $0.hasSuffix("--delete-custom-objects: Cart shop/first") })
            let left = try await Set(objects(bench).keys).subtracting(before.keys)
            let kept: Set = ["CustomResourceDefinition/carts.shop.example", "Namespace/shop", "PersistentVolumeClaim/shop/data"]
            #expect(left == kept.union(["Cart/shop/first"]))
            #expect(try await bench.validate() == [:])
            // Deleting data takes a flag, and the plan lists the affected objects.
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: shop.replacing("spec: {}", with: "spec: \(Self.forgetful)"))]
            try await bench.update(cluster)
            cluster.spec.manifests = nil
            let drain = DrainOverrides(deletesCustomObjects: true)
            let all = try await UpdateCluster(bench.context)("demo", spec: cluster, yes: true, drain: drain) { _ in }.plan
            let last = try #require(all.steps.first { $0.action.name == .removeAddon })
            let deletes = ["Cart shop/first", "StatefulSet shop/db"].map { DeletedObject($0, holdsData: true) }
            #expect(last.isIrreversible && last.deletes?.sorted { $0.title < $1.title } == deletes)
            #expect(try await Set(objects(bench).keys).subtracting(before.keys) == kept)
        }
    }

    /// A StatefulSet spec that deletes the volumes together with the StatefulSet.
    private static let forgetful = "{persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}"

    @Test func unreadyPodsFailValidation() async throws {
        try await withShop { bench in
            var cluster = try await bench.state().desired
            let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 2}}\n"
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: web)]
            try await bench.update(cluster)
            #expect(try await bench.validate() == [:])
            bench.world.network(try await bench.uid) { network in
                var members = network.objects["Deployment/shop/web"]?.members ?? [:]
                members["status"] = ["updatedReplicas": 2, "availableReplicas": 1]
                network.objects["Deployment/shop/web"] = .object(members)
                for (name, waiting) in [("other-1", "CrashLoopBackOff: back-off 10s"), ("web-1", "ErrImagePull: not found")] {
                    network.pods.append(
                        PodObservation(
                            namespace: "shop", name: name, uid: name, node: Bench.worker, phase: "Pending", isReady: false, podIP: nil,
                            labels: [:], waiting: waiting))
                }
            }
            #expect(
                try await bench.validate()["addons"] == [
                    "addon/shop: Deployment shop/web has 1 of 2 pods ready: ErrImagePull: not found"
                ])
            #expect(try await bench.update().plan.isEmpty)
        }
    }

    @Test(arguments: [nil, "ErrImagePull: not found"]) func applyWaitsForSlowImagePullButNotForFailedOne(complaint: String?) async throws {
        try await withShop { bench in
            let uid = try await bench.uid
            bench.world.network(uid) { network in
                network.pods.append(
                    PodObservation(
                        namespace: "shop", name: "web-1", uid: "web-1", node: Bench.worker, phase: "Pending", isReady: false, podIP: nil,
                        labels: [:], waiting: complaint))
            }
            bench.events.watch { [world = bench.world] event in
                guard event.message.contains("still being pulled") else { return }
                world.network(uid) { network in
                    network.objects["Deployment/shop/web"] = network.objects["Deployment/shop/web"].map {
                        .object($0.members.filter { $0.key != "status" })
                    }
                }
            }
            var cluster = try await bench.state().desired
            // The Deployment stays unready until the event hook removes this status.
            let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, status: {updatedReplicas: 1}}\n"
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: web)]
            if complaint == nil {
                try await bench.update(cluster)
            } else {
                let run = await #expect(throws: RunFailure.self) { try await bench.update(cluster) }
                #expect(run?.report.errors.first?.cause == complaint)
            }
        }
    }

    @Test func manifestsAreAppliedInDependencyOrder() async throws {
        try await withShop { bench in
            var cluster = try await bench.state().desired
            let definition = """
                {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: carts.shop.example},
                 spec: {group: shop.example, names: {kind: Cart, plural: carts}, versions: [{name: v1, served: true}]}}

                """
            cluster.spec.manifests = [
                ManifestSpec(
                    name: "carts", content: "{apiVersion: shop.example/v1, kind: Cart, metadata: {name: first, namespace: shop}}\n"),
                ManifestSpec(name: "shop", content: definition),
            ]
            let steps = try await bench.update(cluster).plan.steps.filter { $0.action.name == .applyAddon }
            #expect(steps.map(\.address.name) == ["shop", "carts"])
            #expect(steps.last?.after.contains(steps[0].id) == true)
            // Removal runs in reverse order, because a deleted controller can't clean up its objects.
            cluster.spec.manifests = nil
            let removals = try await bench.update(cluster).plan.steps.filter { $0.action.name == .removeAddon }
            #expect(removals.map(\.address.name) == ["carts", "shop"])
            #expect(removals.last?.after.contains(removals[0].id) == true)
        }
    }

    /// An object moves to a newer API version, then to another manifest.
    @Test func movedObjectsAreNotDeleted() async throws {
        func scaler(_ version: String) -> String {
            "{apiVersion: autoscaling/\(version), kind: HorizontalPodAutoscaler, metadata: {name: web, namespace: shop}}\n"
        }
        try await withShop { bench in
            var cluster = try await bench.state().desired
            for (name, version) in [("shop", "v1"), ("shop", "v2"), ("store", "v2")] {
                cluster.spec.manifests = [ManifestSpec(name: name, content: scaler(version))]
                bench.world.changes.clear()
                try await bench.update(cluster)
                let there = try #require(try await objects(bench)["HorizontalPodAutoscaler/shop/web"], "\(name) \(version)")
                #expect(there["apiVersion"]?.text == "autoscaling/\(version)" && there["metadata"]?["labels"]?[Addon.label]?.text == name)
                #expect(!bench.world.changes.all.contains("api delete HorizontalPodAutoscaler/web"))
            }
            #expect(try await status(bench)["shop"] == nil)
            #expect(try await bench.validate() == [:])
            // Once its label is removed, the object no longer belongs to Slipway.
            bench.world.network(try await bench.uid) { network in
                network.objects["HorizontalPodAutoscaler/shop/web"] = [
                    "kind": "HorizontalPodAutoscaler", "metadata": ["name": "web", "namespace": "shop"],
                ]
            }
            cluster.spec.manifests = nil
            try await bench.update(cluster)
            #expect(try await objects(bench)["HorizontalPodAutoscaler/shop/web"] != nil)
        }
    }

    @Test func userRoleBindingsFollowSpec() async throws {
        try await Bench.withCluster { bench in
            var cluster = try await bench.state().desired
            cluster.spec.access.people = [PersonSpec(name: "ana@example.com", role: .edit), PersonSpec(name: "ben", role: .admin)]
            try await bench.update(cluster)
            let binding = try await objects(bench)["ClusterRoleBinding/slipway:person:ana@example.com"]
            #expect(binding?["roleRef"]?["name"] == "edit" && binding?["subjects"]?.elements.first?["name"] == "ana@example.com")
            #expect(try await objects(bench)["ClusterRoleBinding/slipway:person:ben"]?["roleRef"]?["name"] == "cluster-admin")
            let access = AdminAccess(bench.context)
            _ = try await access.kubeconfig("demo", ttl: .seconds(60), for: .person("ben"))
            let unknown = await #expect(throws: SlipwayError.self) {
                try await access.kubeconfig("demo", ttl: .seconds(60), for: .person("eve"))
            }
            #expect(unknown?.code == .notFound && unknown?.hint?.contains("ana@example.com, ben") == true)
            await #expect(throws: SlipwayError.self) { try await access.kubeconfig("demo", ttl: .seconds(60), for: .issuer) }
            cluster.spec.access.oidc = OIDCSpec(issuer: "https://login.example.com", clientID: "kubernetes")
            cluster.spec.access.groups = [PersonSpec(name: "web team"), PersonSpec(name: "ops", role: .admin)]
            try await bench.update(cluster)
            let bindings = try await objects(bench)
            let names = { (name: String) in bindings["ClusterRoleBinding/slipway:\(name)"]?["subjects"]?.elements.map { $0["name"] } }
            #expect(names("person:ben") == ["ben", "oidc:ben"] && names("groups:view") == ["oidc:web team"])
            _ = try await access.kubeconfig("demo", ttl: .seconds(60), for: .issuer)
            (cluster.spec.access.oidc, cluster.spec.access.groups) = (nil, nil)
            cluster.spec.access.people?.removeFirst()
            cluster.spec.access.people?[0].role = .view
            try await bench.update(cluster)
            #expect(try await objects(bench)["ClusterRoleBinding/slipway:person:ben"]?["roleRef"]?["name"] == "view")
            #expect(try await objects(bench)["ClusterRoleBinding/slipway:person:ana@example.com"] == nil)
            cluster.spec.access.people = nil
            try await bench.update(cluster)
            #expect(try await objects(bench).keys.contains { $0.contains("slipway:person") } == false)
            #expect(try await bench.validate() == [:])
        }
    }

    /// The old version's objects are deleted once the new version is ready.
    @Test func objectsOfEarlierAddonVersionAreDeleted() async throws {
        try await Bench.with { bench in
            try await bench.create(Self.named)
            let identity = try await bench.state().identity
            let old: JSONValue = [
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": ["name": "coredns-old", "namespace": "kube-system", "labels": [Addon.label: "dns"]],
            ]
            var earlier = try #require(try await note(bench))
            earlier.digest = "earlier"
            earlier.objects.append(AddonNote.Reference(old))
            bench.world.network(identity.uid) { network in
                network.objects["ConfigMap/kube-system/coredns-old"] = old
                network.objects["ConfigMap/kube-system/slipway-addon-dns"] = earlier.object(cluster: identity)
            }
            #expect(try await bench.validate()["addons"] == ["addon/dns: the add-on does not match the spec"])
            try await bench.update()
            #expect(try await objects(bench)["ConfigMap/kube-system/coredns-old"] == nil)
            #expect(try await bench.validate() == [:])
        }
    }

    @Test(arguments: [
        (2, "Deployment kube-system/coredns has 0 of 2 pods ready: exceeded quota"), (0, "Deployment kube-system/coredns is scaled to 0"),
    ])
    func addonWithoutPodsFailsValidation(replicas: Int, cause: String) async throws {
        try await Bench.with { bench in
            try await bench.create(Self.named)
            bench.world.network(try await bench.uid) { network in
                var deployment = network.objects["Deployment/kube-system/coredns"]?.members ?? [:]
                deployment["spec"] = ["replicas": .int(replicas)]
                deployment["status"] = ["conditions": [["type": "ReplicaFailure", "status": "True", "message": "exceeded quota"]]]
                network.objects["Deployment/kube-system/coredns"] = .object(deployment)
            }
            #expect(try await bench.validate() == ["addons": ["addon/dns: \(cause)"]])
        }
    }

    @Test func deletedAddonObjectIsReportedAndRestored() async throws {
        try await Bench.with { bench in
            try await bench.create(Self.named)
            let uid = try await bench.uid
            bench.world.network(uid) { $0.objects["Deployment/kube-system/coredns"] = nil }
            #expect(
                try await bench.validate()["addons"] == ["addon/dns: objects were deleted: Deployment kube-system/coredns"])
            #expect(try await status(bench)["dns"] == "objects are missing")
            let update = try await bench.update()
            #expect(update.plan.steps.map(\.reason.old) == ["without Deployment kube-system/coredns"])
            #expect(try await bench.validate() == [:])
        }
    }

    /// Outside changes are kept until the manifest changes.
    @Test func previewWarnsBeforeOverwritingOutsideChanges() async throws {
        func shop(_ release: Int) -> ManifestSpec {
            ManifestSpec(
                name: "shop",
                content: """
                    {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: shop}, data: {release: \(release)}}
                    ---
                    {apiVersion: batch/v1, kind: Job, metadata: {name: migrate, namespace: shop}, spec: {template: \(release)}}

                    """)
        }
        try await withShop { bench in
            var cluster = try await bench.state().desired
            cluster.spec.manifests = [shop(1)]
            try await bench.update(cluster)
            let theirs: JSONValue = ["release": "theirs"]
            bench.world.network(try await bench.uid) { network in
                var members = network.objects["ConfigMap/shop/web"]?.members ?? [:]
                members["data"] = theirs
                network.objects["ConfigMap/shop/web"] = .object(members)
            }
            #expect(try await bench.update(cluster).plan.isEmpty)
            cluster.spec.manifests = [shop(2)]
            let preview = try await bench.update(cluster, yes: false).plan
            #expect(
                preview.warnings == [
                    "shop: outside changes to ConfigMap shop/web will be overwritten: .data (kubectl-edit)",
                    "shop: Job shop/migrate cannot be changed: it is deleted and re-created",
                ])
            #expect(try await objects(bench)["ConfigMap/shop/web"]?["data"] == theirs, "a preview changes nothing")
            bench.world.changes.clear()
            try await bench.update(cluster)
            #expect(try await objects(bench)["ConfigMap/shop/web"]?["data"]?["release"] == 2)
            #expect(try await objects(bench)["Job/shop/migrate"]?["spec"]?["template"] == 2)
            #expect(bench.world.changes.all.contains("api delete Job/migrate"))
        }
    }

    // MARK: Defaults at creation

    @Test func defaultAddonsRequireAvailableImages() async throws {
        for hasImages in [true, false] {
            try await Bench.with(world: SimulatedWorld(isIsolated: !hasImages)) { bench in
                try await bench.create()
                #expect(try await bench.state().desired.spec.addons?.map(\.name) == (hasImages ? ["dns", "metrics", "storage"] : nil))
                let said = bench.events.all.compactMap(\.message)
                #expect(said.contains { $0.hasPrefix("the cluster gets no dns") } == !hasImages, "\(said)")
                // Repeating the create changes nothing.
                #expect(try await bench.create().plan.isEmpty)
            }
        }
    }

    /// The enforcer is skipped with a message where it can't work, and silently where something else may enforce the policies.
    @Test func networkPolicyEnforcerIsInstalledByDefault() async throws {
        func hasThem(_ change: (inout ClusterSpec, SimulatedWorld) -> Void = { _, _ in }) async throws -> (Bool, Bool) {
            let world = SimulatedWorld(versions: [SupportedVersions.example])
            var cluster = Fixtures.cluster()
            cluster.spec.kubernetesVersion = SupportedVersions.example
            change(&cluster.spec, world)
            let wanted = cluster
            return try await Bench.with(world: world) { bench in
                try await bench.create(wanted, yes: false)
                let names = try await bench.state().desired.spec.addons?.map(\.name) ?? []
                #expect(names.contains(AddonSpec.dns))
                let told = bench.events.all.compactMap(\.message).contains { $0.contains("no network-policy-enforcer: ") }
                return (names.contains(AddonSpec.networkPolicies), told)
            }
        }
        #expect(try await hasThem() == (true, false))
        #expect(try await hasThem { spec, _ in spec.kubernetesVersion = Fixtures.version } == (false, true))
        let lacksModule = try await hasThem { _, world in world.obstruct(AddonSpec.networkPolicies, cause: "no nft_queue") }
        #expect(lacksModule == (false, true))
        #expect(try await hasThem { spec, _ in spec.network.provider = .other } == (false, false))
        let own = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: kube-network-policies, namespace: kube-system}}"
        #expect(try await hasThem { spec, _ in spec.manifests = [ManifestSpec(name: "mine", content: own)] } == (false, false))
    }

    /// Requesting the enforcer where it can't work produces a warning.
    @Test func updateDoesNotAddEnforcerByDefault() async throws {
        try await Bench.withCluster { bench in
            let before = try await bench.update().plan
            #expect(before.isEmpty)
            bench.world.obstruct(AddonSpec.networkPolicies, cause: "no nft_queue")
            var cluster = Self.named
            let unasked = try await bench.update(cluster, yes: false).plan
            #expect(unasked.warnings == [])
            cluster.spec.addons?.append(AddonSpec(name: AddonSpec.networkPolicies))
            let asked = try await bench.update(cluster, yes: false).plan
            #expect(asked.warnings == ["network-policy-enforcer: no nft_queue"])
        }
    }

    /// Reapplying a spec that omits add-ons and egress must not reset them.
    @Test func defaultsChosenAtCreateSurviveUpdate() async throws {
        try await Bench.with(world: SimulatedWorld()) { bench in
            try await bench.create(Fixtures.cluster())
            let spec = try await bench.state().desired.spec
            #expect(spec.addons?.map(\.name) == ["dns", "metrics", "storage"] && spec.network.egress == true)
            #expect(try await bench.update(Fixtures.cluster()).plan.isEmpty)
            #expect(try await bench.state().desired.spec == spec)
        }
    }

    @Test func removedObjectSparesSameNameInOtherNamespace() async throws {
        try await withShop { bench in
            var cluster = try await bench.state().desired
            for (named, left) in [(["shop", ""], ["default", "shop"]), (["default"], ["default"]), (["shop"], ["shop"])] {
                let content = named.map {
                    "{apiVersion: v1, kind: ConfigMap, metadata: {name: web\($0.isEmpty ? "" : ", namespace: \($0)")}}\n"
                }
                cluster.spec.manifests = [ManifestSpec(name: "shop", content: content.joined(separator: "---\n"))]
                try await bench.update(cluster)
                let there = try await objects(bench).keys.filter { $0.hasSuffix("/web") }.sorted()
                #expect(there == left.map { "ConfigMap/\($0)/web" })
                #expect(try await bench.update().plan.isEmpty)
            }
        }
    }
}
