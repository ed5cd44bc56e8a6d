import ClusterModel
public import Foundation

/// The encodings in which a secret could leak: raw, hexadecimal, and base64 at each of the three possible alignments.
public enum SecretEncodings {
    /// The length of the sample: long enough to be unique, but short enough that a line break is unlikely to hide it.
    private static let length = 24

    /// Returns the byte patterns to search for, or none if the secret is too short to be recognizable.
    public static func of(_ secret: [UInt8]) -> [Data] {
        guard secret.count >= 12 else { return [] }
        let start = secret.count > length + 16 ? 16 : 0
        let middle = Array(secret.dropFirst(start).prefix(length))
        var forms = [Data(middle), Data(middle.hexadecimal.utf8)]
        for skipped in 0..<3 {
            let part = middle.dropFirst(skipped)
            forms.append(Data(Data(part.prefix(part.count / 3 * 3)).base64EncodedString().utf8))
        }
        return forms
    }

    /// Returns the patterns for a text such as a PEM file: each line that could be key material, both as is and base64-decoded.
    public static func inLines(_ text: String) -> [Data] {
        text.split(whereSeparator: \.isNewline).flatMap { line -> [Data] in
            let line = line.trimmingCharacters(in: .whitespaces)
            guard line.utf8.count >= 24, !line.contains("-----"), !line.hasPrefix("#") else { return [] }
            return of(Array(line.utf8)) + (Data(base64Encoded: line).map { of([UInt8]($0)) } ?? [])
        }
    }
}
