import ClusterModel
import SpecFormat
import Testing

@testable import Engine
@testable import SlipwayCommands

@Suite struct ExitCodeTests {
    /// The documented exit codes.
    static let table: [SlipwayError.Code: Int32] = [
        .failed: 1, .no: 2, .usage: 64, .invalidSpec: 65, .notFound: 66, .unreachable: 69, .bug: 70, .exists: 73, .tryAgain: 75,
        .refused: 77,
    ]

    @Test(arguments: SlipwayError.Code.allCases) func everyKindOfErrorHasItsCode(_ code: SlipwayError.Code) throws {
        let wanted = try #require(ExitCodeTests.table[code])
        #expect(SlipwayExit.code(of: code) == wanted)
        let (status, text) = report(SlipwayError(code, doing: "testing", cause: "the cause", hint: "the hint"))
        #expect(status == wanted)
        #expect(text == "error: testing: the cause\n  try: the hint\n")
    }

    @Test func onlySuccessExitsWithZero() {
        #expect(SlipwayExit.done == 0)
        #expect(!ExitCodeTests.table.values.contains(0))
    }

    @Test func otherThrownErrorsHaveExitCodes() {
        #expect(report(CancellationError()).0 == 75)
        #expect(report(SpecDiagnostics([])).0 == 65)
        #expect(report(SilentExit.no) == (2, ""))
        #expect(report(SilentExit(code: 3)) == (3, ""))
        struct Foreign: Error {}
        #expect(report(Foreign()).0 == 70, "an unexpected error is a bug")
    }

    /// Most severe first. When a run has two failures, the earlier one in this list sets the exit code.
    static let severityOrder: [SlipwayError.Code] = [
        .bug, .refused, .failed, .invalidSpec, .notFound, .exists, .unreachable, .no, .usage, .tryAgain,
    ]

    @Test func mostSevereFailureSetsTheExitCode() {
        #expect(Set(ExitCodeTests.severityOrder) == Set(SlipwayError.Code.allCases))
        for (index, grave) in ExitCodeTests.severityOrder.enumerated() {
            for light in ExitCodeTests.severityOrder[index...] {
                for codes in [[grave, light], [light, grave]] {
                    var report = RunReport()
                    report.errors = codes.map { SlipwayError($0, doing: "testing", cause: "it") }
                    #expect(SlipwayExit.code(of: RunFailure(report: report)) == ExitCodeTests.table[grave], "\(codes)")
                }
            }
        }
    }

    private func report(_ error: any Error) -> (Int32, String) {
        var code: Int32 = -1
        let text = printed { code = SlipwayMain.report(error, console: $0) }
        return (code, text)
    }
}
