import ClusterModel
import PKI
import TestSupport
import Testing

@testable import Drivers

@Suite struct IssuerStepsTests {
    @Test(arguments: [true, false]) func issuerIsRecordedOnlyIfItCanBeChecked(_ mayCheck: Bool) async throws {
        var state = Fixtures.state([Fixtures.machine(.controlPlane)])
        var aws = AWSCloudSpec(region: "us-east-1")
        aws.issuerStore = "s3://tokens"
        state.desired.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        let harness = StepHarness(state)
        let cloud = FakeCloud { stubs in
            stubs.issuerDifference = { _ in
                guard mayCheck else { throw SlipwayError(.unreachable, doing: "checking", cause: "permission denied") }
                return "nothing is there"
            }
        }
        let secrets = try await Sample.secretsCache().secrets()
        let outcome = try? await IssuerSteps(cloud: cloud, context: harness.context).publish(secrets)
        let note = await harness.context.state().issuerRecord
        let count: Int = mayCheck ? 1 : 0
        #expect((outcome != nil) == mayCheck)
        #expect(note.providers.count == count && note.stores.count == count)
    }
}
