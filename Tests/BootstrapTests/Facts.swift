import ClusterModel
import Foundation
import Testing

/// The flags, fields and APIs that one Kubernetes minor release accepts, extracted from its sources by `scripts/generate/version-facts`.
struct Facts: Decodable {
    /// The tested releases. Newer ones are rendered like the last of these, which `GoldenTests` checks.
    static let minors = SupportedVersions.tested.map(\.minor)

    var minor: String
    /// Which projects, paths and commits the facts were read from.
    var source: String
    /// Programs, kinds and plugins that were derived from those of other releases, and how.
    var derived: [String: String]
    /// The accepted flags, by program.
    var flags: [String: Set<String>]
    /// The accepted fields, by API version and kind. Paths are written as `a.b`, or `a[].b` inside lists.
    var fields: [String: Set<String>]
    /// Plugin names, by plugin type (`admission`).
    var plugins: [String: Set<String>]
    /// The served API versions, such as `policy/v1`, or `v1` for the core group.
    var apis: Set<String>

    static func url(_ name: String) -> URL {
        URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Facts/\(name)")
    }

    /// Loads the facts for Kubernetes 1.`minor`.
    init(minor: Int) throws {
        self = try JSONDecoder().decode(Facts.self, from: Data(contentsOf: Facts.url("1.\(minor).json")))
    }

    /// Returns the flags on a unit's command line that are unknown or repeated.
    static func unknownFlags(in unit: String, known: Set<String>) -> [String] {
        var seen: Set<String> = []
        return unit.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("--") }
            .compactMap { $0.dropFirst(2).split(separator: "=").first.map(String.init) }
            .filter { !known.contains($0) || !seen.insert($0).inserted }
    }

    /// Returns the paths of unknown fields in a configuration file, or the name of its kind if that is unknown.
    func unknownFields(in configuration: JSONValue) -> [String] {
        let name = "\(configuration["apiVersion"]?.text ?? "-") \(configuration["kind"]?.text ?? "-")"
        guard let known = fields[name] else { return [name] }
        var object = configuration.members
        object["apiVersion"] = nil
        object["kind"] = nil
        return unknown(.object(object), "", known)
    }

    /// Returns the unknown paths in `value`. Anything is accepted below a field without known subfields, such as a map.
    private func unknown(_ value: JSONValue, _ path: String, _ known: Set<String>) -> [String] {
        switch value {
        case .array(let elements): known.contains(path + "[]") ? elements.flatMap { unknown($0, path + "[]", known) } : [path + "[]"]
        case .object(let members) where members["kind"] != nil && members["apiVersion"] != nil:
            known.contains(path) ? unknownFields(in: value).map { "\(path): \($0)" } : [path]
        case .object(let members) where path.isEmpty || known.contains { $0.hasPrefix(path + ".") }:
            members.sorted { $0.key < $1.key }.flatMap { unknown($0.value, path.isEmpty ? $0.key : "\(path).\($0.key)", known) }
        default: known.contains(path) ? [] : [path]
        }
    }
}
