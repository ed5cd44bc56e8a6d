import ClusterModel
import Foundation
import StateStore
import TestSupport

@testable import SimulatedCloud

/// A failure of one or all machines.
enum Accident: Sendable {
    /// The number selects one of the machines that this can happen to.
    case loss(Int), stop(Int), hang(Int)
    case powerFailure

    static func any(_ generator: inout SeededGenerator) -> Accident {
        let place = Int.random(in: 0..<60, using: &generator)
        return generator.pick([.loss(place), .loss(place), .stop(place), .hang(place), .powerFailure])
    }

    /// - Parameter backedUp: the uids of the clusters that have a backup. Only those may lose their quorum.
    /// - Returns: the machines that are lost.
    func strike(_ contents: inout Simulator.Contents, backedUp: [String]) -> [String] {
        let all = contents.machines.keys.sorted()
        switch self {
        case .loss(let place):
            let losable = all.filter { backedUp.contains(contents.machines[$0]?.cluster.uid ?? "") || contents.isDispensable($0) }
            guard !losable.isEmpty else { break }
            contents.machines[losable[place % losable.count]] = nil
        case .stop(let place): if !all.isEmpty { contents.machines[all[place % all.count]]?.halt() }
        case .hang(let place): if !all.isEmpty { contents.machines[all[place % all.count]]?.hangs = true }
        case .powerFailure:
            for uid in contents.networks.keys { contents.networks[uid]?.isUp = false }
            for name in all { contents.machines[name]?.halt() }
        }
        return all.filter { contents.machines[$0] == nil }
    }
}

extension Simulator.Contents {
    /// A machine that was lost before the state recorded it has left no trace, so it may be created again under the same name.
    mutating func forgetLosses(of unrecorded: Set<String>) { made = made.filter { !unrecorded.contains($0) || machines[$0] != nil } }

    /// Returns whether the other machines still hold a quorum of etcd's data without this one.
    fileprivate func isDispensable(_ name: String) -> Bool {
        guard let machine = machines[name], machine.hasEtcdData, let etcd = networks[machine.cluster.uid]?.etcd else { return true }
        let left = Set(machines.values.filter { $0.hasEtcdData && $0.record.name != name }.compactMap(\.etcdID))
        return etcd.voters.count { left.contains($0.id) } * 2 > etcd.voters.count
    }
}

extension RandomScenario {
    /// The machines whose creation the state has begun, but not recorded.
    var unrecordedMachines: Set<String> {
        get async throws {
            let machines = try await harness.store.readState("demo")?.machines ?? [:]
            return Set(machines.values.filter { $0.providerID == nil }.map(\.name))
        }
    }

    func forgetUnrecordedLosses() async throws {
        let unrecorded = try await unrecordedMachines.intersection(lostMachines)
        harness.simulator.with { $0.forgetLosses(of: unrecorded) }
    }

    /// Causes a random failure between two commands.
    mutating func accident() async throws {
        switch Int.random(in: 0..<8, using: &generator) {
        case 0..<4:
            let accident = Accident.any(&generator)
            log.append("\(accident)")
            lostMachines.formUnion(harness.simulator.with { accident.strike(&$0, backedUp: backedUp) })
        case 4..<7:
            guard let olderStore else { return }
            log.append("the store was replaced by an older copy")
            specInFile = try await harness.store.readState("demo")?.desired ?? specInFile
            // Only the store knew of the unfinished restore. Its data is still in the backup.
            notes.subtract(unrestoredNotes)
            try FileManager.default.removeItem(atPath: "\(harness.folder)/state")
            try FileManager.default.createDirectory(atPath: "\(harness.folder)/state", withIntermediateDirectories: false)
            try olderStore.write(to: "\(harness.folder)/state")
            wasStoreReplaced = true
        default:
            let hours = Int.random(in: -48...(24 * 300), using: &generator)
            log.append("the clock jumped by \(hours) hours")
            try await harness.clock.context.sleep(.seconds(hours * 3600))
        }
    }
}
