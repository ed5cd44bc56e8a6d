import ArgumentParser
import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

/// Where a message names a command that deletes, restores, exchanges or replaces something.
struct Situation: Sendable, CustomTestStringConvertible {
    enum End: Sendable {
        /// These clusters are healthy, and have all machines that they had before but for those that are named.
        case healthy(_ clusters: [String] = ["demo"], without: Set<String> = [])
        /// There is nothing left of a cluster.
        case gone
    }

    var testDescription: String
    /// Parts of the lines in the sources that have the advice.
    var sources: [String]
    /// How the commands begin that are named, in the order in which they are typed. One that begins with an option is the command
    /// before it with that option.
    var commands: [String]
    var end = End.healthy()
    /// Nil: the one that `Shell.withCluster` has.
    var world: (@Sendable () -> SimulatedWorld)?
    /// Brings it about. Gives the command line that the message answers.
    var happen: @Sendable (Shell) async throws -> [String]
}

extension Shell {
    /// Types what the message names, as it stands there, and sees that all is well afterwards.
    func follow(_ situation: Situation) async throws {
        var shell = self
        // No command is cut at the end of a line.
        shell.width = 120
        var command = try await situation.happen(shell)
        var answer = await shell.run(command)
        let machines = shell.world.with { Set($0.machines.keys) }
        var said = answer.output + answer.messages
        let restores = situation.commands.contains { $0.hasPrefix("restore") }
        #expect(restores || !said.contains("slipway restore"), "what is written to the API since a backup is lost with a restore")
        for (number, beginning) in situation.commands.enumerated() {
            command = try #require(Self.command(beginning, after: command, in: said), "\(beginning): \(said)")
            if !command.contains("--yes"), !["set", "get"].contains(command[0]) {
                // It is looked at before it is done.
                shell.world.changes.clear()
                answer = await shell.run(command)
                #expect(shell.world.changes.all.isEmpty && [0, 77].contains(answer.code), "\(command): \(answer)")
                command.append("--yes")
            }
            answer = await shell.run(command)
            // An answer may lead on.
            if number == situation.commands.count - 1 { #expect(answer.code == 0, "\(command): \(answer.messages)") }
            said = answer.output + answer.messages + said
        }
        switch situation.end {
        case .healthy(let clusters, let without):
            for cluster in clusters {
                let validated = await shell.run("validate", "cluster", cluster)
                #expect(validated.code == 0, "\(validated.output)")
            }
            let lost = shell.world.with { machines.subtracting($0.machines.keys) }
            #expect(lost == without, "what nobody had to lose is there")
        case .gone:
            #expect(shell.world.isEmpty)
            #expect(await !shell.run("get", "clusters").output.contains("demo"))
        }
    }

    /// The first command of a text that begins so, without the words around it.
    private static func command(_ beginning: String, after last: [String], in text: String) -> [String]? {
        let text = text.replacing(/\s+/, with: " ")
        guard !beginning.hasPrefix("--") else { return text.contains(beginning) ? last + [beginning] : nil }
        guard let start = text.range(of: "slipway \(beginning)") else { return nil }
        var words = text[start.lowerBound...].prefix { !";,()".contains($0) }.split(separator: " ").dropFirst().prefix(12).map(String.init)
        while !words.isEmpty, (try? Slipway.parseAsRoot(words)) == nil { words.removeLast() }
        return words.joined(separator: " ").hasPrefix(beginning) ? words : nil
    }

    /// The uid of the only cluster.
    var uid: String { get throws { try #require(world.with { $0.networks.keys.first }) } }

    /// Runs a command that is interrupted at the first change of this kind.
    func cut(at fragment: String, _ command: String...) async {
        world.fail { what, _ in what.contains(fragment) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        let answer = await run(command)
        #expect(answer.code != 0, "nothing has cut \(command) short")
        world.fail(nil)
    }

    func expectDone(_ command: String..., sourceLocation: SourceLocation = #_sourceLocation) async {
        let answer = await run(command)
        #expect(answer.code == 0, "\(command): \(answer.messages)", sourceLocation: sourceLocation)
    }

    func remove(_ path: String) throws { try FileManager.default.removeItem(atPath: "\(folder)/\(path)") }
}
