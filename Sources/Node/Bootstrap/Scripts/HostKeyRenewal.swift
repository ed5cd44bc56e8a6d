public import ClusterModel
import Crypto
import Foundation
import Templates

/// Replaces the host key that a machine was created with, which others may know, with a private one.
///
/// The new key is generated on the machine and never leaves it. It stays staged until its public key is recorded and only then replaces the
/// old one, so an interrupted run knows both keys.
public enum HostKeyRenewal {
    /// Returns a script that waits for the first boot to finish, stages a key unless one exists, and prints its public key.
    public static func stageScript(root: String = "") -> HostScript {
        HostScript(.stageHostKey, environment(root: root) + NodeTemplates.hostKeyStageScript)
    }

    /// Returns a script that makes the staged key the only one and erases the old one. It exits with `isMissing` if the key isn't staged.
    /// - Parameters:
    ///   - key: The public key that `stageScript` printed.
    ///   - root: A folder to use instead of the machine's root.
    ///   - reload: The command that reloads sshd, or an empty string to use systemd.
    public static func activateScript(_ key: String, root: String = "", reload: String = "") -> HostScript {
        HostScript(
            .activateHostKey(key),
            environment(root: root) + "KEY=\(key.shellWord)\nRELOAD=\(reload.shellWord)\n" + NodeTemplates.hostKeyActivateScript)
    }

    /// The exit status of `activateScript` if the key isn't staged. Nothing was changed.
    public static let isMissing: Int32 = 3

    /// Returns a script that prints sshd's only public host key, and fails if there are others.
    public static func verifyScript(root: String = "") -> HostScript {
        HostScript(.verifyHostKey, environment(root: root) + NodeTemplates.hostKeyProofScript)
    }

    /// A script that prints the public host key in use.
    public static let readScript = HostScript(.readHostKey, "ssh-keygen -y -f /etc/ssh/ssh_host_ed25519_key | cut -d ' ' -f 1,2")

    /// Returns the `ssh-ed25519 BASE64` key from a script's output, or nil if the output is anything else.
    public static func key(in output: String) -> String? {
        let line = output.trimmingCharacters(in: .whitespacesAndNewlines)
        return fingerprint(of: line) == nil ? nil : line
    }

    /// Returns the OpenSSH `SHA256:...` fingerprint of an `ssh-ed25519 BASE64` key, or nil for any other input.
    public static func fingerprint(of key: String) -> String? {
        let fields = key.split(separator: " ", omittingEmptySubsequences: false)
        // The blob repeats the key type before the 32 key bytes.
        let head = SSHFields.encode("ssh-ed25519") + SSHFields.encode(number: 32)
        guard fields.count == 2, fields[0] == "ssh-ed25519", let blob = Data(base64Encoded: String(fields[1])),
            blob.starts(with: head), blob.count == head.count + 32
        else { return nil }
        return SHA256.hash(data: blob).sshFingerprint
    }

    private static func environment(root: String) -> String { "ROOT=\(root.shellWord)\n" }
}

extension MachineEntry {
    /// The fingerprints that the machine may present. There are two while its initial host key is being replaced.
    public var acceptedFingerprints: [String] {
        [self.hostKeyFingerprint, self.hostKey.flatMap(HostKeyRenewal.fingerprint)].compactMap { $0 }.reduce(into: []) { all, fingerprint in
            if !all.contains(fingerprint) { all.append(fingerprint) }
        }
    }
}
