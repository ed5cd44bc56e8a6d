/// Maps fields that moved in kops' v1alpha3 API to their v1alpha2 paths, so that one conversion handles both.
enum MovedFields {
    /// Paths relative to `spec`. The first match wins.
    private static let moves: [(new: FieldPattern, old: FieldPattern)] = [
        ("api.access", "kubernetesApiAccess"),
        ("api.publicName", "masterPublicName"),
        ("api.additionalSANs", "additionalSans"),
        ("api.loadBalancer.useForInternalAPI", "api.loadBalancer.useForInternalApi"),
        ("authentication.oidc.requiredClaims", "kubeAPIServer.oidcRequiredClaim"),
        ("authentication.oidc.issuerURL", "kubeAPIServer.oidcIssuerURL"),
        ("authentication.oidc.clientID", "kubeAPIServer.oidcClientID"),
        ("authentication.oidc.usernameClaim", "kubeAPIServer.oidcUsernameClaim"),
        ("authentication.oidc.usernamePrefix", "kubeAPIServer.oidcUsernamePrefix"),
        ("authentication.oidc.groupsClaims.[0]", "kubeAPIServer.oidcGroupsClaim"),
        ("authentication.oidc.groupsPrefix", "kubeAPIServer.oidcGroupsPrefix"),
        ("cloudProvider.aws.ebsCSIDriver", "cloudConfig.awsEBSCSIDriver"),
        ("cloudProvider.aws.loadBalancerController", "awsLoadBalancerController"),
        ("cloudProvider.aws.nodeTerminationHandler", "nodeTerminationHandler"),
        ("cloudProvider.aws.podIdentityWebhook", "podIdentityWebhook"),
        ("cloudProvider.aws.warmPool", "warmPool"),
        ("configStore.base", "configBase"),
        ("configStore.keypairs", "keyStore"),
        ("configStore.secrets", "secretStore"),
        ("controlPlaneKubelet", "masterKubelet"),
        ("externalDNS", "externalDns"),
        ("networking.additionalNetworkCIDRs", "additionalNetworkCIDRs"),
        ("networking.amazonVPC", "networking.amazonvpc"),
        ("networking.egressProxy", "egressProxy"),
        ("networking.isolateControlPlane", "isolateMasters"),
        ("networking.kubeRouter", "networking.kuberouter"),
        ("networking.networkCIDR", "networkCIDR"),
        ("networking.networkID", "networkID"),
        ("networking.nonMasqueradeCIDR", "nonMasqueradeCIDR"),
        ("networking.podCIDR", "podCIDR"),
        ("networking.serviceClusterIPRange", "serviceClusterIPRange"),
        ("networking.subnets", "subnets"),
        ("networking.tagSubnets", "tagSubnets"),
        ("networking.topology.dns", "topology.dns.type"),
        ("networking.topology", "topology"),
        ("associatePublicIP", "associatePublicIp"),
        ("rootVolume.encryption", "rootVolumeEncryption"),
        ("rootVolume.encryptionKey", "rootVolumeEncryptionKey"),
        ("rootVolume.iops", "rootVolumeIops"),
        ("rootVolume.optimization", "rootVolumeOptimization"),
        ("rootVolume.size", "rootVolumeSize"),
        ("rootVolume.throughput", "rootVolumeThroughput"),
        ("rootVolume.type", "rootVolumeType"),
    ]

    static func inV1alpha2(_ path: [String]) -> [String] { moved(path, by: moves.map { ($0.new, $0.old) }) }

    static func inV1alpha3(_ path: [String]) -> [String] { moved(path, by: moves.map { ($0.old, $0.new) }) }

    private static func moved(_ path: [String], by moves: [(from: FieldPattern, to: FieldPattern)]) -> [String] {
        let below = Array(path.dropFirst())
        guard path.first == "spec", let move = moves.first(where: { $0.from.covers(below) }) else { return path }
        let rest = Array(below.dropFirst(move.from.keys.count))
        return ["spec"] + move.to.keys + rest
    }
}
