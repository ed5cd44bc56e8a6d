import ClusterModel

/// Converts the pod and Service ranges and the network provider.
extension Conversion {
    /// Pod ranges with a /24 for every machine of the largest possible cluster.
    static let widePodRanges: [IPv4CIDR] = ["100.96.0.0/11", "10.224.0.0/11"].compactMap { IPv4CIDR($0) }

    mutating func convertRanges() {
        let taken = oldRanges + [aws.vpcCIDR]
        // Count the peak: all pools surging at once, plus a new control plane node and two bastions.
        var machines = cluster.spec.controlPlane.count + 3
        for pool in cluster.spec.pools { machines += pool.largestSize + pool.update.maxSurge.count(of: pool.largestSize, roundingUp: true) }
        let room = 1 << (NetworkSpec.machinePodPrefix - SpecDefaults.podCIDR.prefix)
        let usual: [IPv4CIDR] = machines <= room ? [SpecDefaults.podCIDR] : []
        let candidates = usual + Self.widePodRanges
        // Shared subnets share route tables, which may have routes to the old pods. The final fallback is kops' default.
        let oldPods: IPv4CIDR = old["podCIDR"].range ?? old["nonMasqueradeCIDR"].range ?? Self.widePodRanges[0]
        let apart: [IPv4CIDR] = aws.subnets == nil ? [] : candidates.filter { !$0.overlaps(oldPods) }
        let pods = Self.first(of: apart + candidates, outside: taken)
        let others = ["100.64.0.0/16", "198.18.0.0/16"].compactMap { IPv4CIDR($0) }
        use(pods: pods, services: Self.first(of: [SpecDefaults.serviceCIDR] + others, outside: taken))
    }

    mutating func use(pods: IPv4CIDR, services: IPv4CIDR) {
        cluster.spec.network.podCIDR = pods
        cluster.spec.network.serviceCIDR = services
        let note = "pods are in \(pods), Services in \(services): change fixed addresses of Services, and ranges in network policies"
        for key in ["nonMasqueradeCIDR", "podCIDR", "serviceClusterIPRange"] where old[key].range != nil {
            ledger.record(old[key], .changed(note))
        }
        if !ledger.hasVerdict(on: old["podCIDR"]), !ledger.hasVerdict(on: old["nonMasqueradeCIDR"]) {
            choose(note, for: "nonMasqueradeCIDR")
        }
    }

    private struct PodNetwork {
        /// The network's keys under kops' `networking`.
        let keys: [String]
        /// The built-in manifests that install it, or nil if Slipway's own network takes its place.
        var manifests: String?
        let verdict: Verdict
    }

    private static let ownNetwork = "Slipway's own network connects the pods, and enforces network policies"
    private static let anotherNetwork = "set network.provider to none before create, and add it to manifests"
    private static let ciliumGuide = "follow docs/guides/networking.md#cilium before create"

    private static let podNetworks: [PodNetwork] = [
        PodNetwork(keys: ["cni", "external"], verdict: .changed("\(ownNetwork). To install your own, \(anotherNetwork)")),
        PodNetwork(keys: ["calico"], manifests: "calico", verdict: .carried("network.provider is none, with the manifests calico")),
        PodNetwork(keys: ["flannel"], manifests: "flannel", verdict: .carried("network.provider is none, with the manifests flannel")),
        PodNetwork(keys: ["canal"], manifests: "calico", verdict: .changed("Calico connects the pods and enforces network policies")),
        PodNetwork(keys: ["kubenet", "kopeio", "kindnet", "weave", "kuberouter"], verdict: .changed(ownNetwork)),
        PodNetwork(
            keys: ["cilium"],
            verdict: .changed("\(ownNetwork), but has no CiliumNetworkPolicy or Hubble. To keep Cilium, \(ciliumGuide)")),
        PodNetwork(keys: ["amazonvpc"], verdict: .lost("pods get no addresses of the VPC: \(ownNetwork)")),
    ]

    mutating func convertPodNetwork() {
        for network in Self.podNetworks {
            guard let chosen = network.keys.map({ old["networking.\($0)"] }).first(where: \.exists) else { continue }
            if network.keys.contains("cni"), bringsPodNetwork {
                cluster.spec.network.provider = .other
                ledger.list(chosen, of: input.cluster, .carried("network.provider is none, with your network in manifests"))
                convertKubeProxy()
                return
            }
            if let name = network.manifests {
                cluster.spec.network.provider = .other
                cluster.spec.manifests = [ManifestSpec(name: name)] + (cluster.spec.manifests ?? [])
            }
            ledger.list(chosen, of: input.cluster, network.verdict)
            let backend = old["networking.flannel.backend"]
            if chosen.key == "flannel", backend.text == "vxlan" { ledger.record(backend, network.verdict) }
            return
        }
        choose(Self.ownNetwork, for: "networking")
    }

    /// Turns kube-proxy off if the old cluster did. Only the user's own network can replace it: Slipway's and the built-in ones need it.
    private mutating func convertKubeProxy() {
        let enabled = old["kubeProxy.enabled"]
        guard enabled.flag == false else { return }
        cluster.spec.network.kubeProxy = false
        ledger.record(enabled, .changed("network.kubeProxy is false: give your network the new cluster's API address"))
    }

    /// Whether the imported objects install a CNI configuration, as every pod network does.
    private var bringsPodNetwork: Bool { cluster.spec.manifests?.contains { $0.content.contains("/etc/cni/net.d") } ?? false }
}
