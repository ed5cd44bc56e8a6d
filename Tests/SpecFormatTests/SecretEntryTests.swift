import ClusterModel
import SpecFormat
import TestSupport
import Testing

/// Tests the mistakes that would publish a secret file, or keep its old content.
@Suite struct SecretEntryTests {
    private static let stored = "nodeDefaults: {files: [{path: /etc/tok, secret: true, secretVersion: 0123456789abcdef}]}"

    private func expectRefusal(_ text: String, _ words: String) throws {
        let result = SpecDecoder.decode(text, file: "demo.yaml")
        let found = try #require(throws: SpecDiagnostics.self) { try result.get() }
        #expect(found.errors.contains { $0.message.contains(words) }, "\(found)")
        for shown in found.diagnostics {
            let texts: [String] = [shown.path, shown.message, shown.suggestion?.text ?? "", shown.sourceLine ?? ""]
            #expect(!texts.joined().contains("PLANTED"))
        }
    }

    private func edited(_ assignments: [String]) throws -> String {
        try SpecEdit.apply(assignments, to: Specs.cluster(Self.stored)) { _ in Array("PLANTED".utf8) }
    }

    @Test(arguments: [
        ("content: !PLANTED ", "a tag or an anchor"), ("content: ", "has no value"), ("source: ", "has no value"),
        ("content: user,PLANTED", "unknown key"), ("content: !PLANTED x", "as a tag"), ("contnet: PLANTED", "unknown key 'contnet'"),
    ]) func aDamagedEntryIsRefused(_ fields: String, _ words: String) throws {
        try expectRefusal(Specs.text("nodeDefaults: {files: [{path: /etc/tok, secret: true, \(fields)}]}"), words)
    }

    @Test func anOverrideMustBeSecretToo() throws {
        let file = "controlPlane.files[/etc/tok]"
        try expectRefusal(edited(["\(file).content=@f", "\(file).secret=false"]), "is secret in nodeDefaults")
        #expect(try Specs.decode(edited(["\(file).content=@f", "\(file).secret=true"])).get().cluster.spec.secretFiles.count == 2)
    }

    @Test(arguments: [
        ("[/etc/tok].content=", "is empty"), ("[/etc/tok].source=", "is empty"), ("[/etc/tko].content=@f", "new unencrypted file"),
        ("[/etc/tok]={content: PLANTED}", "new unencrypted file"), ("[/etc/tok].source=@f", "can't be read from a file"),
        ("[/etc/tok]=@f", "must be a mapping"), ("[/etc/tok.content=PLANTED", "not a valid assignment"),
        ("[/etc/tok].content:PLANTED", "not a valid assignment"),
    ]) func aRiskyAssignmentIsRefused(_ assignment: String, _ words: String) throws {
        let error = try #require(throws: SlipwayError.self) { try edited(["nodeDefaults.files\(assignment)"]) }
        #expect(error.cause.contains(words) && !"\(error)".contains("PLANTED"), "\(error)")
    }

    @Test func aMisspelledFieldIsNotQuotedWithItsValue() throws {
        try expectRefusal(edited(["nodeDefaults.files[/etc/tok].contnet=PLANTED"]), "unknown key 'contnet'")
    }

    @Test func aNewFileCanBeDeclaredPublic() throws {
        let text = try edited(["controlPlane.files[/etc/motd].content=hello", "controlPlane.files[/etc/motd].secret=false"])
        #expect(try Specs.decode(text).get().cluster.spec.controlPlane.files == [FileSpec(path: "/etc/motd", content: "hello")])
    }
}
