import ClusterModel
import HostFiles

extension FileStateStore {
    private static let gitignore = "*\n!README.md\n!.gitignore\n"
    private static let pollInterval = Duration.milliseconds(100)
    /// How long a new holder may take to write its owner file on a busy host.
    private static let grace = Duration.seconds(5)

    public func lock(
        _ cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> any StateSession {
        let folder = try folder(cluster)
        try await BlockingWork.run {
            try refuseForeign(folder, cluster: cluster)
            try prepareRoot()
        }
        guard let lock = try await waitForLock(folder, as: owner, timeout: timeout, waiting: waiting) else {
            throw await held(folder, cluster: cluster)
        }
        let session = FileStateSession(store: self, cluster: cluster, folder: folder, lock: lock)
        do {
            try await session.open()
        } catch {
            await session.release()
            throw error
        }
        return session
    }

    public func lockHolder(_ cluster: String) async throws -> LockInfo? {
        let folder = try folder(cluster)
        return try await BlockingWork.run { try FileLock.holder(folder, files) }
    }

    private func waitForLock(
        _ folder: ClusterFolder, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> FileLock? {
        var waited = Duration.zero
        var hasNotified = false
        while true {
            if let lock = try await BlockingWork.run({ try FileLock.attempt(folder, as: owner, files) }) { return lock }
            let holder = try await BlockingWork.run { FileLock.readOwner(folder, files) }
            // A new holder may not have written its owner file yet, so the file may still name its predecessor.
            let isKnown = holder.map { !$0.isHolderDead } ?? false
            guard waited < max(timeout, isKnown ? .zero : Self.grace) else { return nil }
            if !hasNotified, timeout > .zero, isKnown || waited >= Self.grace {
                hasNotified = true
                waiting(isKnown ? holder : nil)
            }
            try await context.pause(Self.pollInterval)
            waited += Self.pollInterval
        }
    }

    private func held(_ folder: ClusterFolder, cluster: String) async -> SlipwayError {
        let text = try? await BlockingWork.run { FileLock.readOwner(folder, files) }
        let holder = text.flatMap { $0.isHolderDead ? nil : $0 }
        return SlipwayError(
            .tryAgain, at: Address(.state, cluster), doing: "taking the lock",
            cause: "the lock is held by " + (holder.map { "\($0)" } ?? "an unidentified process"),
            hint: "wait until it is done, or run again with --lock-timeout 10m; the lock ends with its process", retry: .transient)
    }

    /// Removes the owner file that a dead process left behind. A live process's lock can't be broken.
    @discardableResult
    public func breakLock(_ cluster: String, id: String) async throws -> BrokenLock {
        let folder = try folder(cluster)
        return try await BlockingWork.run {
            func refusal(_ cause: String, _ hint: Advice) -> SlipwayError {
                SlipwayError(.refused, at: Address(.state, cluster), doing: "removing the lock", cause: cause, hint: hint)
            }
            guard let holder = FileLock.readOwner(folder, files) else {
                throw SlipwayError(.notFound, at: Address(.state, cluster), doing: "removing the lock", cause: "there is no lock")
            }
            guard holder.id == id else { throw refusal("its id is not \(id); it is held by \(holder)", "specify exactly that id") }
            guard let lock = try FileLock.attempt(folder, as: holder, files) else {
                throw refusal(
                    "the lock is held by \(holder), which is alive",
                    "stop process \(holder.pid) on \(holder.host): its lock ends with it, and the next run continues its work")
            }
            try files.remove(folder.owner)
            lock.unlock()
            return BrokenLock(holder: holder)
        }
    }

    /// Refuses a folder that has other files and isn't a cluster's, before even a lock file is created in it. Blocks.
    private func refuseForeign(_ folder: ClusterFolder, cluster: String) throws {
        guard files.size(folder.state) == nil, try folder.traces(files).isEmpty else { return }
        let foreign = try folder.content(files).foreign
        guard let first = foreign.first else { return }
        throw SlipwayError(
            .refused, at: Address(.state, cluster), doing: "opening \(folder.path)",
            cause: "this is not a cluster's folder, and it has other files: \(first.path)"
                + (foreign.count > 1 ? " and \(foreign.count - 1) more" : ""),
            hint: "keep clusters in a folder of their own, with --state FOLDER")
    }

    /// Creates the root with a .gitignore if it is missing, assigns the store's ID, and finishes interrupted removals. Blocks.
    private func prepareRoot() throws {
        if files.status(root, followsLinks: true) == nil {
            try files.createFolder(root)
            _ = try files.createOnce("\(root)/.gitignore", Array(Self.gitignore.utf8))
        }
        if files.size(idFile) == nil { _ = try files.createOnce(idFile, Array("\(context.randomHex(16))\n".utf8)) }
        // A failed purge is retried with the next lock.
        for name in try files.list(graveyard) { try? purge(ClusterFolder(path: "\(graveyard)/\(name)")) }
    }

    var graveyard: String { "\(root)/.deleted" }

    /// Removes all of Slipway's files except the logs. The secrets go first, and the lock only after the state.
    func purge(_ folder: ClusterFolder) throws {
        let last = [folder.state, folder.owner, folder.lock]
        let own = try folder.content(files).own.filter { !$0.hasPrefix("runs/") }.map { "\(folder.path)/\($0)" }
        for path in [folder.secrets] + own.filter({ !last.contains($0) }) + last { try files.remove(path) }
        try files.removeEmptyFolder(folder.backups)
        // Remove the folder if it has no logs, unless it is the user's symbolic link.
        if try files.removeEmptyFolder(folder.runs), files.isFolder(folder.path) { try files.removeEmptyFolder(folder.path) }
    }
}
