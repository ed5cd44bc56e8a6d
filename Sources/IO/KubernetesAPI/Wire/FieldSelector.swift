/// A field selector whose requirements must all match.
struct FieldSelector {
    let text: String

    init(_ requirements: [(field: String, value: String)]) {
        text = requirements.map { "\($0.field)=\(Self.escaped($0.value))" }.joined(separator: ",")
    }

    /// Escapes the three characters that are special to Kubernetes' selector parser.
    private static func escaped(_ value: String) -> String {
        value.reduce(into: "") { text, character in
            if #"\,="#.contains(character) { text.append("\\") }
            text.append(character)
        }
    }
}
