public import ClusterModel
public import Operations
public import StateStore

/// What stands between a command and the outside. The shipped program puts nothing there; the one that tests run, which is
/// shipped nowhere, simulates a cloud and dies where it is told to.
public struct Stage: Sendable {
    /// Nil for a cloud that is the real one.
    let infrastructure: @Sendable (CloudPlace) throws -> Infrastructure?
    let store: any StateStore

    public init(store: any StateStore, infrastructure: @escaping @Sendable (CloudPlace) throws -> Infrastructure?) {
        self.store = store
        self.infrastructure = infrastructure
    }

    /// Is given the command's store, and what tells an environment variable that is set and not empty.
    public typealias Maker = @Sendable (_ store: any StateStore, _ variable: (String) -> String?) throws -> Stage

    static let real: Maker = { store, _ in Stage(store: store) { _ in nil } }
}
