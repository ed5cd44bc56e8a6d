import ArgumentParser
import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

/// A situation in which a message suggests a command that deletes, restores, rotates or replaces something.
struct AdviceCase: Sendable, CustomTestStringConvertible {
    enum End: Sendable {
        /// These clusters are healthy and still have all their machines, except those in `without`.
        case healthy(_ clusters: [String] = ["demo"], without: Set<String> = [])
        /// No cluster is left.
        case gone
    }

    var testDescription: String
    /// Fragments of the source lines that contain the advice.
    var sources: [String]
    /// Prefixes of the suggested commands, in the order to run them. An entry that starts with an option stands for the previous command
    /// with that option added.
    var commands: [String]
    var end = End.healthy()
    /// The simulator to start with, or nil for the one of `Shell.withCluster`.
    var simulator: (@Sendable () -> Simulator)?
    /// Sets up the situation, and returns the command line that prints the advice.
    var arrange: @Sendable (Shell) async throws -> [String]
}

extension Shell {
    /// Runs the suggested commands exactly as printed, and checks the result.
    func follow(_ situation: AdviceCase) async throws {
        var shell = self
        // Wide enough that no command is wrapped.
        shell.width = 120
        var command = try await situation.arrange(shell)
        var answer = await shell.run(command)
        let machines = shell.simulator.with { Set($0.machines.keys) }
        var printed = answer.output + answer.messages
        let restores = situation.commands.contains { $0.hasPrefix("restore") }
        #expect(restores || !printed.contains("slipway restore"), "a restore would lose everything written since the backup")
        for (number, beginning) in situation.commands.enumerated() {
            command = try #require(Self.command(beginning, after: command, in: printed), "\(beginning): \(printed)")
            if !command.contains("--yes"), !["set", "get"].contains(command[0]) {
                // Preview the command before applying it.
                shell.simulator.changes.clear()
                answer = await shell.run(command)
                #expect(shell.simulator.changes.all.isEmpty && [0, 77].contains(answer.code), "\(command): \(answer)")
                command.append("--yes")
            }
            answer = await shell.run(command)
            // Earlier commands may fail and print further advice.
            if number == situation.commands.count - 1 { #expect(answer.code == 0, "\(command): \(answer.messages)") }
            printed = answer.output + answer.messages + printed
        }
        switch situation.end {
        case .healthy(let clusters, let without):
            for cluster in clusters {
                let validated = await shell.run("validate", "cluster", cluster)
                #expect(validated.code == 0, "\(validated.output)")
            }
            let lost = shell.simulator.with { machines.subtracting($0.machines.keys) }
            #expect(lost == without, "no other machine may be lost")
        case .gone:
            #expect(shell.simulator.isEmpty)
            #expect(await !shell.run("get", "clusters").output.contains("demo"))
        }
    }

    /// Returns the first command in `text` that has this prefix, without the surrounding words.
    private static func command(_ beginning: String, after last: [String], in text: String) -> [String]? {
        let text = text.replacing(/\s+/, with: " ")
        guard !beginning.hasPrefix("--") else { return text.contains(beginning) ? last + [beginning] : nil }
        guard let start = text.range(of: "slipway \(beginning)") else { return nil }
        var words = text[start.lowerBound...].prefix { !";,()".contains($0) }.split(separator: " ").dropFirst().prefix(12).map(String.init)
        while !words.isEmpty, (try? CachingParser.shared.parse(words)) == nil { words.removeLast() }
        return words.joined(separator: " ").hasPrefix(beginning) ? words : nil
    }

    /// The uid of the only cluster.
    var uid: String { get throws { try #require(simulator.with { $0.networks.keys.first }) } }

    /// Runs a command, and makes it fail at the simulator calls that contain `fragment`.
    func runFailing(at fragment: String, _ command: String...) async {
        simulator.fail { what, _ in what.contains(fragment) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        let answer = await run(command)
        #expect(answer.code != 0, "\(command) was not interrupted")
        simulator.fail(nil)
    }

    func expectSuccess(_ command: String..., sourceLocation: SourceLocation = #_sourceLocation) async {
        let answer = await run(command)
        #expect(answer.code == 0, "\(command): \(answer.messages)", sourceLocation: sourceLocation)
    }

    func remove(_ path: String) throws { try FileManager.default.removeItem(atPath: "\(folder)/\(path)") }
}
