import ClusterModel
import HostFiles

/// This host's file system. New folders aren't synced on creation, but together with their contents before being renamed into place.
let disk = FileSystem(accessHint: "run as root", syncsNewFolders: false, sudoUser: nil)

extension FileSystem {
    /// Creates a folder that only its owner can access, or restricts an existing one.
    func createPrivateFolder(_ path: String) throws {
        try createFolder(path)
        if let there = status(path, followsLinks: true), there.mode & 0o077 != 0 { try setMode(path, 0o700) }
    }
}
