public import Addons
public import ClusterModel

/// A chart that a spec names.
public struct ChartSource: Sendable {
    /// The digest of a local chart. Empty for a remote one, which is fetched only to render it.
    var digest: String
    var render: @Sendable (RenderRequest) async throws -> ManifestRenderer.Output

    public init(digest: String, render: @escaping @Sendable (RenderRequest) async throws -> ManifestRenderer.Output) {
        self.digest = digest
        self.render = render
    }
}

extension SpecReader {
    /// Reads a chart's values, and its files if it is local. It is rendered later, when the Kubernetes release is known.
    mutating func chartInput(
        of manifest: ManifestSpec, at path: FieldPath, charts: SpecDecoder.ChartReader, sources: SpecDecoder.SourceReader
    ) -> ManifestInput? {
        var merged: JSONValue = [:]
        for (position, name) in (manifest.valuesFiles ?? []).enumerated() where !name.isEmpty {
            let field = path.field("valuesFiles")
            do {
                for document in try Manifests.values(yaml: try sources(name, file(of: field))) { merged = merged.merging(document) }
            } catch {
                report(error, reading: name, at: field.index(position))
            }
        }
        merged = merged.merging(.object(manifest.values ?? [:]))
        // The rules report a reference that can't be used.
        guard ChartReference.problem(manifest.settings) == nil else { return nil }
        do {
            let chart = try charts(manifest, file(of: path.field("chart")))
            let renderer = ManifestRenderer(of: manifest.name, produce: chart.render)
            return ManifestInput(source: Secret(chart.digest), values: merged) { try await renderer.render($0) }
        } catch {
            report(error, reading: manifest.settings.chart ?? "", at: path.field("chart"))
            return nil
        }
    }
}
