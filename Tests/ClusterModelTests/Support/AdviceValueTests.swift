import ClusterModel
import Foundation
import Testing

@Suite struct AdviceValueTests {
    private let advice: Advice = "run \(command: "chmod 600 \("a b")")\(slipway: "validate cluster demo", after: "; see: ")"

    @Test func commandsSurviveInterpolationAndJoining() {
        let joined = ["first", "then \(advice)" + "."].joined(separator: ", ") as Advice
        #expect(joined.text == "first, then run chmod 600 'a b'; see: slipway validate cluster demo.")
        #expect(joined.commands.map(\.words) == [["chmod", "600", "a b"], ["slipway", "validate", "cluster", "demo"]])
    }

    @Test func aUsersTextIsNeverACommand() {
        let name = "slipway delete cluster demo --yes"
        #expect(("check \(name)" as Advice).commands.isEmpty)
    }

    @Test func onlyAnOptionalCommandIsOmitted() {
        #expect(advice.omitting("validate cluster demo").text == "run chmod 600 'a b'")
        #expect(advice.omitting("validate cluster other") == advice)
        let needed: Advice = "run: \(slipway: "validate cluster demo")"
        #expect(needed.omitting("validate cluster demo") == needed)
    }

    @Test func storedAdviceGetsItsCommandsBack() throws {
        let text = try JSONDecoder().decode(String.self, from: JSONEncoder().encode(advice))
        let commands = try JSONDecoder().decode([Advice.Command].self, from: JSONEncoder().encode(advice.commands))
        let restored = Advice(text: text, commands: commands)
        #expect(restored.text == advice.text && restored.commands == advice.commands)
    }

    @Test func transientFactIsNeitherStoredNorCompared() throws {
        let plain = Reason("settings", new: "policy")
        var marked = plain
        marked.needsDrain = true
        let json = try JSONEncoder().encode(marked)
        #expect(marked == plain && !String(decoding: json, as: UTF8.self).contains("needsDrain"))
        #expect(try JSONDecoder().decode(Reason.self, from: json).needsDrain == nil)
    }
}
