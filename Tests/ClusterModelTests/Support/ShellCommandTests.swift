import ClusterModel
import Foundation
import Testing

@Suite struct ShellCommandTests {
    private static let awkward = [
        "my files/a b.yaml", "o'brien/R&D", "keys (old); more, and  more", "", "$(id) `id` *", "a,", "s3:", "a,b", "it's 'x' \\",
        "a\u{A0}b",
    ]

    @Test func interpolatedValueIsNeverSplit() {
        let kubectl: ShellCommand = "kubectl --context demo"
        let command: ShellCommand = "\(kubectl) get  \("a b")-old --file=\("c d") \(words: ["-n", "e f"]) \(3)"
        #expect(command.words == ["kubectl", "--context", "demo", "get", "a b-old", "--file=c d", "-n", "e f", "3"])
    }

    @Test func shellReadsTheSameWords() throws {
        let output = Pipe()
        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/sh")
        shell.arguments = ["-c", "\(command: "printf %s| \(words: Self.awkward)")"]
        shell.standardOutput = output
        try shell.run()
        #expect(
            String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self) == Self.awkward.map { $0 + "|" }.joined())
        shell.waitUntilExit()
    }
}
