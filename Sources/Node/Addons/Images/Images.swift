public import ClusterModel

extension Addon {
    public static let imagesName = "images"
    private static let imageListName = "slipway-images"

    /// Returns the loaded images that a running cluster has, which may differ from those in the stored spec.
    public static func loadedImageNames(in cluster: any ClusterAccess) async throws -> [String] {
        let list = try await cluster.get(path: "/api/v1/namespaces/kube-system/configmaps/\(imageListName)")?["data"]?["images"]?.text
        return (list ?? "").split(separator: "\n").map { String($0.prefix { $0 != " " }) }
    }

    /// Returns the add-on for images that the user loaded. Its only object is a ConfigMap that lists them.
    static func loadedImages(_ spec: ClusterSpec) -> Addon? {
        guard let images = spec.images, !images.isEmpty else { return nil }
        // A pod network that the user installs also runs on the control plane, and may be one of these images.
        let isOnAllNodes = !spec.network.connectsPods || spec.takesPods(on: .controlPlane)
        // This changes the digest, so that existing control plane nodes get the images once they need them.
        let placement = isOnAllNodes ? "  nodes: all\n" : ""
        return Addon(name: imagesName, isOnAllNodes: isOnAllNodes, images: { _ in images.compactMap { ContainerImage($0.name) } }) { _ in
            """
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: \(imageListName), namespace: kube-system}
            data:
            \(placement)  images: |
            \(images.map { "    \($0.name) \($0.sha256)" }.joined(separator: "\n"))

            """
        }
    }
}
