import Bootstrap
import ClusterModel
import Drivers
import Planning

/// Adds the volumes that a plan moves, and checks that their destinations can take them.
extension PlanAnnotator {
    private typealias Report = VolumeCopyScripts.Report

    /// - Throws: `.refused` if a volume can't be moved.
    func addingVolumeMoves(to plan: Plan, combining stages: [Plan]) async throws -> Plan {
        guard consents.movesVolumes == true else { return plan }
        let moves = try await VolumeMovePlanner.moves(of: plan, combining: stages, seen: seen, state: state).concurrentMap(
            atOnce: 8, measured)
        guard !moves.isEmpty else { return plan }
        var plan = plan
        plan.volumeMoves = moves
        let machines = (state.machines.values.map(\.definition) + plan.newMachines).keyed(by: \.name)
        let byDestination = Dictionary(grouping: moves, by: \.to).sorted { $0.key < $1.key }.compactMap { name, moves in
            machines[name].map { (machine: $0, moves: moves) }
        }
        plan.warnings += try await byDestination.concurrentMap(atOnce: 8) { try await check($0.machine, for: $0.moves) }.compactMap(\.self)
        let announcements = moves.map { announcement(of: $0, to: machines[$0.to]) }
        plan.warnings += announcements
        plan.lossWarnings = (plan.lossWarnings ?? []).union(announcements.map(\.text))
        return plan
    }

    private func announcement(of move: VolumeMove, to machine: DesiredMachine?) -> Advice {
        let volumes = move.volumes.map { "\($0.claim) (\(TerminalText.size($0.bytes)))" }.joined(separator: ", ")
        let subject = move.volumes.count == 1 ? "the volume of claim \(volumes) moves" : "the volumes of claims \(volumes) move"
        let pods = TerminalText.listed(move.pods, atMost: 3)
        let downtime = move.pods.isEmpty ? "" : "; \(pods) \(move.pods.count == 1 ? "is" : "are") down for the last pass of the copy"
        let oldCopy = machine?.host == nil ? "" : "; the old host keeps its folder"
        return "\(subject) from \(move.from) to \(machine?.title ?? move.to)\(downtime)\(oldCopy)"
    }

    private func measured(_ move: VolumeMove) async throws -> VolumeMove {
        var move = move
        for (index, volume) in move.volumes.enumerated() {
            let script = VolumeCopyScripts(volume: volume.name, path: volume.path, in: state).measure
            let report = try await report(of: script, on: place(of: volume) ?? move.from)
            func refusal(_ cause: String, hint: Advice) -> SlipwayError {
                SlipwayError(
                    .refused, at: Address(.node, move.from), doing: "planning the move of claim \(volume.claim)", cause: cause, hint: hint)
            }
            guard let bytes = report.bytes else {
                throw refusal(
                    "\(TerminalText.clean(volume.path)) isn't a folder, and only folders can be moved",
                    hint: "copy the data and delete the claim, or use \(consent: .deleteVolumes) in place of \(consent: .moveVolumes)")
            }
            // A host gets rsync from its package archive. A local machine has no archive.
            guard report.hasRsync || state.machines[move.from]?.host != nil else {
                throw refusal("the machine lacks rsync, because an earlier release of Slipway created it", hint: "install rsync on it")
            }
            move.volumes[index].bytes = bytes
        }
        return move
    }

    /// The machine that has the volume now. A later stage may move it a second time.
    private func place(of volume: VolumeMove.Volume) -> String? {
        seen.cluster.workload?.boundVolumes?.first { $0.folder?.volume == volume.name }?.nodes.first
    }

    /// Returns a warning if the machine can't be inspected yet. The drain checks it again before it copies anything.
    private func check(_ machine: DesiredMachine, for moves: [VolumeMove]) async throws -> Advice? {
        var reserved: [Int: Int] = [:]
        for move in moves {
            for volume in move.volumes {
                let found: Report
                do {
                    found = try await inspect(machine, for: volume, from: move.from)
                } catch let error as SlipwayError {
                    return "the room for the volumes on \(machine.title) is checked only before they are copied: \(error.cause)"
                }
                if let refusal = found.refusal(of: volume, on: machine.title, reserved: reserved[found.fileSystem] ?? 0) {
                    throw refusal
                }
                reserved[found.fileSystem, default: 0] += max(0, volume.bytes - found.reusable)
                if machine.host != nil, let memory = found.memory {
                    try checkMemory(memory, of: machine, for: move)
                }
            }
        }
        return nil
    }

    private func inspect(_ machine: DesiredMachine, for volume: VolumeMove.Volume, from source: String) async throws -> Report {
        let script = VolumeCopyScripts(volume: volume.name, path: volume.path, in: state).inspectDestination
        if seen.hosts[machine.name]?.facts != nil {
            return try await report(of: script, on: machine.name)
        }
        guard let host = machine.host, let hosts = open.cloud.services.existingHosts else {
            // A new local machine is empty, and shares this computer's disk with the old one.
            return try await report(of: VolumeCopyScripts(volume: volume.name, path: "/var/lib", in: state).inspectDestination, on: source)
                .ofEmptyFolder
        }
        return try report(from: await hosts.read(script, on: host), of: machine.name)
    }

    /// The forecast doesn't know the size of a host that has yet to join.
    private func checkMemory(_ memory: Int, of machine: DesiredMachine, for move: VolumeMove) throws {
        let pods = (seen.cluster.workload?.pods ?? []).filter { $0.uses(anyOf: move.claims) && !$0.isEnding }
        let requested = pods.reduce(0) { $0 + ($1.traits?.requests.memory ?? 0) }
        guard requested > memory else { return }
        throw SlipwayError(
            .refused, at: Address(.node, move.from), doing: "checking that \(TerminalText.listed(move.pods, atMost: 3)) can move",
            cause:
                "it requests \(ComputeResources.formatMemory(requested)) of memory, and \(machine.title) has \(ComputeResources.formatMemory(memory))",
            hint: "use a larger host, or lower the requests")
    }

    private func report(of script: HostScript, on machine: String) async throws -> Report {
        let located = state.refreshed(by: seen.cloud)
        return try report(from: await open.clients.login.attempt(script, on: machine, state: located, timeout: .seconds(600)), of: machine)
    }

    private func report(from result: HostResult, of machine: String) throws -> Report {
        guard result.exitStatus != 0 else { return Report(result.text) }
        throw SlipwayError(.failed, at: Address(.host, machine), doing: "inspecting a volume's folder", cause: result.errorSummary)
    }
}

extension DesiredMachine {
    fileprivate var title: String { host.map { "\(name) (\($0.address))" } ?? name }
}
