import ClusterModel

/// The stored state, with the metadata needed to apply the journal to it.
///
/// On disk it is `{"formatVersion":1,"sum":"<64 hex digits>","body":<JSON>}` and a newline. The sum is the SHA-256 of the body's exact
/// bytes. Any change to the schema of `body` or of journal records needs a new format version and a migration.
struct StateDocument: Sendable, Equatable {
    static let formatVersion = ClusterState.currentFormatVersion

    struct Body: Codable, Sendable, Equatable {
        /// The sequence number of the last journal record that was applied.
        var sequence: Int
        var state: ClusterState
        /// The IDs of steps that started and didn't finish.
        var unfinishedSteps: Set<String>

        private enum CodingKeys: String, CodingKey { case sequence, state, unfinishedSteps }

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(sequence, forKey: .sequence)
            try container.encode(state, forKey: .state)
            try container.encode(unfinishedSteps.sorted(), forKey: .unfinishedSteps)
        }
    }

    var body: Body

    var state: ClusterState { body.state }

    init(_ state: ClusterState) { body = Body(sequence: 0, state: state, unfinishedSteps: []) }

    private static let head = Array(#"{"formatVersion":"#.utf8)
    private static let sum = Array(#","sum":""#.utf8)
    private static let middle = Array(#"","body":"#.utf8)
    private static let end = Array("}\n".utf8)
    private static let sumDigits = 64

    func bytes() throws -> [UInt8] {
        let content = try StateCoding.encode(body)
        let version = Array("\(Self.formatVersion)".utf8)
        return Self.head + version + Self.sum + Array(StateCoding.checksum(content).utf8) + Self.middle + content + Self.end
    }

    /// - Parameter upgrades: The migrations for earlier versions.
    init(_ bytes: [UInt8], upgrades: FormatUpgrades = .state) throws {
        let (version, content) = try Self.content(of: bytes, upgrades)
        do {
            if version == upgrades.current {
                body = try StateCoding.decodeLosslessly(Body.self, content)
                // The checksum doesn't cover the header, so compare it with the version in the body.
                guard body.state.formatVersion == version else { throw Self.contradiction(version, body.state.formatVersion) }
            } else {
                let old = try StateCoding.decode(JSONValue.self, content)
                body = try StateCoding.decodeLosslessly(Body.self, StateCoding.encode(try upgrades.upgrade(old, from: version)))
            }
        } catch let damage as StateDamage {
            throw damage
        } catch is StateCoding.UnknownFieldsError {
            throw StateDamage.newer(cause: "the file is intact, but has fields that this version does not know")
        } catch let missing as FormatUpgrades.Missing {
            throw StateDamage.newer(cause: "its format version is \(version), and this Slipway no longer reads version \(missing.version)")
        } catch {
            throw StateDamage.newer(cause: "the file is intact, but this version cannot decode it")
        }
    }

    /// Returns the version and the body's bytes, after verifying the checksum.
    private static func content(of bytes: [UInt8], _ upgrades: FormatUpgrades) throws -> (version: Int, content: ArraySlice<UInt8>) {
        guard bytes[...].begins(with: head) else { throw foreign(bytes, upgrades) }
        var rest = bytes.dropFirst(head.count)
        let digits = rest.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        rest = rest.dropFirst(digits.count)
        guard let version = Int(String(decoding: digits, as: UTF8.self)), rest.begins(with: sum), "\(version)".utf8.elementsEqual(digits)
        else { throw foreign(bytes, upgrades) }
        rest = rest.dropFirst(sum.count)
        let checksum = rest.prefix(sumDigits)
        rest = rest.dropFirst(sumDigits)
        guard checksum.count == sumDigits, rest.begins(with: middle), rest.count >= middle.count + end.count,
            rest.suffix(end.count).elementsEqual(end)
        else { throw version > upgrades.current ? newer(version, upgrades) : .document(cause: "the file is incomplete") }
        let content = rest.dropFirst(middle.count).dropLast(end.count)
        guard String(decoding: checksum, as: UTF8.self) == StateCoding.checksum(content) else {
            throw version > upgrades.current ? newer(version, upgrades) : .document(cause: "its checksum does not match")
        }
        if version != upgrades.current, let inside = versionInside(content), inside != version { throw contradiction(version, inside) }
        guard version <= upgrades.current else { throw newer(version, upgrades) }
        return (version, content)
    }

    private static func contradiction(_ head: Int, _ inside: Int) -> StateDamage {
        .document(cause: "the file's header has format version \(head), but its body has \(inside)")
    }

    private static func versionInside(_ content: ArraySlice<UInt8>) -> Int? {
        struct Inside: Decodable {
            struct State: Decodable { var formatVersion: Int }
            var state: State
        }
        return (try? StateCoding.decode(Inside.self, content))?.state.formatVersion
    }

    private static func foreign(_ bytes: [UInt8], _ upgrades: FormatUpgrades) -> StateDamage {
        struct Version: Decodable { var formatVersion: Int }
        guard let version = try? StateCoding.decode(Version.self, bytes), version.formatVersion > upgrades.current else {
            return .document(cause: "the file does not have a state document's header")
        }
        return newer(version.formatVersion, upgrades)
    }

    private static func newer(_ version: Int, _ upgrades: FormatUpgrades) -> StateDamage {
        .newer(cause: "its format version is \(version), this version of Slipway reads up to \(upgrades.current)")
    }

    /// Validates and applies one record. Records that the document already contains are skipped.
    mutating func replay(_ record: JournalRecord) throws {
        guard record.sequence > body.sequence else { return }
        func damage(_ cause: String) -> StateDamage { .journal(line: 0, sequence: record.sequence, cause: cause) }
        guard record.lineage == state.lineage else { throw damage("the state belongs to another cluster") }
        guard record.sequence == body.sequence + 1 else { throw damage("the records from \(body.sequence + 1) on are missing") }
        guard record.serial == state.serial + (record.change == nil ? 0 : 1) else {
            throw damage("its serial \(record.serial) does not follow \(state.serial)")
        }
        apply(record)
    }

    /// Applies a record without checking that it is the next one.
    mutating func apply(_ record: JournalRecord) {
        body.sequence = record.sequence
        if let change = record.change { body.state.apply(change) }
        switch record.mark {
        case .runStarted: body.unfinishedSteps = []
        case .stepStarted(let id): body.unfinishedSteps.insert(id)
        case .stepDone(let id): body.unfinishedSteps.remove(id)
        case nil: break
        }
    }

    mutating func replay(_ journal: Journal) throws {
        for (index, record) in journal.records.enumerated() {
            do {
                try replay(record)
            } catch StateDamage.journal(_, let sequence, let cause) {
                throw StateDamage.journal(line: index + 1, sequence: sequence, cause: cause)
            }
        }
    }
}
