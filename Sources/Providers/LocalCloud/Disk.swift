import HostFiles

/// This host's files. What is laid into new folders is synced with them, before they get their names.
let disk = FileSystem(accessHint: "run as root", syncsNewFolders: false, sudoUser: nil)

extension FileSystem {
    /// Makes a folder that only its owner can enter, and closes one that exists to everybody else.
    func createPrivateFolder(_ path: String) throws {
        try createFolder(path)
        if let there = status(path, followsLinks: true), there.mode & 0o077 != 0 { try setMode(path, 0o700) }
    }
}
