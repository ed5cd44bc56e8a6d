import ClusterModel

extension Addon {
    public static let imagesName = "images"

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
            metadata: {name: slipway-images, namespace: kube-system}
            data:
            \(placement)  images: |
            \(images.map { "    \($0.name) \($0.sha256)" }.joined(separator: "\n"))

            """
        }
    }
}
