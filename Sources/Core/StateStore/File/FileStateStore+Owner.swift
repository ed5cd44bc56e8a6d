import ClusterModel
import Glibc
import HostFiles

extension FileStateStore {
    /// Only its writer can read a file of the store, so root would lock another owner out. Under sudo it doesn't: see `SudoUser`.
    /// - Throws: `.refused` for a store that another user made.
    public func checkOwner() throws { try checkOwner(is: geteuid()) }

    func checkOwner(is user: UInt32) throws {
        guard let owner = files.status(idFile, followsLinks: true)?.owner, owner != user, owner != SudoUser.current?.uid else { return }
        throw SlipwayError(
            .refused, doing: "opening \(root)", cause: "it belongs to user \(owner), who could not read what user \(user) writes there",
            hint: "run as its owner; for the service, set User= with: systemctl edit slipway")
    }
}
