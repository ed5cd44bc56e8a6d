import Addons
import ClusterModel
import Engine
import PKI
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
        try await Harness.with { harness in
            try await harness.create(Self.named)
            let copy = try await BackupCluster(harness.context)("demo")
            let results = try await RestoreCluster(harness.context)("demo", backup: copy.id, yes: true) { _ in }
            let removals = results.flatMap(\.plan.steps).filter { $0.action.name == .removeAddon }.map(\.id)
            #expect(removals == [])
            harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.apiserver] = .failed }
            #expect(try await harness.validate()["addons"] == ["cluster/demo: the add-ons cannot be read while the API is not ready"])
        }
    }

    private func objects(_ harness: Harness) async throws -> [String: JSONValue] {
        let uid = try await harness.uid
        return try #require(harness.simulator.with { $0.networks[uid]?.objects })
    }

    /// Runs `body` on a cluster in which a user has created the namespace `shop`.
    private func withShop(_ body: (Harness) async throws -> Void) async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) {
                $0.objects["Namespace/shop"] = ["kind": "Namespace", "metadata": ["name": "shop"]]
            }
            try await body(harness)
        }
    }

    private func status(_ harness: Harness) async throws -> [String: String] {
        Dictionary(try await Inspect(harness.context).addons("demo").map { ($0.name, $0.status) }, uniquingKeysWith: { first, _ in first })
    }

    private func addonRecord(_ harness: Harness) async throws -> AddonRecord? {
        let identity = try await harness.state().identity
        return try await objects(harness)["ConfigMap/kube-system/slipway-addon-dns"].flatMap { AddonRecord($0, cluster: identity) }
    }

    @Test func createInstallsAddons() async throws {
        try await Harness.with { harness in
            let created = try await harness.create(Self.named)
            let step = try #require(created.plan.steps.first { $0.action.name == .applyAddon })
            #expect(step.after.contains { $0.hasSuffix("#admit-node") }, "its pods need nodes")
            #expect(try await objects(harness)["Deployment/kube-system/coredns"] != nil)
            #expect(try await harness.validate() == [:])
            harness.simulator.changes.clear()
            #expect(try await harness.update().plan.isEmpty && harness.simulator.changes.all.isEmpty)
            // The image is loaded only on machines that run the add-on's pods.
            let images = harness.simulator.with { $0.machines.mapValues { $0.images ?? [] } }
            #expect(images[Harness.controlPlaneNode] == [] && images[Harness.worker]?.count == 1)
        }
    }

    @Test func updateInstallsAndRemovesAddons() async throws {
        try await Harness.withCluster { harness in
            let before = try await objects(harness)
            #expect(try await status(harness) == ["dns": "available", "metrics": "available", "storage": "available"])
            try await harness.update(Self.named)
            #expect(try await status(harness)["dns"] == "installed")
            #expect(try await harness.validate() == [:])
            #expect(try await addonRecord(harness)?.objects.contains { $0.kind == "Service" && $0.name == "kube-dns" } == true)
            #expect(
                harness.simulator.with { $0.machines[Harness.worker]?.images?.isEmpty } == false,
                "the image is loaded on the existing machine")
            var without = Self.named
            without.spec.addons = []
            let removed = try await harness.update(without)
            #expect(removed.plan.steps.map(\.action.name).contains(.removeAddon))
            #expect(try await Set(objects(harness).keys) == Set(before.keys))
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func severalAddonsInstallInOneUpdate() async throws {
        try await Harness.withCluster { harness in
            var cluster = Fixtures.cluster()
            cluster.spec.addons = ["dns", "metrics", "storage"].map { AddonSpec(name: $0) }
            try await harness.update(cluster)
            #expect(try await harness.validate() == [:])
            let images = harness.simulator.with { $0.machines[Harness.worker]?.images?.count }
            #expect(images == 4, "the worker has them all")
        }
    }

    @Test func installWaitsForTerminatingNamespace() async throws {
        try await Harness.withCluster { harness in
            let (uid, key) = (try await harness.uid, "Namespace/local-path-storage")
            harness.simulator.network(uid) { network in
                network.objects[key] = [
                    "kind": "Namespace",
                    "metadata": [
                        "name": "local-path-storage", "labels": [Addon.label: "storage"], "deletionTimestamp": "2026-12-01T00:00:00Z",
                    ],
                ]
            }
            harness.events.watch { [simulator = harness.simulator] event in
                if event.message.contains("still being deleted") { simulator.network(uid) { $0.objects[key] = nil } }
            }
            var cluster = Fixtures.cluster()
            cluster.spec.addons = [AddonSpec(name: "storage")]
            try await harness.update(cluster)
            let made = try #require(try await objects(harness)[key])
            #expect(made["metadata"]?["deletionTimestamp"] == nil, "the namespace was re-created")
        }
    }

    @Test func foreignObjectBlocksAddonAndIsLeftAlone() async throws {
        try await Harness.withCluster { harness in
            let uid = try await harness.uid
            let theirs: JSONValue = [
                "apiVersion": "v1", "kind": "Service", "metadata": ["name": "kube-dns", "namespace": "kube-system"],
            ]
            harness.simulator.network(uid) { $0.objects["Service/kube-system/kube-dns"] = theirs }
            for yes in [false, true] {
                let failure = await #expect(throws: SlipwayError.self) { try await harness.update(Self.named, yes: yes) }
                #expect(failure?.code == .refused && failure?.cause.contains("Service kube-system/kube-dns") == true)
            }
            #expect(try await objects(harness)["Service/kube-system/kube-dns"] == theirs)
            #expect(try await objects(harness)["Deployment/kube-system/coredns"] == nil, "no object of the add-on was applied")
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
        try await Harness.withCluster { harness in
            var cluster = try await harness.state().desired
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: shop)]
            let before = try await objects(harness)
            #expect(try await harness.update(cluster).plan.steps.map(\.action.name).contains(.applyAddon))
            #expect(try await objects(harness)["Cart/shop/first"] != nil)
            #expect(try await harness.validate() == [:])
            #expect(try await status(harness)["shop"] == "installed")
            #expect(try await harness.update(cluster).plan.isEmpty)
            cluster.spec.manifests = nil
            let removed = try await harness.update(cluster).plan
            let step = try #require(removed.steps.first { $0.action.name == .removeAddon })
            #expect(step.deletes == [DeletedObject("StatefulSet shop/db")] && !step.isIrreversible)
            #expect(
                removed.warnings.contains { $0.hasPrefix("shop: these stay") && $0.hasSuffix("--delete-custom-objects: Cart shop/first") })
            let left = try await Set(objects(harness).keys).subtracting(before.keys)
            let kept: Set = ["CustomResourceDefinition/carts.shop.example", "Namespace/shop", "PersistentVolumeClaim/shop/data"]
            #expect(left == kept.union(["Cart/shop/first", "ConfigMap/kube-system/slipway-kept-shop"]))
            #expect(try await harness.validate() == [:])
            // Deleting data takes a flag, and the plan lists the affected objects.
            cluster.spec.manifests = [
                ManifestSpec(name: "shop", content: shop.replacing("spec: {}", with: "spec: \(Self.deleteClaimsPolicy)"))
            ]
            try await harness.update(cluster)
            cluster.spec.manifests = nil
            let consents = Consents(deletesCustomObjects: true)
            let all = try await UpdateCluster(harness.context)("demo", spec: cluster, yes: true, consents: consents) { _ in }.plan
            let last = try #require(all.steps.first { $0.action.name == .removeAddon })
            let deletes = ["Cart shop/first", "StatefulSet shop/db"].map { DeletedObject($0, holdsData: true) }
            #expect(last.isIrreversible && last.deletes?.sorted { $0.title < $1.title } == deletes)
            #expect(try await Set(objects(harness).keys).subtracting(before.keys) == kept)
        }
    }

    /// A StatefulSet spec that deletes the volumes together with the StatefulSet.
    private static let deleteClaimsPolicy = "{persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}"

    @Test func unreadyPodsFailValidation() async throws {
        try await withShop { harness in
            var cluster = try await harness.state().desired
            let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 2}}\n"
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: web)]
            try await harness.update(cluster)
            #expect(try await harness.validate() == [:])
            harness.simulator.network(try await harness.uid) { network in
                var members = network.objects["Deployment/shop/web"]?.members ?? [:]
                members["status"] = ["updatedReplicas": 2, "availableReplicas": 1]
                network.objects["Deployment/shop/web"] = .object(members)
                for (name, waiting) in [("other-1", "CrashLoopBackOff: back-off 10s"), ("web-1", "ErrImagePull: not found")] {
                    network.pods.append(
                        PodObservation(
                            namespace: "shop", name: name, uid: name, node: Harness.worker, phase: "Pending", isReady: false, podIP: nil,
                            labels: [:], waiting: waiting))
                }
            }
            #expect(
                try await harness.validate()["addons"] == [
                    "addon/shop: Deployment shop/web has 1 of 2 pods ready: ErrImagePull: not found"
                ])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test(arguments: [nil, "ErrImagePull: not found"]) func applyWaitsForSlowImagePullButNotForFailedOne(complaint: String?) async throws {
        try await withShop { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { network in
                network.pods.append(
                    PodObservation(
                        namespace: "shop", name: "web-1", uid: "web-1", node: Harness.worker, phase: "Pending", isReady: false, podIP: nil,
                        labels: [:], waiting: complaint))
            }
            harness.events.watch { [simulator = harness.simulator] event in
                guard event.message.contains("still being pulled") else { return }
                simulator.network(uid) { network in
                    network.objects["Deployment/shop/web"] = network.objects["Deployment/shop/web"].map {
                        .object($0.members.filter { $0.key != "status" })
                    }
                }
            }
            var cluster = try await harness.state().desired
            // The Deployment stays unready until the event hook removes this status.
            let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, status: {updatedReplicas: 1}}\n"
            cluster.spec.manifests = [ManifestSpec(name: "shop", content: web)]
            if complaint == nil {
                try await harness.update(cluster)
            } else {
                let run = await #expect(throws: RunFailure.self) { try await harness.update(cluster) }
                #expect(run?.report.errors.first?.cause == complaint)
            }
        }
    }

    @Test func manifestsAreAppliedInDependencyOrder() async throws {
        try await withShop { harness in
            var cluster = try await harness.state().desired
            let definition = """
                {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: carts.shop.example},
                 spec: {group: shop.example, names: {kind: Cart, plural: carts}, versions: [{name: v1, served: true}]}}

                """
            cluster.spec.manifests = [
                ManifestSpec(
                    name: "carts", content: "{apiVersion: shop.example/v1, kind: Cart, metadata: {name: first, namespace: shop}}\n"),
                ManifestSpec(name: "shop", content: definition),
            ]
            let steps = try await harness.update(cluster).plan.steps.filter { $0.action.name == .applyAddon }
            #expect(steps.map(\.address.name) == ["shop", "carts"])
            #expect(steps.last?.after.contains(steps[0].id) == true)
            // Removal runs in reverse order, because a deleted controller can't clean up its objects.
            cluster.spec.manifests = nil
            let removals = try await harness.update(cluster).plan.steps.filter { $0.action.name == .removeAddon }
            #expect(removals.map(\.address.name) == ["carts", "shop"])
            #expect(removals.last?.after.contains(removals[0].id) == true)
        }
    }

    /// An object moves to a newer API version, then to another manifest.
    @Test func movedObjectsAreNotDeleted() async throws {
        func scaler(_ version: String) -> String {
            "{apiVersion: autoscaling/\(version), kind: HorizontalPodAutoscaler, metadata: {name: web, namespace: shop}}\n"
        }
        try await withShop { harness in
            var cluster = try await harness.state().desired
            for (name, version) in [("shop", "v1"), ("shop", "v2"), ("store", "v2")] {
                cluster.spec.manifests = [ManifestSpec(name: name, content: scaler(version))]
                harness.simulator.changes.clear()
                try await harness.update(cluster)
                let there = try #require(try await objects(harness)["HorizontalPodAutoscaler/shop/web"], "\(name) \(version)")
                #expect(there["apiVersion"]?.text == "autoscaling/\(version)" && there["metadata"]?["labels"]?[Addon.label]?.text == name)
                #expect(!harness.simulator.changes.all.contains("api delete HorizontalPodAutoscaler/web"))
            }
            #expect(try await status(harness)["shop"] == nil)
            #expect(try await harness.validate() == [:])
            // Once its label is removed, the object no longer belongs to Slipway.
            harness.simulator.network(try await harness.uid) { network in
                network.objects["HorizontalPodAutoscaler/shop/web"] = [
                    "kind": "HorizontalPodAutoscaler", "metadata": ["name": "web", "namespace": "shop"],
                ]
            }
            cluster.spec.manifests = nil
            try await harness.update(cluster)
            #expect(try await objects(harness)["HorizontalPodAutoscaler/shop/web"] != nil)
        }
    }

    @Test func userRoleBindingsFollowSpec() async throws {
        try await Harness.withCluster { harness in
            var cluster = try await harness.state().desired
            cluster.spec.access.people = [UserSpec(name: "ana@example.com", role: .edit), UserSpec(name: "ben", role: .admin)]
            try await harness.update(cluster)
            let binding = try await objects(harness)["ClusterRoleBinding/slipway:person:ana@example.com"]
            #expect(binding?["roleRef"]?["name"] == "edit" && binding?["subjects"]?.elements.first?["name"] == "ana@example.com")
            #expect(try await objects(harness)["ClusterRoleBinding/slipway:person:ben"]?["roleRef"]?["name"] == "cluster-admin")
            let access = AdminAccess(harness.context)
            _ = try await access.kubeconfig("demo", ttl: .seconds(60), for: .person("ben"))
            let unknown = await #expect(throws: SlipwayError.self) {
                try await access.kubeconfig("demo", ttl: .seconds(60), for: .person("eve"))
            }
            #expect(unknown?.code == .notFound && unknown?.hint?.contains("ana@example.com, ben") == true)
            await #expect(throws: SlipwayError.self) { try await access.kubeconfig("demo", ttl: .seconds(60), for: .issuer) }
            cluster.spec.access.oidc = OIDCSpec(issuer: "https://login.example.com", clientID: "kubernetes")
            cluster.spec.access.groups = [UserSpec(name: "web team"), UserSpec(name: "ops", role: .admin)]
            try await harness.update(cluster)
            let bindings = try await objects(harness)
            let names = { (name: String) in bindings["ClusterRoleBinding/slipway:\(name)"]?["subjects"]?.elements.map { $0["name"] } }
            #expect(names("person:ben") == ["ben", "oidc:ben"] && names("groups:view") == ["oidc:web team"])
            _ = try await access.kubeconfig("demo", ttl: .seconds(60), for: .issuer)
            (cluster.spec.access.oidc, cluster.spec.access.groups) = (nil, nil)
            cluster.spec.access.people?.removeFirst()
            cluster.spec.access.people?[0].role = .view
            try await harness.update(cluster)
            #expect(try await objects(harness)["ClusterRoleBinding/slipway:person:ben"]?["roleRef"]?["name"] == "view")
            #expect(try await objects(harness)["ClusterRoleBinding/slipway:person:ana@example.com"] == nil)
            cluster.spec.access.people = nil
            try await harness.update(cluster)
            #expect(try await objects(harness).keys.contains { $0.contains("slipway:person") } == false)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func limitingAUserToNamespacesRemovesTheirOtherBindings() async throws {
        try await Harness.withCluster { harness in
            var cluster = try await harness.state().desired
            for namespaces in [nil, ["shop", "blog"], ["blog"]] {
                cluster.spec.access.people = [UserSpec(name: "ana", role: .edit, namespaces: namespaces)]
                try await harness.update(cluster)
                let bindings = try await objects(harness).keys.filter { $0.hasSuffix("slipway:person:ana") }
                let expected = (namespaces?.map { "RoleBinding/\($0)" } ?? ["ClusterRoleBinding"]).map { "\($0)/slipway:person:ana" }
                #expect(Set(bindings) == Set(expected))
            }
            #expect(try await AdminAccess(harness.context).kubeconfig("demo", ttl: .seconds(60), for: .person("ana")).namespace == "blog")
            // A namespace holds the user's data, so it outlives the binding that it was created for.
            #expect(try await objects(harness)["Namespace/shop"] != nil)
        }
    }

    /// The old version's objects are deleted once the new version is ready.
    @Test func objectsOfEarlierAddonVersionAreDeleted() async throws {
        try await Harness.with { harness in
            try await harness.create(Self.named)
            let identity = try await harness.state().identity
            let old: JSONValue = [
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": ["name": "coredns-old", "namespace": "kube-system", "labels": [Addon.label: "dns"]],
            ]
            var earlier = try #require(try await addonRecord(harness))
            earlier.digest = "earlier"
            earlier.objects.append(AddonRecord.Reference(old))
            harness.simulator.network(identity.uid) { network in
                network.objects["ConfigMap/kube-system/coredns-old"] = old
                network.objects["ConfigMap/kube-system/slipway-addon-dns"] = earlier.object(cluster: identity)
            }
            #expect(try await harness.validate()["addons"] == ["addon/dns: the add-on does not match the spec"])
            try await harness.update()
            #expect(try await objects(harness)["ConfigMap/kube-system/coredns-old"] == nil)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test(arguments: [
        (2, "Deployment kube-system/coredns has 0 of 2 pods ready: exceeded quota"), (0, "Deployment kube-system/coredns is scaled to 0"),
    ])
    func addonWithoutPodsFailsValidation(replicas: Int, cause: String) async throws {
        try await Harness.with { harness in
            try await harness.create(Self.named)
            harness.simulator.network(try await harness.uid) { network in
                var deployment = network.objects["Deployment/kube-system/coredns"]?.members ?? [:]
                deployment["spec"] = ["replicas": .int(replicas)]
                deployment["status"] = ["conditions": [["type": "ReplicaFailure", "status": "True", "message": "exceeded quota"]]]
                network.objects["Deployment/kube-system/coredns"] = .object(deployment)
            }
            #expect(try await harness.validate() == ["addons": ["addon/dns: \(cause)"]])
        }
    }

    @Test func deletedAddonObjectIsReportedAndRestored() async throws {
        try await Harness.with { harness in
            try await harness.create(Self.named)
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.objects["Deployment/kube-system/coredns"] = nil }
            #expect(
                try await harness.validate()["addons"] == ["addon/dns: objects were deleted: Deployment kube-system/coredns"])
            #expect(try await status(harness)["dns"] == "objects are missing")
            let update = try await harness.update()
            #expect(update.plan.steps.map(\.reason.old) == ["without Deployment kube-system/coredns"])
            #expect(try await harness.validate() == [:])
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
        try await withShop { harness in
            var cluster = try await harness.state().desired
            cluster.spec.manifests = [shop(1)]
            try await harness.update(cluster)
            let theirs: JSONValue = ["release": "theirs"]
            harness.simulator.network(try await harness.uid) { network in
                var members = network.objects["ConfigMap/shop/web"]?.members ?? [:]
                members["data"] = theirs
                network.objects["ConfigMap/shop/web"] = .object(members)
            }
            #expect(try await harness.update(cluster).plan.isEmpty)
            cluster.spec.manifests = [shop(2)]
            let preview = try await harness.update(cluster, yes: false).plan
            #expect(
                preview.warnings == [
                    "shop: outside changes to ConfigMap shop/web will be overwritten: .data (kubectl-edit)",
                    "shop: Job shop/migrate cannot be changed: it is deleted and re-created",
                ])
            #expect(try await objects(harness)["ConfigMap/shop/web"]?["data"] == theirs, "a preview changes nothing")
            harness.simulator.changes.clear()
            try await harness.update(cluster)
            #expect(try await objects(harness)["ConfigMap/shop/web"]?["data"]?["release"] == 2)
            #expect(try await objects(harness)["Job/shop/migrate"]?["spec"]?["template"] == 2)
            #expect(harness.simulator.changes.all.contains("api delete Job/migrate"))
        }
    }

    // MARK: Defaults at creation

    @Test func defaultAddonsRequireAvailableImages() async throws {
        for hasImages in [true, false] {
            try await Harness.with(simulator: Simulator(isIsolated: !hasImages)) { harness in
                try await harness.create()
                #expect(try await harness.state().desired.spec.addons?.map(\.name) == (hasImages ? ["dns", "metrics", "storage"] : nil))
                let said = harness.events.all.compactMap(\.message)
                #expect(said.contains { $0.hasPrefix("the cluster gets no dns") } == !hasImages, "\(said)")
                // Repeating the create changes nothing.
                #expect(try await harness.create().plan.isEmpty)
            }
        }
    }

    /// The enforcer is skipped with a message where it can't work, and silently where something else may enforce the policies.
    @Test func networkPolicyEnforcerIsInstalledByDefault() async throws {
        func enforcerOutcome(_ change: (inout ClusterSpec, Simulator) -> Void = { _, _ in }) async throws -> (Bool, Bool) {
            let simulator = Simulator(versions: [SupportedVersions.example])
            var cluster = Fixtures.cluster()
            cluster.spec.kubernetesVersion = SupportedVersions.example
            change(&cluster.spec, simulator)
            let wanted = cluster
            return try await Harness.with(simulator: simulator) { harness in
                try await harness.create(wanted, yes: false)
                let names = try await harness.state().desired.spec.addons?.map(\.name) ?? []
                #expect(names.contains(AddonSpec.dns))
                let told = harness.events.all.compactMap(\.message).contains { $0.contains("no network-policy-enforcer: ") }
                return (names.contains(AddonSpec.networkPolicies), told)
            }
        }
        #expect(try await enforcerOutcome() == (true, false))
        #expect(try await enforcerOutcome { spec, _ in spec.kubernetesVersion = Fixtures.version } == (false, true))
        let lacksModule = try await enforcerOutcome { _, simulator in simulator.blockAddon(AddonSpec.networkPolicies, cause: "no nft_queue")
        }
        #expect(lacksModule == (false, true))
        #expect(try await enforcerOutcome { spec, _ in spec.network.provider = .other } == (false, false))
        let own = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: kube-network-policies, namespace: kube-system}}"
        #expect(try await enforcerOutcome { spec, _ in spec.manifests = [ManifestSpec(name: "mine", content: own)] } == (false, false))
    }

    /// Requesting the enforcer where it can't work produces a warning.
    @Test func updateDoesNotAddEnforcerByDefault() async throws {
        try await Harness.withCluster { harness in
            let before = try await harness.update().plan
            #expect(before.isEmpty)
            harness.simulator.blockAddon(AddonSpec.networkPolicies, cause: "no nft_queue")
            var cluster = Self.named
            let unasked = try await harness.update(cluster, yes: false).plan
            #expect(unasked.warnings == [])
            cluster.spec.addons?.append(AddonSpec(name: AddonSpec.networkPolicies))
            let asked = try await harness.update(cluster, yes: false).plan
            #expect(asked.warnings == ["network-policy-enforcer: no nft_queue"])
        }
    }

    /// Reapplying a spec that omits add-ons and egress must not reset them.
    @Test func defaultsChosenAtCreateSurviveUpdate() async throws {
        try await Harness.with(simulator: Simulator()) { harness in
            try await harness.create(Fixtures.cluster())
            let spec = try await harness.state().desired.spec
            #expect(spec.addons?.map(\.name) == ["dns", "metrics", "storage"] && spec.network.egress == true)
            #expect(try await harness.update(Fixtures.cluster()).plan.isEmpty)
            #expect(try await harness.state().desired.spec == spec)
        }
    }

    @Test func removedObjectSparesSameNameInOtherNamespace() async throws {
        try await withShop { harness in
            var cluster = try await harness.state().desired
            for (named, left) in [(["shop", ""], ["default", "shop"]), (["default"], ["default"]), (["shop"], ["shop"])] {
                let content = named.map {
                    "{apiVersion: v1, kind: ConfigMap, metadata: {name: web\($0.isEmpty ? "" : ", namespace: \($0)")}}\n"
                }
                cluster.spec.manifests = [ManifestSpec(name: "shop", content: content.joined(separator: "---\n"))]
                try await harness.update(cluster)
                let there = try await objects(harness).keys.filter { $0.hasSuffix("/web") }.sorted()
                #expect(there == left.map { "ConfigMap/\($0)/web" })
                #expect(try await harness.update().plan.isEmpty)
            }
        }
    }
}
