import AWSAPI
import ClusterModel

/// The S3 keys of one cluster's objects.
struct ClusterKeys: Sendable, Equatable {
    /// The cluster's prefix, which ends with `/`.
    var root: String

    var state: String { "\(root)state.json" }
    var journal: String { "\(root)journal/" }
    var secrets: String { "\(root)secrets.enc" }
    var secretsCopy: String { "\(history)secrets.enc" }
    var lock: String { "\(root)lock.json" }
    var history: String { "\(root)history/" }
    var runs: String { "\(root)runs/" }

    /// Returns the prefix for the segments that continue a state document. Each document has its own, so late writes by a process that lost
    /// its lock are ignored once another process has folded the journal.
    func segments(continuing document: StateDocument) -> String {
        "\(journal)\(document.state.lineage)-\(Self.digits(document.body.sequence))/"
    }

    /// Returns a segment's key. It is named after its first record, so that two segments can't start at the same number.
    static func segment(from sequence: Int, in folder: String) -> String { "\(folder)\(digits(sequence)).jsonl" }

    /// Returns the state documents in a listing of `history/`, oldest first.
    func states(in listing: [S3Entry]) -> [String] { listing.map(\.key).filter { serial(ofState: $0) != nil }.sorted() }

    func serial(ofState key: String) -> Int? { ClusterFolder.serial(ofBackup: String(key.dropFirst(history.count))) }

    /// Returns the key for an abandoned state. See `ClusterFolder.abandonedName`.
    func abandoned(_ key: String, id: String) -> String {
        "\(history)\(ClusterFolder.abandonedName(String(key.dropFirst(history.count)), id: id))"
    }

    func history(serial: Int) -> String { "\(history)\(ClusterFolder.backupName(serial: serial))" }
    func run(_ id: String) -> String { "\(runs)\(id)/" }
    func runPart(_ id: String, _ number: Int) -> String { "\(run(id))\(Self.digits(number, count: 6)).jsonl" }

    /// Pads a number with zeros, so that keys sort numerically.
    private static func digits(_ number: Int, count: Int = 12) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, count - text.count)) + text
    }
}
