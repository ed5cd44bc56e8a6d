import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

/// Runs the commands that end pods against each shape of application.
///
/// `SLIPWAY_TEST_CASE=spread/rollAll` selects cases by prefix; commas separate several.
@Suite(.tier(.matrix)) struct ApplicationSafetyMatrixTests {
    private static let all: [ApplicationCase] = WorkloadShape.allCases.flatMap { shape in
        ApplicationCase.Command.allCases.flatMap { command in
            [CloudProvider.aws, .local, .hosts].filter(command.applies).map {
                ApplicationCase(shape: shape, command: command, provider: $0)
            }
        }
    }

    /// Returns the commands in which the shape makes a difference.
    private static func dailyCommands(for shape: WorkloadShape) -> [ApplicationCase.Command] {
        switch shape {
        case .spread, .cannotStart: ApplicationCase.Command.allCases
        case .halfReady: [.rollAll, .resizeInPlace, .shrink, .deleteMachine, .patch]
        case .lastPod: [.resize, .resizeInPlace, .patch]
        case .slowToStop: [.resize, .resizeInPlace, .shrink, .deletePool, .taint]
        case .stateful: [.resize, .patch, .maxPods]
        case .controlPlane: [.rollAll, .deleteMachine, .patch, .upgrade]
        case .slowDaemonSet: [.resize, .resizeInPlace, .shrink, .deletePool, .patch, .taint, .maxPods]
        case .cordoned: [.rollAll, .resizeInPlace, .shrink, .deleteMachine, .patch]
        }
    }

    private static func selected() throws -> [ApplicationCase] {
        if let selection = CaseSelection.current { return try selection.select(from: all, name: \.description) }
        guard !TestDepth.isLong else { return all }
        let relevant = all.filter { $0.provider == .aws && dailyCommands(for: $0.shape).contains($0.command) }
        // Every command has to stop for pods that can't start.
        return TestDepth.sample(relevant, oneIn: 2) { $0.shape == .cannotStart ? $0.description : "\($0.shape)" }
    }

    @Test func noCommandTakesAnApplicationDown() async throws {
        let cases = try Self.selected()
        let start = ContinuousClock.now
        let failures = try await cases.concurrentMap(atOnce: 4) { item -> [String] in
            let found = (try? await item.violations()) ?? ["the case couldn't be set up"]
            return found.map { "\(item): \($0)" }
        }
        for failure in failures.joined() { Issue.record("\(failure)") }
        print("application matrix: \(cases.count) of \(Self.all.count) cases in \((ContinuousClock.now - start).components.seconds) s")
    }

    /// No command does this, so only a made-up plan shows that the monitor would notice.
    @Test(arguments: [false, true]) func monitorReportsTheLossOfTheLastPodWithoutConsent(hasConsent: Bool) async throws {
        try await ApplicationCluster(provider: .aws, layout: .onePool).withCopy { shell in
            let (simulator, cluster) = (shell.simulator, ClusterIdentity(name: "demo", uid: try shell.uid))
            simulator.network(cluster.uid) { $0.deploy(.spread) }
            simulator.monitor?.allow(.drainFirst)
            var plan = Plan(intent: .roll, cluster: cluster, steps: [])
            plan.consents = hasConsent ? [.skipPodWait] : nil
            try await Plan.$running.withValue(plan) {
                for machine in shell.machines(.worker) { try await simulator.stopMachine(cluster, name: machine.name) }
            }
            let last = try #require(shell.machines(.worker).last).name
            let loss = "applicationsStayUp: Deployment default/shop lost its last ready pod at 'stopMachine \(last)'"
            #expect(simulator.monitor?.violations == (hasConsent ? [] : [loss]))
        }
    }
}
