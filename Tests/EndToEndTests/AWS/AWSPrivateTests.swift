import TestSupport
import TestTiers
import Testing

/// Machines without public addresses, in a VPC that Slipway doesn't own.
@Suite(
    "AWSPrivateTests", .tier(.long), .serialized, .harness("aws-private"),
    .needsMachines)
struct AWSPrivateTests {
    @Test("a cluster runs behind a bastion and a NAT gateway, and leaves the existing VPC unchanged")
    func privateClusterRunsInExistingVPC() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-private", mock: mock), mock: mock)
                let vpc = try await cluster.createForeignVPC()
                let before = (try await cluster.listing(), try await cluster.records())
                try await cluster.create(cluster.privateSpecification(in: vpc))
                try await cluster.expectPrivate()
                // This takes more calls, to read the existing VPC, the NAT gateways and the DNS record.
                try await cluster.expectNothingToDo(most: 40)
                try await cluster.expectEgressThroughNAT()
                try await cluster.expectPodsReachAPI()
                try await cluster.expectBastionReplaced()
                try await cluster.expectAllRolled()
                try await cluster.delete()
                let after = (try await cluster.listing(), try await cluster.records())
                try check(after == before, "the account has changed:\n\(after)")
            }
        }
    }

    @Test("a cluster runs in existing subnets, and pod traffic uses their route tables")
    func clusterRunsInExistingSubnets() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let cluster = AWSCluster(store: Store(harness: harness, name: "state-subnets", mock: mock), mock: mock)
                let output = try await cluster.createForeignSubnets()
                let before = try await cluster.listing()
                try await cluster.createBesideTerraform(output)
                let shown = try await cluster.store.machines(AWSCluster.name).filter { $0.accessAddress != nil }.map(\.name)
                try check(shown == [AWSCluster.bastion], "\(shown) have a public address")
                // This takes more calls, to read the existing subnets, route tables and gateways.
                try await cluster.expectNothingToDo(most: 35)
                try await cluster.delete()
                let after = try await cluster.listing()
                try check(after == before, "the account has changed:\n\(after)")
            }
        }
    }
}
