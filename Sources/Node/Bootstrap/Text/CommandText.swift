/// A program with its flags, as text of a unit's `ExecStart=`.
struct CommandText {
    /// Unquoted. A flag whose value is a variable of the unit has an empty value here.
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

    /// The value of an environment variable of the unit, as one word.
    mutating func flag(_ name: String, variable: String) {
        arguments.append("--\(name)=")
        words.append("--\(name)=${\(variable)}")
    }

    /// One word a line.
    var text: String { words.joined(separator: " \\\n    ") }
}
