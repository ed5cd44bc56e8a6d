import ClusterModel

/// Keeps the content of secret files, Secrets and chart values out of the lines that diagnostics quote.
enum SecretExcerpts {
    /// Returns the diagnostics without their source lines in every file that may have such content. This goes by the text, because a
    /// file with a syntax error has no fields, and because one file may mark as secret what another contains.
    static func hidden(in diagnostics: [Diagnostic], of inputs: [SpecInput]) -> [Diagnostic] {
        guard diagnostics.contains(where: { $0.sourceLine != nil }) else { return diagnostics }
        let texts = inputs.map { (name: $0.name, text: String(decoding: TextFile.body($0.bytes), as: UTF8.self)) }
        var names = Set(texts.filter { mayHaveSecretManifests($0.text) }.map(\.name))
        if texts.contains(where: { marksSecret($0.text) }) {
            names.formUnion(texts.filter { $0.text.contains("content") }.map(\.name))
            // A mistake in a file's entry may be a misspelling of `content`.
            for diagnostic in diagnostics where diagnostic.path.contains(".files[") {
                if let file = diagnostic.file { names.insert(file) }
            }
        }
        return diagnostics.map { diagnostic in
            var diagnostic = diagnostic
            if diagnostic.file.map(names.contains) == true { diagnostic.sourceLine = nil }
            return diagnostic
        }
    }

    private static func mayHaveSecretManifests(_ text: String) -> Bool {
        (text.contains("manifests") || text.contains("helmReleases"))
            && ["values:", "values\"", "kind: Secret", "\"Secret\""].contains { text.contains($0) }
    }

    /// Searches the bytes, because a regular expression takes seconds on the largest specs. The typos `secrets` and `yes` count too.
    private static func marksSecret(_ text: String) -> Bool {
        let (bytes, key, between) = (Array(text.utf8), Array("secret".utf8), Array("s\"': \t\r\n".utf8))
        var start = 0
        while let found = bytes[start...].firstIndex(of: key[0]) {
            start = found + 1
            guard bytes[found...].starts(with: key) else { continue }
            let value = bytes[(found + key.count)...].drop(while: between.contains).prefix(4)
            let word = String(decoding: value, as: UTF8.self).lowercased()
            if word == "true" || word.hasPrefix("yes") { return true }
        }
        return false
    }
}
