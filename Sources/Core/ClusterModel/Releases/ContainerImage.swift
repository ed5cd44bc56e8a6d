/// A reference to a container image in a registry.
public struct ContainerImage: Hashable, Sendable, CustomStringConvertible {
    /// The registry of the Kubernetes project.
    public static let kubernetesRegistry = "registry.k8s.io"

    public let registry: String
    public let repository: String
    public let tag: String

    public init(registry: String = ContainerImage.kubernetesRegistry, _ repository: String, tag: String) {
        self.registry = registry
        self.repository = repository
        self.tag = tag
    }

    /// Parses a name and completes it as containerd does: `web` becomes `docker.io/library/web:latest`. Returns nil for an invalid name, or
    /// one with a digest.
    public init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard !text.contains("@"), let first = parts.first, let last = parts.last, parts.allSatisfy({ !$0.isEmpty }) else { return nil }
        let hasRegistry = parts.count > 1 && (first == "localhost" || first.contains { ".:".contains($0) })
        let path = hasRegistry ? parts.dropFirst() : parts[...]
        let name = last.split(separator: ":", omittingEmptySubsequences: false)
        guard name.count <= 2, name.allSatisfy({ !$0.isEmpty }) else { return nil }
        let repository = (path.dropLast() + [name[0]]).joined(separator: "/")
        let tag = name.count == 2 ? String(name[1]) : "latest"
        func holds(_ text: some StringProtocol, _ others: String, isLower: Bool) -> Bool {
            text.allSatisfy { $0.isASCII && ($0.isNumber || $0.isLowercase || !isLower && $0.isUppercase || others.contains($0)) }
        }
        guard holds(repository, "/._-", isLower: true), holds(tag, "._-", isLower: false),
            holds(first, ".:-_", isLower: !hasRegistry) || !hasRegistry
        else { return nil }
        registry = hasRegistry ? String(first) : "docker.io"
        self.repository = registry == "docker.io" && path.count == 1 ? "library/\(repository)" : repository
        self.tag = tag
    }

    /// The name without the tag.
    public var untagged: String { "\(registry)/\(repository)" }

    /// Returns the image with the tag that `tags` has for its untagged name, if there is one.
    public func retagged(by tags: [String: String]?) -> ContainerImage {
        ContainerImage(registry: registry, repository, tag: tags?[untagged] ?? tag)
    }

    /// The full name, as used in a pod spec.
    public var description: String { "\(registry)/\(repository):\(tag)" }
}
