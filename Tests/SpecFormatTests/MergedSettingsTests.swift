import ClusterModel
import SpecFormat
import Testing

/// Tests the rules for settings that would keep a component from starting.
@Suite struct MergedSettingsTests {
    private func findings(_ lines: String, _ severity: Diagnostic.Severity = .error) -> [String] {
        let groups = lines.contains("controlPlane: {") ? lines : "controlPlane: {count: 1}\n\(lines)"
        let text = Specs.text("kubernetesVersion: 1.34.3\naccess: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}\n\(groups)")
            .replacing("controlPlane: {", with: "controlPlane: {zones: [us-east-1a], ")
            .replacing("{provider: local}", with: "{provider: aws, aws: {region: us-east-1}}")
        return Specs.findings(text).filter { $0.severity == severity }.map { "\($0.message) = \($0.suggestion?.text ?? "")" }
    }

    private func expectOne(_ lines: String, _ words: String?) {
        let found = findings(lines)
        #expect(words.map { found.count == 1 && found[0].contains($0) } ?? found.isEmpty, "\(lines): \(found)")
    }

    @Test(
        arguments: [
            ("shutdownGracePeriod: 10s", "(15s by default) must be at most shutdownGracePeriod (10s)"),
            ("shutdownGracePeriod: 0s", "must be at most"), ("shutdownGracePeriod: 0s, shutdownGracePeriodCriticalPods: 0s", nil),
            ("shutdownGracePeriodCriticalPods: 1m", "(45s by default)"), ("imageGCHighThresholdPercent: 70", "(80 by default)"),
            ("shutdownGracePeriodByPodPriority: [{priority: 0, shutdownGracePeriodSeconds: 9}]", "can't be combined"),
            ("evictionSoft: {memory.available: 1Gi}", "no grace period"),
            ("evictionSoft: {memory.available: 1Gi}, evictionSoftGracePeriod: {memory.available: 1m30s}", nil),
            ("kubeReserved: {memory: 1GB}", "a quantity"), ("evictionHard: {nodefs.available: 110%}", "a percentage"),
            ("cpuManagerPolicy: Static", "none or static"), ("featureGates: {TTLAfterFinished: true}", "always on"),
            ("enforceNodeAllocatable: [none, pods]", "can't combine none"), ("enforceNodeAllocatable: [none]", nil),
            ("reservedSystemCPUs: '0', kubeReservedCgroup: /kube", "can't be combined with kubeReservedCgroup"),
            ("cpuManagerPolicyOptions: {full-pcpus-only: 'true'}", "needs the static policy"),
            ("readOnlyPort: 0, authentication: {anonymous: {enabled: false}}", nil), ("readOnlyPort: 1", "can't be changed"),
        ] as [(String, String?)])
    func kubeletIsCheckedAsItIsMerged(fields: String, words: String?) {
        expectOne("pools: [{name: nodes, kubelet: {\(fields)}}]", words)
    }

    @Test(
        arguments: [
            ("etcd: {flags: {tls-min-version: TLS1.3}}", "cipher-suites"),
            ("etcd: {flags: {heartbeat-interval: 500}}", "(1000 by default)"),
            ("scheduler: {flags: {leader-elect-lease-duration: 5s}}", "must be less than"),
            ("featureGates: {TTLAfterFinished: true}", "1.34"),
            ("apiServer: {flags: {feature-gates: 'ImageVolume=true,PodPriority=true'}}", "PodPriority"),
            ("apiServer: {flags: {anonymous-auth: false, authorization-mode: 'Node,RBAC'}}", nil),
        ] as [(String, String?)])
    func flagsAreCheckedAsTheyAreMerged(components: String, words: String?) { expectOne("components: {\(components)}", words) }

    private static let policyFlag = "components: {apiServer: {flags: {audit-policy-file: /etc/audit.yaml}}}\n"

    @Test(
        arguments: [
            ("", "add it to controlPlane.files"),
            ("pools: [{name: nodes, files: [{path: /etc/audit.yaml, content: a}]}]", "the pool nodes"),
            ("controlPlane: {files: [{path: /etc/audit.yml, content: a}]}", "did you mean '/etc/audit.yml'?"),
            ("controlPlane: {files: [{path: /etc/audit.yaml, content: 'apiVersion: audit.k8s.io/v1beta1'}]}", "change apiVersion"),
            ("controlPlane: {files: [{path: /etc/audit.yaml, content: 'apiVersion: audit.k8s.io/v1'}]}", nil),
            ("controlPlane: {setupScript: fetch-all}", nil),
        ] as [(String, String?)])
    func flagNeedsItsFile(lines: String, words: String?) { expectOne(Self.policyFlag + lines, words) }

    @Test func fileThatAScriptMayFetchGetsAWarningUnlessTheScriptNamesIt() {
        func warns(_ script: String) -> Bool {
            findings(Self.policyFlag + "controlPlane: {setupScript: \(script)}", .warning).contains { $0.contains("/etc/audit.yaml") }
        }
        #expect(warns("fetch-all") && !warns("fetch /etc/audit.yaml"))
    }

    @Test func flagWithoutAValueTakesItsDefault() throws {
        let cluster = try Specs.cluster("components:\n  apiServer:\n    flags:\n      profiling:\n      cors-allowed-origins: ''")
        #expect(cluster.spec.components?.apiServer?.flags == ["cors-allowed-origins": ""])
    }

    @Test func onlySlipwaysOwnUnitsAreReserved() {
        func isReserved(_ unit: String) -> Bool { SettingRules.problem(filePath: "/etc/systemd/system/\(unit)") != nil }
        #expect(!isReserved("kube-bench.service") && !isReserved("kubelet-monitor.timer"))
        #expect(["kubelet.service.d/a.conf", "kube-proxy.service", "kube-.service.d/a.conf"].allSatisfy(isReserved))
    }

    @Test func certificatesAreParsed() throws {
        let whole = Specs.certificate
        let cases: [(String, String?)] = [
            ("# Ours\n" + whole + whole.replacing("\n", with: "\r\n"), nil), (whole.replacing("\n", with: " "), "joined"),
            (whole + whole.replacing("MIIB", with: ""), "certificate 2"), (String(whole.prefix(200)), "certificate 1"),
        ]
        for (text, words) in cases {
            var cluster = try Specs.cluster()
            cluster.spec.registries = [RegistrySpec(name: "r.example", certificateAuthority: text)]
            let found = SpecValidation.diagnostics(for: cluster).filter { $0.severity == .error }.map(\.message)
            #expect(words.map { found.count == 1 && found[0].contains($0) } ?? found.isEmpty, "\(found)")
        }
    }
}
