/// An entry of `manifests` or `helmReleases`: the user's own Kubernetes objects, which are part of the cluster.
///
/// Small entries without secret data keep their objects in `content`. All others are *stored*: their objects are among the cluster's
/// encrypted secrets, and the spec has only their version.
public struct ManifestSpec: Sendable {
    /// The version of an entry that was read from a file, and hasn't been compared with the cluster's secrets yet.
    public static let pendingVersion = String(repeating: "0", count: 32)

    public var name: String
    /// The files that contain the objects, relative to the spec. Nil once they have been read.
    public var files: [String]?
    /// The objects as YAML. Empty for a stored entry.
    public var content: String
    public var settings = Settings()
    public var helm = HelmOptions()
    /// The name of the objects among the cluster's secrets. Its first half changes only if the objects do.
    public var storedVersion: String?

    // The remaining properties may hold secrets, and are never encoded or compared.

    /// A chart's values. Nil once they have been read into `input`, like `valuesFiles`.
    public var values: [String: JSONValue]?
    public var valuesFiles: [String]?
    /// The source and values of a stored entry. Nil once it has been rendered.
    public var input: ManifestInput?
    /// The encoded objects, on their way to the secrets.
    public var secretContent: Secret?
    /// The objects of a stored entry. Only commands that need them load them.
    public var objects: StoredObjects?

    /// The fields that only stored entries have.
    public struct Settings: Codable, Sendable, Hashable {
        public var namespace: String?
        public var chart: String?
        public var repository: String?
        public var version: String?
        /// The digest of the archive that was pulled from a repository or registry.
        public var sha256: String?
        public var release: String?
        public var certificatesRevision: Int?
        public var secretsRevision: Int?
        public var crds: DefinitionPolicy?

        public init() {}

        /// Whether Helm pulls the chart from a repository or registry.
        public var isPulled: Bool { repository != nil || chart?.hasPrefix("oci://") == true }
    }

    /// What happens to the files in a chart's `crds` folder.
    public enum DefinitionPolicy: String, Codable, Sendable, CaseIterable {
        case create, update, skip
    }

    /// The fields of a Helm release that don't affect its objects. They can change without its chart and values.
    public struct HelmOptions: Codable, Sendable, Hashable {
        public static let defaultTimeout = Seconds(600)

        public var wait: Bool?
        public var waitForJobs: Bool?
        public var timeout: Seconds?
        public var managed: Bool?
    }

    public init(name: String, files: [String]? = nil, content: String = "") {
        self.name = name
        self.files = files
        self.content = content
    }

    public var isStored: Bool { storedVersion != nil }

    public var chartNamespace: String { settings.namespace ?? "default" }
    public var releaseName: String { settings.release ?? name }
    /// `NAMESPACE/NAME`, which identifies a chart's release in the cluster.
    public var releaseID: String { "\(chartNamespace)/\(releaseName)" }

    /// The part of `storedVersion` that identifies the objects.
    public var objectsID: String? { storedVersion.map { String($0.prefix(Self.pendingVersion.count / 2)) } }
}

extension ManifestSpec: Hashable {
    public static func == (left: Self, right: Self) -> Bool {
        (left.name, left.files, left.content, left.settings, left.helm, left.storedVersion)
            == (right.name, right.files, right.content, right.settings, right.helm, right.storedVersion)
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(name)
        hasher.combine(storedVersion)
    }
}

/// The JSON is also a valid entry of a spec file. A stored entry has no `content`, so that older releases reject it wherever they find it,
/// instead of deleting its objects.
extension ManifestSpec: Codable {
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        let version = try fields.decodeIfPresent(String.self, forKey: .storedVersion)
        self.init(
            name: try fields.decode(String.self, forKey: .name), files: try fields.decodeIfPresent([String].self, forKey: .files),
            content: try version == nil ? fields.decode(String.self, forKey: .content) : "")
        storedVersion = version
        settings = try Settings(from: decoder)
        helm = try HelmOptions(from: decoder)
    }

    public func encode(to encoder: any Encoder) throws {
        try settings.encode(to: encoder)
        try helm.encode(to: encoder)
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        try fields.encodeIfPresent(files, forKey: .files)
        if !isStored { try fields.encode(content, forKey: .content) }
        try fields.encodeIfPresent(storedVersion, forKey: .storedVersion)
    }

    private enum CodingKeys: CodingKey { case name, files, content, storedVersion }
}

extension ClusterSpec {
    /// The entries of `manifests`, followed by those of `helmReleases`. Their names are unique.
    public var entries: [ManifestSpec] { (manifests ?? []) + (helmReleases ?? []) }

    /// Replaces `entries` with as many others.
    public mutating func replaceEntries(with new: [ManifestSpec]) {
        let count = manifests?.count ?? 0
        if manifests != nil { manifests = Array(new.prefix(count)) }
        if helmReleases != nil { helmReleases = Array(new.dropFirst(count)) }
    }

    /// The versions of the stored entries.
    public var storedManifestVersions: Set<String> { Set(entries.compactMap(\.storedVersion)) }

    /// The objects that the stored entries carry for the secrets, by version.
    public var manifestContents: [String: Secret] {
        entries.reduce(into: [:]) { contents, manifest in
            if let version = manifest.storedVersion, let content = manifest.secretContent { contents[version] = content }
        }
    }
}
