public import ClusterModel

/// Scripts for the data of volumes that are paths on a host.
public enum VolumeData {
    /// The results of `checkScript`, as positions in its list of paths.
    public struct Findings: Sendable {
        public var withData: Set<Int> = []
        /// The folders that a move has marked as an old or partial copy. They don't count as having data.
        public var outdated: Set<Int> = []

        public init(_ output: String) {
            for words in output.split(separator: "\n").map({ $0.split(separator: " ") }) {
                guard let position = words.first.flatMap({ Int($0) }) else { continue }
                if words.last == "outdated" { outdated.insert(position) } else { withData.insert(position) }
            }
        }
    }

    /// A mount point without its disk, and a folder that a reinstall has created again, exist too. A folder therefore has data only if
    /// there is a file in it, and a device only if it doesn't start with zeros.
    static let hasDataFunction = """
        has_data() {
            if [ -d "$1" ]; then
                [ -n "$(find "$1/" -name lost+found -prune -o ! -type d -print -quit)" ]
            elif [ -b "$1" ]; then
                [ "$(head -c 1048576 "$1" | tr -d '\\0' | wc -c)" != 0 ]
            else
                [ -s "$1" ] || [ -S "$1" ] || [ -c "$1" ]
            fi
        }
        """

    /// Returns a script that prints the position of each path that has data.
    public static func checkScript(_ paths: [String]) -> HostScript {
        HostScript(
            .checkVolumeData(paths: paths),
            """
            \(hasDataFunction)
            cd /
            position=0
            for path in \(paths.map(word).joined(separator: " ")); do
                if [ -L "$path/\(HostVolume.outdatedMark)" ]; then
                    echo "$position outdated"
                elif has_data "$path"; then
                    echo "$position"
                fi
                position=$((position + 1))
            done
            """)
    }

    /// Returns the path as a shell word that no program takes for an option.
    static func word(_ path: String) -> String { "/\(path.drop { $0 == "/" })".shellQuoted }

    /// Returns a script that creates the folder, and leaves an existing one as it is.
    public static func creationScript(_ path: String, mode: String) -> HostScript {
        HostScript(.createVolumeFolder(path), "cd / && umask 022 && mkdir -p -m \(mode) -- \(path.shellQuoted)")
    }
}
