public import ClusterModel
import Yams

/// A spec that was read and found valid.
public struct ReadSpec: Sendable, Equatable {
    /// Every default filled in.
    public var cluster: Cluster
    /// What is doubtful but allowed.
    public var warnings: [Diagnostic]

    public init(cluster: Cluster, warnings: [Diagnostic] = []) {
        self.cluster = cluster
        self.warnings = warnings
    }
}

/// The text of a file, and what people call the file.
public struct NamedText: Sendable, Equatable {
    public var name: String
    public var text: String

    public init(name: String, text: String) {
        self.name = name
        self.text = text
    }
}

/// Reads a spec file. Everything that is wrong with it is reported at once, each with its place.
public enum SpecDecoder {
    /// Gives the text of a file that a spec names, or of those of a folder, for the spec's release of Kubernetes if it has one.
    public typealias FileReader = (_ path: String, _ release: KubernetesVersion?) throws -> [NamedText]

    /// For specs that have no place of their own.
    public static func noFiles(_ path: String, _ release: KubernetesVersion?) throws -> [NamedText] {
        throw SlipwayError(.usage, doing: "reading \(path)", cause: "files are only read for a spec that is one itself")
    }

    /// - Parameters:
    ///   - bytes: the file as it is; UTF-8, at most 4 MiB.
    ///   - file: its name, for messages.
    ///   - expectedName: the cluster that the command named; a file of another one is an error.
    ///   - instanceTypes: the sizes that the cloud offers; nil for those that Slipway knows by itself.
    ///   - assetsSource: the source of assets where the file names none.
    ///   - files: reads what the spec names.
    public static func decode(
        _ bytes: [UInt8], file: String, expectedName: String? = nil, instanceTypes: [InstanceType]? = nil, assetsSource: String? = nil,
        files: FileReader = SpecDecoder.noFiles
    ) -> Result<ReadSpec, SpecDiagnostics> {
        do throws(SpecDiagnostics) {
            let source = try SpecText(bytes, file: file)
            let document = try SpecDocument(source, file: file)
            var reader = SpecReader(renamedKeys: document.renamedKeys)
            guard var draft = reader.cluster(document.root) else {
                let locator = FindingLocator(file: file, lines: source.lines, marks: reader.marks)
                return .failure(SpecDiagnostics(reader.findings.map(locator.diagnostic)))
            }
            reader.fillManifests(&draft.cluster.spec, read: files)
            if let assetsSource, !draft.given.contains(.assetsSource) { draft.cluster.spec.assets.source = assetsSource }
            return SpecAssembly(
                draft: draft, findings: reader.findings, unreadable: reader.unreadable,
                locator: FindingLocator(file: file, lines: source.lines, marks: reader.marks, pieces: reader.pieces)
            ).result(expectedName: expectedName, instanceTypes: instanceTypes)
        } catch {
            return .failure(error)
        }
    }

    public static func decode(
        _ text: String, file: String, expectedName: String? = nil, instanceTypes: [InstanceType]? = nil
    ) -> Result<ReadSpec, SpecDiagnostics> {
        decode(Array(text.utf8), file: file, expectedName: expectedName, instanceTypes: instanceTypes)
    }
}

extension SpecReader {
    /// Nil when the document is not a cluster's at all: looking into it would only make noise.
    mutating func cluster(_ node: Node) -> ClusterDraft? {
        let document = root(node)
        guard node.mapping != nil else {
            report(.root, "a spec is a mapping that begins with 'apiVersion: \(Cluster.apiVersion)'")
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

    /// Notes what is wrong with the document's own version and kind. False when both say that it is something else.
    private mutating func isCluster(_ fields: Fields, in document: Entry) -> Bool {
        var foreign = 0
        for (name, value) in [("apiVersion", Cluster.apiVersion), ("kind", Cluster.kind)] {
            guard let entry = required(fields, name, in: document, suggestion: "\(name): \(value)"), let found = text(entry) else {
                continue
            }
            guard found != value else { continue }
            foreign += 1
            report(entry.path, "\(TerminalText.quoted(found)) is not Slipway's", suggestion: "\(name): \(value)")
        }
        return foreign < 2
    }

    /// Settings of a cloud that is not the cluster's.
    private mutating func refuseOtherClouds(_ cloud: CloudSpec) {
        guard values.contains(.provider) else { return }
        let written = CloudProvider.offered.compactMap { $0.format.field.write(cloud, cloud.provider)?.key }
        for name in written where name != cloud.provider.traits.settingsField {
            let path = FieldPath.cloud.field(name)
            report(
                path, "the cloud is \(cloud.provider.rawValue): settings under '\(name)' mean nothing to it",
                suggestion: "remove them, or provider: \(name)", at: marks[path]?.key, unreadable: false)
        }
    }
}
