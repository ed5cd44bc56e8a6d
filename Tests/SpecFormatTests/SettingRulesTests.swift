import ClusterModel
import Foundation
import SpecFormat
import Testing

@Suite struct SettingRulesTests {
    private func errors(_ lines: String) -> [String] {
        Specs.findings(Specs.text(lines)).map { "\($0.message) = \($0.suggestion?.text ?? "")" }
    }

    @Test(arguments: [(100, true), (200, false)]) func typosAreCorrectedOnlyAmongTheFirstErrors(earlier: Int, isCorrected: Bool) throws {
        let gates = (1...earlier).map { "gate\($0): true" }.joined(separator: ", ")
        let found = errors("components: {featureGates: {\(gates)}, apiServer: {flags: {event-tll: 2h}}}")
        let typo = try #require(found.first { $0.contains("has no flag 'event-tll'") })
        #expect(typo.hasSuffix("did you mean 'event-ttl'?") == isCorrected)
    }

    @Test func settingsSurviveYAMLAndTheState() throws {
        let cluster = try Specs.cluster(
            #"""
            components:
              featureGates: {ImageVolume: true}
              apiServer: {flags: {event-ttl: 2h, v: 3, oidc-required-claim: "a=b c"}}
              etcd: {version: 3.6.5, flags: {snapshot-count: 5000}}
              kubeProxy: {flags: {iptables-min-sync-period: 5s}}
            controlPlane: {setupScript: "#!/bin/sh\n\techo '$x' \n\n"}
            pools:
              - name: nodes
                kubelet:
                  maxPods: 200
                  memoryThrottlingFactor: 1.0
                  containerLogMaxSize: "10"
                  evictionHard: {memory.available: 5%}
                  allowedUnsafeSysctls: ["net.*", "a, b"]
                  reservedMemory: [{numaNode: 0, limits: {memory: 1Gi}}]
                files: [{path: /etc/app.conf, mode: 0600, content: " a\r\n\0\u00e9 "}, {path: /etc/empty, content: ""}]
            """#)
        let pool = cluster.spec.pools[0]
        #expect(pool.kubelet?["maxPods"] == 200 && pool.kubelet?["containerLogMaxSize"] == "10")
        #expect(pool.files?.map(\.permissions) == [0o600, 0o644] && pool.files?.first?.content == " a\r\n\0\u{e9} ")
        #expect(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster == cluster)
        #expect(try JSONDecoder().decode(Cluster.self, from: JSONEncoder().encode(cluster)) == cluster)
        let edited = try Specs.decode(SpecEdit.apply(["pools.nodes.kubelet.maxPods=150"], to: cluster)).get().cluster
        #expect(SpecDiff.differences(old: cluster, new: edited).map(\.description) == ["spec.pools[nodes].kubelet.maxPods: 200 -> 150"])
    }

    @Test(arguments: [
        ("apiServer", "event-tll: 2h", "kube-apiserver has no flag 'event-tll' = did you mean 'event-ttl'?"),
        ("apiServer", "--event-ttl: 2h", "is not the name of a flag = did you mean 'event-ttl'?"),
        ("apiServer", "eventTTL: 2h", "did you mean 'event-ttl'?"),
        ("apiServer", "authorization-mode: AlwaysAllow", "must be authenticated"),
        ("apiServer", "oidc-issuer-url: x", "set spec.access.oidc"),
        ("apiServer", "enable-admission-plugins: AlwaysPullImage", "did you mean 'AlwaysPullImages'?"),
        ("apiServer", "disable-admission-plugins: NodeRestriction", "can't be turned off"),
        ("apiServer", #"event-ttl: "1h\nExecStart=x""#, "line break"),
        ("scheduler", "bind-address: 10.0.0.1", "use 0.0.0.0 or 127.0.0.1"),
        ("controllerManager", "cluster-signing-key-file: /k", "rotates"),
        ("etcd", "force-new-cluster: true", "etcd's members"),
        ("kubeProxy", "proxy-mode: ipvs", "iptables mode"),
        ("kubeProxy", "iptables-sync-period: 5", "a duration"),
        ("kubeProxy", "conntrack-min: 5", "share with this host"),
    ])
    func badFlagIsRefused(component: String, flag: String, message: String) {
        let found = errors("components: {\(component): {flags: {\(flag)}}}")
        #expect(found.count == 1 && found[0].contains(message), "\(found)")
    }

    @Test(arguments: [
        ("kubelet: {maxpods: 200}", "did you mean 'maxPods'?"), ("kubelet: {maxPods: 300}", "1 to 250"),
        ("kubelet: {logging: {verbosty: 2}}", "did you mean 'logging.verbosity'?"), ("kubelet: {logging: 2}", "takes a mapping"),
        ("kubelet: {clusterDNS: 10.0.0.1}", "takes a list"), ("kubelet: {logging.verbosity: 2}", "nest the fields"),
        ("kubelet: {authentication: {anonymous: {enabled: true}}}", "must be authenticated"),
        ("kubelet: {serializeImagePulls: maybe}", "true or false"), ("kubelet: {shutdownGracePeriod: 60}", "a duration"),
        ("kubelet: {evictionHard: memory.available<100Mi}", "eviction signals"),
        ("kubelet: {evictionHard: {memory.availble: 1Gi}}", "eviction signals"), ("kubelet: {kubeReserved: {cpu: 1}}", "mapping of text"),
        ("kubelet: {systemReserved: {cpu: 1m}}", "set kubeReserved"),
        ("kubelet: {staticPodURLHeader: [[[[[[[[[[1]]]]]]]]]]}", "levels deep"),
        ("files: [{path: etc/x, content: a}]", "absolute path"), ("files: [{path: /etc/../x, content: a}]", "absolute path"),
        ("files: [{path: /etc/slipway, content: a}]", "Slipway manages"), ("files: [{path: /proc/x, content: a}]", "reboot"),
        ("files: [{path: /x, content: a, mode: 4755}]", "not a valid mode"),
        ("files: [{path: /x, content: a}, {path: /x, content: b}]", "twice"),
        ("files: [{path: /x, content: a}, {path: /x/y, content: b}]", "can't contain"),
        ("files: [{path: /x, content: '-----BEGIN PRIVATE KEY-----'}]", "unencrypted"), ("volumeSize: 50", "only on AWS"),
    ])
    func badPoolSettingIsReported(fields: String, message: String) {
        for lines in ["pools: [{name: nodes, \(fields)}]", "controlPlane: {\(fields)}"] {
            let found = errors(lines)
            #expect(found.count == 1 && found[0].contains(message), "\(found)")
        }
    }

    @Test func namesFollowTheRelease() {
        func problem(_ flag: String, _ release: String) -> String? {
            SettingRules(release: KubernetesVersion(release)).problem(flag: flag, value: "1", of: .controllerManager)?.message
        }
        #expect(problem("pod-eviction-timeout", "1.20.2") == nil)
        #expect(problem("pod-eviction-timeout", "1.34.3")?.hasSuffix("in Kubernetes 1.34") == true)
        #expect(problem("a-flag-of-the-future", "1.34.3") != nil)
        #expect(problem("a-flag-of-the-future", "1.40.0") == nil)
        #expect(problem("kube-api-qbs", "1.40.0") != nil)
        let rules = SettingRules(release: KubernetesVersion("1.34.3"))
        #expect(rules.problem(flag: "runtime-config", value: "api/all=true,resource.k8s.io/v1beta1=true", of: .apiServer) == nil)
        #expect(rules.problem(flag: "runtime-config", value: "batch/v2alpha1=true", of: .apiServer) != nil)
    }
}
