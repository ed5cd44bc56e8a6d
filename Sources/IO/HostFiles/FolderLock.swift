import ClusterModel
import Glibc

/// Holds an exclusive kernel lock on a folder while a closure runs. The lock is released when the process exits and isn't inherited.
public enum FolderLock {
    /// Waits for the lock without blocking a thread. With `make`, a missing folder is created with mode 700, even if it was removed during
    /// the wait. Otherwise a missing folder throws `.notFound`.
    public static func with<Result: Sendable>(
        _ folder: String, make: Bool = false, waiting: (@Sendable () -> Void)? = nil, _ body: () async throws -> Result
    ) async throws -> Result {
        let lock = try await acquire(folder, make: make, waiting: waiting)
        defer { lock.unlock() }
        return try await body()
    }

    private static func acquire(_ folder: String, make: Bool, waiting: (@Sendable () -> Void)?) async throws -> Descriptor {
        let files = FileSystem(syncsNewFolders: false, sudoUser: nil)
        var hasWaited = false
        while true {
            if make { try files.createFolder(folder) }
            guard let lock = try files.open(folder, O_RDONLY | O_DIRECTORY) else {
                if make { continue }
                throw SlipwayError(.notFound, doing: "locking \(folder)", cause: "there is no such folder")
            }
            while try !files.tryLock(lock) {
                if !hasWaited { waiting?() }
                hasWaited = true
                try await RunContext.live.pause(.milliseconds(20))
            }
            // The previous holder may have removed the folder, which makes this lock meaningless.
            if try files.isCurrent(lock) { return lock }
        }
    }
}
