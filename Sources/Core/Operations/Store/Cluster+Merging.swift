public import ClusterModel
import SpecFormat

extension Cluster {
    /// Returns the spec with its unset fields filled in from the stored one.
    /// - Throws: `.invalidSpec` if it conflicts with a field that it takes from the stored one.
    public func merged(with stored: Cluster) throws -> Cluster {
        let merged = filledIn(from: stored)
        // The planner refuses another cloud, with a better message.
        if merged != self, merged != stored, spec.cloud.provider == stored.spec.cloud.provider {
            try SpecValidation.check(merged, mergedFrom: [self, stored])
        }
        return merged
    }

    private func filledIn(from stored: Cluster) -> Cluster {
        var cluster = self
        cluster.spec.kubernetesVersion = spec.kubernetesVersion ?? stored.spec.kubernetesVersion
        cluster.spec.assets.keepVersions(of: stored.spec)
        cluster.spec.network.egress = spec.network.egress ?? stored.spec.network.egress
        cluster.spec.cloud.hosts?.firewall = spec.cloud.hosts?.firewall ?? stored.spec.cloud.hosts?.firewall
        // A different pod network has its own policy enforcer.
        let changesNetwork = stored.spec.network.connectsPods && !spec.network.connectsPods
        if spec.hasDefaultAddons, let kept = stored.spec.addons?.filter({ !changesNetwork || $0.name != AddonSpec.networkPolicies }) {
            cluster.spec.addons = spec.addons.map { kept.filter { !$0.isOptional } + $0 } ?? kept
        }
        // The webhook can't work without an issuer, so it is kept only together with one.
        if spec.cloud.aws?.issuerStore == nil, spec.cloud.aws?.issuerURL == nil, !spec.lists(addon: AddonSpec.podIdentityWebhook) {
            cluster.spec.addons?.removeAll { $0.name == AddonSpec.podIdentityWebhook }
        }
        // Without a list, the load balancer comes and goes with its addresses.
        let hasAddresses = spec.cloud.hosts?.loadBalancerAddresses != nil
        if spec.hasDefaultAddons, hasAddresses != (stored.spec.cloud.hosts?.loadBalancerAddresses != nil) {
            let others = (cluster.spec.addons ?? []).filter { $0.name != AddonSpec.loadBalancer }
            cluster.spec.addons = others + (hasAddresses ? [AddonSpec(name: AddonSpec.loadBalancer)] : [])
        }
        // A hand-written spec doesn't list loaded images.
        cluster.spec.images = spec.images ?? stored.spec.images
        // It doesn't list registry logins either. The mark of a removed one stays too, or the file would count as a change.
        for registry in stored.spec.registries ?? [] {
            guard let login = registry.login else { continue }
            cluster.spec.login(to: registry.name) { $0 ?? login }
        }
        // An access key is only ever sent to the server that it was stored for.
        if spec.backups?.login == nil, spec.backups?.endpoint == stored.spec.backups?.endpoint {
            cluster.spec.backups?.login = stored.spec.backups?.login
        }
        cluster.spec.keepSecretFiles(of: stored.spec)
        return cluster
    }
}

extension Cluster {
    /// The spec without what commands have recorded in it: loaded images, logins and the versions of stored content. `merged` takes them
    /// from the stored spec, so a file without them stays valid whatever those commands do later.
    public var withoutRecords: Cluster {
        var cluster = self
        cluster.spec.images = nil
        cluster.spec.assets.mirrorVersions = nil
        cluster.spec.backups?.login = nil
        for registry in spec.registries ?? [] { cluster.spec.login(to: registry.name) { _ in nil } }
        cluster.spec.changeSecretFiles { _, file in file.secretVersion = nil }
        return cluster
    }
}
