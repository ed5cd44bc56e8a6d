public import ClusterModel
import Yams

/// A spec that was read and validated.
public struct ValidatedSpec: Sendable, Equatable {
    /// The cluster, with all defaults filled in.
    public var cluster: Cluster
    /// Warnings about values that are allowed but questionable.
    public var warnings: [Diagnostic] = []
}

/// The text of a file, with its display name.
public struct NamedText: Sendable, Equatable {
    public var name: String
    public var text: String
    /// Whether it comes from outside the spec's folder and its Git repository.
    public var isOutside = false
    /// Whether it is the output of a chart.
    public var isChart = false

    public init(name: String, text: String) {
        self.name = name
        self.text = text
    }
}

/// Reads a spec from one or more files, and reports all of its errors at once, each with its location.
public enum SpecDecoder {
    /// Returns the text of a file that a spec refers to, or of the files in a folder, for the spec's Kubernetes release if it has one.
    public typealias FileReader = (_ path: String, _ release: KubernetesVersion?) throws -> [NamedText]

    /// Like `FileReader`, for a path in the file with the index `input`.
    public typealias LayerFileReader = (_ path: String, _ release: KubernetesVersion?, _ input: Int) throws -> [NamedText]

    /// Returns the exact text of a `files[].source` or a values file in the file with the index `input`.
    public typealias SourceReader = (_ path: String, _ input: Int) throws -> String

    /// Returns the chart of an entry in the file with the index `input`.
    public typealias ChartReader = (_ entry: ManifestSpec, _ input: Int) throws -> ChartSource

    /// Returns the address of a host that is listed by name.
    public typealias HostResolver = @Sendable (_ name: String) throws -> IPv4Address

    /// A `FileReader` that always throws, for specs that didn't come from a file.
    public static func noFiles(_ path: String, _ release: KubernetesVersion?) throws -> [NamedText] {
        throw SlipwayError(.usage, doing: "reading \(path)", cause: "only a spec that was read from a file can refer to other files")
    }

    /// A `SourceReader` that always throws, like `noFiles`.
    public static func noSources(_ path: String, _ input: Int) throws -> String { try noFiles(path, nil).map(\.text).joined() }

    /// A `ChartReader` that always throws, like `noFiles`.
    public static func noCharts(_ entry: ManifestSpec, _ input: Int) throws -> ChartSource {
        throw SlipwayError(.usage, doing: "reading \(entry.name)", cause: "only a spec that was read from a file can refer to a chart")
    }

    /// - Parameters:
    ///   - bytes: the file's contents, up to `SpecText.maximumBytes`.
    ///   - file: the file's name, for messages.
    ///   - expectedName: the cluster named on the command line. A file for another cluster is an error.
    ///   - instanceTypes: the types that the cloud offers, or nil for the built-in list.
    ///   - assetsSource: the asset source to use if the file specifies none.
    ///   - files: reads the files that the spec refers to.
    public static func decode(
        _ bytes: [UInt8], file: String, expectedName: String? = nil, instanceTypes: [InstanceType]? = nil, assetsSource: String? = nil,
        files: FileReader = SpecDecoder.noFiles, resolveHost: HostResolver? = nil
    ) -> Result<ValidatedSpec, SpecDiagnostics> {
        decode(
            [SpecInput(name: file, bytes: bytes)], expectedName: expectedName, instanceTypes: instanceTypes, assetsSource: assetsSource,
            files: { path, release, _ in try files(path, release) }, resolveHost: resolveHost)
    }

    /// Merges the files in order and reads the result. The other parameters are those for a single file.
    public static func decode(
        _ inputs: [SpecInput], expectedName: String? = nil, instanceTypes: [InstanceType]? = nil, assetsSource: String? = nil,
        files: LayerFileReader, sources: SourceReader = SpecDecoder.noSources, charts: ChartReader = SpecDecoder.noCharts,
        values: SourceReader = SpecDecoder.noSources, resolveHost: HostResolver? = nil
    ) -> Result<ValidatedSpec, SpecDiagnostics> {
        let layers: SpecLayers
        do {
            layers = try SpecLayers(inputs)
        } catch {
            return .failure(SpecDiagnostics(SafeExcerpts.applied(to: error.diagnostics, of: inputs)))
        }
        func shown(_ diagnostics: [Diagnostic]) -> [Diagnostic] { SafeExcerpts.applied(to: diagnostics.map(layers.placed), of: inputs) }
        var reader = SpecReader(layers)
        reader.resolveHost = resolveHost
        guard var draft = reader.cluster(layers.root) else {
            let locator = FindingLocator(file: inputs.first?.name, lines: layers.lines, marks: reader.marks)
            return .failure(SpecDiagnostics(shown(reader.findings.map(locator.diagnostic))))
        }
        reader.fillManifests(&draft.cluster.spec, read: files, charts: charts, sources: values)
        reader.fillHelmReleases(&draft.cluster.spec, charts: charts, sources: values)
        reader.fillFiles(&draft.cluster.spec, read: sources)
        if let assetsSource, !draft.given.contains(.assetsSource) { draft.cluster.spec.assets.source = assetsSource }
        let assembly = SpecAssembly(
            draft: draft, findings: reader.findings, unreadable: reader.unreadable,
            locator: FindingLocator(file: inputs.first?.name, lines: layers.lines, marks: reader.marks, pieces: reader.pieces))
        return assembly.result(expectedName: expectedName, instanceTypes: instanceTypes)
            .map { ValidatedSpec(cluster: $0.cluster, warnings: shown($0.warnings)) }
            .mapError { found in
                var found = found
                found.diagnostics = shown(found.diagnostics)
                return found
            }
    }

    public static func decode(
        _ text: String, file: String, expectedName: String? = nil, instanceTypes: [InstanceType]? = nil
    ) -> Result<ValidatedSpec, SpecDiagnostics> {
        decode(Array(text.utf8), file: file, expectedName: expectedName, instanceTypes: instanceTypes)
    }
}

extension SpecReader {
    /// A file with this many keys and no known one is another kind of file, such as a log, and not a spec with typos.
    private static let foreignKeyCount = FieldNames.document.count + 1

    /// Reads a draft. Returns nil if the document isn't a cluster at all, because further errors would only be noise.
    mutating func cluster(_ node: Node) -> ClusterDraft? {
        let document = root(node)
        guard node.mapping != nil else {
            report(.root, "a spec is a mapping that begins with 'apiVersion: \(Cluster.apiVersion)'")
            return nil
        }
        let keys = node.mapping?.keys.compactMap(\.string) ?? []
        guard keys.count < Self.foreignKeyCount || keys.contains(where: FieldNames.document.contains) else {
            report(.root, "this file is not a spec", suggestion: "a spec begins with 'apiVersion: \(Cluster.apiVersion)'")
            return nil
        }
        guard let fields = mapping(document, known: FieldNames.document), isCluster(fields, in: document) else { return nil }
        var draft = ClusterDraft()
        if let metadata = required(fields, "metadata", in: document, suggestion: "metadata: {name: NAME}"),
            let entries = mapping(metadata, known: FieldNames.metadata, example: "{name: NAME}")
        {
            draft.cluster.metadata.name = text(required(entries, "name", in: metadata, suggestion: "name: NAME")) ?? ""
        }
        if let spec = required(fields, "spec", in: document, suggestion: "spec: {cloud: {provider: local}}"),
            read(ClusterSpec.fields, of: spec, example: nil, into: &draft.cluster.spec)
        {
            refuseOtherClouds(draft.cluster.spec.cloud)
        }
        draft.given = values
        return draft
    }

    /// Reports a wrong `apiVersion` or `kind`. Returns false if both are wrong.
    private mutating func isCluster(_ fields: Fields, in document: Entry) -> Bool {
        var foreign = 0
        for (name, value) in [("apiVersion", Cluster.apiVersion), ("kind", Cluster.kind)] {
            guard let entry = required(fields, name, in: document, suggestion: "\(name): \(value)"), let found = text(entry) else {
                continue
            }
            guard found != value else { continue }
            foreign += 1
            report(entry.path, "\(TerminalText.quoted(found)) is not a value that Slipway supports", suggestion: "\(name): \(value)")
        }
        return foreign < 2
    }

    /// Rejects settings for any cloud but the selected one.
    private mutating func refuseOtherClouds(_ cloud: CloudSpec) {
        guard values.contains(.provider) else { return }
        let written = CloudProvider.offered.compactMap { $0.format.field.write(cloud, cloud.provider)?.key }
        for name in written where name != cloud.provider.traits.settingsField {
            let path = FieldPath.cloud.field(name)
            report(
                path, "the cloud is \(cloud.provider.rawValue): settings under '\(name)' don't apply to it",
                suggestion: "remove them, or provider: \(name)", at: marks[path]?.key, unreadable: false)
        }
    }
}
