import ClusterModel
import Foundation
import TerminalLayout
import Testing

/// Rules for the sources that the compiler can't enforce.
@Suite struct SourceRuleTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..").standardized

    /// Returns the matching lines of all Swift files in `folders`. `Regex` would take many seconds in a debug build.
    private static func lines(matching pattern: String, in folders: [String] = ["Sources"]) throws -> [(file: String, text: String)] {
        let output = Pipe()
        let grep = Process()
        grep.executableURL = URL(filePath: "/bin/grep")
        grep.arguments = ["-rE", "--include=*.swift", "-e", pattern] + folders
        grep.currentDirectoryURL = root
        grep.standardOutput = output
        try grep.run()
        let found = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        grep.waitUntilExit()
        #expect(grep.terminationStatus <= 1)
        return found.split(separator: "\n").map { line in
            let path = line.prefix { $0 != ":" }
            return (URL(filePath: String(path)).lastPathComponent, String(line.dropFirst(path.count + 1)))
        }
    }

    @Test(arguments: ["Sources/Core", "Sources/Providers/AWSCloud", "Tests/SlipwayCommandsTests", "Tests/EndToEndTests"])
    func foldersHaveAtMost25Files(below top: String) throws {
        let files = try FileManager.default.subpathsOfDirectory(atPath: Self.root.appending(path: top).path)
        let folders = files.filter { $0.hasSuffix(".swift") }.map { $0.split(separator: "/").dropLast().joined(separator: "/") }
        let counts = Dictionary(folders.map { ($0, 1) }, uniquingKeysWith: +)
        let crowded = counts.filter { $0.value > 25 }
        #expect(counts.count > 1 && crowded.isEmpty, "split these by job: \(crowded)")
    }

    @Test func stateOfAServiceIsNeverComparedAsText() throws {
        #expect(try Self.lines(matching: #"[=!]= "(active|inactive|activating)""#).map { "\($0.file): \($0.text)" } == [])
    }

    /// A swap can use `swap`. A function's result may still be taken apart.
    @Test func eachStatementHasOneBinding() throws {
        let found = try Self.lines(matching: #"(^ *|[{:] | in |(let|var) )\([][A-Za-z0-9_.$?" ]+,[^()]+\)(: \(.*\))? = \("#)
        #expect(found.map { "\($0.file): \($0.text)" } == [])
    }

    @Test func filesAreReadOnlyWithALimit() throws {
        let unlimited = #"contentsOfFile|(Data|String)\(contentsOf:|contents\(atPath|readToEnd|readDataToEndOfFile|upTo: (Int)?\.max"#
        #expect(try Self.lines(matching: unlimited).map(\.text) == [])
        // These read in pieces, from a file of any size or from a socket or terminal.
        let streaming: Set = [
            "CarriedChannel.swift", "CommandInput.swift", "CompressedFiles.swift", "Descriptor.swift", "ImageStore.swift",
            "RestoreCluster.swift", "SecretPrompt.swift", "WakeUp.swift",
        ]
        let direct = try Self.lines(matching: #"FileHandle\(forReading|fopen\(|Glibc\.read\(|= read\([a-z.]+, (&|[a-z.]+baseAddress)"#)
        #expect(Set(direct.map(\.file)) == streaming)
    }

    /// `poll` returns nil after its timeout. A wait that may go on uses `pollThenContinue`.
    @Test func noTimeoutIsDiscarded() throws {
        #expect(try Self.lines(matching: #"_ = try\?? await [a-z.]*poll(UntilDone)?\("#).map { "\($0.file): \($0.text)" } == [])
    }

    /// The runtime can crash on such a task. See `withChildTasks`.
    @Test func nothingDeclaresAnAsyncLet() throws {
        let found = try Self.lines(matching: #"(^|[{;]) *async +(let|var) "#, in: ["Sources", "Tests", "Benchmarks"])
        #expect(found.map { "\($0.file): \($0.text)" } == [])
    }

    /// `Invocation` can't add the store's options to a command that is only text.
    @Test func suggestedCommandsAreValues() throws {
        let verbs = "apply|backup|create|delete|edit|export|get|load|login|patch|plan|reconcile|restore|rolling-update|rotate|serve|set|ssh"
        let found = try Self.lines(matching: #"^[^/]*"[^"]*slipway (\#(verbs)|start|state|stop|update|upgrade|validate) [a-z -]*\\\("#)
        // The progress of a step is printed as it is.
        #expect(found.map(\.file) == ["MachineDriver+APIRoutes.swift"], "\(found)")
    }

    @Test func nothingSearchesSlipwaysOwnMessages() throws {
        let search = #"[?)]*\.(contains|has(Prefix|Suffix)|split|(firstR|r)ange|(first|whole)Match|matches|replacing|components)\b"#
        #expect(try Self.lines(matching: #"\b([hH]int|remedy|suggestion|advice|warning|doing)\??(\.text)?"# + search).map(\.text) == [])
        let fromOtherPrograms: Set = [
            "APIHealth+Progress", "ExplainedPods", "HelmChange", "PodStarts", "ProbeRules+Pods", "ProbeRules+Traffic", "QuotaCheck",
            "Validation+Kubernetes", "YAMLSyntaxProblem",
        ]
        // The logs of earlier runs have nothing but text.
        let fromLogs: Set = ["Redactor+Settings", "RunSummary"]
        let found = try Self.lines(matching: #"\b(cause|message|detail|reason\.(old|new))"# + search, in: ["Sources/Core"])
        #expect(Set(found.map { String($0.file.dropLast(".swift".count)) }) == fromOtherPrograms.union(fromLogs))
    }

    @Test func pathsAndURLsInHintsAreQuoted() throws {
        let options =
            #"(--(state|assets|mirror|profile|kubeconfig|out|ssh-key|(key-|password-|passphrase-)?file)|move .* --to|chmod 600) \\\("#
        let found = try Self.lines(matching: options)
        #expect(found.count > 10)
        #expect(found.filter { !$0.text.contains(#"\(command: "#) && !$0.text.contains(#"\(slipway: "#) }.map(\.text) == [])
    }

    @Test func everyProgramInAHintIsKeptOnOneLine() throws {
        let used = try Self.lines(matching: #"\\\(command: "[a-z]"#).flatMap { line in
            line.text.matches(of: #/\(command: "([a-z][a-z-]*)\s/#).map { String($0.1) }
        }
        #expect(used.contains("aws"))
        for program in Set(used) { #expect(wrap("try: \(program) a b", width: 1) == "try:\n\(program) a b") }
    }
}
