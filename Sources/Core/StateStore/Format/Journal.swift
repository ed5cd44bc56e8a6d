import ClusterModel

/// A defect in stored bytes. It is converted to a `SlipwayError` by code that knows the store and its backups.
enum StateDamage: Error, Equatable {
    /// A damaged record, with its one-based line and its expected sequence number if an earlier record could be read.
    case journal(line: Int, sequence: Int?, cause: String)
    case document(cause: String)
    /// The data is intact, but was written by a newer version of Slipway.
    case newer(cause: String)
}

/// The records parsed from a journal.
///
/// An incomplete last line is ignored, because it was never acknowledged as durable. All earlier lines must be intact.
struct Journal: Equatable {
    var records: [JournalRecord] = []
    /// True when an unfinished last line was dropped.
    var isTorn = false

    init() {}

    /// - Parameter upgrades: The migrations for records of earlier versions.
    init(_ bytes: [UInt8], upgrades: FormatUpgrades = .record) throws {
        var start = bytes.startIndex
        while let end = bytes[start...].position(of: JournalRecord.newline) {
            guard let content = JournalRecord.content(of: bytes[start..<end]) else { throw damage("its checksum does not match") }
            records.append(try record(content, upgrades))
            start = end + 1
        }
        let rest = bytes[start...]
        // A complete record whose newline was replaced is corruption, not an incomplete write.
        if !rest.isEmpty, JournalRecord.content(of: rest.dropLast()) != nil { throw damage("its end does not match") }
        isTorn = !rest.isEmpty
    }

    private func record(_ content: ArraySlice<UInt8>, _ upgrades: FormatUpgrades) throws -> JournalRecord {
        let record = try decode(content, upgrades)
        guard (record.change == nil) != (record.mark == nil) else { throw damage("the record is empty") }
        if let last = records.last, record.sequence != last.sequence + 1 {
            throw damage("its number is \(record.sequence) instead of \(last.sequence + 1)")
        }
        return record
    }

    private func decode(_ content: ArraySlice<UInt8>, _ upgrades: FormatUpgrades) throws -> JournalRecord {
        func newer(_ cause: String) -> StateDamage { .newer(cause: "record \(place) of the journal is intact, but \(cause)") }
        do {
            let version = upgrades.current > 1 ? Self.version(of: content) : 1
            guard version != upgrades.current else { return try StateCoding.decodeLosslessly(JournalRecord.self, content) }
            let old = try upgrades.upgrade(try StateCoding.decode(JSONValue.self, content), from: version)
            return try StateCoding.decodeLosslessly(JournalRecord.self, StateCoding.encode(old))
        } catch {
            let version = Self.version(of: content)
            throw version > upgrades.current
                ? newer("its format version is \(version), this version of Slipway reads up to \(upgrades.current)")
                : newer(
                    error is StateCoding.UnknownFieldsError
                        ? "it has fields that this version does not know" : "this version cannot decode it")
        }
    }

    /// Returns a record's format version. Version 1 records omit it.
    private static func version(of content: ArraySlice<UInt8>) -> Int {
        struct Version: Decodable { var formatVersion: Int? }
        return (try? StateCoding.decode(Version.self, content))?.formatVersion ?? 1
    }

    private var place: String { records.last.map { "\($0.sequence + 1)" } ?? "in line 1" }

    private func damage(_ cause: String) -> StateDamage {
        .journal(line: records.count + 1, sequence: records.last.map { $0.sequence + 1 }, cause: cause)
    }
}
