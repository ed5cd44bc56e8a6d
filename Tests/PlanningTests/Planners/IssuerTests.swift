import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests when the token issuer is published, used and withdrawn.
@Suite struct IssuerTests {
    private static let url = "https://tokens.s3.us-east-1.amazonaws.com/0011aabb"

    private func cluster(store: String?, minor: Int = 22) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = KubernetesVersion(major: 1, minor: minor, patch: 2)
        var aws = AWSCloudSpec(region: "us-east-1")
        aws.issuerStore = store
        cluster.spec.cloud.aws = aws
        return cluster
    }

    private func plan(_ model: ModelCluster, _ facts: IssuerFacts) throws -> Plan {
        var input = model.input
        input.content.issuer = facts
        return try Planner.converge(input, intent: .update)
    }

    @Test func newClusterPublishesIssuerFirstAndUsesItFromTheStart() throws {
        let model = ModelCluster(cluster(store: "s3://tokens", minor: 20))
        let plan = try model.plan()
        #expect(plan.steps.prefix(3).map(\.action.name) == [.ensureSecrets, .publishIssuer, .ensureNetwork])
        #expect(plan.steps[2].after.contains(plan.steps[1].id))
        #expect(!plan.steps.contains { $0.action.name == .useIssuer })
        #expect(model.state.apiIssuers(for: model.desired.spec) == [Self.url, TokenIssuer.inCluster])
    }

    @Test func issuerChangeIsRefusedOnSingleIssuerReleases() throws {
        var model = ModelCluster(cluster(store: nil, minor: 20))
        try model.converge()
        model.desired = cluster(store: "s3://tokens", minor: 20)
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused)
    }

    @Test func onlyUpdateSwitchesIssuerAndOnlyAfterPublishing() throws {
        var model = ModelCluster(cluster(store: nil))
        try model.converge()
        model.desired = cluster(store: "s3://tokens")
        let plan = try model.plan()
        let last = try #require(plan.steps.last)
        #expect(last.action == .record(.useIssuer(url: Self.url)))
        #expect(plan.isDeferred)
        #expect(last.after.contains(Step.id(Address(.cluster, "demo"), .publishIssuer)))
        let roll = try Planner.roll(model.input, .differing)
        #expect(!roll.steps.contains { $0.action.name == .useIssuer })
    }

    @Test func userManagedIssuerKeepsItsDocuments() throws {
        var served = cluster(store: "s3://tokens")
        served.spec.cloud.aws?.issuerURL = "https://id.example.com"
        var model = ModelCluster(served)
        try model.converge()
        model.desired.spec.cloud.aws?.issuerStore = nil
        var facts = IssuerFacts()
        facts.retiresOldKey = true
        let ending = try plan(model, facts)
        #expect(ending.isEmpty)
    }

    @Test func rollDoesNotDependOnTheIssuer() throws {
        var model = ModelCluster(cluster(store: "s3://tokens"))
        try model.converge()
        var input = model.input
        input.content.issuer.difference = "gone"
        let roll = try Planner.roll(input, .differing)
        #expect(!roll.steps.contains { $0.action.name == .publishIssuer })
    }

    @Test func issuerCorrectedBeforeCreateNeedsNoSwitch() throws {
        var model = ModelCluster(cluster(store: "s3://misspelt", minor: 20))
        model.desired = cluster(store: "s3://tokens", minor: 20)
        model.state.apply(.desired(model.desired))
        #expect(model.state.apiIssuers(for: model.desired.spec) == [Self.url, TokenIssuer.inCluster])
        let plan = try model.plan()
        #expect(!plan.steps.contains { $0.action.name == .useIssuer })
    }

    @Test func newURLForTheSameStoreGivesAWarning() throws {
        var model = ModelCluster(cluster(store: "s3://tokens"))
        try model.converge()
        model.desired.spec.cloud.aws?.issuerURL = "https://id.example.com"
        let same: [Advice] = try model.plan().warnings
        model.desired.spec.cloud.aws?.issuerStore = "s3://tokens/new"
        let other: [Advice] = try model.plan().warnings
        #expect(same.contains { $0.contains("another prefix") })
        #expect(!other.contains { $0.contains("another prefix") })
    }

    @Test func missingDocumentsArePublishedAgain() throws {
        var model = ModelCluster(cluster(store: "s3://tokens"))
        try model.converge()
        var facts = IssuerFacts()
        #expect(try plan(model, facts).isEmpty)
        facts.difference = "gone"
        #expect(try plan(model, facts).steps.map(\.action.name) == [.publishIssuer])
    }

    @Test func deleteWithdrawsIssuerOfRebuiltStateButNotAnUnpublishedOne() throws {
        var model = ModelCluster(cluster(store: nil))
        try model.converge()
        let wanted = cluster(store: "s3://tokens")
        model.state.apply(.desired(wanted))
        #expect(Planner.withdrawal(of: model.state) == nil)

        var rebuilt = ClusterState(lineage: model.state.lineage, uid: model.state.uid, desired: wanted)
        rebuilt.network = model.state.network
        #expect(Planner.withdrawal(of: rebuilt) == CloudAction.withdrawIssuers(providers: [Self.url], stores: ["s3://tokens"]))
    }

    @Test func previousIssuerIsWithdrawnWithOldKeyOrOnDelete() throws {
        var model = ModelCluster(cluster(store: "s3://tokens"))
        try model.converge()
        model.desired = cluster(store: "s3://other")
        try model.converge()
        var facts = IssuerFacts()
        facts.retiresOldKey = true
        let earlier = Action.cloud(.withdrawIssuers(providers: [Self.url], stores: ["s3://tokens"]))
        #expect(try plan(model, facts).steps.map(\.action) == [earlier])

        let delete = try Planner.delete(model.state.identity, state: model.state, observation: model.observation.cloud)
        let step = try #require(delete.steps.first { $0.action.name == .withdrawIssuers })
        let urls = [Self.url, "https://other.s3.us-east-1.amazonaws.com/0011aabb"]
        #expect(step.action == .cloud(.withdrawIssuers(providers: urls, stores: ["s3://tokens", "s3://other"])))
        #expect(delete.steps.last?.after.contains(step.id) == true)
    }
}
