import ClusterModel

/// Object storage and namespace handling of the simulated API.
extension Simulator.Network {
    private static let builtInNamespaces: Set = ["default", "kube-system", "kube-public", "kube-node-lease"]
    private static let clusterScopedKinds: Set = [
        "APIService", "CertificateSigningRequest", "ClusterRole", "ClusterRoleBinding", "CSIDriver", "CSINode", "CustomResourceDefinition",
        "DeviceClass", "FlowSchema", "IngressClass", "MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding",
        "MutatingWebhookConfiguration", "Namespace", "Node", "PersistentVolume", "PodSecurityPolicy", "PriorityClass",
        "PriorityLevelConfiguration", "RuntimeClass", "ServiceCIDR", "StorageClass", "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration", "VolumeAttachment", "VolumeAttributesClass",
    ]

    /// Returns the object's key in `objects`.
    func key(of object: JSONValue) -> String {
        [object["kind"]?.text, namespace(of: object), object["metadata"]?["name"]?.text].compactMap(\.self).joined(separator: "/")
    }

    /// Returns the object as the API stores it. The namespace defaults to `default` and is dropped for cluster-scoped kinds.
    func scoped(_ object: JSONValue) -> JSONValue {
        var members = object.members
        var metadata = object["metadata"]?.members ?? [:]
        metadata["namespace"] = namespace(of: object).map { .string($0) }
        members["metadata"] = .object(metadata)
        return .object(members)
    }

    /// - Throws: `.failed` if the object's namespace doesn't exist.
    mutating func store(_ object: JSONValue) throws {
        let key = key(of: object)
        var stored = scoped(object)
        if object["kind"] == "PersistentVolume", object["metadata"]?["uid"] == nil {
            volumesMade = (volumesMade ?? 0) + 1
            stored = stored.merging(["metadata": ["uid": objects[key]?["metadata"]?["uid"] ?? .string("volume-\(volumesMade ?? 0)")]])
        }
        if hasUnseenObjects != true, let name = namespace(of: object), !Self.builtInNamespaces.contains(name),
            objects["Namespace/\(name)"] == nil
        {
            throw SlipwayError(.failed, doing: "applying \(key)", cause: "namespaces \"\(name)\" not found (404)")
        }
        objects[key] = stored
        appliedObjects = (appliedObjects ?? [:]).merging([key: stored]) { $1 }
    }

    /// Removes an object. Removing a namespace also removes its objects. A claimed volume stays until its finalizer is removed.
    mutating func remove(_ object: JSONValue) {
        let key = key(of: object)
        if let volume = objects[key], volume["kind"] == "PersistentVolume", volume["spec"]?["claimRef"] != nil {
            objects[key] = volume.merging(["metadata": ["deletionTimestamp": "2000-01-01T00:00:00Z"]])
            return
        }
        objects[key] = nil
        guard object["kind"] == "Namespace", let name = object["metadata"]?["name"] else { return }
        objects = objects.filter { $0.value["metadata"]?["namespace"] != name }
    }

    /// Returns the object at an API path that ends with `NAMESPACE/RESOURCES/NAME`.
    func object(_ kind: String, at path: String) -> JSONValue? {
        let parts = path.split(separator: "/").suffix(3)
        return objects["\(kind)/\(parts.first ?? "")/\(parts.last ?? "")"]
    }

    private func namespace(of object: JSONValue) -> String? {
        let kind = object["kind"]?.text ?? ""
        guard !Self.clusterScopedKinds.contains(kind) else { return nil }
        let definition = objects.values.first { $0["spec"]?["names"]?["kind"]?.text == kind }
        guard definition?["spec"]?["scope"]?.text != "Cluster" else { return nil }
        return object["metadata"]?["namespace"]?.text.flatMap { $0.isEmpty ? nil : $0 } ?? "default"
    }
}
