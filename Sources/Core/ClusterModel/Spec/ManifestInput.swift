/// The source and values of a chart or stored manifest. Rendering is skipped if the cluster already stores the result for this input.
public struct ManifestInput: Sendable {
    /// The objects as YAML, or the digest of a local chart. Empty for a remote chart, which its address identifies.
    public var source: Secret
    /// A chart's values, merged.
    public var values: JSONValue
    public var render: @Sendable (RenderRequest) async throws -> RenderedObjects

    public init(source: Secret, values: JSONValue, render: @escaping @Sendable (RenderRequest) async throws -> RenderedObjects) {
        self.source = source
        self.values = values
        self.render = render
    }
}

/// Everything besides the chart or text that determines an entry's objects.
public struct RenderRequest: Codable, Sendable, Hashable {
    /// The namespace for objects that name none, or nil to leave them as they are.
    public var namespace: String?
    /// The cluster-scoped kinds that other entries define, as `GROUP/KIND`.
    public var clusterScopedKinds: [String] = []
    public var release = ""
    public var values: JSONValue = [:]
    public var kubernetesVersion = ""
    /// The APIs that other entries define, as Helm's `--api-versions` takes them.
    public var apiVersions: [String] = []

    public init(namespace: String?) { self.namespace = namespace }
}

/// The result of rendering an entry.
public struct RenderedObjects: Sendable {
    /// See `StoredObjects` for this and the next four properties.
    public var outline: [JSONValue] = []
    public var schemas: [String: String] = [:]
    public var ignoredHooks: [String] = []
    public var chart: StoredObjects.Chart?
    public var gaps: StoredObjects.Gaps?
    /// Those of `ignoredHooks` that Helm runs when it uninstalls.
    public var uninstallHooks: [String] = []
    /// The outline of a second rendering. Whatever differs is generated.
    public var secondOutline: [JSONValue] = []
    /// The digest of the archive that was pulled, if any.
    public var sha256: String?

    public init() {}
}
