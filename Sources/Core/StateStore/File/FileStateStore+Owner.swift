import ClusterModel
import Foundation
import Glibc
import HostFiles

extension FileStateStore {
    /// Checks that the current user owns the store. Only a file's writer can read it, so root would lock out another owner, except under
    /// sudo (see `SudoUser`).
    /// - Throws: `.refused` if another user created the store.
    public func checkOwner() throws { try checkOwner(is: geteuid()) }

    /// - Throws: `.refused` if this user can neither write to the store's folder nor create it.
    public func checkWritable() throws {
        var path = URL(filePath: root)
        while !files.exists(path.path), path.path != "/" { path.deleteLastPathComponent() }
        guard files.status(path.path, followsLinks: true)?.isFolder != true || access(path.path, W_OK | X_OK) != 0 else { return }
        throw SlipwayError(
            .refused, doing: "opening \(root)", cause: "\(path.path) is not a folder that this user can write to",
            hint: "choose another store with --state")
    }

    func checkOwner(is user: UInt32) throws {
        guard let owner = files.status(idFile, followsLinks: true)?.owner, owner != user, owner != SudoUser.current?.uid else { return }
        throw SlipwayError(
            .refused, doing: "opening \(root)", cause: "it belongs to user \(owner), who could not read what user \(user) writes there",
            hint: "run as its owner; for the service, set User= with: systemctl edit slipway")
    }
}
