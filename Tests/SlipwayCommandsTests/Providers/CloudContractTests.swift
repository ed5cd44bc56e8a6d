import ClusterModel
import ProviderContract
import TestSupport
import TestTiers
import Testing

/// The providers' contract on the clouds' mocks. `MachineContractTests` has it for the providers that need real machines.
@Suite(.tier(.sampled)) struct CloudContractTests {
    @Test(arguments: ContractCase.applying(to: .hetzner))
    func hetzner(_ situation: ContractCase) async throws {
        try await HetznerSubject.with { try await Contract($0).check(situation) }
    }

    @Test(
        .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"),
        arguments: TestDepth.sample(ContractCase.applying(to: .aws), oneIn: 4))
    func aws(_ situation: ContractCase) async throws {
        try await AWSSubject.with { try await Contract($0).check(situation) }
    }
}
