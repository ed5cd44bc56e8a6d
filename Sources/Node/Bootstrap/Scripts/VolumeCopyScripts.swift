public import ClusterModel
import Templates

/// The scripts that copy one volume's folder to the same path on another machine.
public struct VolumeCopyScripts: Sendable {
    /// One run of rsync. `templates/node/volume-send.sh` describes each.
    public enum Pass: String, Sendable {
        case whole, contents, tree, verify
    }

    /// The output of `measure` or `inspectDestination`. A worker may print anything, so other lines are skipped.
    public struct Report: Sendable {
        private var numbers: [Substring: Int] = [:]

        public init(_ output: String) {
            for words in output.split(separator: "\n").map({ $0.split(separator: " ") }) where words.count == 2 {
                numbers[words[0]] = Int(words[1]).map { min(max($0, 0), 1 << 50) }
            }
        }

        /// The disk space of the volume, or nil if it isn't a folder.
        public var bytes: Int? { numbers["bytes"] }
        public var hasRsync: Bool { numbers["rsync"] == 1 }
        /// Whether the destination's path has other data than an outdated copy of the volume.
        public var isTaken: Bool { numbers["taken"] == 1 }
        /// The bytes that the destination's file system can take before kubelet evicts pods.
        public var room: Int { numbers["room"] ?? 0 }
        /// The bytes of an outdated copy at the destination, which the move overwrites.
        public var reusable: Int { numbers["reusable"] ?? 0 }
        public var fileSystem: Int { numbers["device"] ?? 0 }
        public var memory: Int? { numbers["memory"] }

        /// The report for an empty folder on the same file system.
        public var ofEmptyFolder: Report { Report("room \(room)") }
    }

    /// A line of the sender's standard error that isn't an error.
    public enum Notice: Sendable, Equatable {
        case read(bytes: Int)
        /// The receiver's port can't be reached, so the data takes the way of the scripts.
        case relayed

        public init?(_ line: some StringProtocol) {
            if line == "@relayed" {
                self = .relayed
            } else if line.hasPrefix("@read "), let bytes = Int(line.dropFirst("@read ".count)) {
                self = .read(bytes: bytes)
            } else {
                return nil
            }
        }
    }

    /// The receiver's TCP port, which is open only during a pass.
    public static let port = 10873

    /// The exit status of a pass that couldn't copy some files, for example because they shrank while it read them.
    public static let partialStatus: Int32 = 23

    /// Installs rsync on an existing host, and records its package like the others that Slipway adds.
    public static let installRsync = HostScript(
        .installRsync,
        "MISSING=\(RequiredTools.check([.init(program: "rsync", package: "rsync")]).shellQuoted)\n"
            + HostTemplates.common + HostTemplates.packageFunctions + "install_missing")

    private let name: String
    private let path: String
    private let state: ClusterState

    public init(volume name: String, path: String, in state: ClusterState) {
        self.name = name
        self.path = path
        self.state = state
    }

    private var variables: String {
        """
        set -eu
        FOLDER=\(VolumeData.word(path)) MARK=\(HostVolume.outdatedMark) OWNER=\("\(state.uid)/\(name)".shellQuoted)

        """
    }

    private static let isTakenFunction = """
        \(VolumeData.hasDataFunction)
        is_marked() { [ "$(readlink "$FOLDER/$MARK")" = "$OWNER" ]; }
        is_taken() { ! is_marked && { has_data "$FOLDER" || { [ -e "$FOLDER" ] && [ ! -d "$FOLDER" ]; }; }; }

        """

    /// A link can be written atomically, and follows nothing that a pod has put in its place.
    private static let markCommand = #"ln -sfT -- "$OWNER" "$FOLDER/$MARK" && sync "$FOLDER""#

    private static let unmarkCommand = """
        [ -L "$FOLDER/$MARK" ] || exit 0
        time=$(stat -L -c %.9Y "$FOLDER")
        rm "$FOLDER/$MARK"
        touch -m -d "@$time" "$FOLDER"
        sync "$FOLDER"
        """

    public var measure: HostScript {
        let script = """
            if [ -d "$FOLDER" ]; then echo "bytes $(du -s -B 1 "$FOLDER/" 2>/dev/null | head -n 1 | cut -f 1)"; fi
            if command -v rsync >/dev/null; then echo rsync 1; fi
            """
        return HostScript(.measureVolume(path: path), variables + script)
    }

    public var inspectDestination: HostScript {
        let script = """
            if is_taken; then echo taken 1; fi
            if is_marked; then echo "reusable $(du -s -B 1 "$FOLDER/" | head -n 1 | cut -f 1)"; fi
            parent=$FOLDER
            until [ -d "$parent" ]; do parent=$(dirname "$parent"); done
            device=$(stat -L -c %d "$parent")
            set -- $(stat -f -c '%a %b %S' "$parent/")
            reserved=0
            if [ "$device" = "$(stat -L -c %d /var/lib)" ]; then
                reserved=$(($2 * \(DiskLimits.of(state.desired.spec.cloud.provider).evictionFreePercent) / 100))
            fi
            echo "device $device"
            echo "room $((($1 - reserved) * $3))"
            echo "memory $(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE)))"
            """
        return HostScript(.inspectVolumeDestination(path: path), variables + Self.isTakenFunction + script)
    }

    /// Creates and marks the destination's folder. Removes the hard links of an earlier copy, because files are updated in place.
    public var prepareDestination: HostScript {
        let script = """
            if is_taken; then echo "$FOLDER has other data" >&2; exit 1; fi
            umask 022
            mkdir -p "$FOLDER"
            \(Self.markCommand)
            find "$FOLDER/" -type f -links +1 -delete
            """
        return HostScript(.prepareVolumeDestination(path: path), variables + Self.isTakenFunction + script)
    }

    public func mark(isOutdated: Bool) -> HostScript {
        let script = isOutdated ? Self.markCommand : Self.unmarkCommand
        return HostScript(.markVolume(path: path, isOutdated: isOutdated), variables + script)
    }

    /// - Parameter address: the receiver's address within the cluster.
    public func send(_ pass: Pass, to address: IPv4Address) -> HostScript {
        let values = "PASS=\(pass.rawValue) LISTS=\("/run/slipway-volumes/\(name)".shellQuoted) ADDRESS=\(address) PORT=\(Self.port)\n"
        return HostScript(.sendVolume, variables + values + NodeTemplates.volumeSendScript)
    }

    public func receive(from source: String, at address: IPv4Address) -> HostScript {
        let values = "ADDRESS=\(address) PORT=\(Self.port)\n"
        return HostScript(.receiveVolume(path: path, from: source), variables + values + NodeTemplates.volumeReceiveScript)
    }
}
