import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct ExposedServiceTests {
    private static let internalNLB = ["aws-load-balancer-type": "nlb", "aws-load-balancer-internal": "true"]

    private func warnings(_ annotations: [String: String], ranges: [String] = [], on aws: AWSCloudSpec?) -> [ValidationReport.Warning] {
        let prefixed = Dictionary(uniqueKeysWithValues: annotations.map { ("service.beta.kubernetes.io/\($0)", JSONValue.string($1)) })
        var probes = Probes()
        probes.api = Probes.API()
        let objects: [JSONValue] = [
            [
                "metadata": ["namespace": "shop", "name": "db", "annotations": .object(prefixed)],
                "spec": [
                    "type": "LoadBalancer", "ports": [["nodePort": 30080]],
                    "loadBalancerSourceRanges": .array(ranges.map(JSONValue.string)),
                ],
            ]
        ]
        probes.services.all = objects.compactMap(PublishedService.init)
        let model = ModelCluster(Fixtures.cluster())
        var state = model.state
        state.desired.spec.cloud.aws = aws
        let all = HealthWarnings(
            desired: state.desired, state: state, observation: model.observation, probes: probes, history: .init(), now: model.now
        ).all
        return all.filter { $0.name == .exposedService }
    }

    @Test(arguments: [[], ["0.0.0.0/0"], ["10.0.0.0/16", "0.0.0.0/0"]])
    func internalServiceThatAdmitsEveryoneIsAWarning(_ ranges: [String]) {
        let found = warnings(Self.internalNLB, ranges: ranges, on: AWSCloudSpec(region: "us-east-1"))
        #expect(found.map(\.cause) == ["the Service shop/db is internal, but open to the internet at each worker's port 30080"])
    }

    @Test func otherServicesAreNot() {
        let aws = AWSCloudSpec(region: "us-east-1")
        #expect(warnings(Self.internalNLB, ranges: ["10.0.0.0/16"], on: aws).isEmpty)
        #expect(warnings(Self.internalNLB, on: AWSCloudSpec(region: "us-east-1", topology: .private)).isEmpty)
        #expect(warnings(Self.internalNLB, on: nil).isEmpty)
        for change in [
            ["load-balancer-source-ranges": "10.0.0.0/16"], ["aws-load-balancer-internal": "false"], ["aws-load-balancer-type": ""],
        ] {
            #expect(warnings(Self.internalNLB.merging(change) { $1 }, on: aws).isEmpty, "\(change)")
        }
    }
}
