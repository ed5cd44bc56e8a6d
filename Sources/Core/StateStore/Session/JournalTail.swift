import ClusterModel

import struct Foundation.Date

/// A record that is waiting to be written.
struct PendingRecord {
    var record: JournalRecord
    var line: [UInt8]
    var mustBeDurable: Bool
    /// Resumed once the record is written, and durable if required.
    var done: CheckedContinuation<Void, any Error>?
}

/// The sequence number and serial of the last submitted record, whether or not it is durable yet.
struct JournalTail {
    private var sequence = 0
    private var serial = 0

    init() {}

    init(_ document: StateDocument) {
        sequence = document.body.sequence
        serial = document.state.serial
    }

    /// Creates the next record and advances the tail. A change must always be durable.
    mutating func next(change: StateChange?, mark: JournalMark?, lineage: String, time: Date) throws -> PendingRecord {
        let record = JournalRecord(
            sequence: sequence + 1, lineage: lineage, serial: serial + (change == nil ? 0 : 1), time: time, change: change, mark: mark)
        let pending = PendingRecord(record: record, line: try record.line(), mustBeDurable: mark?.mustBeDurable ?? true, done: nil)
        sequence = record.sequence
        serial = record.serial
        return pending
    }
}
