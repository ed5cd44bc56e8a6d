import HostFiles

extension FileSystem {
    /// For what a store and its key keep.
    static let store = FileSystem(accessHint: "run as the user who owns the state store, or name another with --state")

    /// What a file was to become whose writing was interrupted; nil for any other.
    static func finished(_ name: String) -> String? { name.wholeMatch(of: /(.+)\.[0-9a-f]{1,8}\.tmp/).map { String($0.1) } }
}
