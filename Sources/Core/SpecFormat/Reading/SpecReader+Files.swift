import ClusterModel

extension SpecReader {
    /// Replaces the `source` of each file for nodes with its content, and moves secret content to where it is never printed or stored.
    mutating func fillFiles(_ spec: inout ClusterSpec, read: SpecDecoder.SourceReader) {
        var total = 0
        if var defaults = spec.nodeDefaults {
            fill(&defaults.files, of: .nodeDefaults, total: &total, read: read)
            spec.nodeDefaults = defaults
        }
        fill(&spec.controlPlane.files, of: .controlPlane, total: &total, read: read)
        for index in spec.pools.indices { fill(&spec.pools[index].files, of: FieldPath.pools.index(index), total: &total, read: read) }
    }

    /// - Parameter total: the number of bytes read so far.
    private mutating func fill(_ files: inout [FileSpec]?, of group: FieldPath, total: inout Int, read: SpecDecoder.SourceReader) {
        files = files?.enumerated().map { index, written in
            let item = group.field("files").index(index)
            var file = written
            file.source = nil
            guard !unreadable.contains(item) else { return file }
            let (content, source) = (item.field("content"), item.field("source"))
            if isGiven(content), isGiven(source) {
                report(source, "the file has both 'source' and 'content'", suggestion: "keep one of them")
            } else if let path = written.source {
                file.content = text(at: path, for: source, total: &total, read: read) ?? ""
            } else if !isGiven(content), !isGiven(source), !file.isSecret {
                report(
                    content, marks[content] == nil ? "'\(content)' is missing" : "'content' has no value",
                    suggestion: "source: FILE, content: TEXT, or content: '' for an empty file")
            }
            if file.isSecret, isGiven(content) || isGiven(source) {
                // An empty secret is what a CI job writes when its variable isn't set.
                let field = isGiven(source) ? source : content
                if file.content.isEmpty, !unreadable.contains(field) {
                    report(field, "the secret file is empty", suggestion: "give it its content")
                }
                (file.secretContent, file.content, file.secretVersion) = (Secret(file.content), "", nil)
            }
            return file
        }
    }

    private func isGiven(_ field: FieldPath) -> Bool { marks[field]?.value != nil }

    private mutating func text(at path: String, for field: FieldPath, total: inout Int, read: SpecDecoder.SourceReader) -> String? {
        do {
            // A small spec can name a large file many times.
            guard total <= SpecText.maximumBytes else {
                report(
                    field, "the sources hold more than \(SpecText.maximumBytes >> 20) MiB together",
                    suggestion: "share files in nodeDefaults")
                return nil
            }
            let text = try read(path, file(of: field))
            total += text.utf8.count
            return text
        } catch {
            let error = error as? SlipwayError
            report(field, "\(TerminalText.quoted(path)): \(error?.cause ?? "the file cannot be read")", suggestion: error?.hint)
            return nil
        }
    }
}
