import AWSAPI
import ClusterModel

/// The S3 keys of one cluster's objects.
struct ClusterKeys: Sendable, Equatable {
    /// The cluster's prefix, which ends with `/`.
    var root: String

    var state: String { "\(root)\(StoreNames.state)" }
    var journal: String { "\(root)journal/" }
    var secrets: String { "\(root)\(StoreNames.secrets)" }
    var secretsCopy: String { "\(history)\(StoreNames.secrets)" }
    var lock: String { "\(root)lock.json" }
    var history: String { "\(root)history/" }
    var runs: String { "\(root)runs/" }

    /// Returns the prefix for the segments that continue a state document. Each document has its own, so late writes by a process that lost
    /// its lock are ignored once another process has folded the journal.
    func segments(continuing document: StateDocument) -> String {
        "\(journal)\(document.state.lineage)-\(StoreNames.padded(document.body.sequence))/"
    }

    /// Returns a segment's key. It is named after its first record, so that two segments can't start at the same number.
    static func segment(from sequence: Int, in folder: String) -> String { "\(folder)\(StoreNames.padded(sequence)).jsonl" }

    /// Returns the state documents in a listing of `history/`, oldest first.
    func states(in listing: [S3Entry]) -> [String] { listing.map(\.key).filter { serial(ofState: $0) != nil }.sorted() }

    func serial(ofState key: String) -> Int? { StoreNames.serial(ofBackup: String(key.dropFirst(history.count))) }

    /// Returns the key for an abandoned state. See `StoreNames.abandoned`.
    func abandoned(_ key: String, id: String) -> String {
        "\(history)\(StoreNames.abandoned(String(key.dropFirst(history.count)), id: id))"
    }

    func history(serial: Int) -> String { "\(history)\(StoreNames.backup(serial: serial))" }
    func run(_ id: String) -> String { "\(runs)\(id)/" }
    func runPart(_ id: String, _ number: Int) -> String { "\(run(id))\(StoreNames.padded(number, to: 6)).jsonl" }
}
