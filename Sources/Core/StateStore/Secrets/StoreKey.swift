import ClusterModel
import Crypto

import struct Foundation.Data

/// The values derived from 32 bytes of key material: an encryption key, and an ID that reveals nothing about it.
struct StoreKey: Sendable {
    static let byteCount = 32

    let id: String
    let encryption: SymmetricKey

    init(_ bytes: [UInt8]) {
        let material = SymmetricKey(data: bytes)
        func derive(_ purpose: String, count: Int) -> SymmetricKey {
            HKDF<SHA256>.deriveKey(inputKeyMaterial: material, info: Data(purpose.utf8), outputByteCount: count)
        }
        id = derive("slipway key id 1", count: 8).withUnsafeBytes { $0.hexadecimal }
        encryption = derive("slipway secrets 1", count: 32)
    }
}

/// Keeps the key out of descriptions and reflection.
extension StoreKey: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    var description: String { "<key \(id)>" }
    var debugDescription: String { description }
    var customMirror: Mirror { Mirror(self, children: []) }
}
