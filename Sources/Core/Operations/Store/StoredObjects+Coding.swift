import ClusterModel
import Foundation
import HostFiles

/// The stored form is JSON, compressed with gzip.
extension StoredObjects {
    func encoded() throws -> Secret {
        Secret(try Gzip.compress([UInt8](try JSONEncoder.stable().encode(self))))
    }

    /// - Throws: `.refused` if the content is damaged or has a newer format. The error never quotes it.
    init(decoding content: Secret) throws {
        struct Head: Decodable { var formatVersion: Int }
        let data = Data(Gzip.decompress(content.reveal()) ?? [])
        if let objects = try? JSONDecoder().decode(StoredObjects.self, from: data),
            (1...Self.currentFormatVersion).contains(objects.formatVersion)
        {
            self = objects
            return
        }
        let doing = "reading the stored objects of the manifests"
        guard let version = try? JSONDecoder().decode(Head.self, from: data).formatVersion, version > Self.currentFormatVersion else {
            throw SlipwayError(.refused, doing: doing, cause: "they are damaged", hint: "use another copy of the store")
        }
        throw SlipwayError(
            .refused, doing: doing,
            cause: "their format version is \(version), and this version of Slipway reads up to \(Self.currentFormatVersion)",
            hint: "use the version of Slipway that wrote them, or a newer one")
    }
}
