import Addons
public import ClusterModel
import Foundation
import Yams

extension Redactor {
    /// Returns the manifests with only their `SafeFields`, and removes the other values from all text from now on.
    ///
    /// The YAML is written again from its parsed form, because comments and anchors can hold copies of a secret.
    public mutating func keepSafeFields(of manifests: [ManifestSpec]) throws -> [ManifestSpec] {
        var filter = ManifestFilter()
        let filtered = manifests.map { manifest in (try? JSONValue.documents(yaml: manifest.content))?.map { filter.object($0) } }
        for (name, forms) in filter.secrets {
            let plain = forms.last?.revealText() ?? ""
            // Secrets also hold short, ordinary values such as "admin" or "5432", which logs should keep.
            guard plain.utf8.count >= KnownValues.distinctiveLength || patterns.isSecret(name: name, value: plain) else { continue }
            for form in forms where !isPublic(form.revealText()) { add(form) }
        }
        addPublicNames(filter.kept)
        for value in filter.omitted { leaveOut(value) }

        let encoder = YAMLEncoder()
        encoder.options.sortKeys = true
        encoder.options.width = -1
        encoder.options.newLineScalarStyle = .literal
        return try zip(manifests, filtered).map { manifest, documents in
            var manifest = manifest
            let texts = try documents?.filter { $0 != .null }.map { try encoder.encode(redact(value: $0)) }
            manifest.content = texts?.joined(separator: "---\n") ?? "# Left out: not valid YAML.\n"
            return manifest
        }
    }
}

extension JSONValue {
    /// The texts in a Kubernetes object's `SafeFields`.
    public var publicTexts: Set<String> {
        var filter = ManifestFilter()
        _ = filter.object(self)
        return filter.kept
    }
}

/// Reduces Kubernetes objects to their safe fields, and collects what it keeps and what it leaves out.
private struct ManifestFilter {
    private(set) var kept: Set<String> = []
    private(set) var omitted: [JSONValue] = []
    /// Each value of a Secret, as it is written and then decoded.
    private(set) var secrets: [(name: String, forms: [Secret])] = []

    /// - Parameter listedKind: The kind of the items of a list such as `SecretList`, which need none of their own.
    mutating func object(_ value: JSONValue, listedKind: String? = nil) -> JSONValue {
        guard case .object(var members) = value else { return omit(value) }
        let kind = members["kind"]?.text ?? listedKind
        if kind == "Secret" { collectSecrets(of: value) }
        var items: JSONValue?
        if let kind, kind.hasSuffix("List"), case .array(let elements)? = members["items"] {
            items = .array(elements.map { object($0, listedKind: String(kind.dropLast("List".count))) })
            members["items"] = nil
        }
        var result = keep(.members(SafeFields.of(apiVersion: members["apiVersion"]?.text, kind: kind)), of: .object(members)).members
        if let items { result["items"] = items }
        return .object(result)
    }

    private mutating func keep(_ safe: SafeFields?, of value: JSONValue) -> JSONValue {
        switch (safe, value) {
        case (.some, .array(let elements)):
            return .array(elements.map { keep(safe, of: $0) })
        case (.members(let fields)?, .object(let members)):
            return .object(members.reduce(into: [:]) { $0[$1.key] = keep(fields[$1.key], of: $1.value) })
        case (.value?, .string(let text)):
            kept.insert(text)
            return value
        case (.value?, .int), (.value?, .double):
            return value
        default:
            return omit(value)
        }
    }

    private mutating func omit(_ value: JSONValue) -> JSONValue {
        if value == .null || value.flag != nil { return value }
        omitted.append(value)
        // A string can hold a whole Secret, as kubectl's last-applied-configuration annotation does.
        if let text = value.text, text.contains("Secret"), let documents = try? JSONValue.documents(yaml: text) {
            for document in documents where document["kind"]?.text == "Secret" { collectSecrets(of: document) }
        }
        return .string(Redactor.marker)
    }

    private mutating func collectSecrets(of secret: JSONValue) {
        for field in ["data", "stringData"] {
            for (name, value) in secret[field]?.members ?? [:] {
                let text = value.text ?? value.number.map(String.init) ?? ""
                let decoded = field == "data" ? Data(base64Encoded: text, options: .ignoreUnknownCharacters) : nil
                secrets.append((name, [Secret(text)] + (decoded.map { [Secret(Array($0))] } ?? [])))
            }
        }
    }
}
