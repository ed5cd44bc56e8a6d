import Addons
import ClusterModel

/// One of the files that a manifest's content was assembled from.
struct ManifestSourceFile {
    /// The file's name.
    var name: String
    /// The line of the content at which the file starts.
    var line: Int
}

extension SpecReader {
    /// Replaces each manifest's `files` with their content, and moves whatever can't be in the spec to where it is never printed or stored.
    /// - Parameter read: reads one entry of `files`. Its errors are reported at that entry.
    mutating func fillManifests(
        _ spec: inout ClusterSpec, read: SpecDecoder.LayerFileReader, charts: SpecDecoder.ChartReader, sources: SpecDecoder.SourceReader
    ) {
        var room = SpecRules.manifestBytes
        for (index, written) in (spec.manifests ?? []).enumerated() {
            let path = FieldPath.manifests.index(index)
            var manifest = written
            manifest.files = nil
            manifest.values = nil
            manifest.valuesFiles = nil
            if written.isStored {
                refuseInput(besidesVersionOf: path)
            } else if written.settings.chart != nil {
                refuse(["files", "content"], in: path, "the entry also has a chart", "give the chart an entry of its own")
                manifest.input = chartInput(of: written, at: path, isRelease: false, charts: charts, sources: sources)
                manifest.storedVersion = ManifestSpec.pendingVersion
            } else {
                refuse(Self.chartFields, in: path, "only an entry with a chart can have this field", "name the chart in 'chart'")
                let texts = self.texts(of: written, at: path, in: spec, read: read)
                if let texts { manifest.content = join(texts.map { $0.text }, at: path) }
                let size = manifest.content.utf8.count
                let isStored = size > 0 && (written.settings.namespace != nil || size > room || Manifests.hasSecretData(manifest.content))
                checkOrigins(of: texts ?? [], isStored: isStored)
                if isStored { manifest.moveContentToInput() } else { room -= size }
            }
            spec.manifests?[index] = manifest
        }
    }

    /// Reads the chart and the values of each Helm release.
    mutating func fillHelmReleases(_ spec: inout ClusterSpec, charts: SpecDecoder.ChartReader, sources: SpecDecoder.SourceReader) {
        for (index, written) in (spec.helmReleases ?? []).enumerated() {
            let path = FieldPath.helmReleases.index(index)
            var release = written
            release.values = nil
            release.valuesFiles = nil
            if written.isStored {
                refuseInput(besidesVersionOf: path)
            } else if written.settings.chart != nil {
                release.input = chartInput(of: written, at: path, isRelease: true, charts: charts, sources: sources)
                release.storedVersion = ManifestSpec.pendingVersion
            }
            spec.helmReleases?[index] = release
        }
    }

    private mutating func refuseInput(besidesVersionOf entry: FieldPath) {
        refuse(
            ["files", "content", "values", "valuesFiles"], in: entry, "storedVersion stands for objects that are already rendered",
            "change the spec that the entry came from; or leave storedVersion out, and give all values or objects")
    }

    private static let chartFields = [
        "repository", "version", "sha256", "release", "values", "valuesFiles", "certificatesRevision", "secretsRevision", "crds",
    ]

    private mutating func refuse(_ fields: [String], in entry: FieldPath, _ message: String, _ suggestion: Advice) {
        for field in fields where values.contains(entry.field(field)) { report(entry.field(field), message, suggestion: suggestion) }
    }

    /// Returns the texts of an entry's files, each with the field that names it, or nil if the entry has none.
    private mutating func texts(
        of manifest: ManifestSpec, at path: FieldPath, in spec: ClusterSpec, read: SpecDecoder.LayerFileReader
    ) -> [(field: FieldPath, text: NamedText)]? {
        // An entry with only a name refers to the published manifests of that name.
        let published = values.contains(path.field("content")) ? nil : PublishedManifests.files(manifest.name)
        guard let files = manifest.files ?? published else { return nil }
        if values.contains(path.field("content")) {
            report(path.field("files"), "the objects are in files and in 'content'", suggestion: "keep one of them")
            return nil
        }
        var texts: [(field: FieldPath, text: NamedText)] = []
        for (position, file) in files.enumerated() where !file.isEmpty {
            let field = manifest.files == nil ? path.field("name") : path.field("files").index(position)
            do {
                for var text in try read(file, spec.kubernetesVersion, self.file(of: path.field("files"))) {
                    if manifest.files == nil {
                        text.text = try PublishedManifests.text(text.text, of: manifest.name, for: spec.network, on: spec.cloud.provider)
                    }
                    texts.append((field, text))
                }
            } catch {
                report(error, reading: file, at: field)
            }
        }
        return texts
    }

    /// Earlier releases accepted files from anywhere, but no stored entry, so only those can be held to the rules without breaking a spec.
    private mutating func checkOrigins(of texts: [(field: FieldPath, text: NamedText)], isStored: Bool) {
        for (field, text) in texts {
            if text.isChart, isStored {
                report(
                    field, "a chart in files can't have a namespace or Secrets, or exceed \(SpecRules.manifestBytes >> 20) MiB",
                    suggestion: "name it in 'chart' instead")
            } else if text.isOutside {
                let message = "\(TerminalText.quoted(text.name)) is outside the spec's folder"
                let suggestion: Advice = "move it there, or name it in a second -f file next to it"
                if isStored { report(field, message, suggestion: suggestion) } else { warn(field, message, suggestion: suggestion) }
            }
        }
    }

    private mutating func join(_ texts: [NamedText], at path: FieldPath) -> String {
        var content = ""
        var line = 1
        for text in texts {
            if !content.isEmpty {
                content += "---\n"
                line += 1
            }
            record(ManifestSourceFile(name: text.name, line: line), in: path)
            content += text.text.hasSuffix("\n") ? text.text : text.text + "\n"
            line += text.text.utf8.count { $0 == UInt8(ascii: "\n") } + (text.text.hasSuffix("\n") ? 0 : 1)
        }
        return content
    }
}

extension ManifestSpec {
    fileprivate mutating func moveContentToInput() {
        let text = content
        let renderer = ManifestRenderer(of: name) { _ in ManifestRenderer.Output(first: text, second: text) }
        input = ManifestInput(source: Secret(text), values: [:]) { try await renderer.render($0) }
        content = ""
        storedVersion = Self.pendingVersion
    }
}
