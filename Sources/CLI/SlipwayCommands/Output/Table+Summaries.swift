import ClusterModel
import Foundation
import Operations

/// The tables that `get` and `status` share. Unless they are wide, they fit in 80 columns with typical names.
extension Table {
    init(machines: [Inspect.MachineSummary], now: Date, wide: Bool = false) {
        let hasAccessAddresses = machines.contains { $0.accessAddress != nil }
        let details = ["ADDRESS"] + (hasAccessAddresses ? ["ACCESS"] : []) + ["ROLE", "ZONE", "PODS", "ROLL REASON"]
        self.init(["NAME", "STATUS", "NODE", "VERSION", "AGE", "TYPE"] + (wide ? details : []))
        for machine in machines {
            var row = [
                machine.name, machine.status, machine.node?.rawValue ?? "-", machine.kubernetesVersion ?? "-",
                ShortTime.age(of: machine.joined, at: now), StepText.size(machine.instanceType, machine.market),
            ]
            if wide {
                row += [machine.address ?? "-"] + (hasAccessAddresses ? [machine.accessAddress ?? "-"] : [])
                row += [machine.role.rawValue, machine.zone, machine.role.isNodeRole ? machine.podCIDR : "-", machine.rollReason ?? "-"]
            }
            rows.append(row)
        }
    }

    init(pools: [Inspect.PoolSummary], wide: Bool = false) {
        let hasLimits = wide || pools.contains { $0.max != nil }
        self.init(
            ["NAME", "MACHINES", "WANTED"] + (hasLimits ? ["MIN", "MAX"] : []) + ["TO ROLL", "TYPE", "ZONES"]
                + (wide ? ["ROLL REASON"] : []))
        for pool in pools {
            var row = [pool.name, "\(pool.machines)", "\(pool.count)"]
            if hasLimits { row += [pool.min?.description ?? "-", pool.max?.description ?? "-"] }
            row += ["\(pool.toRoll)", StepText.size(pool.instanceType, pool.market), pool.zones.joined(separator: ",")]
            if wide { row.append(pool.rollReasons.isEmpty ? "-" : pool.rollReasons.joined(separator: "; ")) }
            rows.append(row)
        }
    }

    init(runs: [RunSummary], now: Date) {
        self.init("RUN", "OUTCOME", "STEPS", "DURATION", "AGE", "USER")
        for run in runs {
            add(
                run.id, run.outcome.rawValue, run.stepsTotal == 0 ? "-" : "\(run.stepsDone)/\(run.stepsTotal)",
                ShortTime.duration(run.duration), ShortTime.age(of: run.start, at: now), run.user ?? "-")
        }
    }
}
