import ArgumentParser

/// The options of a `get` whose table has more columns than fit on a terminal.
struct WideOptions: ParsableArguments {
    enum Format: String, ExpressibleByArgument, CaseIterable {
        case table, wide, json, yaml
    }

    @Option(name: .shortAndLong, help: "wide is a table with more columns.") var output: Format = .table

    var isWide: Bool { output == .wide }
    var format: OutputFormat { OutputFormat(rawValue: output.rawValue) ?? .table }
}
