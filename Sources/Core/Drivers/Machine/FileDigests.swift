import ClusterModel

/// Reads the SHA-256 digests of files on a machine.
enum FileDigests {
    /// Returns a script that prints one line per existing file. Prefers OpenSSL, which uses hardware instructions and takes a quarter of
    /// the time of sha256sum(1).
    static func script(_ paths: [String]) -> HostScript {
        let words = paths.joined(separator: " ")
        return HostScript(
            .readDigests(paths: paths),
            """
            if command -v openssl >/dev/null; then openssl dgst -r -sha256 \(words); else sha256sum \(words); fi 2>/dev/null || true
            """)
    }

    /// Returns lower-case hexadecimal digests by path.
    static func parse(_ output: String) -> [String: String] {
        var digests: [String: String] = [:]
        for line in output.split(separator: "\n") {
            let words = line.split(separator: " ")
            // Both tools prefix the path with an asterisk in binary mode.
            if words.count == 2 { digests[String(words[1].first == "*" ? words[1].dropFirst() : words[1])] = String(words[0]) }
        }
        return digests
    }
}
