/// A list of names, such as a program's flags, and the Kubernetes minor releases that have each.
struct NamesByRelease: Sendable {
    /// A name without minors is in every release.
    private let entries: [(name: String, minors: [Int])]

    /// - Parameter text: names separated by white space. A name that only some releases have is written as `name:35,36`.
    init(_ text: String) {
        entries = text.split(whereSeparator: \.isWhitespace).map { word in
            let parts = word.split { $0 == ":" || $0 == "," }
            return (String(parts[0]), parts.dropFirst().compactMap { Int($0) })
        }
    }

    /// Returns the names of a release, or those of all releases for nil.
    func names(minor: Int?) -> [String] {
        guard let minor else { return entries.map(\.name) }
        return entries.filter { $0.minors.isEmpty || $0.minors.contains(minor) }.map(\.name)
    }
}
