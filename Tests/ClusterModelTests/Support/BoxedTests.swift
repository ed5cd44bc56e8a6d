import ClusterModel
import Foundation
import Testing

@Suite struct BoxedTests {
    private struct Sample: Codable, Equatable {
        @Boxed var required: [Int]
        @Boxed var optional: [Int]?
    }

    @Test func copiesAreIndependent() {
        let original = Sample(required: [1])
        var copy = original
        #expect(copy == original)
        copy.required.append(2)
        #expect(original.required == [1])
        #expect(copy != original)
    }

    @Test func boxesDoNotShowInJSON() throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        for (sample, json) in [
            (Sample(required: [1]), #"{"required":[1]}"#), (Sample(required: [], optional: [2]), #"{"optional":[2],"required":[]}"#),
        ] {
            #expect(String(decoding: try encoder.encode(sample), as: UTF8.self) == json)
            #expect(try JSONDecoder().decode(Sample.self, from: Data(json.utf8)) == sample)
        }
    }

    @Test func onlyOptionalsMayBeMissingOrNull() throws {
        #expect(try JSONDecoder().decode(Sample.self, from: Data(#"{"optional":null,"required":[]}"#.utf8)) == Sample(required: []))
        #expect(throws: DecodingError.self) { try JSONDecoder().decode(Sample.self, from: Data("{}".utf8)) }
    }
}
