import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// A certificate can't outlive its CA, so shortly before the CA expires a renewal would gain nothing.
@Suite struct CertificateRenewalTests {
    private static let now = Date(timeIntervalSince1970: 1_800_000_000)
    private static func day(_ count: Double) -> Date { now.addingTimeInterval(count * 86_400) }

    @Test(arguments: [
        // Days until the certificate expires, days until its CA expires, and whether a renewal is worth a restart.
        (89.0, 3000.0, true), (91, 3000, false), (59, 59, false), (10, 59, true), (-1, -1, false), (-1, 20, true),
    ])
    func certificateIsRenewedOnlyIfTheNewOneLastsLonger(certificate: Double, authority: Double, isDue: Bool) {
        let (until, end) = (Self.day(certificate), Self.day(authority))
        #expect(CertificateRenewal.isDue(until, authorityUntil: end, now: Self.now) == isDue)
        let seen = Observation(
            cloud: CloudObservation(),
            hosts: ["a": .reached(HostFacts(specDigest: nil, services: [:], certificatesUntil: Int(until.timeIntervalSince1970)))])
        let left = seen.withoutUnrenewableCertificates(caExpiry: end, now: Self.now).hosts["a"]?.facts?.certificatesUntil
        #expect((CertificateRenewal.reason(left, now: Self.now) != nil) == isDue)
    }

    @Test func expiringAuthoritiesAreReported() {
        #expect(CertificateRenewal.end(ofCAs: Self.day(91), of: "demo", now: Self.now) == nil)
        let near = CertificateRenewal.end(ofCAs: Self.day(59.5), of: "demo", now: Self.now)
        #expect(near?.cause == "the cluster's certificate authorities expire in 59 days, and all certificates with them")
        #expect(near?.command == "slipway rotate cluster demo --authorities --yes")
        #expect(CertificateRenewal.end(ofCAs: Self.day(-1), of: "demo", now: Self.now)?.cause.contains("have expired") == true)
    }

    /// With expired certificates, etcd's members can't reach each other, and none can recover on its own.
    @Test func leaderlessMembersAreStoppedTogether() throws {
        var desired = Fixtures.cluster()
        desired.spec.controlPlane.count = 3
        var model = ModelCluster(desired)
        try model.converge()
        #expect(try Planner.rest(model.input).isEmpty)
        for name in model.etcdMembers { model.change(name) { $0.etcd = nil } }
        let plan = try Planner.rest(model.input)
        #expect(plan.steps.map(\.action.name) == [.stopServices, .stopServices, .stopServices])
        for step in plan.steps { model.perform(step) }
        #expect(try Planner.rest(model.input).isEmpty)
        try model.converge()
        #expect(try model.plan().isEmpty)
    }

    /// Certificates issued by earlier releases expire if Slipway isn't run for a year.
    @Test func updateRenewsExpiredCertificatesWhileEtcdIsStopped() throws {
        var desired = Fixtures.cluster()
        desired.spec.controlPlane.count = 3
        var model = ModelCluster(desired)
        try model.converge()
        for name in model.etcdMembers {
            model.change(name) { facts in
                facts.certificatesUntil = Int(Self.now.timeIntervalSince1970) - 1
                facts.etcd = nil
            }
        }
        let first = try model.plan()
        let actions = first.steps.map(\.action.name)
        #expect(first.isDeferred && Set(actions) == [.stopServices, .connect, .installContent])
        #expect(actions.count { $0 == .stopServices } == 3 && actions.count { $0 == .installContent } == 3)
        try model.converge()
        #expect(try model.plan().isEmpty)
        #expect(model.observation.hosts.values.allSatisfy { $0.facts?.services[.etcd] != .inactive })
    }
}
