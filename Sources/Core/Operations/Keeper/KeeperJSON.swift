import ClusterModel
import Foundation

/// The JSON format that the keeper's files and the notes share.
enum KeeperJSON {
    struct Document<Body: Codable>: Codable {
        var formatVersion = 1
        /// The cluster's uid, so that a new cluster with the same name inherits nothing.
        var uid: String
        var body: Body
    }

    static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        return try decoder.decode(type, from: Data(bytes))
    }

    static func encode(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder.stable()
        encoder.dateEncodingStrategy = .iso8601
        return Array(try encoder.encode(value))
    }
}
