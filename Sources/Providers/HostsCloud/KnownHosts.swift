import ClusterModel
import Crypto
import Foundation
import Subprocess

/// Looks up host keys in OpenSSH's known_hosts files. It uses `ssh-keygen`, which handles hashed names and patterns.
enum KnownHosts {
    static func name(of host: String, port: Int) -> String { port == HostLogin.defaultPort ? host : "[\(host)]:\(port)" }

    /// Returns the lines that match any of the names, or none if `ssh-keygen` isn't installed.
    static func lines(for names: [String], in files: [String]) async -> String {
        var lines = ""
        for file in Set(files).sorted() where FileManager.default.isReadableFile(atPath: file) {
            for name in Set(names).sorted() {
                let found = try? await run(
                    .name("ssh-keygen"), arguments: ["-F", name, "-f", file], output: .string(limit: 1 << 20), error: .discarded)
                lines += found?.standardOutput ?? ""
            }
        }
        return lines
    }

    /// Parses known_hosts lines for one host, skipping certificate authorities, revoked keys, and RSA keys, which aren't negotiated.
    static func fingerprints(in lines: String) -> [String] {
        var known: [String] = []
        var revoked: Set<String> = []
        for line in lines.split(whereSeparator: \.isNewline) where !line.hasPrefix("#") {
            var words = line.split(whereSeparator: \.isWhitespace)[...]
            let marker = words.first?.hasPrefix("@") == true ? words.popFirst() : nil
            guard let blob = words.dropFirst(2).first.flatMap({ Data(base64Encoded: String($0)) }) else { continue }
            let fingerprint = SHA256.hash(data: blob).sshFingerprint
            if marker == "@revoked" { revoked.insert(fingerprint) }
            if marker == nil, words.dropFirst().first != "ssh-rsa", !known.contains(fingerprint) { known.append(fingerprint) }
        }
        return known.filter { !revoked.contains($0) }
    }
}
