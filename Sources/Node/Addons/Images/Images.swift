import ClusterModel

extension Addon {
    public static let imagesName = "images"

    /// Returns the add-on for images that the user loaded. Its only object is a ConfigMap that lists them.
    static func images(_ images: [ImageSpec]) -> Addon {
        Addon(name: imagesName, images: { _ in images.compactMap { ContainerImage($0.name) } }) { _ in
            """
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: slipway-images, namespace: kube-system}
            data:
              images: |
            \(images.map { "    \($0.name) \($0.sha256)" }.joined(separator: "\n"))

            """
        }
    }
}
