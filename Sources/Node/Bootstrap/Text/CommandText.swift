/// A program and its flags, formatted for a unit's `ExecStart=`.
struct CommandText {
    /// The unquoted arguments. A flag whose value is a unit variable has an empty value here.
    private(set) var arguments: [String]
    private var words: [String]

    init(_ program: String...) {
        arguments = program
        words = program.map(UnitQuoting.argument)
    }

    mutating func flag(_ name: String, _ value: String) {
        arguments.append("--\(name)=\(value)")
        words.append(UnitQuoting.argument("--\(name)=\(value)"))
    }

    mutating func flag(_ name: String, _ value: Bool) { flag(name, value ? "true" : "false") }
    mutating func flag(_ name: String, _ value: Int) { flag(name, String(value)) }
    mutating func flag(_ name: String, _ values: [String]) { flag(name, values.joined(separator: ",")) }

    /// Adds a flag whose value is one of the unit's environment variables, expanded as a single word.
    mutating func flag(_ name: String, variable: String) {
        arguments.append("--\(name)=")
        words.append("--\(name)=${\(variable)}")
    }

    /// The value of a flag, or nil if the command doesn't have it.
    subscript(name: String) -> String? { index(of: name).map { String(arguments[$0].dropFirst(name.count + 3)) } }

    /// Replaces a flag's value, or adds the flag.
    mutating func override(_ name: String, _ value: String) {
        guard let index = index(of: name) else { return flag(name, value) }
        arguments[index] = "--\(name)=\(value)"
        words[index] = UnitQuoting.argument(arguments[index])
    }

    private func index(of name: String) -> Int? { arguments.firstIndex { $0.hasPrefix("--\(name)=") } }

    /// The command with one word per line.
    var text: String { words.joined(separator: " \\\n    ") }
}
