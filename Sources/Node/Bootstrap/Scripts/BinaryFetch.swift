public import ClusterModel
import Templates

/// Makes a machine download an upstream file itself and install the binaries from it.
public enum BinaryFetch {
    /// - Parameter programs: The binaries to install from this file, each with its origin.
    public static func script(_ programs: [(origin: BinaryOrigin, path: String)]) -> HostScript {
        let file = programs.first.map { [$0.origin.url, $0.origin.sha256] } ?? []
        let targets = programs.map { program in program.origin.member.map { "\($0)=\(program.path)" } ?? program.path }
        return HostScript(.fetchBinaries, "set -- \((file + targets).shellWords)\n" + NodeTemplates.fetchScript)
    }

    /// The script's exit status if the machine can't reach the file.
    public static let unreachableStatus: Int32 = 69
}
