import Addons
import ClusterModel

/// A text among those that a manifest's content was made of.
struct TextPiece {
    /// Of the file that it was in.
    var name: String
    /// Of the content, where it begins.
    var line: Int
}

extension SpecReader {
    /// Puts the text of the files that manifests name in their place.
    /// - Parameter read: gives the texts of one; what it throws is said at its place.
    mutating func fillManifests(_ spec: inout ClusterSpec, read: SpecDecoder.FileReader) {
        for index in spec.manifests?.indices ?? 0..<0 {
            let path = FieldPath.manifests.index(index)
            let given = spec.manifests?[index].files
            // What only has a name is what is published under it.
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
                    let found = try read(file, spec.kubernetesVersion)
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
            note(TextPiece(name: text.name, line: line), in: path)
            content += text.text.hasSuffix("\n") ? text.text : text.text + "\n"
            line += text.text.utf8.count { $0 == UInt8(ascii: "\n") } + (text.text.hasSuffix("\n") ? 0 : 1)
        }
        return content
    }
}
