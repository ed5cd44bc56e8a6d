/// The flags of each program, kubelet's configuration fields and the admission plugins, by Kubernetes release.
enum KnownSettings {
    private static let parsed: [String: [(name: String, minors: [Int])]] = lists.mapValues { text in
        text.split(whereSeparator: \.isWhitespace).map { word in
            let parts = word.split { $0 == ":" || $0 == "," }
            return (String(parts[0]), parts.count == 1 ? minors : parts.dropFirst().compactMap { Int($0) })
        }
    }

    /// Returns the names in a list. Kubelet's fields are written as `a.b`, or `a[].b` inside a list.
    /// - Parameters:
    ///   - list: a program's name, `kubelet` for its fields, `admission`, or `apis` for the alpha and beta APIs.
    ///   - minor: the release. For nil or a release without a list, the names of all releases are returned.
    static func names(in list: String, minor: Int?) -> [String] {
        let all = parsed[list] ?? []
        guard let minor, minors.contains(minor) else { return all.map(\.name) }
        return all.filter { $0.minors.contains(minor) }.map(\.name)
    }
}
