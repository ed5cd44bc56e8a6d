import ClusterModel
import Foundation
import StateStore

/// Resolves the user's paths: home, state store, key file and kubeconfigs. All commands use it, so that a path means the same wherever it
/// is specified.
struct UserPaths: Sendable {
    let environment: [String: String]
    var defaultStore = StateLocation.standard

    /// The paths for the command running in this task.
    static var current: UserPaths {
        UserPaths(environment: CommandEnvironment.current.environment, defaultStore: CommandEnvironment.current.defaultStore)
    }

    var home: String { variable("HOME") ?? NSHomeDirectory() }

    /// Returns the state store from the command line, `$SLIPWAY_STATE`, or `./state`, in that order.
    func store(_ named: String?) throws -> StateLocation {
        try StateLocation(expanded(chosenStore(named) ?? defaultStore))
    }

    /// Returns the store that the command line or `$SLIPWAY_STATE` names, if any.
    func chosenStore(_ named: String?) -> String? { named ?? variable("SLIPWAY_STATE") }

    /// The folder of the `ClusterIndex`. It is in the home folder even for root, because it lists one user's stores.
    var clusterIndex: String {
        let cache = variable("XDG_CACHE_HOME").flatMap { $0.hasPrefix("/") ? $0 : nil } ?? "\(home)/.cache"
        return "\(cache)/slipway/clusters"
    }

    /// Returns the key file from the command line, `$SLIPWAY_KEY_FILE`, or the home folder, in that order.
    func key(_ named: String?) throws -> KeyFile {
        guard let path = named ?? variable("SLIPWAY_KEY_FILE") else { return .standard(environment: ["HOME": home]) }
        return KeyFile(path: try expanded(path))
    }

    /// The absolute paths of the kubeconfigs that kubectl reads: those in `$KUBECONFIG`, or else the default. Never empty. As in kubectl, a
    /// `~` in the variable isn't expanded.
    var kubeconfigs: [String] {
        let named = (variable("KUBECONFIG") ?? "").split(separator: ":").map { UserFile.absolute(String($0)) }
        return named.isEmpty ? [standardKubeconfig] : named
    }

    var standardKubeconfig: String { "\(home)/.kube/config" }

    /// Expands a leading `~`, which isn't expanded in `--state=~/x` or in a service's environment.
    /// - Throws: `.usage` if both the expanded and the literal path exist, because earlier releases used the literal one.
    private func expanded(_ path: String) throws -> String {
        guard path == "~" || path.hasPrefix("~/") else { return path }
        let meant = home + path.dropFirst()
        guard FileManager.default.fileExists(atPath: "./\(path)") else { return meant }
        guard FileManager.default.fileExists(atPath: meant) else { return "./\(path)" }
        throw SlipwayError(
            .usage, doing: "reading the path \(path)", cause: "there are both \(meant) and \(UserFile.absolute(path))",
            hint: "use an absolute path to choose one")
    }

    private func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
}
