public import Addons
public import ClusterModel

/// A chart that a spec names.
public struct ChartSource: Sendable {
    /// The digest of a local chart. Empty for a remote one, which is fetched only to render it.
    var digest: String
    var render: Renderer

    /// - Parameter isRelease: whether Helm will install the chart, so that its files are needed instead of its objects.
    public typealias Renderer = @Sendable (RenderRequest, _ isRelease: Bool) async throws -> ManifestRenderer.Output

    public init(digest: String, render: @escaping Renderer) {
        self.digest = digest
        self.render = render
    }
}

extension SpecReader {
    /// Reads a chart's values, and its files if it is local. It is rendered later, when the Kubernetes release is known.
    mutating func chartInput(
        of manifest: ManifestSpec, at path: FieldPath, isRelease: Bool, charts: SpecDecoder.ChartReader, sources: SpecDecoder.SourceReader
    ) -> ManifestInput? {
        let merged = values(of: manifest, at: path, sources: sources)
        // The rules report a reference that can't be used.
        guard ChartReference.problem(manifest.settings) == nil else { return nil }
        do {
            let chart = try charts(manifest, file(of: path.field("chart")))
            let renderer = ManifestRenderer(of: manifest.name) { try await chart.render($0, isRelease) }
            return ManifestInput(source: Secret(chart.digest), values: merged) { try await renderer.render($0) }
        } catch {
            report(error, reading: manifest.settings.chart ?? "", at: path.field("chart"))
            return nil
        }
    }

    /// Merges the values of each spec file over those of the earlier ones: first its `valuesFiles`, then its `values`.
    private mutating func values(of manifest: ManifestSpec, at path: FieldPath, sources: SpecDecoder.SourceReader) -> JSONValue {
        var merged: JSONValue = [:]
        for layer in 0..<fileCount {
            for (position, name) in (manifest.valuesFiles ?? []).enumerated() where !name.isEmpty {
                let field = path.field("valuesFiles").index(position)
                guard file(of: field) == layer else { continue }
                do {
                    for document in try Manifests.values(yaml: try sources(name, layer)) { merged = merged.merging(document) }
                } catch {
                    report(error, reading: name, at: field)
                }
            }
            merged = merged.merging(part(of: .object(manifest.values ?? [:]), at: path.field("values"), from: layer) ?? [:])
        }
        return merged
    }

    /// Returns what one spec file has contributed to the merged `values`.
    private func part(of value: JSONValue, at path: FieldPath, from layer: Int) -> JSONValue? {
        guard !value.members.isEmpty else { return file(of: path) == layer ? value : nil }
        var members: [String: JSONValue] = [:]
        for (key, member) in value.members { members[key] = part(of: member, at: path.key(key), from: layer) }
        return members.isEmpty ? nil : .object(members)
    }
}
