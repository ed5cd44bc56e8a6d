import ClusterModel
import HostFiles

/// The paths of one cluster's files.
struct ClusterFolder: Sendable, Equatable {
    var path: String

    var state: String { "\(path)/\(StoreNames.state)" }
    var journal: String { "\(path)/journal.jsonl" }
    var secrets: String { "\(path)/\(StoreNames.secrets)" }
    var secretsCopy: String { "\(backups)/\(StoreNames.secrets)" }
    var lock: String { "\(path)/lock" }
    var owner: String { "\(path)/lock.owner" }
    var backups: String { "\(path)/backups" }
    var runs: String { "\(path)/runs" }

    func backup(serial: Int) -> String { "\(backups)/\(StoreNames.backup(serial: serial))" }
    func run(_ id: String) -> String { "\(runs)/\(id).jsonl" }

    /// Returns the names of the backups, newest first.
    func backupNames(_ files: FileSystem) throws -> [String] {
        try files.list(backups).filter(Self.isState).reversed()
    }

    /// Returns the cluster's files other than its state document, locks and logs.
    func traces(_ files: FileSystem) throws -> [String] {
        var traces: [String] = []
        if (files.size(journal) ?? 0) > 0 { traces.append("journal.jsonl") }
        if files.size(secrets) != nil { traces.append(StoreNames.secrets) }
        if try !backupNames(files).isEmpty { traces.append("backups/") }
        return traces
    }
}

/// Distinguishes Slipway's files from files that users keep next to them, which are never removed.
extension ClusterFolder {
    private static let names: Set<String> = [StoreNames.state, "journal.jsonl", StoreNames.secrets, "lock", "lock.owner"]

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
        var own: [String] = []
        var foreign: [Foreign] = []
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
        name == StoreNames.secrets || isState(name) || StoreNames.isAbandoned(name) || FileSystem.finalName(name).map(isOwnBackup) ?? false
    }

    private static func isState(_ name: String) -> Bool { StoreNames.serial(ofBackup: name) != nil }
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
