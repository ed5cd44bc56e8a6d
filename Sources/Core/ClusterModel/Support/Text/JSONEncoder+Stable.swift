public import Foundation

extension JSONEncoder {
    /// An encoder that writes the same text for equal values, as digests and stored files need.
    public static func stable(_ formatting: OutputFormatting = []) -> JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = formatting.union([.sortedKeys, .withoutEscapingSlashes])
        return encoder
    }
}
