import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct BootWatchTests {
    private static let name = "demo-nodes-a-1"
    private static let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")

    /// The machine statuses that the cloud returns, one per query. The last one repeats, and nil makes the query fail.
    private final class StatusSequence: Sendable {
        private let left: Mutex<[MachineRecord.Status?]>
        let queries = Mutex(0)

        init(_ stubs: [MachineRecord.Status?]) { left = Mutex(stubs) }

        func next() -> MachineRecord.Status? {
            queries.withLock { $0 += 1 }
            return left.withLock { $0.count > 1 ? $0.removeFirst() : $0[0] }
        }

        var cloud: FakeCloud {
            FakeCloud { stubs in
                stubs.observe = { _ in
                    guard let status = self.next() else { throw SlipwayError(.unreachable, doing: "asking", cause: "no answer") }
                    return CloudObservation(machines: [
                        MachineRecord(
                            name: BootWatchTests.name, providerID: "p", zone: "a", role: .worker, instanceType: "t",
                            address: Fixtures.address("100.96.8.21"), status: status, tags: [:])
                    ])
                }
            }
        }
    }

    /// Polls five times a second and returns after how many seconds the machine is reported as down, or nil after three minutes.
    private func secondsUntilDetected(_ stubs: StatusSequence) async -> Int? {
        let watch = BootWatch(stubs.cloud)
        for tick in 0..<900 {
            let now = Date(timeIntervalSince1970: 1_800_000_000 + Double(tick) / 5)
            if await watch.hasEnded(Self.name, of: Self.cluster, now: now) { return tick / 5 }
        }
        return nil
    }

    @Test func machineThatStopsAfterRunningIsDetected() async {
        #expect(await secondsUntilDetected(StatusSequence([.running, .stopped])) == 4)
        #expect(await secondsUntilDetected(StatusSequence([.running, .running, nil, .terminated])) == 8)
    }

    @Test func runningOrUnknownMachineIsNotReported() async {
        let stubs = StatusSequence([.running])
        #expect(await secondsUntilDetected(stubs) == nil)
        #expect(stubs.queries.withLock { $0 } == 90, "the cloud is queried every two seconds")
        #expect(await secondsUntilDetected(StatusSequence([.unknown])) == nil)
        #expect(await secondsUntilDetected(StatusSequence([nil])) == nil)
    }

    /// A machine can briefly appear stopped while it reboots.
    @Test func singleStoppedStatusIsIgnored() async {
        #expect(await secondsUntilDetected(StatusSequence([.running, .stopped, .running])) == nil)
    }

    /// An eventually consistent cloud may still report a machine as stopped after it was started.
    @Test func machineNeverSeenRunningGetsAGracePeriod() async {
        #expect(await secondsUntilDetected(StatusSequence([.stopped])) == 30)
        #expect(await secondsUntilDetected(StatusSequence(Array(repeating: .stopped, count: 10) + [.running])) == nil)
    }
}
