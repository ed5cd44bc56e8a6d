import Foundation

/// Base64 coding for bytes in requests and responses.
enum Base64 {
    static func encode(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

    /// Encodes as unpadded base64url, as used in JSON Web Tokens.
    static func encodeForURL(_ bytes: [UInt8]) -> String {
        encode(bytes).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }

    static func decode(_ text: String) -> [UInt8]? { Data(base64Encoded: text, options: .ignoreUnknownCharacters).map(Array.init) }
}
