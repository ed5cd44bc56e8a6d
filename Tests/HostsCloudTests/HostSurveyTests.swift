import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct HostSurveyTests {
    private let tags = NetworkTags(serial: 2, tags: ["a": "b c"])

    private func output() throws -> String {
        "receipt \(try Sample.claimFile().line)\ntags \(try tags.line)\npeers 00ff\nmachine-id abc\nstopped\nprocessor aarch64\n"
    }

    @Test func everyFactIsParsed() throws {
        let survey = try HostSurvey(output())
        #expect(survey.claimFile == Sample.claimFile())
        #expect(survey.tags == tags)
        #expect(survey.peersDigest == "00ff")
        #expect(survey.machineID == "abc")
        #expect(survey.isStopped)
        #expect(survey.architecture == Architecture.arm64)
    }

    @Test func unreadableClaimFileIsRefused() throws {
        var later = Sample.claimFile()
        later.formatVersion += 1
        for text in ["", "{", try later.line] {
            let error = #expect(throws: SlipwayError.self) { try HostSurvey("receipt \(text)\n") }
            #expect(error?.code == .refused)
        }
    }

    @Test func newerTagsWinButMarksNeverRegress() {
        let mark = Tag.highWaterPrefix + "nodes"
        let earlier = NetworkTags(serial: 1, tags: [mark: "10", Tag.etcdMark: "initialised t", "plain": "old", "only": "here"])
        let later = NetworkTags(serial: 2, tags: [mark: "9", Tag.etcdMark: "initialising t one", "plain": "new"])
        let expected = NetworkTags(serial: 2, tags: [mark: "10", Tag.etcdMark: "initialised t", "plain": "new", "only": "here"])
        #expect(earlier.merged(with: later) == expected)
        #expect(later.merged(with: earlier) == expected)
    }

    @Test(arguments: ["nan", "inf", "-inf", "1e30"]) func invalidHostTimeDoesNotCrash(time: String) throws {
        let output = "time \(time)\n" + Sample.inspection(of: Sample.address(1), time: 5)
        let facts = HostInspection(output, survey: try HostSurvey("processor x86_64"), asked: 0...10)
        let rules = HostRules(host: Sample.host(1), role: .worker, inventory: HostInventory(), facts: facts, architecture: nil)
        let others = rules.findings.filter { $0.check != "clock" }
        #expect(others.isEmpty)
    }

    /// A host can print anything. That must neither crash Slipway nor make a claimed host appear free.
    @Test func corruptOutputIsHandledSafely() throws {
        var random = SeededGenerator(seed: 1)
        let sound = try output() + Sample.inspection(of: Sample.address(1), time: 5) + "port tcp 6443 x\nfirewall nftables ip t\nh t YWJj\n"
        let pieces = ["", " ", "\n", "-", "/", "@revoked ", "\u{0}", "é", "\"", "99999999999999999999", "\nport\n", "\nfirewall\n"]
        let blank = try HostSurvey("")
        for round in 0..<500 {
            var words = sound.split(separator: " ").map { String($0) }
            for _ in 0..<4 {
                let index = Int.random(in: words.indices, using: &random)
                let piece = random.pick(pieces)
                words[index] = random.chance(50) ? piece : piece + words[index]
            }
            let text = words.joined(separator: " ")
            let survey = try? HostSurvey(text)
            if let survey, text.hasPrefix("receipt ") { #expect(survey.claimFile != nil, "round \(round)") }
            let facts = HostInspection(text, survey: survey ?? blank, asked: 0...10)
            let rules = HostRules(host: Sample.host(1), role: .controlPlane, inventory: HostInventory(), facts: facts, architecture: nil)
            let withoutRemedy = rules.findings.filter { $0.remedy.text.isEmpty }
            #expect(withoutRemedy.isEmpty, "round \(round)")
            let malformed = KnownHosts("host \(text)", file: "known").keys(for: ["host"]).filter { $0.fingerprint.count != 50 }
            #expect(malformed.isEmpty, "round \(round)")
        }
    }
}
