import HostFiles

/// The mounts listed in `/proc/self/mountinfo`.
struct MountTable: Sendable, Equatable {
    struct Mount: Sendable, Equatable {
        var path: String
        var type: String
        /// The mount source, as passed to the kernel.
        var source: String
        var superOptions: [String]
    }

    var mounts: [Mount]

    init(_ mountinfo: String) {
        mounts = mountinfo.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ")
            // Optional fields, a lone dash, then type, source and options.
            guard let dash = fields.firstIndex(of: "-"), dash > 4, fields.count > dash + 3 else { return nil }
            return Mount(
                path: String(fields[4]), type: String(fields[dash + 1]), source: String(fields[dash + 2]),
                superOptions: fields[dash + 3].split(separator: ",").map(String.init))
        }
    }

    static func current() throws -> MountTable {
        MountTable(try disk.text("/proc/self/mountinfo") ?? "")
    }

    func isMountPoint(_ path: String) -> Bool { mounts.contains { $0.path == path } }

    /// Returns the type of the filesystem that contains an absolute path.
    func filesystem(of path: String) -> String? {
        let covering = mounts.filter { $0.path == "/" || path == $0.path || path.hasPrefix($0.path + "/") }
        // Of several mounts at the same path, the last one is visible.
        return covering.enumerated().max { ($0.element.path.utf8.count, $0.offset) < ($1.element.path.utf8.count, $1.offset) }?.element.type
    }
}
