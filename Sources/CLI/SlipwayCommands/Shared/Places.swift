import ClusterModel
import Foundation
import StateStore

/// Where a person's files are: home, the state store, the key, kubeconfigs. Every command asks here, so that a path means the
/// same wherever it was written.
struct Places: Sendable {
    let environment: [String: String]

    /// Of the command that runs in this task.
    static var current: Places { Places(environment: Surroundings.current.environment) }

    var home: String { variable("HOME") ?? NSHomeDirectory() }

    /// The state store: what the command line names, else `$SLIPWAY_STATE`, else `./state`.
    func store(_ named: String?) throws -> StateLocation {
        try StateLocation(expanded(named ?? variable("SLIPWAY_STATE") ?? StateLocation.standard))
    }

    /// The key file: what the command line names, else `$SLIPWAY_KEY_FILE`, else the one at home.
    func key(_ named: String?) throws -> KeyFile {
        guard let path = named ?? variable("SLIPWAY_KEY_FILE") else { return .standard(environment: ["HOME": home]) }
        return KeyFile(path: try expanded(path))
    }

    /// The kubeconfigs that kubectl reads, with their whole paths: those of `$KUBECONFIG`, else the one at home. Never empty.
    /// A `~` in the variable is a name to kubectl, and so it is here.
    var kubeconfigs: [String] {
        let named = (variable("KUBECONFIG") ?? "").split(separator: ":").map { UserFile.absolute(String($0)) }
        return named.isEmpty ? [standardKubeconfig] : named
    }

    var standardKubeconfig: String { "\(home)/.kube/config" }

    /// With `~` for home, which a shell leaves alone in `--state=~/x` and in a service's environment.
    /// - Throws: `.usage` when there is a folder of that very name, too: earlier releases meant that one.
    private func expanded(_ path: String) throws -> String {
        guard path == "~" || path.hasPrefix("~/") else { return path }
        let meant = home + path.dropFirst()
        guard FileManager.default.fileExists(atPath: "./\(path)") else { return meant }
        guard FileManager.default.fileExists(atPath: meant) else { return "./\(path)" }
        throw SlipwayError(
            .usage, doing: "reading the path \(path)", cause: "there are both \(meant) and \(UserFile.absolute(path))",
            hint: "name the one that you mean by its whole path")
    }

    private func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
}
