import Bootstrap
import ClusterModel
import Testing

/// The parsers keep only what a machine was asked for, in the form that it was asked for.
@Suite struct UntrustedOutputTests {
    private func output(_ more: String) -> String {
        #"{"specDigest":"00","damagedFiles":[],"binaries":"","services":{"etcd.service":"active"},"hasEtcdData":true,"bootID":"b","#
            + more + "}"
    }

    @Test func onlyTheControlPlaneReportsEtcdAndIssuers() throws {
        let text = output(#""issuers":["https://a"],"etcd":{"status":[{"Status":{"header":{"member_id":1},"leader":1}}]}"#)
        let controlPlane = try ObservationScript.facts(from: text, role: .controlPlane)
        #expect(controlPlane.etcd?.leader == 1 && controlPlane.issuers == ["https://a"] && controlPlane.hasEtcdData)
        let worker = try ObservationScript.facts(from: text, role: .worker)
        #expect(worker == HostFacts(specDigest: "00", services: [:], bootID: "b"))
    }

    @Test func onlyTheControlPlaneReportsTheSecretsMark() throws {
        let text = output(#""secrets":"\#(SecretsMark(generation: 7, version: "00ff"))""#)
        #expect(try ObservationScript.facts(from: text, role: .controlPlane).secrets?.generation == 7)
        #expect(try ObservationScript.facts(from: text, role: .worker).secrets == nil)
    }

    @Test func impossibleValuesCountAsMissing() throws {
        let status = #"{"status":[{"Status":{"header":{"member_id":1},"dbSize":\#(Int.max)}}],"quota":0}"#
        let facts = try ObservationScript.facts(from: output(#""release":"9.0.0-a;b","secrets":"\#(Int.max)-00","etcd":\#(status)"#))
        #expect(facts.release == nil && facts.secrets == nil && facts.etcd?.errors == [])
    }

    @Test func probeKeepsWhatItAskedFor() {
        let result = MachineProbe(role: .worker).result(
            from: "disk /var/log ro 1 1 1 1\ndisk /var/lib/etcd ro 1 1 1 1\nrestarting slipway-tunnel 9\nrestarting sshd 9\nfloating held")
        #expect(result.disks.map(\.folder) == ["/var/log"])
        #expect(result.restarting == ["slipway-tunnel": 9] && result.holdsFloatingAddress == nil)
    }

    @Test func missingPackagesArePlainNames() {
        #expect(RequiredTools.missing(in: "ip iproute2\nx a;b\nx --purge\n").map(\.package) == ["iproute2"])
    }
}
