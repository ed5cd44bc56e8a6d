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
    /// Replaces each manifest's `files` with their content.
    /// - Parameter read: reads one entry of `files`. Its errors are reported at that entry.
    mutating func fillManifests(_ spec: inout ClusterSpec, read: SpecDecoder.LayerFileReader) {
        for index in spec.manifests?.indices ?? 0..<0 {
            let path = FieldPath.manifests.index(index)
            let given = spec.manifests?[index].files
            // An entry with only a name refers to the published manifests of that name.
            let name = spec.manifests?[index].name ?? ""
            let published = values.contains(path.field("content")) ? nil : PublishedManifests.files(name)
            guard let files = given ?? published else { continue }
            if values.contains(path.field("content")) {
                report(path.field("files"), "the objects are in files and in 'content'", suggestion: "keep one of them")
                continue
            }
            var texts: [NamedText] = []
            for (position, file) in files.enumerated() where !file.isEmpty {
                do {
                    let found = try read(file, spec.kubernetesVersion, self.file(of: path.field("files")))
                    for text in found {
                        let content = given == nil ? try PublishedManifests.text(text.text, of: name, for: spec.network) : text.text
                        texts.append(NamedText(name: text.name, text: content))
                    }
                } catch {
                    let error = error as? SlipwayError
                    report(
                        given == nil ? path.field("name") : path.field("files").index(position),
                        "\(TerminalText.quoted(file)): \(error?.cause ?? "the file cannot be read")", suggestion: error?.hint)
                }
            }
            spec.manifests?[index].files = nil
            spec.manifests?[index].content = join(texts, at: path)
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
