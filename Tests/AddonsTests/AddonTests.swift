import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Addons

/// An add-on with a unique description. Add-ons of different clouds can share a name.
struct AddonCase: CustomStringConvertible, Sendable {
    let addon: Addon
    var description: String { addon.usesCloud ? "\(addon.fits(CloudProvider.aws.traits) ? "aws" : "hetzner")-\(addon.name)" : addon.name }

    static let all = Addon.all.map { AddonCase(addon: $0) }
}

@Suite struct AddonTests {
    private func input(_ version: String, workers: Int = 2, resolvesOutside: Bool = false) throws -> AddonInput {
        var input = AddonInput(
            version: try #require(KubernetesVersion(version)), network: Fixtures.cluster().spec.network, workers: workers,
            resolvesOutside: resolvesOutside)
        input.clusterName = "demo"
        input.region = "us-east-1"
        input.clusterUID = "0011aabb"
        input.vpcID = "vpc-1"
        input.networkID = "4711"
        input.firstZone = "fsn1"
        return input
    }

    private static var onHosts: Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        cluster.spec.addons = nil
        return cluster
    }

    @Test func hostsKeepVolumesOnTheirOwnDisksAndHandOutTheSpecsAddresses() throws {
        var cluster = Self.onHosts
        #expect(!Addon.loadBalancer.isConfigured(in: cluster.spec))
        cluster.spec.cloud.hosts?.loadBalancerAddresses = IPv4Range("192.168.1.240/29")
        let input = try AddonInput(cluster, for: nil)
        #expect(try text(Addon.storage.objects(input)).contains("nodePathMap"))
        #expect(try text(Addon.loadBalancer.objects(input)).contains("192.168.1.240-192.168.1.247"))
    }

    @Test func hostsMayBringTheirOwnCopyOfTheProvisioner() throws {
        var cluster = Self.onHosts
        var manifest = ManifestSpec(name: "volumes")
        manifest.content = Addon.storage.manifests(try AddonInput(cluster, for: nil))
        cluster.spec.manifests = [manifest]
        var owners = Manifests.owners(in: cluster.spec)
        #expect(Manifests.problems(manifest.content, of: manifest.name, owners: &owners).isEmpty)
        #expect(Manifests.replacedAddons(in: cluster.spec) == ["storage"])
    }

    private func text(_ objects: [JSONValue]) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return try objects.map { String(decoding: try encoder.encode($0), as: UTF8.self) + "\n" }.joined()
    }

    @Test(arguments: AddonCase.all, ["1.20.2", "1.36.3"]) func objectsMatchGoldenFiles(_ name: AddonCase, _ version: String) throws {
        guard try #require(KubernetesVersion(version)).minor >= name.addon.oldestMinor else { return }
        let objects = try name.addon.objects(try input(version, resolvesOutside: true))
        let rendered = try text(objects)
        let wanted = try GoldenFolder().wanted(for: rendered, in: "\(name)-\(version).json")
        #expect(Array(rendered.utf8) == Array(wanted.utf8), "differs from Golden/\(name)-\(version).json")
    }

    @Test(arguments: AddonCase.all) func podsAreAcceptedAtAnyPodSecurityLevel(_ name: AddonCase) throws {
        let objects = try name.addon.objects(try input("1.36.3"))
        let privileged = objects.filter { $0["metadata"]?["labels"]?["pod-security.kubernetes.io/enforce"]?.text == "privileged" }
        let open: [String] = PodSecurityLevel.exemptNamespaces + privileged.compactMap { $0["metadata"]?["name"]?.text }
        for workload in objects where workload["spec"]?["template"] != nil {
            let namespace = workload["metadata"]?["namespace"]?.text ?? "default"
            #expect(open.contains(namespace))
        }
    }

    @Test func autoscalerRunsOnTheControlPlaneWithTheUsersFlagsAsText() throws {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = KubernetesVersion("1.34.3")
        cluster.spec.addons = [AddonSpec(name: "autoscaler", flags: ["balance-similar-node-groups": "false", "note": "$(A) \"é\"\n\\ ]"])]
        let objects = try Addon.autoscaler.objects(AddonInput(cluster, for: nil))
        let command = objects.last?["spec"]?["template"]?["spec"]?["containers"]?.elements.first?["command"]?.elements.compactMap(\.text)
        #expect(
            command?.filter { $0.contains("balance") || $0.contains("note") } == [
                "--balance-similar-node-groups=false", "--note=$$(A) \"é\"\n\\ ]",
            ])
        #expect(cluster.spec.addonImages(on: .controlPlane).map(\.tag) == ["v1.34.5"] && cluster.spec.addonImages(on: .worker).isEmpty)
    }

    /// Local volumes are folders on the host that all machines of a cluster share. AWS has no such host.
    @Test func addonsDependOnCloudAndVersion() {
        #expect(
            Addon.all(on: .local).map(\.name) == ["dns", "metrics", "network-policy-enforcer", "storage", "load-balancer", "autoscaler"])
        #expect(
            Addon.all(on: .aws).map(\.name) == [
                "dns", "metrics", "network-policy-enforcer", "load-balancer", "storage", "snapshots", "autoscaler",
                "pod-identity-webhook", "load-balancer-controller",
            ])
        #expect(
            Addon.all(on: .hetzner).map(\.name) == ["dns", "metrics", "network-policy-enforcer", "autoscaler", "load-balancer", "storage"])
        #expect(Addon.all(on: .aws, with: KubernetesVersion("1.20.2")).map(\.name) == ["dns", "metrics"])
        #expect(Addon.all(on: .local, with: KubernetesVersion("1.20.2")).map(\.name) == ["dns", "metrics", "storage"])
    }

    /// Applying the objects in this order never starts a pod without its service account, permissions and configuration.
    @Test(arguments: AddonCase.all) func podsComeLast(_ name: AddonCase) throws {
        let kinds = try name.addon.objects(input("1.36.3")).compactMap { $0["kind"]?.text }
        let pods = try #require(kinds.firstIndex { ["Deployment", "DaemonSet"].contains($0) })
        for kind in ["ServiceAccount", "ClusterRole", "ClusterRoleBinding", "ConfigMap", "Service"] where kinds.contains(kind) {
            #expect(try #require(kinds.lastIndex(of: kind)) < pods, "\(kind) comes after the pods")
        }
    }

    @Test(arguments: AddonCase.all) func everyObjectHasAddonLabel(_ name: AddonCase) throws {
        for object in try name.addon.objects(input("1.36.3")) {
            #expect(object["metadata"]?["labels"]?[Addon.label]?.text == name.addon.name)
        }
    }

    /// The declared images are copied to nodes, so the list must include every container's image and no unused ones.
    @Test(arguments: AddonCase.all, ["1.20.2", "1.36.3"]) func declaredImagesMatchUsedImages(_ name: AddonCase, _ version: String) throws {
        let addon = name.addon
        let input = try input(version)
        guard input.version.minor >= addon.oldestMinor else { return }
        let named = Set(addon.images(input.version, tags: nil).map { "\($0)" })
        let objects = try addon.objects(input)
        let used = objects.flatMap { $0["spec"]?["template"]?["spec"]?["containers"]?.elements ?? [] }.compactMap { $0["image"]?.text }
        #expect(!used.isEmpty && named.isSuperset(of: used))
        let rendered = try text(objects)
        for image in named { #expect(rendered.contains(image), "\(image) is unused") }
    }

    /// A kubelet can read the Secrets of its pods, and a token controls the whole project.
    @Test(arguments: AddonCase.all.filter { $0.addon.tokenSecret != nil }) func tokenStaysOnTheControlPlane(_ name: AddonCase) throws {
        let secret = try #require(name.addon.tokenSecret)
        let readers = try name.addon.objects(input("1.36.3")).filter { try text([$0]).contains("secretKeyRef") }
        #expect(readers.map { $0["metadata"]?["name"]?.text } == [secret.name])
        let selector = readers.first?["spec"]?["template"]?["spec"]?["nodeSelector"]
        #expect(selector?["node-role.kubernetes.io/control-plane"]?.text == "")
    }

    /// A drain needs confirmation before it evicts a pod with local data.
    @Test(arguments: AddonCase.all) func podsDoNotBlockDrain(_ name: AddonCase) throws {
        // A drain doesn't evict DaemonSet pods.
        let rendered = try text(name.addon.objects(try input("1.36.3")).filter { $0["kind"] != "DaemonSet" })
        #expect(!rendered.contains("emptyDir"))
    }

    /// Removing the add-on from the spec must keep the snapshots. Deleting their CRDs would delete them all, in AWS too.
    @Test func addonsWithUserDataKeepItOnRemoval() {
        #expect(Addon.keepsData("snapshots") && Addon.keepsData("a-name-of-the-users-own") && !Addon.keepsData("load-balancer"))
    }

    // MARK: DNS

    private func deployment(workers: Int) throws -> JSONValue {
        try #require(try Addon.dns.objects(try input("1.36.3", workers: workers)).first { $0["kind"] == "Deployment" })
    }

    @Test func dnsReplicasScaleWithWorkers() throws {
        #expect(try [1, 2, 32, 33, 500].map { try deployment(workers: $0)["spec"]?["replicas"]?.number } == [2, 2, 2, 3, 32])
    }

    /// With a disruption budget that no other node can satisfy, the only worker could never be drained.
    @Test func singleWorkerGetsNoDisruptionBudget() throws {
        func hasBudget(_ workers: Int) throws -> Bool {
            try Addon.dns.objects(try input("1.36.3", workers: workers)).contains { $0["kind"] == "PodDisruptionBudget" }
        }
        #expect(try !hasBudget(1) && hasBudget(2))
    }

    @Test func podsAreOnTheControlPlaneOnlyWithoutWorkers() throws {
        func tolerates(_ workers: Int) throws -> Bool {
            let tolerations = try deployment(workers: workers)["spec"]?["template"]?["spec"]?["tolerations"]?.elements ?? []
            return tolerations.contains { $0["key"]?.text == "node-role.kubernetes.io/control-plane" }
        }
        #expect(try tolerates(0) && !tolerates(1))
    }

    @Test func mirrorTagsApplyExceptToLoadedImages() throws {
        var input = try input("1.36.3")
        input.imageTags = ["docker.io/library/busybox": "1.35.0"]
        let rendered = try text(try Addon.storage.objects(input))
        #expect(rendered.contains("busybox:1.35.0") && !rendered.contains("busybox:1.37.0"))
        var spec = Fixtures.cluster().spec
        spec.images = [ImageSpec(name: "docker.io/library/busybox:1")]
        let loaded = try #require(Addon.loadedImages(spec))
        #expect(loaded.images(input.version, tags: input.imageTags).map(\.tag) == ["1"])
    }

    /// CoreDNS exits if it is configured to forward but has no upstream resolver.
    @Test func dnsForwardsOnlyWithUpstreamResolver() throws {
        func configuration(_ resolvesOutside: Bool) throws -> String {
            let objects = try Addon.dns.objects(try input("1.36.3", resolvesOutside: resolvesOutside))
            return try #require(objects.first { $0["kind"] == "ConfigMap" }?["data"]?["Corefile"]?.text)
        }
        #expect(try configuration(true).contains("forward . /etc/resolv.conf {\n"))
        #expect(try !configuration(true).contains("NXDOMAIN"))
        #expect(try !configuration(false).contains("resolv.conf") && configuration(false).contains("rcode NXDOMAIN"))
        #expect(try configuration(false).filter { $0 == "{" }.count == configuration(false).filter { $0 == "}" }.count)
    }

    // MARK: Load balancers

    /// The machine range may be chosen after planning, so only the applied objects contain it.
    @Test func loadBalancersUseEndOfMachineRange() throws {
        func addresses(_ range: String?) throws -> String? {
            var input = try input("1.36.3")
            input.machineRange = range.map { Fixtures.cidr($0) }
            return try Addon.loadBalancer.objects(input).first { $0["kind"] == "IPAddressPool" }?["spec"]?["addresses"]?.elements.first?
                .text
        }
        #expect(try addresses("100.96.8.0/24") == "100.96.8.222-100.96.8.253")
        #expect(try addresses("10.0.0.0/16") == "10.0.255.190-10.0.255.253")
        #expect(try addresses("10.0.0.0/27") == "10.0.0.26-10.0.0.29")
        #expect(try addresses(nil) == "of the machines")
    }

    @Test func loadedImagesAreListedInTheCluster() throws {
        var spec = Fixtures.cluster().spec
        #expect(!spec.wantedAddons.contains { $0.name == Addon.imagesName })
        spec.images = [ImageSpec(name: "docker.io/library/web:1", sha256: "abc"), ImageSpec(name: "docker.io/library/db:2", sha256: "def")]
        let addon = try #require(spec.wantedAddons.first { $0.name == Addon.imagesName })
        let input = try input("1.36.3")
        #expect(addon.images(input.version, tags: nil).map { "\($0)" } == ["docker.io/library/web:1", "docker.io/library/db:2"])
        let list = try #require(try addon.objects(input).first?["data"]?["images"]?.text)
        #expect(list == "docker.io/library/web:1 abc\ndocker.io/library/db:2 def\n")
    }

    // MARK: Add-on record

    @Test func addonRecordRoundTrips() throws {
        let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")
        let objects = try Addon.dns.objects(try input("1.36.3")).map(AddonRecord.Reference.init)
        let note = AddonRecord(name: "dns", digest: "abc", objects: objects)
        #expect(AddonRecord(note.object(cluster: cluster), cluster: cluster) == note)
        #expect(objects.contains { $0.namespace.isEmpty } && objects.allSatisfy { AddonRecord.Reference($0.object) == $0 })
        #expect(AddonRecord(note.object(cluster: cluster), cluster: ClusterIdentity(name: "demo", uid: "other")) == nil)
        #expect(AddonRecord(["data": [:]], cluster: cluster) == nil)
    }
}
