import ArgumentParser
import ClusterModel
import SpecFormat
import TerminalLayout

struct Explain: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Describe a field of the spec.",
        usage: "slipway explain [<path>] [-o <output>]",
        discussion: """
            Examples:
              slipway explain
              slipway explain pools.update
            """)

    @Argument(help: "The field's path, as in slipway set.", completion: NameCompletion.fields) var path = "spec"
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table

    func run() async throws {
        let console = Console.current
        let field = try FieldDescription(path: path)
        let width = console.output.textWidth
        let parts = [Self.text(field, indent: 0, width: width)] + field.fields.map { Self.text($0, indent: 2, width: width) }
        console.print(try Render.document("Field", field, as: output) { parts.joined(separator: "\n\n") })
    }

    private static func text(_ field: FieldDescription, indent: Int, width: Int) -> String {
        let margin = String(repeating: " ", count: indent)
        var details: [String?] = [field.summary, field.choices.map { "One of: \($0.joined(separator: ", "))" }]
        if indent > 0, !field.fields.isEmpty { details.append("Fields: \(field.fields.map(\.name).joined(separator: ", "))") }
        let lines = details.compactMap(\.self).map { "\n\(margin)  " + wrap($0, width: width, indent: indent + 2, start: indent + 2) }
        return "\(margin)\(field.name) (\(field.type)\(field.isRequired ? ", required" : ""))" + lines.joined()
    }
}
