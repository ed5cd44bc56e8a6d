import Bootstrap
import ClusterModel
import TestSupport
import Testing

@Suite struct DNSProbeTests {
    private let service = Fixtures.address("10.96.0.1")

    private func health(_ output: String, errors: String = "") -> APIHealth {
        DNSProbe.health(from: output, errors: errors, expected: service)
    }

    @Test func expectedAddressIsHealthy() {
        #expect(health(DNSProbe.answer(service)) == APIHealth(status: .ready))
    }

    @Test func otherResponsesAreReportedWithDetails() {
        #expect(health(DNSProbe.answer(Fixtures.address("10.96.0.9"))).details.first?.contains("10.96.0.9, not at 10.96.0.1") == true)
        #expect(health("", errors: "socat[7] E connect: Connection refused\n").details == ["Connection refused"])
        #expect(health("").status == .unreachable)
        // NXDOMAIN (response code 3), then a response without answers.
        #expect(health("0 54 81 29 133 131 0 1 0 0 0 0 0 0 10 107").details.first?.contains("response code 3") == true)
        #expect(health("0 54 81 29 133 128 0 1 0 0 0 0 0 0 10 107").status == .notReady)
    }

    /// Decodes the bytes that the script's printf produces, to check that they are a valid DNS query.
    @Test func queriesTheKubernetesService() async throws {
        let script = DNSProbe.script(Fixtures.address("10.96.0.10")).text
        let question = try #require(script.firstMatch(of: /printf '.*?'/)?.output)
        let bytes = try await Shell.run("\(question) | od -An -v -tu1").output.split(whereSeparator: \.isWhitespace).compactMap {
            UInt8($0)
        }
        #expect(bytes.count == Int(bytes[1]) + 2 && bytes[0] == 0)
        var names: [String] = []
        var place = 14
        while bytes[place] > 0 {
            let length = Int(bytes[place])
            names.append(String(decoding: bytes[place + 1...place + length], as: UTF8.self))
            place += length + 1
        }
        #expect(names == ["kubernetes", "default", "svc", "cluster", "local"])
        #expect(bytes[(place + 1)...] == [0, 1, 0, 1])
        #expect(script.contains("TCP4:10.96.0.10:53,"))
    }
}
