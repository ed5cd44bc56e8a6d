import ClusterModel
import Foundation
import TestSupport
import Testing

@Suite struct SecretFilterTests {
    private func filter(_ values: String...) -> SecretFilter {
        let filter = SecretFilter()
        filter.add(texts: values)
        return filter
    }

    @Test(arguments: [
        ("hunter2", "login with hunter2 failed, hunter22 too", "login with <secret> failed, hunter22 too"),
        ("swordfish", "xswordfishx SWORDFISH c3dvcmRmaXNo", "x<secret>x <secret> <secret>"),
        ("a\"b\\c-9921", #"exec: "a\"b\\c-9921" err="a\\\"b\\\\c-9921""#, #"exec: "<secret>" err="<secret>""#),
        ("p@ss w0rd/1", "password=p%40ss%20w0rd%2F1", "password=<secret>"),
        ("my long pass phrase", "error: my\n       long pass\n       phrase is wrong", "error: <secret> is wrong"),
        ("0123456789abcdefghij", "cut off: '0123456789ab…'", "cut off: '<secret>…'"),
        ("postgres://app:s3cr3t@db/app", "authentication failed for s3cr3t", "authentication failed for <secret>"),
        ("483920", "pin 483920, not 4839201", "pin <secret>, not 4839201"),
        ("918273640", "range can't iterate over 9.1827364e+08", "range can't iterate over <secret>"),
    ])
    func valueIsHiddenInEachForm(_ value: String, _ text: String, _ expected: String) {
        #expect(filter(value).hiding(text) == expected)
    }

    @Test(arguments: [
        "abc", "admin", "Ready", "control-plane", "5432", "128Mi", "v1.34.3", "10.0.0.0/16", "kubernetes.io/hostname", "/etc",
        "ClusterRole", "CrashLoopBackOff", "not found",
    ])
    func commonValueStays(_ value: String) {
        #expect(filter(value).hiding("it is \(value).") == "it is \(value).")
    }

    @Test func publicNameStaysEvenIfItIsLearnedLater() {
        let filter = filter("shop-api", "hunter22")
        #expect(filter.hiding("shop-api-1") == "<secret>-1")
        filter.addPublicNames(from: "a test", in: ["name": "demo-shop-api", "script": "echo hunter22", "url": "https://a:hunter22@b"])
        #expect(filter.hiding("shop-api-1 hunter22") == "shop-api-1 <secret>")
    }

    @Test func keysAndNumbersOfJSONStay() {
        let json = #"{"elapsed" : 483920, "a":"483920 elapsed", "b":["x\"y\nelapsed"]}"#
        #expect(filter("elapsed", "483920").hiding(json: json) == #"{"elapsed" : 483920, "a":"<secret> <secret>", "b":["x\"y\n<secret>"]}"#)
    }

    @Test func wordsThatScriptsCompareStay() {
        let json = #"{"kind":"ValidationReport","cause":"ValidationReport"}"#
        #expect(filter("ValidationReport").hiding(json: json) == #"{"kind":"ValidationReport","cause":"<secret>"}"#)
    }

    @Test func randomJSONStaysValidAndLosesTheValue() throws {
        var random = SeededGenerator(seed: 1)
        let pieces = ["\"", "\\", "{", "}", ":", ",", " ", "\n", "é", "://", "?", "@", "u0041", "x"]
        func text() -> String {
            (0..<Int.random(in: 0...6, using: &random)).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
        }
        for _ in 0..<500 {
            let value = "marker" + text() + "99"
            let document = ["key": [text() + value + text()], text(): [text()]]
            let hidden = filter(value).hiding(json: String(decoding: try JSONEncoder().encode(document), as: UTF8.self))
            let decoded = try JSONDecoder().decode([String: [String]].self, from: Data(hidden.utf8))
            #expect(Set(decoded.keys) == Set(document.keys) && !hidden.contains("marker"), "\(hidden)")
        }
    }
}
