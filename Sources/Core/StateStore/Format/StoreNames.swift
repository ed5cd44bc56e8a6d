/// The names that a cluster's files have in both kinds of store.
enum StoreNames {
    static let state = "state.json"
    static let secrets = "secrets.enc"

    /// The number of earlier states that are kept.
    static let maxBackups = 10

    /// Returns the name of an earlier state. Names sort by serial.
    static func backup(serial: Int) -> String { "state-\(padded(serial)).json" }

    /// Returns the serial in a backup's name, or nil if the name isn't a backup's.
    static func serial(ofBackup name: String) -> Int? {
        guard name.hasPrefix("state-"), name.hasSuffix(".json") else { return nil }
        let digits = name.dropFirst("state-".count).dropLast(".json".count)
        // `Int` rejects everything but digits and a leading sign, so only the sign needs a check.
        guard digits.utf8.count >= 12, !digits.hasPrefix("+"), !digits.hasPrefix("-") else { return nil }
        return Int(digits)
    }

    /// Returns the name for a backup after a rollback to an earlier state, which takes it out of the current history.
    /// - Parameter id: The ID of the lock under which the rollback was detected.
    static func abandoned(_ name: String, id: String) -> String { "abandoned-\(id)-\(name)" }

    static func isAbandoned(_ name: String) -> Bool { name.wholeMatch(of: /abandoned-.+-state-[0-9]{12,}\.json/) != nil }

    /// Pads a number with zeros, so that names sort numerically.
    static func padded(_ number: Int, to count: Int = 12) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, count - text.count)) + text
    }
}
