import ClusterModel

/// Defines how values of one type are read from a spec, written to it, and described in the JSON Schema.
struct SpecValueFormat<Value: Sendable>: Sendable {
    var read: @Sendable (inout SpecReader, SpecReader.Entry) -> Value?
    var write: @Sendable (Value) -> SpecValue
    /// - Parameter description: the field's description.
    var schema: @Sendable (_ description: String) -> JSONValue
}

// MARK: Strings

extension SpecValueFormat where Value == String {
    static let text = SpecValueFormat(read: { $0.text($1) }, write: { .text($0) }, schema: { SchemaBuilder.scalar($0) })

    /// Like `text`, but an empty string counts as no value.
    static let nonEmptyText = SpecValueFormat(
        read: { reader, entry in reader.text(entry).flatMap { $0.isEmpty ? nil : $0 } }, write: { .text($0) },
        schema: { SchemaBuilder.scalar($0) })

    /// A name that becomes part of a host name.
    static let name = SpecValueFormat(read: { $0.text($1) }, write: { .text($0) }, schema: { SchemaBuilder.name($0) })

    /// - Parameter pattern: the pattern for the JSON Schema only. A validation rule reports invalid values.
    static func text(like pattern: String) -> SpecValueFormat {
        SpecValueFormat(read: { $0.text($1) }, write: { .text($0) }, schema: { SchemaBuilder.text($0, pattern: pattern) })
    }

    /// - Parameter explain: describes the problem with a text that `accepted` rejects.
    static func text(
        like pattern: String, accepted: @escaping @Sendable (String) -> Bool, explain: @escaping @Sendable (String) -> SpecTextProblem
    ) -> SpecValueFormat {
        SpecValueFormat(
            read: { reader, entry in reader.value(entry, parse: { accepted($0) ? $0 : nil }, explain: explain) }, write: { .text($0) },
            schema: { SchemaBuilder.text($0, pattern: pattern) })
    }
}

extension SpecValueFormat where Value == [String] {
    static let names = SpecValueFormat(
        read: { $0.texts(inListOf: $1) }, write: { .list($0) }, schema: { SchemaBuilder.list(of: SchemaBuilder.name($0)) })

    /// A list of strings, each trimmed of surrounding whitespace.
    static let lines = SpecValueFormat(
        read: { reader, entry in reader.texts(inListOf: entry)?.map { String($0.trimmingSpaces) } }, write: { .list($0) },
        schema: { SchemaBuilder.list(of: SchemaBuilder.scalar($0)) })
}

extension SpecValueFormat where Value == [String: String] {
    static let labels = SpecValueFormat(
        read: { $0.texts($1) }, write: { .map($0) },
        schema: {
            SchemaBuilder.map(of: .object(["type": .array(["string", "number", "boolean", "null"].map(JSONValue.string))]), $0)
        })

    /// - Parameter each: the description of a value in the JSON Schema.
    static func map(of pattern: String, _ each: String) -> SpecValueFormat {
        SpecValueFormat(
            read: { $0.texts($1) }, write: { .map($0) }, schema: { SchemaBuilder.map(of: SchemaBuilder.text(each, pattern: pattern), $0) })
    }
}

// MARK: Numbers, flags and choices

extension SpecValueFormat where Value == Int {
    static func integer(from minimum: Int) -> SpecValueFormat {
        SpecValueFormat(read: { $0.integer($1) }, write: { .plain(String($0)) }, schema: { SchemaBuilder.integer($0, minimum: minimum) })
    }
}

extension SpecValueFormat where Value == Bool {
    static let flag = SpecValueFormat(read: { $0.flag($1) }, write: { .plain(String($0)) }, schema: { SchemaBuilder.flag($0) })
}

extension SpecValueFormat where Value: RawRepresentable & CaseIterable, Value.RawValue == String {
    /// - Parameter what: the name for messages, for example "topology".
    static func choice(_ what: String) -> SpecValueFormat {
        let all = Value.allCases.map(\.rawValue)
        return SpecValueFormat(
            read: { reader, entry in
                reader.value(entry, parse: { Value(rawValue: $0) }, explain: { SpecTextProblem.choice(what, $0, all) })
            }, write: { .plain($0.rawValue) }, schema: { SchemaBuilder.choice(all, $0) })
    }
}

// MARK: Values parsed from strings

extension SpecValueFormat where Value: CustomStringConvertible {
    /// - Parameter isPlain: whether the value never needs quotes.
    static func value(
        like pattern: String, isPlain: Bool = true, parse: @escaping @Sendable (String) -> Value?,
        explain: @escaping @Sendable (String) -> SpecTextProblem
    ) -> SpecValueFormat {
        SpecValueFormat(
            read: { reader, entry in reader.value(entry, parse: parse, explain: explain) },
            write: { isPlain ? .plain($0.description) : .text($0.description) }, schema: { SchemaBuilder.text($0, pattern: pattern) })
    }
}

extension SpecValueFormat where Value == IPv4CIDR {
    static let range = value(like: SchemaBuilder.rangePattern, parse: { IPv4CIDR($0) }, explain: SpecTextProblem.range)
}

extension SpecValueFormat where Value == [IPv4CIDR] {
    static let ranges = SpecValueFormat(
        read: { $0.ranges(inListOf: $1) }, write: { .list($0.map(\.description)) },
        schema: { SchemaBuilder.list(of: SchemaBuilder.text($0, pattern: SchemaBuilder.rangePattern)) })
}

extension SpecValueFormat where Value == KubernetesVersion {
    static let version = value(like: "^v?[0-9]+\\.[0-9]+\\.[0-9]+$", parse: { KubernetesVersion($0) }, explain: SpecTextProblem.version)
}

extension SpecValueFormat where Value == Seconds {
    static let duration = value(like: "^([0-9]+[hms])+$", parse: { Seconds(text: $0) }, explain: SpecTextProblem.duration)
}

extension SpecValueFormat where Value == CountOrPercent {
    static let countOrPercent = SpecValueFormat(
        read: { reader, entry in reader.value(entry, parse: { CountOrPercent($0) }, explain: SpecTextProblem.countOrPercent) },
        write: { .plain($0.description) }, schema: { SchemaBuilder.countOrPercent($0) })
}
