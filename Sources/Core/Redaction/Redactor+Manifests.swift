import Addons
public import ClusterModel
import Foundation
import Yams

extension Redactor {
    /// Returns the manifests without the contents of their Secrets, and removes those contents from all text from now on.
    ///
    /// The YAML is written again from its parsed form, because comments and anchors can hold copies of a secret.
    /// - Parameter publicNames: Names that are shared anyway. A Secret that holds one, as a user name perhaps, doesn't hide it elsewhere.
    public mutating func removeSecrets(from manifests: [ManifestSpec], publicNames: [String]) throws -> [ManifestSpec] {
        var filter = try ManifestFilter(patterns: patterns)
        let filtered = manifests.map { manifest in (try? JSONValue.documents(yaml: manifest.content))?.map { filter.apply(to: $0) } }
        for secret in filter.secrets where !publicNames.contains(where: { $0.contains(secret.revealText()) }) { add(secret) }

        let encoder = YAMLEncoder()
        encoder.options.sortKeys = true
        encoder.options.width = -1
        encoder.options.newLineScalarStyle = .literal
        return try zip(manifests, filtered).map { manifest, documents in
            var manifest = manifest
            let texts = try documents?.filter { $0 != .null }.map { try encoder.encode(redact(value: $0)) }
            manifest.content = texts?.joined(separator: "---\n") ?? "# Left out: not valid YAML, so its Secrets can't be found.\n"
            return manifest
        }
    }
}

/// Replaces the secrets in Kubernetes objects, and collects their values.
private struct ManifestFilter {
    private let patterns: SecretPatterns
    private let secretKind: TextPattern
    private let secretData: TextPattern
    private(set) var secrets: [Secret] = []

    init(patterns: SecretPatterns) throws {
        self.patterns = patterns
        secretKind = try TextPattern(#"kind["']?\s*+:\s*+["']?Secret\b"#)
        secretData = try TextPattern(#"\b(?:data|stringData)["']?\s*+:"#)
    }

    /// - Parameter isSecret: True for the items of a `SecretList`, which need no `kind`.
    mutating func apply(to value: JSONValue, isSecret: Bool = false) -> JSONValue {
        switch value {
        case .array(let elements):
            return .array(elements.map { apply(to: $0, isSecret: isSecret) })
        case .object(let members):
            let kind = isSecret ? "Secret" : members["kind"]?.text
            return .object(members.reduce(into: [:]) { $0[$1.key] = apply(to: $1.value, named: $1.key, in: value, kind: kind) })
        case .string(let text) where secretKind.isFound(in: text) && secretData.isFound(in: text):
            // A whole Secret inside a string, as in kubectl's last-applied-configuration annotation.
            for document in (try? JSONValue.documents(yaml: text)) ?? [] where document.text == nil { _ = apply(to: document) }
            return .string(Redactor.marker)
        default:
            return value
        }
    }

    private mutating func apply(to value: JSONValue, named key: String, in object: JSONValue, kind: String?) -> JSONValue {
        if kind == "Secret", key == "data" || key == "stringData" {
            guard case .object(let members) = value else { return remove(value, named: key, isBase64: key == "data") }
            return .object(members.reduce(into: [:]) { $0[$1.key] = remove($1.value, named: $1.key, isBase64: key == "data") })
        }
        // An environment variable has its name beside its value.
        let name = key == "value" ? object["name"]?.text ?? key : key
        // These values aren't collected: they are often names of Secrets, which logs should keep.
        if let text = value.text ?? value.number.map(String.init), patterns.isSecret(name: name, value: text) {
            return .string(Redactor.marker)
        }
        return apply(to: value, isSecret: kind == "SecretList" && key == "items")
    }

    private mutating func remove(_ value: JSONValue, named name: String, isBase64: Bool) -> JSONValue {
        let text = value.text ?? value.number.map(String.init) ?? ""
        let decoded = isBase64 ? Data(base64Encoded: text, options: .ignoreUnknownCharacters) : nil
        let plain = decoded.map { Array($0) } ?? Array(text.utf8)
        // Secrets also hold short, ordinary values such as "admin" or "5432", which logs should keep.
        if plain.count >= KnownValues.distinctiveLength || patterns.isSecret(name: name, value: String(decoding: plain, as: UTF8.self)) {
            secrets += [Secret(text), Secret(plain)]
        }
        return .string(Redactor.marker)
    }
}
