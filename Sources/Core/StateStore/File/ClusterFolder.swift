import ClusterModel
import HostFiles

/// The paths of one cluster's files.
struct ClusterFolder: Sendable, Equatable {
    var path: String

    var state: String { "\(path)/state.json" }
    var journal: String { "\(path)/journal.jsonl" }
    var secrets: String { "\(path)/secrets.enc" }
    var secretsCopy: String { "\(backups)/secrets.enc" }
    var lock: String { "\(path)/lock" }
    var owner: String { "\(path)/lock.owner" }
    var backups: String { "\(path)/backups" }
    var runs: String { "\(path)/runs" }

    static let maxBackups = 10

    /// Returns a backup's file name, zero-padded so that names sort by serial.
    static func backupName(serial: Int) -> String {
        let digits = String(serial)
        return "state-\(String(repeating: "0", count: max(0, 12 - digits.count)))\(digits).json"
    }

    /// Returns the name for a backup after a rollback to an earlier state, which takes it out of the current history.
    /// - Parameter id: The ID of the lock under which the rollback was detected.
    static func abandonedName(_ name: String, id: String) -> String { "abandoned-\(id)-\(name)" }

    /// Returns the serial in a backup's name, or nil if the name isn't a backup's.
    static func serial(ofBackup name: String) -> Int? {
        guard name.hasPrefix("state-"), name.hasSuffix(".json") else { return nil }
        let digits = name.dropFirst("state-".count).dropLast(".json".count)
        // `Int` rejects everything but digits and a leading sign, so only the sign needs a check.
        guard digits.utf8.count >= 12, !digits.hasPrefix("+"), !digits.hasPrefix("-") else { return nil }
        return Int(digits)
    }

    func backup(serial: Int) -> String { "\(backups)/\(Self.backupName(serial: serial))" }
    func run(_ id: String) -> String { "\(runs)/\(id).jsonl" }

    /// Returns the names of the backups, newest first.
    func backupNames(_ files: FileSystem) throws -> [String] {
        try files.list(backups).filter(Self.isState).reversed()
    }

    /// Returns the cluster's files other than its state document, locks and logs.
    func traces(_ files: FileSystem) throws -> [String] {
        var traces: [String] = []
        if (files.size(journal) ?? 0) > 0 { traces.append("journal.jsonl") }
        if files.size(secrets) != nil { traces.append("secrets.enc") }
        if try !backupNames(files).isEmpty { traces.append("backups/") }
        return traces
    }
}

/// Distinguishes Slipway's files from files that users keep next to them, which are never removed.
extension ClusterFolder {
    private static let names: Set<String> = ["state.json", "journal.jsonl", "secrets.enc", "lock", "lock.owner"]

    /// A file or folder that doesn't belong to Slipway.
    struct Foreign {
        /// The subfolder that contains it; nil for the cluster's folder itself.
        var folder: String?
        var name: EntryName
        /// The relative path, for display.
        var path: String { (folder.map { "\($0)/" } ?? "") + name.readable }
    }

    /// Returns the relative paths of Slipway's files, and all other files and folders.
    func content(_ files: FileSystem) throws -> (own: [String], foreign: [Foreign]) {
        var (own, foreign): ([String], [Foreign]) = ([], [])
        func add(_ entry: EntryName, in folder: String? = nil, isOwn: (String) -> Bool) {
            let found = Foreign(folder: folder, name: entry)
            if let name = entry.text, isOwn(name) { own.append(found.path) } else { foreign.append(found) }
        }
        for entry in try files.entries(path) {
            guard let name = entry.text, ["backups", "runs"].contains(name), files.isFolder("\(path)/\(name)") else {
                add(entry) { Self.isOwn($0) && !files.isFolder("\(path)/\($0)") }
                continue
            }
            for inner in try files.entries("\(path)/\(name)") {
                add(inner, in: name) { name == "runs" ? $0.hasSuffix(".jsonl") : Self.isOwnBackup($0) }
            }
        }
        return (own.sorted(), foreign.sorted { $0.path < $1.path })
    }

    static func isOwn(_ name: String) -> Bool {
        names.contains(name) || name.hasPrefix("journal.jsonl.lost-") || FileSystem.finalName(name).map(isOwn) ?? false
    }

    private static func isOwnBackup(_ name: String) -> Bool {
        name == "secrets.enc" || isState(name) || isAbandonedState(name) || FileSystem.finalName(name).map(isOwnBackup) ?? false
    }

    private static func isState(_ name: String) -> Bool { serial(ofBackup: name) != nil }
    private static func isAbandonedState(_ name: String) -> Bool { name.wholeMatch(of: /abandoned-.+-state-[0-9]{12,}\.json/) != nil }
}

/// Validates names that are used as file names.
enum FileName {
    static func check(_ name: String, _ what: String) throws {
        let allowed = name.utf8.allSatisfy {
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
                || [UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: ".")].contains($0)
        }
        guard allowed, !name.isEmpty, !name.hasPrefix("."), name.utf8.count <= 200 else {
            throw SlipwayError(
                .usage, doing: "accessing the state store", cause: "'\(name)' cannot be the name of a \(what)",
                hint: "a name consists of letters, digits and '-'")
        }
    }
}
