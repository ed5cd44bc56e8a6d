import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// Kills one thing on each kind of cluster, expects exactly one root problem, and follows its remedy.
@Suite(.tier(.sampled)) struct RootCauseTests {
    enum Death: Sendable, Equatable {
        case gone, stopped, hung, withoutSSH, network
        case service(NodeService)
    }

    struct Case: Sendable, CustomTestStringConvertible {
        var cluster: MatrixCluster
        var role: MachineRole
        var death: Death

        var testDescription: String { "\(cluster)/\(role)/\(death)" }
        var refusesLogins: Bool { [.hung, .withoutSSH].contains(death) }
        /// Whether Slipway can create another machine in the dead one's place.
        var isReplaceable: Bool { cluster.provider != .hosts && (role == .worker || cluster.controlPlaneCount > 1) }
    }

    static let cases: [Case] = MatrixCluster.all.flatMap { cluster -> [Case] in
        // Hosts are never stopped from outside, and only the local cloud's network can be down.
        let machine: [Death] = [.gone, .hung, .withoutSSH] + (cluster.provider == .hosts ? [] : [.stopped])
        let network: [Death] = cluster.provider == .local ? [.network] : []
        let controlPlane: [Death] = machine + network + [.service(.etcd), .service(.apiserver), .service(.scheduler)]
        let worker: [Death] = cluster.controlPlaneCount > 1 ? [] : machine + NodeService.node.map(Death.service)
        return controlPlane.map { Case(cluster: cluster, role: .controlPlane, death: $0) }
            + worker.map { Case(cluster: cluster, role: .worker, death: $0) }
    }

    /// Providers take turns, except where the remedy depends on the provider.
    private static let tried: [Case] = TestDepth.sample(cases, oneIn: 3) { test in
        test.death == .hung ? test.testDescription : "\(test.cluster.controlPlaneCount)/\(test.role)/\(test.death)"
    }

    @Test(arguments: tried) func oneCauseIsOneProblemAndItsRemedyWorks(_ test: Case) async throws {
        try await test.cluster.withCopy { shell in
            let machine = try #require(shell.machines(test.role).last).name
            try await kill(machine, test, in: shell)

            let report = try await validate(shell)
            let root = try #require(report.rootProblems.first)
            #expect(report.rootProblems.count == 1, "\(report.rootProblems)")
            #expect(root.address.description.contains(test.death == .network ? "network/demo" : machine))
            let problems = report.conditions.flatMap(\.problems)
            #expect(root.consequences.count == problems.count - 1, "the grouping loses no problem")
            if test.refusesLogins || [.gone, .stopped].contains(test.death) {
                #expect(!problems.contains { $0.remedy.contains("slipway ssh demo \(machine)") }, "\(problems)")
            }
            let text = await shell.run(Shell.arguments("validate")).output.replacing(/\s+/, with: " ")
            #expect(text.components(separatedBy: root.remedy.text).count == 2 && !text.contains("not known"), "\(text)")

            if test.refusesLogins, !test.isReplaceable, test.cluster.provider != .local {
                // No command of Slipway's can reboot this machine.
                #expect(root.remedy.hasPrefix("restart the host") || root.remedy.contains("reboot it"), "\(root.remedy.text)")
                Self.hang(machine, nil, in: shell.simulator)
            } else {
                if test.refusesLogins, test.isReplaceable { #expect(root.remedy.hasSuffix("--machine \(machine) --yes")) }
                try await follow(root.remedy.text, in: shell)
            }
            let after = await shell.run(Shell.arguments("validate --wait 2m"))
            #expect(after.code == 0, "\(after.output)")
        }
    }

    @Test func twoDeadMachinesAreTwoProblemsAndTheControlPlaneComesFirst() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.with { $0.machines["demo-nodes-a-1"] = nil }
            shell.simulator.machine("demo-control-plane-a-1") { $0.services[.etcd] = .failed }
            let report = try await validate(shell)
            #expect(report.rootProblems.map(\.address) == ["etcd/demo-control-plane-a-1", "machine/demo-nodes-a-1"])
        }
    }

    @Test(arguments: [NodeService.etcd, .apiserver]) func controlPlaneServiceExplainsItsOwnNode(service: NodeService) async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 3).withCopy { shell in
            let machine = try #require(shell.machines(.controlPlane).last).name
            shell.simulator.machine(machine) {
                $0.services[service] = .failed
                $0.joinedAt = .distantFuture
            }
            let roots = try await validate(shell).rootProblems
            #expect(roots.map(\.condition) == [service == .etcd ? .etcd : .services], "\(roots)")
            #expect(roots.first?.consequences.contains { $0.address == "node/\(machine)" } == true, "\(roots)")
        }
    }

    /// After the operator's address has changed, replacing machines would only do harm.
    @Test func noMachineIsBlamedIfAllRefuseLogins() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            for machine in shell.machines(.controlPlane) + shell.machines(.worker) {
                Self.hang(machine.name, .withoutSSH, in: shell.simulator)
            }
            let report = try await validate(shell)
            #expect(report.rootProblems.map(\.cause) == ["no machine accepts a login"])
            #expect(report.conditions.flatMap(\.problems).allSatisfy { $0.remedy.contains("spec.access.ssh") })
        }
    }

    /// The cause mentions host keys, but the pinned one is right.
    @Test func hostWithoutACommonKeyExchangeGetsTheLoginsOwnAdvice() async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            let machine = try #require(shell.machines(.worker).last).name
            let error = SlipwayError(.failed, doing: "connecting", cause: "it offers host keys ssh-dss", hint: "allow curve25519-sha256")
            var hardened = shell
            hardened.hosts = AlteredHosts(shell.simulator) { request, result in
                if request.machine == machine { throw error }
                return result
            }
            let root = try #require(try await validate(hardened).rootProblems.first)
            #expect(root.address == Address(.host, machine) && root.remedy.hasPrefix("allow curve25519-sha256; if it is lost"), "\(root)")
        }
    }

    private func validate(_ shell: Shell) async throws -> ValidationReport {
        let run = await shell.run(Shell.arguments("validate -o json"))
        #expect(run.code == 2)
        return try JSONDecoder().decode(ValidationReport.self, from: Data(run.output.utf8))
    }

    private func kill(_ machine: String, _ test: Case, in shell: Shell) async throws {
        let simulator = shell.simulator
        switch test.death {
        case .gone: simulator.with { $0.machines[machine] = nil }
        case .stopped: try await simulator.stopMachine(ClusterIdentity(name: "demo", uid: try shell.uid), name: machine)
        case .network: simulator.reboot()
        case .service(let service): simulator.machine(machine) { $0.services[service] = .failed }
        case .hung, .withoutSSH:
            Self.hang(machine, test.death, in: simulator)
            guard !test.isReplaceable else { return }
            // A restart ends the hang.
            simulator.fail { call, _ in
                if call.hasPrefix("startMachine") { Self.hang(machine, nil, in: simulator) }
                return nil
            }
        }
    }

    /// - Parameter death: nil to let the machine recover.
    private static func hang(_ name: String, _ death: Death?, in simulator: Simulator) {
        let isSilentHost = death != nil && simulator.provider.traits.usesExistingHosts
        simulator.machine(name) { machine in
            machine.hangs = death != nil
            machine.record.isSilent = isSilentHost ? true : nil
            for service in [NodeService.kubelet, .apiserver, .etcd] { machine.healthyAt[service] = death == .hung ? .distantFuture : nil }
        }
    }

    /// Runs the remedy's commands as printed, except those that only read a log. A restore is printed as a preview.
    private func follow(_ remedy: String, in shell: Shell) async throws {
        let commands = remedy.components(separatedBy: "slipway ").dropFirst().map { String($0.prefix { $0 != ";" }) }
        for command in commands where !command.hasPrefix("ssh ") {
            let run = await shell.run(command.components(separatedBy: " ") + (command.hasPrefix("restore") ? ["--yes"] : []))
            try #require(run.code == 0, "\(command): \(run.messages)")
        }
    }
}
