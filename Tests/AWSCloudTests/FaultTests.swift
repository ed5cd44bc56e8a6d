import AWSCloud
import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

@Suite(
    "Each AWS call failing once", .tier(.sampled),
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct FaultTests {
    /// A kind of failure, and the topology of the cluster to inject it into.
    struct Trial: CustomTestStringConvertible, Sendable {
        var kind: Faults.Kind
        var topology = AWSTopology.public
        var testDescription: String { "\(kind.rawValue), \(topology.rawValue) subnets" }

        static let daily = [Trial(kind: .throttled), Trial(kind: .lost), Trial(kind: .failed, topology: .private)]
        static let all = AWSTopology.allCases.flatMap { topology in Faults.Kind.allCases.map { Trial(kind: $0, topology: topology) } }
    }

    /// The long tests fail every call, each in a cluster of its own. The regular tests fail a sample of one cluster's calls, which is
    /// largest for lost responses because only those can create duplicates.
    @Test(arguments: TestDepth.isLong ? Trial.all : Trial.daily)
    func `Converges without duplicates or leaks`(_ trial: Trial) async throws {
        let before = try await Account().listing()
        let spec = trial.topology == .private ? PrivateNetworkTests.spec(.one) : Sample.spec()
        var struck: [String] = []
        let step = TestDepth.isLong ? 1 : trial.kind == .lost ? 12 : 24
        if TestDepth.isLong {
            for number in 0..<1000 {
                let faults = Faults(trial.kind, at: [number])
                try await createAndDelete(spec, faults, leaving: before)
                struck += faults.hits
                // A failure only adds calls, so the next round would end before it reached its own.
                if faults.hits.isEmpty || number + 1 >= faults.count { break }
            }
        } else {
            // A duplicate machine is the most expensive mistake, so every sample includes that call.
            let faults = Faults(trial.kind, at: Set(stride(from: 0, to: 120, by: step)), andFirst: "RunInstances")
            try await createAndDelete(spec, faults, leaving: before)
            struck = faults.hits
        }
        #expect(struck.count > 40 / step && struck.contains("RunInstances"), "only \(struck) were made to fail")
        print("AWS, one call \(trial.testDescription): \(struck.count) of \(struck.count) calls converge")
    }

    /// Creates and deletes a cluster with one control plane node and one worker. A step is retried once for each failure, as if by a new
    /// process.
    /// - Parameter listing: the resources of a new account, which must be all that remains.
    private func createAndDelete(_ spec: ClusterSpec, _ faults: Faults, leaving listing: String) async throws {
        // In a reused account, each launch would first retry the client tokens of all earlier rounds. The number of calls would then
        // grow faster than the test advances through them.
        let account = try await Account()
        try await retrying(account, faults) { _ = try await $0.ensureNetwork(Sample.network(spec)) }
        for (name, role, range) in [
            (Sample.controlPlaneNode, MachineRole.controlPlane, "10.244.0.0/24"), (Sample.worker, .worker, "10.244.1.0/24"),
        ] {
            try await retrying(account, faults) { _ = try await $0.createMachine(Sample.machine(name, role)) }
            try await retrying(account, faults) {
                try await $0.setRoute(Sample.identity, podCIDR: Fixtures.cidr(range), machine: name)
            }
        }
        try await retrying(account, faults) { try await $0.joinEndpoint(Sample.identity, machine: Sample.controlPlaneNode) }
        let seen = try await account.cloud().observe(Sample.identity)
        let wanted = try spec.networkParts()
        #expect(seen.network?.parts == wanted, "after \(faults.hits) were \(faults.kind.rawValue)")
        let living = seen.machines.filter { $0.status == .running }.map(\.name)
        #expect(living == [Sample.controlPlaneNode, Sample.worker] && seen.routes.count == 2)
        for name in [Sample.controlPlaneNode, Sample.worker] {
            try await retrying(account, faults) { try await $0.deleteMachine(Sample.identity, name: name) }
        }
        try await retrying(account, faults) { try await $0.deleteNetwork(Sample.identity) }
        #expect(try await account.listing() == listing, "after \(faults.hits) were \(faults.kind.rawValue)")
    }

    private func retrying(_ account: Account, _ faults: Faults, _ work: (AWSCloud) async throws -> Void) async throws {
        let earlier = faults.hits.count
        var retries = 0
        while true {
            do {
                return try await work(account.cloud(faults))
            } catch let error as SlipwayError where error.retry == .transient && retries < max(1, faults.hits.count - earlier) {
                retries += 1
            }
        }
    }
}
