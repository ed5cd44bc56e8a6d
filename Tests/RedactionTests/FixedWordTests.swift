import ClusterModel
import Redaction
import Testing

@Suite struct FixedWordTests {
    private struct Finding: Codable {
        var address: Address
        var cause: String
    }

    @Test func secretThatEqualsTheKindOfAnAddressLeavesItReadable() throws {
        var redactor = try Redactor()
        for secret in ["node", "hunter2-hunter2"] { redactor.add(Secret(secret)) }
        let finding = Finding(address: Address(.node, "hunter2-hunter2"), cause: "it logs in as node")
        let redacted = try redactor.redact(value: finding, fixed: ["address"])
        #expect(redacted.address == Address(.node, "[redacted]") && redacted.cause == "it logs in as [redacted]")
    }
}
