public import ClusterModel

/// Scripts for the data of volumes that are paths on a host.
public enum VolumeData {
    /// Returns a script that prints the position of each path that has data.
    ///
    /// A mount point without its disk, and a folder that a reinstall has created again, exist too. A folder therefore has data only if
    /// there is a file in it, and a device only if it doesn't start with zeros.
    public static func checkScript(_ paths: [String]) -> HostScript {
        HostScript(
            .checkVolumeData(paths: paths),
            """
            has_data() {
                if [ -d "$1" ]; then
                    [ -n "$(find "$1/" -name lost+found -prune -o ! -type d -print -quit)" ]
                elif [ -b "$1" ]; then
                    [ "$(head -c 1048576 "$1" | tr -d '\\0' | wc -c)" != 0 ]
                else
                    [ -s "$1" ] || [ -S "$1" ] || [ -c "$1" ]
                fi
            }
            cd /
            position=0
            for path in \(paths.map { "/\($0.drop { $0 == "/" })".shellQuoted }.joined(separator: " ")); do
                ! has_data "$path" || echo "$position"
                position=$((position + 1))
            done
            """)
    }

    /// Parses the output of `checkScript`.
    public static func positions(in output: String) -> Set<Int> { Set(output.split(separator: "\n").compactMap { Int($0) }) }

    /// Returns a script that creates the folder, and leaves an existing one as it is.
    public static func creationScript(_ path: String, mode: String) -> HostScript {
        HostScript(.createVolumeFolder(path), "cd / && umask 022 && mkdir -p -m \(mode) -- \(path.shellQuoted)")
    }
}
