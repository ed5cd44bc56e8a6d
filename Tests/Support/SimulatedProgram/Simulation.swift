import ClusterModel
import Foundation
import Operations
import SimulatedCloud
public import SlipwayCommands
public import StateStore
import Synchronization

/// Runs the simulated provider in a separate process. Its state is kept in a file, and the process can be made to crash mid-operation.
public enum Simulation {
    /// Runs the program. With `$SLIPWAY_SIMULATED_RIG`, it uses the API server and the clock of that rig.
    public static func start() throws -> Never {
        let rig = try Rig { ProcessInfo.processInfo.environment[$0] }
        SlipwayMain.start(clock: rig?.clock ?? .live) { try overrides($0, $1) }
    }

    /// Returns the overrides that connect commands to the simulator. Its state file is `$SLIPWAY_SIMULATED_WORLD`, or else a file in the
    /// state store's folder or the working directory.
    ///
    /// With `$SLIPWAY_SIMULATED_KILL=N` the process kills itself at the Nth failpoint. With `$SLIPWAY_SIMULATED_STOP=N` it pauses there
    /// until SIGCONT. The name of every failpoint that it passes is written to the file `$SLIPWAY_SIMULATED_TRACE`.
    ///
    /// With `$SLIPWAY_SIMULATED_BENCHMARK=N` a new machine takes N seconds, and the state file is written only at the end.
    public static func overrides(_ store: any StateStore, _ variable: (String) -> String?) throws -> Overrides {
        let location = URL(string: store.location)
        let folder = location?.isFileURL == true ? location?.path ?? "." : "."
        let path = variable("SLIPWAY_SIMULATED_WORLD") ?? "\(folder)/.simulated-world.json"
        let failpoints = try failpoints(variable)
        let (rig, programs) = (try Rig(variable), variable("PATH") ?? "")
        let bootTime = variable("SLIPWAY_SIMULATED_BENCHMARK").flatMap(Double.init)
        let latencies: [SimulatedWork: Latency] = bootTime.map { [.createMachine: .constant(seconds: $0)] } ?? [:]
        return Overrides(store: failpoints.map { FailpointStore(store, failpoints: $0) } ?? store) { place in
            guard place.provider.isSimulated else {
                guard failpoints == nil else {
                    throw SlipwayError(
                        .usage, doing: "choosing a cloud",
                        cause: "$SLIPWAY_SIMULATED_KILL, _STOP and _TRACE are for simulated clusters only")
                }
                return nil
            }
            // Simulated hosts offer every tested release, for upgrade tests. The other provider only offers the release that tests boot.
            let releases = SupportedVersions.tested.prefix(place.provider == .simulatedHosts ? .max : 1)
            // A `SimulatorFile` caches what its simulator has read and can't be shared, and a keeper requests a new simulator in each round.
            let file = SimulatorFile(path: path, isShared: bootTime == nil)
            let simulator = Simulator(
                provider: place.provider, versions: releases.map(\.version), run: rig?.clock ?? .live,
                conditions: Conditions(latencies: latencies), failpoints: failpoints, file: file)
            var infrastructure = Infrastructure(
                cloud: simulator, hosts: simulator, assets: { _, _ in simulator.assets },
                connect: { try rig?.api(beside: simulator.connect($0)) ?? simulator.connect($0) })
            infrastructure.helm = rig.map { HelmProgram(environment: ["PATH": programs], server: $0.endpoint) }
            return infrastructure
        }
    }

    private static func failpoints(_ variable: (String) -> String?) throws -> Failpoints? {
        let kill = try number("SLIPWAY_SIMULATED_KILL", variable)
        let stop = try number("SLIPWAY_SIMULATED_STOP", variable)
        let trace = variable("SLIPWAY_SIMULATED_TRACE")
        guard kill != nil || stop != nil || trace != nil else { return nil }
        return Failpoints(last: kill ?? stop, end: kill == nil ? .stop : .kill, record: try trace.map { try Simulation.trace($0) })
    }

    private static func number(_ name: String, _ variable: (String) -> String?) throws -> Int? {
        try variable(name).map { text in
            guard let number = Int(text), number > 0 else {
                throw SlipwayError(.usage, doing: "reading $\(name)", cause: "'\(text)' is not a positive integer")
            }
            return number
        }
    }

    private static func trace(_ path: String) throws -> @Sendable (String) -> Void {
        _ = FileManager.default.createFile(atPath: path, contents: nil)
        guard let handle = FileHandle(forWritingAtPath: path) else {
            throw SlipwayError(.usage, doing: "reading $SLIPWAY_SIMULATED_TRACE", cause: "\(path) cannot be written")
        }
        let file = Mutex(handle)
        return { name in file.withLock { try? $0.write(contentsOf: Data((name.replacing("\n", with: " ") + "\n").utf8)) } }
    }
}
