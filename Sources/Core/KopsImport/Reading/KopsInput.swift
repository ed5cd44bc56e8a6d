import ClusterModel

/// The objects of one kops cluster, checked to be importable.
struct KopsInput {
    /// All objects, in file order.
    let objects: [KopsObject]
    let cluster: KopsObject

    /// The label that names the cluster a group or key belongs to.
    static let ownerLabel = "kops.k8s.io/cluster"
    static let getAll: Advice = "import what this prints: kops get all NAME -o yaml"
    static let completed = ImportError(.refused, "the spec has all of kops' defaults, which hide what you chose", hint: getAll)

    /// Fields with scripts, policies and similar text, in which `${NAME}` and `{{Name}}` are literal.
    private static let freeText: [FieldPattern] = [
        "metadata.annotations", "spec.hooks", "spec.fileAssets", "spec.additionalUserData", "spec.additionalPolicies",
        "spec.authentication", "spec.iam.serviceAccountExternalPermissions", "spec.containerd.configOverride",
        "spec.containerd.configAdditions", "spec.kubeDNS.externalCoreFile", "spec.nodeTerminationHandler.webhookTemplate",
        "spec.kubeDNS.nodeLocalDNS.externalCoreFile", "spec.kubeDNS.nodeLocalDNS.additionalConfig", "spec.egressProxy.httpProxy.password",
    ]

    init(_ files: [KopsFile]) throws {
        var objects: [KopsObject] = []
        for file in files {
            for value in try file.objects() {
                let object = KopsObject(value, number: objects.count)
                if let text = Self.placeholder(in: object) { throw file.template(with: text) }
                objects.append(object)
            }
        }
        guard objects.contains(where: { $0.version != nil }) else {
            throw ImportError(.invalidSpec, "it contains no kops objects", hint: Self.getAll)
        }
        let clusters = objects.filter { $0.kind == .cluster }
        guard let cluster = clusters.first else { throw ImportError(.refused, "there is no Cluster in it", hint: Self.getAll) }
        guard clusters.count == 1 else {
            throw ImportError(.refused, "there are \(clusters.count) clusters in it", hint: "for each of them, \(Self.getAll)")
        }
        self.objects = objects
        self.cluster = cluster
        try checkObjects()
        try checkOwners()
        try checkCluster()
    }

    /// kops' name for the cloud.
    private var cloud: String { cluster.spec["cloudProvider"].text ?? cluster.spec["cloudProvider"].children.first?.key ?? "aws" }
    var isOnHetzner: Bool { cloud == "hetzner" }

    func all(_ kind: KopsObject.Kind) -> [KopsObject] { objects.filter { $0.kind == kind } }

    private static func placeholder(in object: KopsObject) -> String? {
        guard object.kind != .other else { return nil }
        for field in object.root.fields where !freeText.contains(where: { $0.covers(field.path) }) {
            if let text = (field.path + [field.value.text ?? ""]).first(where: KopsFile.isTemplate) { return text }
        }
        return nil
    }

    private func checkObjects() throws {
        var seen: Set<String> = []
        for object in objects where object.kind == .cluster || object.kind == .group {
            guard object.version == "v1alpha2" || object.version == "v1alpha3" else {
                throw ImportError(.refused, "\(object.title) does not use kops' API v1alpha2 or v1alpha3", hint: Self.getAll)
            }
            guard !object.name.isEmpty else { throw ImportError(.invalidSpec, "\(object.title) has no metadata.name", hint: Self.getAll) }
            guard seen.insert(object.title).inserted else {
                throw ImportError(.refused, "\(object.title) appears twice", hint: Self.getAll)
            }
        }
    }

    private func checkOwners() throws {
        for object in all(.group) + all(.sshKey) {
            let label = object.root["metadata.labels"].children.first { $0.key == Self.ownerLabel }
            guard let owner = label?.text, owner != cluster.name else { continue }
            throw ImportError(
                .refused, "\(object.title) belongs to cluster \(TerminalText.quoted(owner)), not \(TerminalText.quoted(cluster.name))",
                hint: "leave it out, or correct its label \(Self.ownerLabel)")
        }
    }

    private func checkCluster() throws {
        let spec = cluster.spec
        guard cloud == "aws" || isOnHetzner else {
            throw ImportError(
                .refused, "the cluster is on \(TerminalText.quoted(cloud)): only clusters on AWS and Hetzner can be imported",
                hint: "on machines that you create there, Slipway can run a cluster with provider: hosts")
        }
        if spec["nonMasqueradeCIDR"].text?.contains(":") == true {
            throw ImportError(
                .refused, "the cluster's pods have IPv6 addresses, and Slipway has only IPv4",
                hint: "if your applications work with IPv4, import a copy without nonMasqueradeCIDR")
        }
        // kops derives both fields for its components; users set them at the cluster level.
        if spec["kubeControllerManager.clusterName"].exists, spec["kubeAPIServer.serviceClusterIPRange"].exists { throw Self.completed }
        guard all(.group).contains(where: { $0.role == .controlPlane }) else {
            throw ImportError(.refused, "it contains no control plane instance group", hint: Self.getAll)
        }
    }
}
