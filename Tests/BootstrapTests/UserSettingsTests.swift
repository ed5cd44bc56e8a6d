import ClusterModel
import Foundation
import SpecFormat
import Testing
import Yams

@testable import Bootstrap

@Suite struct UserSettingsTests {
    private func render(_ role: MachineRole = .controlPlane, _ change: (inout NodeSettings) -> Void) throws -> NodeContent {
        var input = try Fixture.input(role, version: "1.36.3")
        change(&input.settings)
        return try NodeContent.render(input)
    }

    private func flags(_ service: NodeService, in content: NodeContent) -> [String] {
        content.text(at: NodePaths.unit(service.unit)).split(separator: "\n").map { $0.trimmingCharacters(in: [" ", "\\"]) }
    }

    private func configuration(_ name: String, in content: NodeContent) throws -> [String: Any] {
        try #require(try Yams.load(yaml: content.text(at: "\(NodePaths.kubernetes)/\(name).yaml")) as? [String: Any])
    }

    @Test func flagsReplaceOrExtendSlipwaysOwn() throws {
        let content = try render {
            $0.featureGates = ["A": true]
            $0.flags[.apiServer] = [
                "audit-log-maxage": "7", "feature-gates": "B=false", "oidc-required-claim": "a=$b %c",
                "enable-admission-plugins": "AlwaysDeny",
                "disable-admission-plugins": "DenyServiceExternalIPs",
            ]
            $0.flags[.etcd] = ["feature-gates": "C=true"]
        }
        let api = flags(.apiserver, in: content)
        #expect(api.filter { $0.contains("audit-log-maxage") } == ["--audit-log-maxage=7"])
        #expect(api.contains("--feature-gates=A=true,B=false") && api.contains(#""--oidc-required-claim=a=$$b %%c""#))
        #expect(api.contains("--enable-admission-plugins=EventRateLimit,NodeRestriction,AlwaysDeny"))
        #expect(flags(.scheduler, in: content).contains("--feature-gates=A=true"))
        #expect(flags(.etcd, in: content).contains("--feature-gates=InitialCorruptCheck=true,C=true"))
    }

    @Test func kubeletAndProxyGetTheirSettingsInTheirFiles() throws {
        let content = try render(.worker) {
            $0.featureGates = ["A": true]
            $0.kubelet = ["maxPods": 200, "evictionHard": ["memory.available": "500Mi"]]
            $0.flags[.kubeProxy] = ["v": "4", "kube-api-burst": "20"]
        }
        let (kubelet, proxy) = (try configuration("kubelet", in: content), try configuration("kube-proxy", in: content))
        let eviction = try #require(kubelet["evictionHard"] as? [String: String])
        #expect(kubelet["maxPods"] as? Int == 200 && eviction["memory.available"] == "500Mi" && eviction.count == 4)
        #expect(kubelet["featureGates"] as? [String: Bool] == ["A": true] && proxy["featureGates"] as? [String: Bool] == ["A": true])
        let connection = try #require(proxy["clientConnection"] as? [String: Any])
        #expect(connection["burst"] as? Int == 20 && connection["kubeconfig"] != nil)
        #expect(flags(.proxy, in: content).filter { $0.hasPrefix("--") && !$0.hasPrefix("--config=") } == ["--v=4"])
    }

    /// The plan predicts restarts from the names of the settings, and the driver derives them from the files that changed.
    @Test(arguments: 0..<9) func planNamesExactlyTheServicesThatRestart(number: Int) throws {
        var before = NodeSettings()
        before.flags[.scheduler] = ["config": "/etc/scheduler.yaml"]
        var after = before
        switch number {
        case 0..<5: after.flags[FlagComponent.allCases[number], default: [:]]["v"] = "3"
        case 5: after.featureGates = ["A": true]
        case 6: after.kubelet = ["maxPods": 50]
        case 7: after.podSecurity = .baseline
        default: after.files = [FileSpec(path: "/etc/scheduler.yaml", content: "x"), FileSpec(path: "/etc/other", content: "x")]
        }
        let (old, new) = (try render { $0 = before }, try render { $0 = after })
        let changed = new.files.filter { old.file(at: $0.path)?.content != $0.content }.map(\.path)
        var facts = HostFacts(specDigest: old.specDigest, services: [:])
        facts.settings = before.summary
        let restarts = try #require(SettingsChange(on: facts, to: after, role: .controlPlane)).restarts
        #expect(!restarts.isEmpty && restarts == new.effects(ofChanged: changed).restart)
    }

    @Test func crashesCountOnlyOnceEarlierServicesAreStable() {
        var stability = ServiceStability([.apiserver, .scheduler, .kubelet])
        func sample(scheduler restarts: Int) -> ServiceStability.Verdict {
            stability.record(
                "NRestarts=0\nId=kube-apiserver.service\nActiveState=active\n\nNRestarts=\(restarts)\nId=kube-scheduler.service\n"
                    + "ActiveState=active\n\nNRestarts=9\nId=kubelet.service\nActiveState=inactive\n")
        }
        for second in 0..<ServiceStability.stableSamples { #expect(sample(scheduler: second) == .waiting(for: .apiserver)) }
        let steady = (0...ServiceStability.stableSamples).map { _ in sample(scheduler: 20) }
        #expect(steady.first == .waiting(for: .scheduler) && steady.last == .stable)
        #expect([21, 24].map(sample) == [.waiting(for: .scheduler), .crashing(.scheduler)])
    }

    @Test func noSpecCanOverwriteSlipwaysFiles() throws {
        var input = try Fixture.input(version: "1.36.3")
        input.keeper = KeeperSpec(package: "/p.deb", sha256: String(repeating: "0", count: 64), store: "s3://bucket")
        input.registries = [RegistrySpec(name: "r.example", mirrors: ["https://m.example"], login: "0123456789abcdef")]
        input.settings.setupScript = "true"
        input.isSpot = true
        for file in try NodeContent.render(input).files {
            #expect(SettingRules.problem(filePath: file.path)?.isReserved == true, "\(file.path)")
        }
    }

    /// A new flag in the renderer must be reserved, or be added here on purpose.
    @Test func onlyHarmlessDefaultsCanBeOverridden() throws {
        var renderer = try NodeRenderer(try Fixture.input(version: "1.36.3"))
        try renderer.addComponents()
        let rules = SettingRules(release: KubernetesVersion("1.36.3"))
        var open: Set<String> = []
        for component in FlagComponent.allCases {
            let command = try #require(
                renderer.commands.first { $0.arguments.prefix(2).contains { $0.hasSuffix("/\(component.service.rawValue)") } })
            for name in command.arguments.filter({ $0.hasPrefix("--") }).map({ String($0.dropFirst(2).prefix { $0 != "=" }) })
            where rules.problem(flag: name, value: "AlwaysDeny", of: component)?.isReserved != true {
                open.insert(name)
            }
        }
        let harmless = """
            admission-control-config-file audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-policy-file \
            cipher-suites enable-admission-plugins feature-gates kube-api-burst kube-api-qps log-outputs logger profiling request-timeout \
            service-account-extend-token-expiration service-account-lookup terminated-pod-gc-threshold tls-cert-file tls-cipher-suites \
            tls-min-version tls-private-key-file
            """
        #expect(open.sorted().joined(separator: " ") == harmless)
    }

    @Test(arguments: Facts.minors) func knownNamesMatchTheFacts(minor: Int) throws {
        let facts = try Facts(minor: minor)
        let rules = SettingRules(release: KubernetesVersion("1.\(minor).0"))
        for component in [FlagComponent.apiServer, .controllerManager, .scheduler] {
            for flag in try #require(facts.flags[component.service.rawValue]) where !flag.contains("_") {
                let message = rules.problem(flag: flag, value: "", of: component)?.message
                #expect(message?.contains("has no flag") != true, "run scripts/known-settings")
            }
        }
        let fields = try #require(facts.fields["kubeproxy.config.k8s.io/v1alpha1 KubeProxyConfiguration"])
        for (name, flag) in ProxyFlag.all where facts.flags["kube-proxy"]?.contains(name) == true {
            let path = flag.path.joined(separator: ".")
            #expect(fields.contains(flag.kind == .list ? "\(path)[]" : path), "\(name)")
        }
    }
}
