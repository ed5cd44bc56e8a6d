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
        refuseEmptyScripts(in: spec)
    }

    /// An empty script counts as none, so the default script would run where the user meant to turn it off.
    private mutating func refuseEmptyScripts(in spec: ClusterSpec) {
        guard spec.nodeDefaults?.setupScript != nil else { return }
        var groups = spec.pools.indices.filter { spec.pools[$0].setupScript == nil }.map { FieldPath.pools.index($0) }
        if spec.controlPlane.setupScript == nil { groups.append(FieldPath.controlPlane) }
        for group in groups {
            let script = group.field("setupScript")
            guard isGiven(script), !unreadable.contains(script) else { continue }
            report(
                script, "an empty setupScript doesn't turn off the one in nodeDefaults",
                suggestion: "write setupScript: exit 0 to run nothing, or leave it out to run the default script")
        }
    }

    /// - Parameter total: the number of bytes read so far.
    private mutating func fill(_ files: inout [FileSpec]?, of group: FieldPath, total: inout Int, read: SpecDecoder.SourceReader) {
        files = files?.enumerated().map { index, written in
            let item = group.field("files").index(index)
            var file = written
            file.source = nil
            guard !unreadable.contains(item) else { return file }
            let content = item.field("content")
            let source = item.field("source")
            if isGiven(content), isGiven(source) {
                report(source, "the file has both 'source' and 'content'", suggestion: "keep one of them")
            } else if file.isSecret, let blank = [content, source].first(where: { marks[$0] != nil && !isGiven($0) }) {
                // An unset variable leaves a bare key.
                report(
                    blank, "'\(blank.lastField ?? "")' has no value",
                    suggestion: "give the value in quotes, or leave the key out to keep the stored content")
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
                file.secretContent = Secret(file.content)
                file.content = ""
                file.secretVersion = nil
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
            // The value isn't quoted, because it may be a secret file's content in the wrong field.
            report(field, "invalid source: \(error?.cause ?? "the file cannot be read")", suggestion: error?.hint)
            return nil
        }
    }
}
