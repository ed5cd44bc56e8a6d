import ClusterModel

/// A value in Terraform's language, formatted like `terraform fmt`.
indirect enum HCLValue {
    /// Literal source text: a number, a quoted string or a reference.
    case expression(String)
    case list([HCLValue])
    case object([(key: String, value: HCLValue)])

    static func text(_ text: String) -> HCLValue { .expression(quoted(text)) }

    static func quoted(_ text: String) -> String {
        let scalars = Array(text.unicodeScalars)
        var quoted = ""
        for (index, scalar) in scalars.enumerated() {
            let next = index + 1 < scalars.count ? scalars[index + 1] : nil
            if let escape = YAMLText.escape(scalar) {
                quoted += escape
            } else if scalar == "$" || scalar == "%", next == "{" {
                // Terraform would read this as the start of an expression.
                quoted += "\(scalar)\(scalar)"
            } else if !YAMLText.isPrintableUnescaped(scalar) {
                let digits = String(scalar.value, radix: 16, uppercase: true)
                let length = scalar.value <= 0xFFFF ? 4 : 8
                quoted += (length == 4 ? "\\u" : "\\U") + String(repeating: "0", count: length - digits.count) + digits
            } else {
                quoted.unicodeScalars.append(scalar)
            }
        }
        return "\"\(quoted)\""
    }

    init(json value: JSONValue) {
        switch value {
        case .null: self = .expression("null")
        case .bool(let flag): self = .expression("\(flag)")
        case .int(let number): self = .expression("\(number)")
        case .double(let number): self = .expression("\(number)")
        case .string(let text): self = .text(text)
        case .array(let elements): self = .list(elements.map { HCLValue(json: $0) })
        case .object(let members): self = .object(members.sorted { $0.key < $1.key }.map { ($0.key, HCLValue(json: $0.value)) })
        }
    }

    init(_ value: SpecValue) {
        switch value {
        case .text(let text): self = .text(text)
        case .plain(let text): self = text == "true" || text == "false" || Int(text) != nil ? .expression(text) : .text(text)
        case .list(let items): self = .list(items.map { .text($0) })
        case .map(let members): self = .object(members.sorted { $0.key < $1.key }.map { ($0.key, .text($0.value)) })
        case .fields(let fields): self = HCLValue(fields)
        case .named(let items): self = .list(items.map { HCLValue($0.fields) })
        case .items(let items), .route(let items): self = .list(items.map { HCLValue($0.fields) })
        case .hosts(let items): self = .list(items.map { HCLValue($0.fields) })
        }
    }

    init(_ fields: [SpecValue.Entry]) {
        self = .object(
            fields.compactMap { field in
                if let member = field.member { return (member.key, HCLValue(json: member.value)) }
                return field.value.map { (field.key, HCLValue($0)) }
            })
    }

    /// Returns a copy with the member at `path` replaced, or removed if `value` is nil.
    func setting(_ path: ArraySlice<String>, to value: HCLValue?) -> HCLValue {
        guard case .object(var members) = self, let key = path.first else { return self }
        let index = members.firstIndex { $0.key == key }
        let rest = path.dropFirst()
        let new = rest.isEmpty ? value : index.map { members[$0].value.setting(rest, to: value) }
        if let index { members.remove(at: index) }
        if let new { members.insert((key, new), at: index ?? members.endIndex) }
        return .object(members)
    }

    /// - Parameter depth: the indentation level of the line on which the value starts.
    func text(depth: Int) -> String {
        let end = "\n" + String(repeating: "  ", count: depth)
        let start = end + "  "
        switch self {
        case .expression(let text): return text
        case .list(let items):
            guard items.contains(where: { if case .object = $0 { true } else { false } }) else {
                return "[\(items.map { $0.text(depth: depth) }.joined(separator: ", "))]"
            }
            return "[" + items.map { "\(start)\($0.text(depth: depth + 1))," }.joined() + "\(end)]"
        case .object(let members):
            guard !members.isEmpty else { return "{}" }
            let values = members.map { $0.value.text(depth: depth + 1) }
            let keys = members.map { Self.key($0.key) }
            var widths = keys.map(\.count)
            // Align consecutive single-line members.
            for run in keys.indices.split(whereSeparator: { values[$0].contains("\n") }) {
                let widest = run.map { widths[$0] }.max() ?? 0
                for index in run { widths[index] = widest }
            }
            let lines = keys.indices.map { index in
                "\(start)\(keys[index])\(String(repeating: " ", count: widths[index] - keys[index].count)) = \(values[index])"
            }
            return "{\(lines.joined())\(end)}"
        }
    }

    private static func key(_ name: String) -> String {
        // A bare `for` at the start of an object begins a loop, and the other three are values.
        ["for", "null", "true", "false"].contains(name) || name.wholeMatch(of: /[A-Za-z][A-Za-z0-9_-]*/) == nil ? quoted(name) : name
    }
}
