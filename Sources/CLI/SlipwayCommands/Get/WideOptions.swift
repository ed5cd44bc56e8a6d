import ArgumentParser

/// The options of a `get` whose table has more columns than fit on a terminal.
struct WideOptions: ParsableArguments {
    enum Format: String, ExpressibleByArgument, CaseIterable {
        case table, wide, json, yaml
    }

    @Option(name: .shortAndLong, help: "wide adds columns to the table.") var output: Format = .table

    var isWide: Bool { output == .wide }
    var format: OutputFormat { OutputFormat(rawValue: output.rawValue) ?? .table }
}
