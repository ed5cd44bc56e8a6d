import Addons
public import Bootstrap
public import ClusterModel

extension DesiredContent {
    /// Creates the content that `Bootstrap` renders for the desired spec.
    /// - Parameters:
    ///   - secretsVersion: Nil if the secrets don't exist yet, in which case the digests match no machine.
    ///   - digests: The cache of content digests.
    /// - Throws: `.bug` when the spec's Kubernetes version is not resolved.
    public init(desired: Cluster, state: ClusterState, secretsVersion: String?, digests: NodeDigests = NodeDigests()) throws {
        guard let version = desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "planning", cause: "the Kubernetes version was not resolved")
        }
        let cluster = state.identity
        let spec = desired.spec
        var state = state
        state.keepVersions(before: desired)
        let held = state.heldVersion
        let issuers = state.apiIssuers(for: spec)
        let input: @Sendable (DesiredMachine) throws -> NodeContentInput = { machine in
            var result = try NodeContentInput(
                cluster: cluster, spec: spec, machine: machine, secretsVersion: secretsVersion ?? "not made yet")
            result.issuers = issuers
            return result
        }
        let region = spec.cloud.place.region
        self.init(
            specDigests: { digests.specDigests(of: $0, input: input) },
            node: { DesiredNodes.node(for: $0, of: spec, version: version, region: region) },
            manifestsDigest: ClusterManifests.digest(cluster: cluster, version: version),
            addons: try Self.addons(of: desired, for: held, apiHost: state.network?.apiAddress),
            nextAddons: try held.map { _ in try Self.addons(of: desired, for: nil, apiHost: state.network?.apiAddress) },
            recoveryDigest: RecoveryBundle.digest(
                cluster: cluster, desired: desired, secretsVersion: secretsVersion ?? "not made yet"))
    }

    private static func addons(of desired: Cluster, for version: KubernetesVersion?, apiHost: String?) throws -> [DesiredAddon] {
        var input = try AddonInput(desired, for: version)
        input.apiHost = apiHost
        let addons = try desired.spec.wantedAddons.map { (name: $0.name, objects: try $0.outline(input)) }
        var needs = AddonOrder.needs(of: addons)
        // Manifests wait for the images. Otherwise their pods could time out during the upload.
        if desired.spec.images?.isEmpty == false {
            for manifest in desired.spec.manifests ?? [] { needs[manifest.name, default: []].insert(Addon.imagesName) }
        }
        // The API refuses a pod whose RuntimeClass doesn't exist yet.
        let manifests = (desired.spec.manifests ?? []).map(\.name)
        if addons.contains(where: { $0.name == Addon.runtimeClassesName }), !manifests.contains(Addon.runtimeClassesName) {
            for name in manifests { needs[name, default: []].insert(Addon.runtimeClassesName) }
        }
        // A pod gets its role only if the webhook runs when the pod is created.
        if desired.spec.lists(addon: AddonSpec.podIdentityWebhook) {
            // The webhook needs the pod network, so the manifests that install it can't wait.
            let network: Set<String> = desired.spec.network.connectsPods ? [] : possiblePodNetworks(among: addons)
            for (name, objects) in addons where objects.contains(where: Addon.requestsRole) && !network.contains(name) {
                needs[name, default: []].insert(AddonSpec.podIdentityWebhook)
            }
        }
        return zip(desired.spec.wantedAddons, addons).map { addon, rendered in
            let digest = addon.storedDigest(input) ?? ClusterManifests.digest(of: rendered.objects)
            return DesiredAddon(name: addon.name, digest: digest, needs: needs[addon.name] ?? [], version: version)
        }
    }

    /// Returns the add-ons that may be part of the pod network: those with pods on the host's network, except for mere node agents.
    /// A node agent is told apart only if another add-on mounts the host's CNI configuration.
    private static func possiblePodNetworks(among addons: [(name: String, objects: [JSONValue])]) -> Set<String> {
        let candidates = addons.map { (name: $0.name, objects: $0.objects.filter(Addon.usesHostNetwork)) }.filter { !$0.objects.isEmpty }
        guard candidates.contains(where: { $0.objects.contains(where: mountsCNIConfiguration) }) else { return Set(candidates.map(\.name)) }
        // A network's operator may be in a manifest of its own, and its agents wait for it.
        let isNetwork: (JSONValue) -> Bool = { mountsCNIConfiguration($0) || $0["kind"] != .string("DaemonSet") }
        return Set(candidates.filter { $0.objects.contains(where: isNetwork) }.map(\.name))
    }

    public static func mountsCNIConfiguration(_ object: JSONValue) -> Bool {
        let volumes = object["spec"]?["template"]?["spec"]?["volumes"]?.elements ?? []
        return volumes.contains { $0["hostPath"]?["path"]?.text?.hasPrefix("/etc/cni") == true }
    }
}
