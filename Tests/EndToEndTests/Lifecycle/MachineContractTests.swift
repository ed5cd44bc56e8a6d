import ClusterModel
import Foundation
import Glibc
import ProviderContract
import TestTiers
import Testing

/// The providers' contract on real machines. `CloudContractTests` has it for the clouds. Part of `make test-long`.
@Suite("MachineContractTests", .tier(.long), .serialized, .harness("contract"), .needsMachines)
struct MachineContractTests {
    @Test(arguments: ContractCase.applying(to: .local))
    func local(_ situation: ContractCase) async throws {
        try await withHarness { try await Contract(LocalSubject($0, name: situation.rawValue)).check(situation) }
    }

    @Test(arguments: ContractCase.applying(to: .hosts))
    func hosts(_ situation: ContractCase) async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: HostsSubject.hosts) { mock in
                try await Contract(try HostsSubject(mock, name: situation.rawValue)).check(situation)
            }
        }
    }
}
