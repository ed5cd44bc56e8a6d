import ClusterModel

/// Migrations from earlier format versions. Each converts one version's JSON to the next version's.
///
/// There is only one version so far. To change a format, raise its version, add a function that reads the previous one, and add fixtures
/// for the new version next to the old ones.
struct FormatUpgrades: Sendable {
    typealias Function = @Sendable (JSONValue) throws -> JSONValue

    /// The version that is written.
    var current: Int
    /// The migrations, keyed by the version that they read.
    var functions: [Int: Function] = [:]

    /// Upgrades for the body of the state document.
    static let state = FormatUpgrades(current: ClusterState.currentFormatVersion)
    /// Upgrades for journal records.
    static let record = FormatUpgrades(current: ClusterState.currentFormatVersion)

    /// Converts JSON of the given version to the current version.
    func upgrade(_ value: JSONValue, from version: Int) throws -> JSONValue {
        guard version <= current else { throw Missing(version: version) }
        var value = value
        for step in version..<current {
            guard let function = functions[step] else { throw Missing(version: step) }
            value = try function(value)
        }
        return value
    }

    /// The error for a version that has no migration.
    struct Missing: Error, Equatable { var version: Int }
}
