import ClusterModel
import Crypto
import Foundation
import HostFiles

/// One of OpenSSH's known_hosts files, in the format that sshd(8) describes.
struct KnownHosts: Sendable {
    struct Entry: Sendable {
        let file: String
        fileprivate let names: Substring
        /// The key's type, or `@cert-authority`.
        let kind: Substring
        let fingerprint: String

        /// Whether Slipway negotiates keys of this kind.
        var isCheckable: Bool { kind == "ssh-ed25519" || kind.hasPrefix("ecdsa-sha2-") && !kind.contains("-cert-") }
    }

    private var keys: [Entry] = []
    private var revocations: [Entry] = []

    static func name(of host: String, port: Int) -> String { port == HostLogin.defaultPort ? host : "[\(host)]:\(port)" }

    /// A file that can't be read has no entries, as for `ssh`.
    init(file: String) {
        self.init(String(decoding: (try? Descriptor(reading: file).readAll(limit: .document)) ?? [], as: UTF8.self), file: file)
    }

    init(_ text: String, file: String) {
        for line in text.split(whereSeparator: \.isNewline) {
            var words = line.split(whereSeparator: \.isWhitespace)[...]
            let marker = words.first?.hasPrefix("@") == true ? words.popFirst() : nil
            guard let names = words.popFirst(), !names.hasPrefix("#"), let type = words.popFirst(),
                let blob = words.first.flatMap({ Data(base64Encoded: String($0)) })
            else { continue }
            let entry = Entry(file: file, names: names, kind: marker ?? type, fingerprint: SHA256.hash(data: blob).sshFingerprint)
            if marker == "@revoked" { revocations.append(entry) } else { keys.append(entry) }
        }
    }

    /// Returns the keys and certificate authorities for any of the names. Each of them makes the host a known one.
    func keys(for names: [String]) -> [Entry] { keys.filter { names.contains(where: $0.matches) } }

    func revocations(for names: [String]) -> [Entry] { revocations.filter { names.contains(where: $0.matches) } }
}

extension KnownHosts.Entry {
    fileprivate func matches(_ host: String) -> Bool {
        let name = Array(host.lowercased().utf8)
        if names.hasPrefix("|1|") {
            let parts = names.dropFirst(3).split(separator: "|").compactMap { Data(base64Encoded: String($0)) }
            return parts.count == 2
                && HMAC<Insecure.SHA1>.isValidAuthenticationCode(parts[1], authenticating: name, using: SymmetricKey(data: parts[0]))
        }
        let matching = names.lowercased().split(separator: ",").filter { Self.matches(name, Array($0.trimmingPrefix("!").utf8)) }
        return !matching.isEmpty && !matching.contains { $0.hasPrefix("!") }
    }

    /// Only `*` and `?` are special. fnmatch(3) would also interpret the brackets of `[host]:port`.
    private static func matches(_ name: [UInt8], _ pattern: [UInt8]) -> Bool {
        let star = UInt8(ascii: "*")
        let any = UInt8(ascii: "?")
        var inName = 0
        var inPattern = 0
        var lastStar: (inName: Int, inPattern: Int)?
        while inName < name.count {
            if inPattern < pattern.count, pattern[inPattern] == star {
                inPattern += 1
                lastStar = (inName, inPattern)
            } else if inPattern < pattern.count, pattern[inPattern] == any || pattern[inPattern] == name[inName] {
                inName = inName + 1
                inPattern = inPattern + 1
            } else if let retry = lastStar {
                // Let the last star cover one more character.
                inName = retry.inName + 1
                inPattern = retry.inPattern
                lastStar = (inName, inPattern)
            } else {
                return false
            }
        }
        return pattern[inPattern...].allSatisfy { $0 == star }
    }
}
