internal import ClusterModel
internal import Crypto

/// The upload of one file to a host.
struct FileUpload {
    /// The script's exit status for a checksum mismatch.
    private static let corrupted: Int32 = 86
    /// The script's exit status if the host has no decompressor, or if that fails.
    private static let cannotDecompress: Int32 = 87
    /// Files up to this size are synced to disk before the rename. They are configuration, which a power failure must not leave empty.
    /// Larger files are binaries, whose digests are checked later.
    private static let flushLimit = 1 << 20

    /// Enlarges the stdin pipe. sshd uses a 64 kB pipe and keeps the overflow in a buffer that it copies on every growth, which costs a
    /// sixth of an upload's CPU time. 1031 is F_SETPIPE_SZ, and 1 MB is Linux's limit for unprivileged users.
    private static let widenPipe = "perl -e 'fcntl STDIN, 1031, 1 << 20' 2>/dev/null || :"

    /// Decompresses a file as it arrives. Not every host has `zstd`, but apt can read the format, which it recognizes by the file's
    /// extension. Both verify each frame's checksum, and the size shows whether frames are missing.
    private static func receive(_ file: CompressedFiles.File) -> String {
        """
        apt=/usr/lib/apt/apt-helper
        if command -v zstd >/dev/null; then
            zstd -dcq
        else
            [ -x $apt ] && ln -s /dev/stdin "$new.zst" || exit \(cannotDecompress)
            cat | $apt cat-file "$new.zst"
        fi > "$new" 2>/dev/null || exit \(cannotDecompress)
        [ "$(stat -c %s -- "$new")" = \(file.originalSize) ] || exit \(cannotDecompress)
        """
    }

    /// OpenSSL, if installed, starts more slowly but hashes large files faster. Reading the file again is cheaper than using `tee`.
    private static func verify(_ sha256: String, isLarge: Bool) -> String {
        """
        sum=$(\(isLarge ? "openssl dgst -r -sha256 < \"$new\" 2>/dev/null || " : "")sha256sum < "$new")
        if [ "${sum%% *}" != \(sha256.shellQuoted) ]; then
            echo "what arrived has SHA-256 ${sum%% *}" >&2
            exit \(corrupted)
        fi
        """
    }

    private let host: HostEndpoint
    private let path: String
    private let input: CommandInput
    private let sha256: String
    private let script: String
    private var doing: String { "uploading \(path)" }

    /// - Parameter compressed: The file to send instead of the content's own.
    /// - Throws: `SlipwayError` if the path or mode is invalid.
    init(_ content: HostFileContent, compressed: CompressedFiles.File? = nil, to path: String, mode: UInt16, on host: HostEndpoint) throws {
        self.host = host
        self.path = path
        let slash = path.utf8.lastIndex(of: UInt8(ascii: "/"))
        guard path.utf8.first == UInt8(ascii: "/"), let slash, !["", ".", ".."].contains(path[path.utf8.index(after: slash)...]),
            !path.utf8.contains(0), mode <= 0o7777
        else {
            throw SlipwayError(
                .bug, at: Address(.host, host.machine), doing: "uploading \(path.debugDescription)",
                cause:
                    "the path is not absolute, does not name a file or holds a NUL character, "
                    + "or the mode \(String(mode, radix: 8)) is not valid"
            )
        }
        let folder = slash == path.startIndex ? "/" : String(path[..<slash])
        let isFlushed: Bool
        switch content {
        case .bytes(let bytes):
            sha256 = SHA256.hash(data: bytes).hexadecimal
            input = .bytes(bytes)
            isFlushed = bytes.count <= Self.flushLimit
        case .file(let file, let expected), .verifiedFile(let file, let expected):
            sha256 = expected
            input = .file(path: compressed?.path ?? file)
            isFlushed = false
        }
        // SSH and the frames' checksums protect a verified file on its way, and hashing it would take longer than decompressing it.
        let needsDigest = if case .verifiedFile = content { compressed == nil } else { true }
        script = """
            set -eu
            umask 022
            folder=\(folder.shellQuoted)
            path=\(path.shellQuoted)
            mkdir -p -- "$folder"
            umask 077
            new=$(mktemp -- "$folder/.slipway-XXXXXXXXXX")
            trap 'rm -f -- "$new" "$new.zst"' EXIT
            trap 'exit 1' HUP INT PIPE TERM
            \(isFlushed ? ":" : Self.widenPipe)
            \(compressed.map(Self.receive) ?? #"cat > "$new""#)
            \(needsDigest ? Self.verify(sha256, isLarge: !isFlushed) : ":")
            chown 0:0 -- "$new"
            chmod \(String(mode, radix: 8)) -- "$new"
            \(isFlushed ? "sync -- \"$new\"" : ":")
            mv -fT -- "$new" "$path"
            """
    }

    func command(timeout: Duration) -> RemoteCommand {
        RemoteCommand(doing: doing, script: script, input: input, host: host, timeout: timeout)
    }

    /// Returns whether the host failed to restore the original from a compressed file.
    static func needsOriginal(after result: HostResult) -> Bool {
        [cannotDecompress, corrupted].contains(result.exitStatus)
    }

    /// - Throws: `SlipwayError` if the script failed.
    func check(_ result: HostResult) throws {
        guard result.exitStatus != 0 else { return }
        // Hash the local file only after a mismatch, to find out which side is wrong.
        if result.exitStatus == Self.corrupted, case .file(let file) = input, let found = try? Self.digest(of: input), found != sha256 {
            throw command(timeout: .zero).failure(LocalFileFailure(path: file, reason: "its SHA-256 is \(found), expected \(sha256)"))
        }
        let lines = result.errorText.lastLines()
        throw SlipwayError(
            .failed, at: Address(.host, host.machine), doing: doing,
            cause: lines.last ?? "the host's script ended with status \(result.exitStatus)", log: lines,
            retry: result.exitStatus == Self.corrupted ? .transient : .permanent)
    }

    private static func digest(of input: CommandInput) throws -> String {
        let reader = try InputReader(prologue: [], input: input)
        var hash = SHA256()
        while let piece = try reader.pending() {
            hash.update(bufferPointer: piece)
            reader.advance(by: piece.count)
        }
        return hash.finalize().hexadecimal
    }
}

extension String {
    /// Returns the last lines, oldest first, for an error's log.
    func lastLines(_ count: Int = 20) -> [String] {
        split(whereSeparator: \.isNewline).suffix(count).map(String.init)
    }
}
