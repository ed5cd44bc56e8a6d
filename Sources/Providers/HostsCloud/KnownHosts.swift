import ClusterModel
import Crypto
import Foundation
import Subprocess

/// Looks up host keys in OpenSSH's known_hosts files. It uses `ssh-keygen`, which handles hashed names and patterns.
enum KnownHosts {
    /// Returns the `SHA256:...` fingerprints of the host's keys, or none if `ssh-keygen` isn't installed.
    static func fingerprints(of host: String, port: Int, in files: [String]) async -> [String] {
        var lines = ""
        for file in files where FileManager.default.isReadableFile(atPath: file) {
            let found = try? await run(
                .name("ssh-keygen"), arguments: ["-F", port == 22 ? host : "[\(host)]:\(port)", "-f", file],
                output: .string(limit: 1 << 20), error: .discarded)
            lines += found?.standardOutput ?? ""
        }
        return fingerprints(in: lines)
    }

    /// Parses known_hosts lines for one host, skipping certificate authorities and keys that any line revokes.
    static func fingerprints(in lines: String) -> [String] {
        var known: [String] = []
        var revoked: Set<String> = []
        for line in lines.split(whereSeparator: \.isNewline) where !line.hasPrefix("#") {
            var words = line.split(whereSeparator: \.isWhitespace)[...]
            let marker = words.first?.hasPrefix("@") == true ? words.popFirst() : nil
            guard let blob = words.dropFirst(2).first.flatMap({ Data(base64Encoded: String($0)) }) else { continue }
            let fingerprint = SHA256.hash(data: blob).sshFingerprint
            if marker == "@revoked" { revoked.insert(fingerprint) }
            if marker == nil, !known.contains(fingerprint) { known.append(fingerprint) }
        }
        return known.filter { !revoked.contains($0) }
    }
}
