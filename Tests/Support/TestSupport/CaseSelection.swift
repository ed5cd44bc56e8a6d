import Foundation

/// The cases that `SLIPWAY_TEST_CASE` selects by the start of their names. Commas separate several.
public struct CaseSelection: Sendable {
    public struct UnknownCase: Error, CustomStringConvertible {
        public var prefix: String

        public var description: String { "SLIPWAY_TEST_CASE has \"\(prefix)\", but no case of this test starts with that" }
    }

    /// The selection, or nil if the variable is unset or empty.
    public static let current = ProcessInfo.processInfo.environment["SLIPWAY_TEST_CASE"].flatMap(CaseSelection.init)

    private let prefixes: [String]

    public init?(_ text: String) {
        // Some names have a comma and a space in them.
        prefixes = text.split(separator: /,(?! )/).map(String.init)
        if prefixes.isEmpty { return nil }
    }

    /// Returns the selected cases. Throws if a prefix matches none, because a misspelled name would otherwise pass.
    public func select<Case>(from all: [Case], name: (Case) -> String) throws -> [Case] {
        let names = all.map(name)
        for prefix in prefixes where !names.contains(where: { $0.hasPrefix(prefix) }) { throw UnknownCase(prefix: prefix) }
        return zip(all, names).filter { _, name in prefixes.contains(where: name.hasPrefix) }.map(\.0)
    }
}
