import ArgumentParser
import Planning

/// The option that discards edits to add-ons.
struct AddonResets: ParsableArguments {
    @Option(name: .customLong("reset-addon"), help: ArgumentHelp("Discard edits to this add-on's objects. Repeatable.", valueName: "name"))
    var names: [String] = []

    /// The option as the user would type it.
    var words: [String] { names.flatMap { ["--reset-addon", $0] } }

    func adding(to consents: Consents) -> Consents {
        var consents = consents
        consents.resetsAddons = names.isEmpty ? nil : names
        return consents
    }
}
