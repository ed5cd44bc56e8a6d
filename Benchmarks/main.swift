import Foundation

// The parts of `make bench` that need no machines. `Benchmarks/scripts/bench` runs this program and formats its output as a table.

#if DEBUG
    track("configuration: debug")
#else
    track("configuration: release")
#endif
do {
    for part in CommandLine.arguments.dropFirst() {
        switch part {
        case "planning": try PlanningBench.run()
        case "rolls": try await RollBench.run()
        case "growth": try await GrowthBench.run()
        case "validate": try await ValidateBench.run()
        case "loss": try LossBench.run()
        case "calls": try await CallsBench.run()
        case "state": try await StateBench.run()
        case "aws": try await AWSBench.run()
        case "hetzner": try await HetznerBench.run()
        case "hosts": try await HostsBench.run()
        default: throw BenchmarkError("no such part: \(part)")
        }
    }
} catch {
    FileHandle.standardError.write(Data("slipway-bench: \(error)\n".utf8))
    exit(1)
}
