import ClusterModel

/// The names of the spec's fields, for suggesting a replacement for an unknown key.
enum FieldNames {
    static let document = ["apiVersion", "kind", "metadata", "spec"]
    static let metadata = ["name"]

    private static let mappings: [(path: String, fields: [String])] =
        [("the document", document), ("metadata", metadata)] + mappings(of: ClusterSpec.fields.map(\.outline), at: "spec")

    private static func mappings(of fields: [FieldOutline], at path: String) -> [(path: String, fields: [String])] {
        [(path, fields.map(\.key))]
            + fields.filter { !$0.fields.isEmpty }.flatMap { mappings(of: $0.fields, at: "\(path).\($0.key)\($0.isList ? "[]" : "")") }
    }

    /// The field names of all mappings.
    static var all: Set<String> { Set(mappings.flatMap(\.fields)) }

    /// The names that other tools use for our fields.
    private static let synonyms: [String: String] = [
        "masters": "controlPlane", "master": "controlPlane", "controlplanes": "controlPlane", "nodes": "pools", "nodepools": "pools",
        "workers": "pools", "nodegroups": "pools", "instancegroups": "pools", "version": "kubernetesVersion",
        "k8sversion": "kubernetesVersion", "replicas": "count", "size": "instanceType", "machinetype": "instanceType",
        "type": "instanceType", "zone": "zones", "subnets": "zones", "nodelabels": "labels", "servicesubnet": "serviceCIDR",
        "serviceclusteriprange": "serviceCIDR", "podsubnet": "podCIDR", "clustercidr": "podCIDR", "sshkeys": "sshPublicKeys",
        "authorizedkeys": "sshPublicKeys", "cloudprovider": "cloud",
        "networkcidr": "vpcCIDR", "subnetids": "subnets", "utilitysubnets": "publicSubnets", "bastion": "bastionType",
        "bastionsize": "bastionType", "natgateway": "natGateways", "nat": "natGateways",
        "networkid": "vpcID", "vpc": "vpcID", "ami": "image", "rootvolumesize": "volumeSize",
        "masterpublicname": "dnsName", "dnszone": "hostedZone", "hostedzoneid": "hostedZone",
        "maxprice": "spot", "spotprice": "spot", "market": "spot", "markettype": "spot", "capacitytype": "spot",
        "ip": "address", "host": "address", "username": "user", "identityfile": "identity", "proxyjump": "via", "fingerprint": "hostKey",
    ]

    /// The fields of a kops spec that are at another level here.
    private static let kopsPlaces: [String: String] = [
        "kubeapiserver": "spec.components.apiServer.flags", "kubecontrollermanager": "spec.components.controllerManager.flags",
        "kubescheduler": "spec.components.scheduler.flags", "fileassets": "spec.pools[].files", "hooks": "spec.pools[].setupScript",
    ]

    /// Returns a suggestion for an unknown `key` in a mapping that only allows the `known` keys.
    static func suggestion(forUnknown key: String, known: [String]) -> Advice {
        if let near = Suggestion.nearest(to: key, among: known) { return "did you mean '\(near)'?" }
        let folded = key.lowercased().filter { $0.isLetter || $0.isNumber }
        if let meant = synonyms[folded], known.contains(meant) { return "did you mean '\(meant)'?" }
        if let place = kopsPlaces[folded] { return "in Slipway, this is \(place)" }
        // In a cluster's metadata, a namespace is a habit from Kubernetes objects rather than a misplaced field of a chart.
        let elsewhere = key == "namespace" && known == ["name"] ? [] : mappings.filter { $0.fields.contains(key) }
        if (1...2).contains(elsewhere.count) { return "'\(key)' belongs in \(elsewhere.map(\.path).joined(separator: " or "))" }
        return "known here: \(known.joined(separator: ", "))"
    }
}
