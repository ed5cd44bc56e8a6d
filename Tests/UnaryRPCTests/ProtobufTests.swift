import ClusterModel
import TestSupport
import Testing
import UnaryRPC

@Suite struct ProtobufTests {
    private static let sample: ProtobufMessage = [.int(1, -2), .text(2, "nödes"), .message(300, [.int(1, 150)]), .message(300, [])]

    @Test func encodingMatchesWireFormat() {
        let message: ProtobufMessage = [.message(3, [.int(1, 150)]), .text(2, "hi"), .int(1, -2)]
        let wanted: [UInt8] = [0x1A, 3, 0x08, 0x96, 0x01, 0x12, 2, 0x68, 0x69, 0x08, 0xFE, 255, 255, 255, 255, 255, 255, 255, 255, 1]
        #expect(message.encoded == wanted)
    }

    @Test func decodingSkipsFixedWidthFields() throws {
        let fixed: [UInt8] = [0x39, 1, 2, 3, 4, 5, 6, 7, 8, 0x45, 1, 2, 3, 4]
        let message = try ProtobufMessage(decoding: fixed + Self.sample.encoded)
        let inner: [Int] = try message.messages(300).map { $0.int32(1) }
        #expect(message == Self.sample && inner == [150, 0])
        #expect(message.int32(1) == -2)
        #expect(message.text(2) == "nödes")
        #expect(message.text(9).isEmpty)
    }

    private static let malformed: [[UInt8]] = [
        [0x08], [0x00, 0], [0x0B], [0x12, 5, 1], [0x12, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1],
        [UInt8](repeating: 0x88, count: 11),
    ]

    @Test func malformedMessageIsRejected() {
        for bytes in Self.malformed { #expect(throws: SlipwayError.self, "\(bytes)") { try ProtobufMessage(decoding: bytes) } }
    }

    @Test func corruptedBytesDecodeOrThrow() throws {
        var random = SeededGenerator(seed: 1)
        let whole = Self.sample.encoded
        var read = 0
        for _ in 1...20000 {
            var bytes = whole
            for _ in 1...3 { bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random) }
            if random.chance(30) { bytes.removeLast(Int.random(in: bytes.indices, using: &random)) }
            guard let message = try? ProtobufMessage(decoding: bytes) else { continue }
            read += 1
            _ = (message.int32(1), message.text(2), try? message.messages(300))
            let again = try ProtobufMessage(decoding: message.encoded)
            try #require(again == message, "\(bytes)")
        }
        #expect(read > 500 && read < 19500)
    }
}
