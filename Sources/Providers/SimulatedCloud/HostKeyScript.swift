import Bootstrap
import ClusterModel
import Crypto
import Foundation

extension Simulator.Machine {
    /// Returns the staged key, generating a deterministic one if there is none.
    mutating func stageHostKey() -> String {
        if let stagedHostKey { return stagedHostKey }
        let number = Array(SHA256.hash(data: Array("\(record.providerID) \(record.name) of its own".utf8)))
        let blob: [UInt8] = [0, 0, 0, 11] + Array("ssh-ed25519".utf8) + [0, 0, 0, 32] + number
        let key = "ssh-ed25519 \(Data(blob).base64EncodedString())"
        stagedHostKey = key
        return key
    }

    /// Activates the staged key. Returns false if the machine doesn't have this key.
    mutating func activate(_ key: String) -> Bool {
        if stagedHostKey == key {
            ownHostKey = key
            servedHostKey = HostKeyRenewal.fingerprint(of: key)
            stagedHostKey = nil
        }
        return ownHostKey == key
    }
}
