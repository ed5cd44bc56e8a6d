import ClusterModel
import HostFiles

extension FileSystem {
    /// The file system for a store's files and its key.
    static let store = FileSystem(accessHint: "run as the user who owns the state store, or choose another with --state")

    /// Returns the final name of a temporary file left by an interrupted write, or nil for any other file.
    static func finalName(_ name: String) -> String? { name.wholeMatch(of: /(.+)\.[0-9a-f]{1,8}\.tmp/).map { String($0.1) } }
}
