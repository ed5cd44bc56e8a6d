public import ClusterModel
import HostFiles

/// The files that this process runs from.
public enum RunningProgram {
    /// Returns the executable, followed by the libraries that it has loaded.
    public static func files() async throws -> [AssetFile] {
        try await BlockingWork.run {
            let maps = String(decoding: try Descriptor(reading: "/proc/self/maps").readAll(limit: .document), as: UTF8.self)
            return try (["/proc/self/exe"] + libraries(inMaps: maps)).map { path in
                let (digest, size) = try SHA256Text.ofFile(path)
                return AssetFile(path: path, sha256: digest, size: size)
            }
        }
    }

    /// Returns the libraries in a process's memory map. Leaves out glibc, which has to match the loader of the machine that runs it.
    static func libraries(inMaps maps: String) -> [String] {
        let paths = maps.split(separator: "\n").map { String($0.drop { $0 != "/" }) }
        let libraries = paths.filter { path in
            let name = path.split(separator: "/").last ?? ""
            return name.wholeMatch(of: /lib.*\.so[.0-9]*/) != nil
                && name.prefixMatch(of: /lib(c|m|mvec|dl|rt|util|pthread|resolv|nss_.*)\.so/) == nil
        }
        return Set(libraries).sorted()
    }
}
