public import ClusterModel
public import Operations
public import StateStore

/// A hook that replaces a command's store and infrastructure. The released binary replaces nothing. The test binary, which is never
/// shipped, uses it to simulate a cloud and to crash at chosen points.
public struct Overrides: Sendable {
    /// Returns the replacement for a cloud, or nil to use the real one.
    let infrastructure: @Sendable (CloudLocation) throws -> Infrastructure?
    let store: any StateStore

    public init(store: any StateStore, infrastructure: @escaping @Sendable (CloudLocation) throws -> Infrastructure?) {
        self.store = store
        self.infrastructure = infrastructure
    }

    /// A factory that receives the command's store and a lookup for non-empty environment variables.
    public typealias Factory = @Sendable (_ store: any StateStore, _ variable: (String) -> String?) throws -> Overrides

    static let real: Factory = { store, _ in Overrides(store: store) { _ in nil } }
}
