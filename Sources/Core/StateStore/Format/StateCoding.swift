public import ClusterModel
import Crypto
import Foundation

/// The store's encoding: single-line JSON with sorted keys and UTC times, so that equal values have equal bytes.
public enum StateCoding {
    static func encoder() -> JSONEncoder {
        let encoder = JSONEncoder.stable()
        encoder.dateEncodingStrategy = .custom { date, encoder in
            var container = encoder.singleValueContainer()
            try container.encode(text(of: date))
        }
        return encoder
    }

    static func decoder() -> JSONDecoder {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .custom { decoder in
            let container = try decoder.singleValueContainer()
            let text = try container.decode(String.self)
            guard let date = date(of: text) else {
                throw DecodingError.dataCorruptedError(in: container, debugDescription: "'\(text)' is not a time")
            }
            return date
        }
        return decoder
    }

    static func encode(_ value: some Encodable) throws -> [UInt8] { Array(try encoder().encode(value)) }

    static func decode<Value: Decodable>(_ type: Value.Type, _ bytes: some Sequence<UInt8>) throws -> Value {
        try decoder().decode(type, from: Data(bytes))
    }

    /// Formats a date as `2026-01-31T12:00:00.250Z`.
    static func text(of date: Date) -> String {
        // The formatter truncates to milliseconds, and a Double is often slightly below the exact value, so round and nudge it up.
        let rounded = Date(timeIntervalSince1970: (date.timeIntervalSince1970 * 1000).rounded() / 1000 + 0.0001)
        return rounded.formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
    }

    static func date(of text: String) -> Date? {
        (try? Date.ISO8601FormatStyle(includingFractionalSeconds: true).parse(text))
            ?? (try? Date.ISO8601FormatStyle().parse(text))
    }

    /// Returns the first `bytes` bytes of the SHA-256 in lower-case hexadecimal.
    static func checksum(_ content: some Sequence<UInt8>, bytes: Int = 32) -> String {
        var hash = SHA256()
        if content.withContiguousStorageIfAvailable({ hash.update(bufferPointer: UnsafeRawBufferPointer($0)) }) == nil {
            hash.update(data: Data(content))
        }
        return hash.finalize().withUnsafeBytes { UnsafeRawBufferPointer(rebasing: $0.prefix(bytes)).hexadecimal }
    }

    /// Encodes an event as a run log line, including the newline. Standard output shows events in the same form.
    public static func line(of event: RunEvent) throws -> [UInt8] { try encode(event) + [UInt8(ascii: "\n")] }

    /// Decodes a log's events, skipping incomplete and unreadable lines.
    public static func events(in log: [UInt8]) -> [RunEvent] {
        log.split(separator: UInt8(ascii: "\n")).compactMap { try? decode(RunEvent.self, $0) }
    }
}
