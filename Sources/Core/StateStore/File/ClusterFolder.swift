import ClusterModel
import HostFiles

/// Where the files of one cluster are.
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

    static let backupsKept = 10

    /// Sorts by serial.
    static func backupName(serial: Int) -> String {
        let digits = String(serial)
        return "state-\(String(repeating: "0", count: max(0, 12 - digits.count)))\(digits).json"
    }

    /// What a backup is called once somebody went back to a state before it. Not as the others: those are the states that led to now.
    /// - Parameter id: of the lock under which it was noticed.
    static func abandonedName(_ name: String, id: String) -> String { "abandoned-\(id)-\(name)" }

    /// Nil for another file.
    static func serial(ofBackup name: String) -> Int? {
        guard name.hasPrefix("state-"), name.hasSuffix(".json") else { return nil }
        let digits = name.dropFirst("state-".count).dropLast(".json".count)
        // `Int` takes nothing but digits, and a sign before them.
        guard digits.utf8.count >= 12, !digits.hasPrefix("+"), !digits.hasPrefix("-") else { return nil }
        return Int(digits)
    }

    func backup(serial: Int) -> String { "\(backups)/\(Self.backupName(serial: serial))" }
    func run(_ id: String) -> String { "\(runs)/\(id).jsonl" }

    /// Backups, newest first.
    func backupNames(_ files: FileSystem) throws -> [String] {
        try files.list(backups).filter(Self.isState).reversed()
    }

    /// What is here of a cluster besides its state document, locks and logs.
    func traces(_ files: FileSystem) throws -> [String] {
        var traces: [String] = []
        if (files.size(journal) ?? 0) > 0 { traces.append("journal.jsonl") }
        if files.size(secrets) != nil { traces.append("secrets.enc") }
        if try !backupNames(files).isEmpty { traces.append("backups/") }
        return traces
    }
}

/// Which files are ours: people may keep others beside them, and those are never removed.
extension ClusterFolder {
    private static let names: Set<String> = ["state.json", "journal.jsonl", "secrets.enc", "lock", "lock.owner"]

    /// A file or folder of somebody else.
    struct Foreign {
        /// The folder that it is in, below this one; nil for this one.
        var folder: String?
        var name: EntryName
        /// For people.
        var path: String { (folder.map { "\($0)/" } ?? "") + name.readable }
    }

    /// Our own files here by their paths below the folder, and other people's files and folders.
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
        names.contains(name) || name.hasPrefix("journal.jsonl.lost-") || FileSystem.finished(name).map(isOwn) ?? false
    }

    private static func isOwnBackup(_ name: String) -> Bool {
        name == "secrets.enc" || isState(name) || isAbandonedState(name) || FileSystem.finished(name).map(isOwnBackup) ?? false
    }

    private static func isState(_ name: String) -> Bool { serial(ofBackup: name) != nil }
    private static func isAbandonedState(_ name: String) -> Bool { name.wholeMatch(of: /abandoned-.+-state-[0-9]{12,}\.json/) != nil }
}

/// Names that become names of files.
enum FileName {
    static func check(_ name: String, _ what: String) throws {
        let allowed = name.utf8.allSatisfy {
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
                || [UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: ".")].contains($0)
        }
        guard allowed, !name.isEmpty, !name.hasPrefix("."), name.utf8.count <= 200 else {
            throw SlipwayError(
                .usage, doing: "looking into the state store", cause: "'\(name)' cannot be the name of a \(what)",
                hint: "a name consists of letters, digits and '-'")
        }
    }
}
