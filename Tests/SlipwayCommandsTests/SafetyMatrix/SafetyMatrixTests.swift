import ArgumentParser
import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// Runs commands in combinations of situations, pending changes and providers, and checks the safety rules in each.
///
/// `SLIPWAY_TEST_CASE=update/workerHung/more/aws-3` runs a single case; commas separate several. `SLIPWAY_TEST_SEED` chooses another
/// long sample.
@Suite(.tier(.matrix)) struct SafetyMatrixTests {
    private static let all: [MatrixCase] = cases(on: MatrixCluster.all)
    private static let onHetzner: [MatrixCase] = cases(on: MatrixCluster.onHetzner)

    private static func cases(on clusters: [MatrixCluster]) -> [MatrixCase] {
        MatrixCase.Command.allCases.flatMap { command in
            MatrixSituation.allCases.flatMap { situation in
                MatrixCluster.Change.allCases.flatMap { change in
                    clusters.filter { situation.applies(to: $0) && change.applies(to: $0) }
                        .map { MatrixCase(command: command, situation: situation, change: change, cluster: $0) }
                }
            }
        }
    }

    /// The daily cases on Hetzner, whose plans differ from those on AWS only in how the API is reached.
    private static let dailyOnHetzner: Set<String> = [
        "update/controlPlaneGone/none/hetzner-3", "rollMachine/controlPlaneHung/none/hetzner-3", "serve/movedStore/none/hetzner-3",
        "roll/healthy/controlPlaneSize/hetzner-1", "upgrade/healthy/release/hetzner-1", "restore/controlPlaneGone/none/hetzner-1",
        "delete/healthy/none/hetzner-1",
    ]

    /// Every command in every situation, and with every change on a healthy cluster, on clusters that take turns. The two sets stay
    /// apart because a refusal would hide the change. The remaining cases combine a broken machine with other work.
    private static var systematic: [MatrixCase] {
        let chosen = all.filter { item in
            // These four ignore the spec, and the forms of a roll differ only in which machines they select.
            if item.change != .none, [.stop, .backup, .delete, .serve].contains(item.command) { return false }
            let concernsStore = item.situation.isStale || [.onlyPreviewed, .createdAgain, .interruptedRotation].contains(item.situation)
            if concernsStore, [.rollControlPlane, .rollMachine, .rollAll].contains(item.command) { return false }
            if item.change == .none || item.situation == .healthy { return true }
            let isHard = [.stopped, .scratchData, .stoppedWithScratchData, .workerProxyBroken].contains(item.situation)
            if isHard, item.command == .applyFile { return true }
            if item.situation == .workerStopped, item.change == .sizeInPlace { return [.reconcile, .rotate].contains(item.command) }

            guard item.situation.isLasting || item.situation == .controlPlaneGone, [.update, .reconcile].contains(item.command) else {
                return false
            }
            return [.more, .controlPlaneSize, .release].contains(item.change)
        }
        let groups = Dictionary(grouping: chosen) { "\($0.command)/\($0.situation)/\($0.change)" }.sorted { $0.key < $1.key }
        return groups.enumerated().map { index, group in
            let useful = group.value.filter { item in
                // Without an API, nothing but a resize is possible.
                !item.situation.affectsControlPlane || item.change == .none
                    || (item.cluster.controlPlaneCount == 1) == (item.change == .controlPlaneSize)
            }
            return useful[index % useful.count]
        }
    }

    /// A fifth of the commands in each situation and with each change. The cases that a rule depends on are all kept: stale stores, a broken
    /// machine beside other work, and the commands that replace a broken machine.
    private static var daily: [MatrixCase] {
        TestDepth.sample(systematic, oneIn: 5) { item in
            let isHealthy = item.situation == .healthy
            let replaces = [.rollMachine, .serve].contains(item.command) && item.change == .none
            let isKept = item.situation.isStale || replaces || isHealthy == (item.change == .none)
            return isKept ? item.description : "\(item.situation)/\(item.change)"
        }
    }

    private static func selected() throws -> [MatrixCase] {
        if let selection = CaseSelection.current { return try selection.select(from: all + onHetzner, name: \.description) }
        var generator = SeededGenerator(seed: ProcessInfo.processInfo.environment["SLIPWAY_TEST_SEED"].flatMap { UInt64($0) } ?? 1)
        guard TestDepth.isLong else { return daily + onHetzner.filter { dailyOnHetzner.contains($0.description) } }
        let sample = Array(all.shuffled(using: &generator).prefix(1500))
        return systematic + sample + onHetzner.shuffled(using: &generator).prefix(500)
    }

    @Test func noCommandBreaksASafetyRule() async throws {
        let cases = try Self.selected()
        try #require(!cases.isEmpty)
        let start = ContinuousClock.now
        let failures = try await cases.concurrentMap(atOnce: 4) { item -> [String] in
            let found = (try? await item.violations()) ?? ["the case couldn't be set up"]
            return found.map { "\(item): \($0)" }
        }
        for failure in failures.joined() { Issue.record("\(failure)") }
        print(
            "safety matrix: \(cases.count) of \(Self.all.count + Self.onHetzner.count) cases in \((ContinuousClock.now - start).components.seconds) s"
        )
    }

    /// A new command has to be added to the matrix, or listed here with the reason why it needs no case.
    @Test func everyCommandIsClassified() {
        let readOnly = [
            "status", "report", "version", "get", "validate", "plan", "rehearse", "export", "import", "completion", "schema", "man",
            "init", "doctor", "explain", "logs",
        ]
        // `SafetyExampleTests` covers `state move`.
        let storeOnly = ["replace", "set", "edit", "state", "unlock"]
        // `NarrowCommandTests` covers these.
        let amending = ["load", "login"]
        // This needs a removed host, which `DeadHostTests` has.
        let forRemovedHosts = ["clean"]
        let interactive = ["ssh"]
        let known = Set(readOnly + storeOnly + amending + forRemovedHosts + interactive + MatrixCase.Command.allCases.map(\.verb))
        #expect(Set(Slipway.configuration.subcommands.map { $0._commandName }) == known)
    }
}
