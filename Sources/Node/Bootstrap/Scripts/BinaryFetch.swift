public import ClusterModel
import Templates

/// Has a machine fetch a file of an upstream, and install the programs that it is or holds.
public enum BinaryFetch {
    /// - Parameter programs: all that this file brings, each with its origin.
    public static func script(_ programs: [(origin: BinaryOrigin, path: String)]) -> String {
        let file = programs.first.map { [$0.origin.url, $0.origin.sha256] } ?? []
        let targets = programs.map { program in program.origin.member.map { "\($0)=\(program.path)" } ?? program.path }
        return "set -- \((file + targets).shellWords)\n" + NodeTemplates.fetchScript
    }

    /// Exit status of the script: the machine has no way to the file.
    public static let isOutOfReach: Int32 = 69
}
