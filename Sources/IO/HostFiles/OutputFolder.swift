import ClusterModel
import Glibc

/// An open folder on the way to an `OutputPath`, and the rule for which of its entries can be trusted.
struct OutputFolder: Sendable {
    /// An entry that was opened without following it, so its owner and its target can't come from two different links.
    struct Entry {
        let descriptor: Descriptor
        let status: FileStatus
        let linkTarget: String?
    }

    /// Linux's O_PATH, which opens an entry without needing permission to read it. Swift doesn't import it.
    private static let pathOnly: Int32 = 0o10_000_000
    private static let procDevice = (try? FileStatus(at: "/proc/self"))?.device

    /// Its path is that of the output, for messages.
    let descriptor: Descriptor
    /// The absolute path without a trailing slash, so it is empty for the root.
    private let path: String
    private let status: FileStatus
    /// Whether this is another user's folder in a shared one. That user may then have put everything in it there as a trap.
    private let isPlanted: Bool

    init(rootOf output: String) throws {
        try self.init(Descriptor(taking: try SystemError.check(output) { open("/", Self.pathOnly | O_CLOEXEC) }, output), path: "")
    }

    private init(_ descriptor: Descriptor, path: String, isInShared: Bool = false) throws {
        self.descriptor = descriptor
        self.path = path
        status = try descriptor.status()
        isPlanted = isInShared && !Self.trusts(status.owner)
    }

    var isProc: Bool { status.device == Self.procDevice }
    private var isShared: Bool { status.mode & 0o022 != 0 || isPlanted }

    func path(of name: String) -> String { "\(path)/\(name)" }

    /// Returns a checked entry, or nil if there is none.
    func entry(_ name: String) throws -> Entry? {
        // Only O_DIRECTORY makes the kernel mount an automounted folder.
        guard let file = try openEntry(name, O_NOFOLLOW | O_DIRECTORY) ?? openEntry(name, O_NOFOLLOW) else { return nil }
        let found = try file.status()
        try check(found, of: name)
        guard found.kind == .link else { return Entry(descriptor: file, status: found, linkTarget: nil) }
        var text = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try SystemError.check(file.path) { readlinkat(file.number, "", &text, Int(PATH_MAX)) }
        let target = String(decoding: text.prefix(count).map(UInt8.init(bitPattern:)), as: UTF8.self)
        return Entry(descriptor: file, status: found, linkTarget: target)
    }

    /// Returns the folder that an entry stands for. If it is a link, the kernel follows it.
    func entering(_ name: String, _ entry: Entry?) throws -> OutputFolder {
        guard let entry else { throw SystemError(descriptor.path, ENOENT) }
        let inner = entry.status.isFolder ? entry.descriptor : entry.status.kind == .link ? try openEntry(name, O_DIRECTORY) : nil
        guard let inner else { throw SystemError(descriptor.path, ENOTDIR) }
        return try OutputFolder(inner, path: path(of: name), isInShared: isShared && !belongsHere(entry.status))
    }

    /// - Throws: `.refused` if another user could use the entry to read or redirect an output.
    func check(_ entry: FileStatus, of name: String) throws {
        guard !Self.trusts(entry.owner) else { return }
        // A group's members may use each other's folders, which then count as shared too.
        let isExposed = !belongsHere(entry) && (entry.isFolder ? status.mode & 0o002 != 0 : isShared)
        // In their own folder, a user's link could lead root to a file that the user can't write.
        let misleadsRoot = entry.kind == .link && geteuid() == 0 && !Self.trusts(status.owner)
        guard isExposed || misleadsRoot else { return }
        let kind = entry.isFolder ? "folder" : entry.kind == .link ? "link" : "file"
        throw SlipwayError(
            .refused, doing: "writing to \(descriptor.path)",
            cause: "the \(kind) \(path(of: name)) belongs to user \(entry.owner), who could use it to read or redirect the output",
            hint: "choose a path in a folder that only you can write to, or have that \(kind) removed")
    }

    /// Returns whether the entry and the folder have the same owner, as in a workspace that is mounted into a container. A user who
    /// chooses a path in that folder already trusts its owner.
    private func belongsHere(_ entry: FileStatus) -> Bool { entry.owner == status.owner && !isPlanted }

    private static func trusts(_ user: UInt32) -> Bool { user == 0 || user == geteuid() || user == SudoUser.current?.uid }

    private func openEntry(_ name: String, _ flags: Int32) throws(SystemError) -> Descriptor? {
        do throws(SystemError) {
            let number = try SystemError.check(descriptor.path) { openat(descriptor.number, name, flags | Self.pathOnly | O_CLOEXEC) }
            return Descriptor(taking: number, descriptor.path)
        } catch {
            guard error.isMissing else { throw error }
            return nil
        }
    }
}
