import ClusterModel

/// A leaf value that the report accounts for: a scalar, or an empty list or mapping.
struct KopsField {
    struct ID: Hashable {
        let object: Int
        let place: Int
    }

    let id: ID
    /// The field's path in v1alpha2. List items are `[0]`, `[1]` and so on.
    let path: [String]
    /// The path as written in the file.
    let written: String
    let value: JSONValue
}

/// A path in an object, with the fields at and below it. A path that isn't in the file has no fields.
struct KopsValue {
    let path: [String]
    let fields: [KopsField]

    /// - Parameter keys: A dot-separated path.
    subscript(keys: String) -> KopsValue {
        let place = path + keys.split(separator: ".").map { String($0) }
        return KopsValue(path: place, fields: fields.filter { $0.path.starts(with: place) })
    }

    /// The items of a list, or the members of a mapping.
    var children: [KopsValue] {
        var keys: [String] = []
        var below: [String: [KopsField]] = [:]
        for field in fields where field.path.count > path.count {
            let key = field.path[path.count]
            if below[key] == nil { keys.append(key) }
            below[key, default: []].append(field)
        }
        return keys.map { KopsValue(path: path + [$0], fields: below[$0] ?? []) }
    }

    var exists: Bool { fields.contains { $0.value != .null } }
    /// Whether the value is null, or an empty string, list or mapping.
    var isBlank: Bool { field.map { [.null, .string(""), .array([]), .object([:])].contains($0.value) } ?? false }
    var key: String { path.last ?? "" }
    /// The field at exactly this path.
    var field: KopsField? { fields.first { $0.path.count == path.count } }
    var number: Int? { field?.value.number }
    var flag: Bool? { field?.value.flag }

    /// The value as a string, including unquoted numbers and Booleans. Nil if it is empty or not a scalar.
    var text: String? { field?.value.scalarText }

    var range: IPv4CIDR? { text.flatMap { IPv4CIDR($0) } }
}

extension JSONValue {
    var scalarText: String? {
        switch self {
        case .string(let text): return text.isEmpty ? nil : text
        case .int(let number): return "\(number)"
        case .double(let number): return "\(number)"
        case .bool(let flag): return "\(flag)"
        case .null, .array, .object: return nil
        }
    }
}

/// A field path such as `spec.subnets.*.cidr`, where `*` matches any key or item.
struct FieldPattern: ExpressibleByStringLiteral {
    let keys: [String]

    /// Creates a pattern from keys that may contain dots.
    init(keys: [String]) { self.keys = keys }

    init(stringLiteral text: String) { keys = text.split(separator: ".").map { String($0) } }

    /// Returns whether a path is at or below this pattern.
    func covers(_ path: [String]) -> Bool { path.count >= keys.count && zip(keys, path).allSatisfy { $0 == "*" || $0 == $1 } }

    func matchesExactly(of path: [String]) -> Bool { path.count == keys.count && covers(path) }
}
