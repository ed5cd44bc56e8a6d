import ClusterModel
import KopsImport
import Testing

/// Tests the conversion of component flags, kubelet settings, files and scripts.
@Suite struct SettingsTests {
    private static func lost(_ new: ImportedCluster) -> [String] { new.report.lost.map(\.field) }

    // MARK: Instances and the autoscaler

    @Test func volumePerformanceAndHopLimitAreCarriedWithinTheirLimits() throws {
        let new = try Sample(nodes: "rootVolumeIops: 4000, rootVolumeThroughput: 200, instanceMetadata: {httpPutResponseHopLimit: 3}")
            .imported()
        #expect(
            new.spec.template(of: new.spec.pools[0].name)?.difference(
                from: MachineTemplate(image: nil, volumeSize: 128, volumeIOPS: 4000, volumeThroughput: 200, metadataHopLimit: 3)) == nil)
        #expect(Self.lost(new).isEmpty)
        let fast = try Sample(nodes: "rootVolumeThroughput: 1000").imported()
        #expect(fast.spec.pools[0].volumeThroughput == nil && Self.lost(fast) == ["spec.rootVolumeThroughput"])
    }

    @Test(arguments: [("", "70"), (", customPriorityExpanderConfig: {'9': ['^nodes[.].*'], '5': [other]}", "9")])
    func autoscalerBecomesTheAddonWithPrioritiesByPool(custom: String, priority: String) throws {
        let new = try Sample(
            cluster: "clusterAutoscaler: {enabled: true, expander: priority, scaleDownUnneededTime: 5m0s\(custom)}",
            nodes: "autoscale: true, autoscalePriority: 70"
        ).imported()
        #expect(new.spec.addons == [AddonSpec(name: "autoscaler", flags: ["expander": "priority", "scale-down-unneeded-time": "5m0s"])])
        #expect(new.spec.manifests?.first?.content.contains("\"\(priority): [^nodes$]\\n\"") == true, "\(new.spec.manifests ?? [])")
        #expect(Self.lost(new).isEmpty)
    }

    // MARK: Flags

    @Test func fieldsBecomeFlags() throws {
        let new = try Sample(
            cluster: """
                kubeAPIServer: {eventTTL: 2h0m0s, auditLogMaxAge: 7, http2MaxStreamsPerConnection: 500, runtimeConfig: {api/all: 'true'}, \
                  auditWebhookBatchThrottleQps: 3140m, enableAdmissionPlugins: [AlwaysPullImages], appendAdmissionPlugins: [LimitRanger]}, \
                kubeControllerManager: {terminatedPodGCThreshold: 9, leaderElection: {leaderElect: true, leaderElectRetryPeriod: 4s}}, \
                kubeScheduler: {logLevel: 4}, kubeProxy: {conntrackMaxPerCore: 1024, proxyMode: iptables}, \
                etcdClusters: [{name: main, manager: {env: [{name: ETCD_HEARTBEAT_INTERVAL, value: '200'}]}}]
                """
        ).imported()
        let ofAPI = [
            "event-ttl": "2h0m0s", "audit-log-maxage": "7", "http2-max-streams-per-connection": "500", "runtime-config": "api/all=true",
            "audit-webhook-batch-throttle-qps": "3.14", "enable-admission-plugins": "LimitRanger,AlwaysPullImages",
        ]
        #expect(new.spec.components?.apiServer?.flags == ofAPI)
        #expect(new.spec.components?.controllerManager?.flags == ["terminated-pod-gc-threshold": "9", "leader-elect-retry-period": "4s"])
        #expect(new.spec.components?.scheduler?.flags == ["v": "4"])
        #expect(new.spec.components?.kubeProxy?.flags == ["conntrack-max-per-core": "1024"])
        #expect(new.spec.components?.etcd?.flags == ["heartbeat-interval": "200"])
        #expect(Self.lost(new).isEmpty)
    }

    @Test func refusedSettingsAreLostWithTheReason() throws {
        let server = "anonymousAuth: true, basicAuthFile: /a, maxRequestsInflight: 0, enableAdmissionPlugins: [PodSecurityPolicy]"
        let new = try Sample(cluster: "kubeAPIServer: {\(server)}", nodes: "kubelet: {readOnlyPort: 10255, maxPods: 999}").imported()
        #expect(new.spec.components == nil && new.spec.pools[0].kubelet == nil)
        #expect(new.report.lost.count == 5)
        #expect(new.note("spec.kubeAPIServer.anonymousAuth").contains("must be authenticated"))
    }

    @Test func flagThatNamesAFileNeedsThatFile() throws {
        let server = "kubeAPIServer: {auditPolicyFile: /etc/audit.yaml}"
        for (role, flags) in [("Master", ["audit-policy-file": "/etc/audit.yaml"]), ("Node", nil)] {
            let new = try Sample(cluster: "\(server), fileAssets: [{path: /etc/audit.yaml, content: a, roles: [\(role)]}]").imported()
            #expect(new.spec.components?.apiServer?.flags == flags)
            #expect(Self.lost(new).isEmpty == (flags != nil))
        }
    }

    @Test func auditPolicyOfARemovedVersionIsLost() throws {
        let policy = "fileAssets: [{path: /etc/audit.yaml, content: 'apiVersion: audit.k8s.io/v1beta1'}]"
        let new = try Sample(cluster: "kubernetesVersion: 1.21.0, kubeAPIServer: {auditPolicyFile: /etc/audit.yaml}, \(policy)").imported()
        #expect(new.spec.components == nil && new.note("spec.kubeAPIServer.auditPolicyFile").contains("change apiVersion"))
    }

    @Test func settingsAreJudgedTogether() throws {
        let kubelet = "evictionSoft: 'pid.available<5%', evictionSoftGracePeriod: pid.available=1m, imageGCHighThresholdPercent: 70"
        let short = "leaderElection: {leaderElectLeaseDuration: 8s, leaderElectRenewDeadlineDuration: 5s}"
        let new = try Sample(
            cluster: "kubeScheduler: {\(short)}, kubeControllerManager: {leaderElection: {leaderElectLeaseDuration: 8s}}",
            nodes: "kubelet: {\(kubelet)}"
        ).imported()
        #expect(new.spec.pools[0].kubelet?.keys.sorted() == ["evictionSoft", "evictionSoftGracePeriod"])
        #expect(new.spec.components?.scheduler?.flags?.count == 2 && new.spec.components?.controllerManager == nil)
        #expect(new.report.lost.count == 2)
    }

    @Test func gatesStayWithTheirComponentUnlessTheyWereRemoved() throws {
        let gates =
            "featureGates: {ImageVolume: 'true', TTLAfterFinished: 'true', EphemeralContainers: 'false', AnyVolumeDataSource: false}"
        let new = try Sample(cluster: "kubeAPIServer: {\(gates)}, kubelet: {featureGates: {ImageVolume: 'true'}}").imported()
        #expect(new.spec.components?.apiServer?.flags == ["feature-gates": "AnyVolumeDataSource=false,ImageVolume=true"])
        #expect(new.spec.pools[0].kubelet == ["featureGates": ["ImageVolume": true]])
        #expect(Self.lost(new) == ["spec.kubeAPIServer.featureGates.EphemeralContainers"])
        #expect(new.list("spec.kubeAPIServer.featureGates.ImageVolume") == .carried)
        let upgraded = try Sample(cluster: "kubernetesVersion: 1.31.0, kubeAPIServer: {\(gates)}").imported()
        #expect(upgraded.list("spec.kubeAPIServer.featureGates.ImageVolume") == .changed)
    }

    @Test func schedulerConfigurationIsImportedIfItOnlySetsRates() throws {
        let start = "apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, clientConnection: {qps: 3.5, burst: 9}"
        let new = try Sample(more: ["{\(start)}"]).imported()
        #expect(new.spec.components?.scheduler?.flags == ["kube-api-qps": "3.5", "kube-api-burst": "9"] && new.report.lost.isEmpty)
        let profiles = try Sample(more: ["{\(start), profiles: [{schedulerName: a}]}"]).imported()
        #expect(profiles.spec.components == nil && profiles.report.lost.count == 1)
    }

    // MARK: Kubelet

    @Test func specificKubeletSettingsOverrideGeneralOnes() throws {
        let common = "maxPods: 50, logLevel: 3, kubeReserved: {cpu: 1, memory: 1Gi}, evictionHard: 'memory.available<1Gi,pid.available<5%'"
        let own = "kubelet: {maxPods: 70, kubeReserved: {memory: 2Gi}, allowedUnsafeSysctls: [net.*], shutdownGracePeriod: 10s}"
        let new = try Sample(cluster: "kubelet: {\(common)}, masterKubelet: {maxPods: 60}", nodes: own).imported()
        let wanted: [String: JSONValue] = [
            "maxPods": 70, "logging": ["verbosity": 3], "kubeReserved": ["cpu": "1", "memory": "2Gi"], "allowedUnsafeSysctls": ["net.*"],
            "evictionHard": ["memory.available": "1Gi", "pid.available": "5%"], "shutdownGracePeriod": "10s",
            "shutdownGracePeriodCriticalPods": "0s",
        ]
        #expect(new.spec.pools[0].kubelet == wanted)
        #expect(new.spec.controlPlane.kubelet?["maxPods"] == 60)
        #expect(new.list("spec.kubelet.maxPods") == .ignored && new.list("spec.kubelet.kubeReserved.memory") == .carried)
        #expect(Self.lost(new).isEmpty)
    }

    @Test func controlPlaneGetsWhatAllOfItsGroupsHave() throws {
        let other = Sample.group("b", "role: Master, kubelet: {maxPods: 50, readOnlyPort: 1}, cloudLabels: {a: c}")
        let new = try Sample(master: "kubelet: {maxPods: 50, readOnlyPort: 1, eventBurst: 9}, cloudLabels: {a: b}", more: [other])
            .imported()
        #expect(new.spec.controlPlane.kubelet == ["maxPods": 50] && new.spec.controlPlane.tags == nil)
        #expect(new.report.lost.count == 5)
    }

    // MARK: Files and scripts

    @Test func staticPodsKeepRunning() throws {
        let new = try Sample(nodes: "fileAssets: [{name: kms, path: /etc/kubernetes/manifests/kms.manifest, content: x}]").imported()
        #expect(new.spec.pools[0].kubelet == ["staticPodPath": "/etc/kubernetes/manifests"] && new.spec.controlPlane.kubelet == nil)
    }

    @Test func fileAssetsReachTheirRoles() throws {
        let assets = """
            fileAssets: [{name: a, content: "x\\n\\ty", roles: [Master]}, {path: /etc/b, content: aGk, isBase64: true, mode: '0600'}, \
              {path: /etc/c, content: c, roles: [Bastion]}]
            """
        let new = try Sample(cluster: assets, nodes: "fileAssets: [{path: /etc/b, content: own, mode: 0755}]").imported()
        let files = [
            FileSpec(path: "/srv/kubernetes/assets/a", content: "x\n\ty", mode: "0440"),
            FileSpec(path: "/etc/b", content: "hi", mode: "0600"),
        ]
        #expect(new.spec.controlPlane.files == files)
        #expect(new.spec.pools[0].files == [FileSpec(path: "/etc/b", content: "own", mode: "0755")])
        #expect(new.list("spec.fileAssets[0].mode") == .changed && new.list("spec.fileAssets[2].path") == .ignored)
        #expect(Self.lost(new).isEmpty)
    }

    @Test(arguments: [
        "fileAssets: [{path: /etc/containerd/config.toml, content: a, mode: '0600'}]",
        "fileAssets: [{path: /a, content: '/w==', isBase64: true}]",
        "fileAssets: [{path: /a, content: '-----BEGIN PRIVATE KEY-----', mode: '0600'}]", "hooks: [{execContainer: {image: a}}]",
        "hooks: [{name: 'a; b', manifest: ExecStart=/a}]", "hooks: [{manifest: ExecStart=/a, requires: [docker.service]}]",
        "hooks: [{manifest: ExecStart=/a, requires: [kubelet.service]}]", "hooks: [{name: containerd, disabled: true}]",
        "additionalUserData: [{type: text/cloud-config, content: '#cloud-config'}]",
    ])
    func unusableItemIsLostAndLeavesNoTrace(_ item: String) throws {
        let new = try Sample(nodes: item).imported()
        #expect(new.spec.pools[0].files == nil && new.spec.pools[0].setupScript == nil)
        #expect(!new.report.lost.isEmpty)
        #expect(try new.report.carried == Sample().imported().report.carried)
    }

    @Test func singleScriptIsTheSetupScript() throws {
        let new = try Sample(nodes: ##"additionalUserData: [{name: a, type: text/x-shellscript, content: "#!/bin/sh\necho $A\n"}]"##)
            .imported()
        #expect(new.spec.pools[0].setupScript == "#!/bin/sh\necho $A\n" && new.spec.pools[0].files == nil)
        #expect(new.spec.controlPlane.setupScript == nil && Self.lost(new).isEmpty)
    }

    @Test func kernelSettingsHooksAndScriptsShareTheSetupScript() throws {
        let hooks = "hooks: [{name: tune, before: [kubelet.service], manifest: ExecStart=/a}, {name: apt-daily.timer, disabled: true}]"
        let script = "additionalUserData: [{name: a, type: text/x-shellscript, content: '#!/bin/sh'}]"
        let new = try Sample(cluster: "sysctlParameters: [a=1], \(hooks)", nodes: "sysctlParameters: [b=2], \(script)").imported()
        let unit = "[Unit]\nDescription=Hook tune, imported from kops\nBefore=kubelet.service\n\n[Service]\nExecStart=/a\n"
        #expect(new.spec.pools[0].files?.map(\.content) == ["b=2\na=1\n", unit, "#!/bin/sh"])
        #expect(
            new.spec.pools[0].setupScript == """
                set -e
                sysctl --ignore --load=/etc/sysctl.d/99-from-kops.conf
                systemctl daemon-reload
                systemctl add-wants multi-user.target tune.service
                systemctl restart tune.service
                systemctl disable --now apt-daily.timer || true
                /usr/local/lib/from-kops/user-data-1

                """)
        #expect(Self.lost(new).isEmpty)
    }
}
