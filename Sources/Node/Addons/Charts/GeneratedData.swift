public import ClusterModel

/// Carries the passwords, keys and certificates that a chart generated over to its next rendering.
///
/// Each token is replaced wherever it occurs, so a CA stays the same in its Secret and in a webhook's `caBundle`.
public struct GeneratedData {
    enum Kind {
        case password, pem
        /// A salted hash, which differs each time even if its password doesn't.
        case hash

        init(_ token: String) {
            let isPEM = token.contains("-----BEGIN ") || token.hasPrefix("LS0tLS1CRUdJTi")
            self = isPEM ? .pem : ["$2a$", "$2b$", "$2y$"].contains(where: { token.hasPrefix($0) }) ? .hash : .password
        }
    }

    private let fresh: StoredObjects
    private let previous: StoredObjects?
    /// By the object's title and the path in it.
    private var fields: [String: GeneratedField] = [:]
    private let certificateNames: (String) -> String?

    /// - Parameter certificateNames: Returns the names that a PEM certificate is valid for, or nil for other text.
    /// - Throws: `.invalidSpec` if a lasting object has a random name.
    public init(
        _ rendered: RenderedObjects, from inputs: StoredObjects.Inputs, after previous: StoredObjects?,
        certificateNames: @escaping (String) -> String?
    ) throws {
        fresh = StoredObjects(rendered, from: inputs)
        // A higher revision leaves nothing to keep.
        self.previous = previous.flatMap { inputs.settings.secretsRevision ?? 0 > $0.inputs.settings.secretsRevision ?? 0 ? nil : $0 }
        self.certificateNames = certificateNames
        let second = Dictionary(rendered.secondOutline.map { (AddonRecord.Reference($0), $0) }, uniquingKeysWith: { $1 })
        func allFields(passwords: [GeneratedField.Token]) -> [String: GeneratedField] {
            var found: [String: GeneratedField] = [:]
            for object in rendered.outline {
                guard let other = second[AddonRecord.Reference(object)] else { continue }
                for (path, field) in GeneratedField.all(in: object, comparedWith: other, passwords: passwords) {
                    found[Self.key(object, path)] = field
                }
            }
            return found
        }
        // A password that stands alone in one field shows where it begins and ends in the others.
        var split = allFields(passwords: [])
        let passwords = Set(split.values.flatMap(\.pairs)).filter { $0.text.utf8.count >= 8 && Kind($0.text) == .password }
        if !passwords.isEmpty {
            split = allFields(passwords: passwords.sorted { ($0.text.utf8.count, $0.text) < ($1.text.utf8.count, $1.text) })
        }
        fields = split
        for object in rendered.outline where second[AddonRecord.Reference(object)] == nil {
            if ChartHook(object) == nil, object["kind"] != "Job" {
                throw SlipwayError(
                    .invalidSpec, at: Address(.addon, inputs.name), doing: "rendering the chart",
                    cause: "\(object.objectTitle) has another name at each rendering", hint: "give it a fixed name in the chart's values")
            }
        }
    }

    /// Returns the new objects with the previous ones' generated data.
    /// - Throws: `.refused` if kept and new data wouldn't fit together.
    public func objects() throws -> StoredObjects {
        let kept = try keptTokens()
        var result = fresh
        for (key, field) in fields where !Self.isChecksum(key) { result.generated[key] = field.tokens.map { Self.replaced($0, by: kept) } }
        for (key, doubt) in doubts(kept) { result.note(doubt, about: key) }
        result.outline = replacingFields(in: fresh.outline) { _, field in field.text { Self.replaced($0, by: kept) } }
        // A checksum of random data is random too. It restarts pods, so it has to change if and only if their configuration does.
        guard let previous, Self.configuration(in: previous.outline) == Self.configuration(in: result.outline) else { return result }
        let old = Self.texts(in: previous.outline)
        result.outline = replacingFields(in: result.outline) { key, _ in Self.isChecksum(key) ? old[key] : nil }
        return result
    }

    /// Maps each new token to the previous one that takes its place.
    private func keptTokens() throws -> [String: String] {
        guard let previous else { return [:] }
        let fields = self.fields.filter { !Self.isChecksum($0.key) }
        let kinds = keptKinds(previous)
        let secrets = Self.texts(in: previous.outline.filter { $0["kind"] == "Secret" })
        var kept: [String: String] = [:]
        var unfit: [String: Kind] = [:]
        for (key, field) in fields.sorted(by: { $0.key < $1.key }) {
            var before = previous.generated[key] ?? []
            // A password that was removed from the values stays, as it does with Helm's `lookup`.
            if before.isEmpty, field.text(replacing: { _ in "" }).isEmpty, let text = secrets[key]?.base64Decoded, !text.isEmpty,
                Kind(text) == .password
            {
                before = [text]
            }
            guard before.count == field.tokens.count else { continue }
            for (new, old) in zip(field.tokens, before) where Kind(new) == Kind(old) && kinds.contains(Kind(new)) {
                let other = kept.updateValue(old, forKey: new) ?? old
                if other != old || certificateNames(new) != certificateNames(old) { unfit[key] = Kind(new) }
            }
        }
        let used = Set(kept.values)
        let usedKinds = Set(kept.keys.map(Kind.init))
        for (new, old) in kept where kept[new.base64Encoded] == nil { kept[new.base64Encoded] = old.base64Encoded }
        for (key, field) in fields {
            let lost = Set((previous.generated[key] ?? []).filter { !used.contains($0) }.map(Kind.init)).intersection(kinds)
            for token in field.tokens where Self.replaced(token, by: kept) == token {
                // A new certificate may be signed by a CA that is discarded, and a new hash may be that of a discarded password.
                let kind = Kind(token)
                let mayDepend = kind != .password && usedKinds.contains(kind == .pem ? .pem : .password)
                if mayDepend || lost.contains(kind) { unfit[key] = kind }
            }
        }
        guard unfit.isEmpty else { throw refusal(unfit) }
        return kept
    }

    private func keptKinds(_ previous: StoredObjects) -> Set<Kind> {
        func passwords(_ objects: StoredObjects) -> [String: JSONValue] {
            objects.inputs.request.values.leaves.filter { leaf in
                let path = leaf.key.lowercased()
                return path.contains("password") || [".pass", "passwd", ".pw", ".pwd"].contains { path.hasSuffix($0) }
            }
        }
        var kinds: Set<Kind> = [.password]
        if fresh.inputs.settings.certificatesRevision ?? 0 <= previous.inputs.settings.certificatesRevision ?? 0 { kinds.insert(.pem) }
        // Nothing shows which password a hash belongs to. A new hash is right unless that may be a generated one.
        let hasPasswords = fields.contains { field in !Self.isChecksum(field.key) && field.value.tokens.contains { Kind($0) == .password } }
        if hasPasswords ? passwords(fresh) == passwords(previous) : !hasOtherInput(than: previous) { kinds.insert(.hash) }
        return kinds
    }

    private func hasOtherInput(than previous: StoredObjects) -> Bool {
        let new = fresh.inputs
        let old = previous.inputs
        return new.request.values != old.request.values || new.source != old.source || new.settings.chart != old.settings.chart
            || new.settings.version != old.settings.version
    }

    /// Returns the fields that may be wrong. Refusing them would block ordinary changes, after which they are nearly always right.
    private func doubts(_ kept: [String: String]) -> [String: StoredObjects.Doubt] {
        guard let previous else { return [:] }
        func texts(_ objects: StoredObjects) -> Set<String> { Set(objects.inputs.request.values.leaves.values.compactMap(\.text)) }
        let changed = texts(fresh).symmetricDifference(texts(previous)).filter { $0.utf8.count >= 4 }
        let hadPasswords = previous.generated.values.joined().contains { Kind($0) == .password }
        let isChanged = hasOtherInput(than: previous)
        var doubts: [String: StoredObjects.Doubt] = [:]
        for (key, field) in fields where !Self.isChecksum(key) {
            for token in field.tokens where Kind(token) != .pem {
                let old = Self.replaced(token, by: kept)
                if old == token {
                    if hadPasswords, Kind(token) == .password { doubts[key] = .new }
                } else if isChanged {
                    // A chart that looks its Secret up would keep such a text too, so that is a random key and no digest.
                    let isHexadecimal = token.utf8.count >= 32 && token.allSatisfy(\.isHexDigit) && fresh.gaps?.usesLookup != true
                    let isDigest = Kind(token) == .hash || isHexadecimal
                    // A password that was removed from the values is meant to stay.
                    if isDigest || changed.contains(where: { $0 != old && token.contains($0) != old.contains($0) }) { doubts[key] = .kept }
                }
            }
        }
        return doubts
    }

    private func refusal(_ unfit: [String: Kind]) -> SlipwayError {
        let hint: Advice =
            unfit.values.allSatisfy { $0 == .pem }
            ? "raise the entry's certificatesRevision to generate all of its certificates again, which keeps its passwords"
            : "set these fields in the chart's values; or raise the entry's secretsRevision, which also replaces its generated passwords"
        return SlipwayError(
            .refused, at: Address(.addon, fresh.inputs.name), doing: "rendering the chart",
            cause: "the data that it generated earlier can't safely be kept in: \(unfit.keys.sorted().joined(separator: ", "))", hint: hint)
    }

    private func replacingFields(in objects: [JSONValue], _ text: (String, GeneratedField) -> String?) -> [JSONValue] {
        guard !fields.isEmpty else { return objects }
        return objects.map { object in
            let title = object.objectTitle
            return object.mappingLeaves { path, leaf in
                let key = "\(title) \(path)"
                return fields[key].flatMap { text(key, $0) }.map(JSONValue.string) ?? leaf
            }
        }
    }

    /// A token may also be part of a longer one, such as a name with a prefix.
    private static func replaced(_ token: String, by kept: [String: String]) -> String {
        kept[token] ?? kept.filter { $0.key.utf8.count >= 8 }.reduce(token) { $0.replacing($1.key, with: $1.value) }
    }

    private static func key(_ object: JSONValue, _ path: String) -> String { "\(object.objectTitle) \(path)" }
    private static func isChecksum(_ key: String) -> Bool { key.contains(".template.metadata.annotations.") }

    private static func texts(in objects: [JSONValue]) -> [String: String] {
        var texts: [String: String] = [:]
        for object in objects {
            for (path, leaf) in object.leaves { texts[key(object, path)] = leaf.text }
        }
        return texts
    }

    private static func configuration(in objects: [JSONValue]) -> Set<JSONValue> {
        Set(objects.filter { ["Secret", "ConfigMap"].contains($0["kind"]?.text) }.compactMap { $0["data"] })
    }
}
