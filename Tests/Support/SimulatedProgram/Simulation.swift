import ClusterModel
import Foundation
import Operations
import SimulatedCloud
public import SlipwayCommands
public import StateStore
import Synchronization

/// The simulated provider in a process of its own: its world is in a file, and the process can be told to die on the way.
public enum Simulation {
    /// The world is in `$SLIPWAY_SIMULATED_WORLD`, or a file in the state store's folder, or in the working directory.
    ///
    /// With `$SLIPWAY_SIMULATED_KILL=N` the process kills itself at the N-th failpoint, with `$SLIPWAY_SIMULATED_STOP=N` it
    /// stands still there until SIGCONT; `$SLIPWAY_SIMULATED_TRACE` is a file that is given the names of all that are passed.
    public static func stage(_ store: any StateStore, _ variable: (String) -> String?) throws -> Stage {
        let location = URL(string: store.location)
        let folder = location?.isFileURL == true ? location?.path ?? "." : "."
        let path = variable("SLIPWAY_SIMULATED_WORLD") ?? "\(folder)/.simulated-world.json"
        let failpoints = try failpoints(variable)
        return Stage(store: failpoints.map { FailpointStore(store, failpoints: $0) } ?? store) { place in
            guard place.provider.isSimulated else {
                guard failpoints == nil else {
                    throw SlipwayError(
                        .usage, doing: "choosing a cloud",
                        cause: "$SLIPWAY_SIMULATED_KILL, _STOP and _TRACE are for simulated clusters only")
                }
                return nil
            }
            // Hosts are there to try upgrades on. The other one has only the release that tests boot.
            let releases = SupportedVersions.tested.prefix(place.provider == .simulatedHosts ? .max : 1)
            // A WorldFile remembers what its one world has read, and a keeper asks for a new world in each round.
            let file = WorldFile(path: path)
            let world = SimulatedWorld(provider: place.provider, versions: releases.map(\.version), failpoints: failpoints, file: file)
            return Infrastructure(cloud: world, hosts: world, assets: { _, _ in world.assets }, connect: { world.connect($0) })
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
                throw SlipwayError(.usage, doing: "reading $\(name)", cause: "'\(text)' is not a number from 1 on")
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
