import Bootstrap
import ClusterModel
import Foundation
import Testing

@Suite struct ContentTests {
    @Test(arguments: MachineRole.nodeRoles) func pathsAreUniqueAndSafe(role: MachineRole) throws {
        let content = try NodeContent.render(Fixture.input(role))
        let paths = content.files.map(\.path)
        #expect(Set(paths).count == paths.count)
        #expect(paths == paths.sorted())
        for path in paths {
            #expect(path.hasPrefix("/"))
            #expect(path.utf8.allSatisfy { "abcdefghijklmnopqrstuvwxyz0123456789-_./".utf8.contains($0) }, "\(path)")
        }
    }

    @Test(arguments: MachineRole.nodeRoles) func everyServiceHasItsUnit(role: MachineRole) throws {
        let content = try NodeContent.render(Fixture.input(role))
        for service in content.services {
            #expect(content.file(at: "\(NodePaths.units)/\(service.unit)") != nil, "\(service)")
        }
        let units = content.files.filter { $0.path.hasPrefix(NodePaths.units) }
        // Slipway doesn't start two units itself: the backup timer's service and the API server watchdog.
        #expect(units.count == content.services.count + (role == .controlPlane ? 2 : 0))
        #expect(content.services == (role == .worker ? NodeService.node : NodeService.controlPlane + NodeService.node))
    }

    @Test(arguments: MachineRole.nodeRoles) func keysAndConfigsAreOwnerOnly(role: MachineRole) throws {
        let content = try NodeContent.render(Fixture.input(role))
        for file in content.files {
            switch file.content {
            case .key, .certificateWithKey, .template, .secret(.authorityKey), .secret(.serviceAccountKey), .secret(.encryptionKeys):
                #expect(file.mode == 0o600, "\(file.path)")
            default: break
            }
            if file.path.hasSuffix(".kubeconfig") || file.path.hasSuffix(".yaml") { #expect(file.mode == 0o600, "\(file.path)") }
            #expect(file.mode & 0o022 == 0, "\(file.path)")
            #expect(file.owner == (file.path.contains("/etcd/server.") || file.path.contains("/etcd/peer.") ? "etcd" : "root"))
        }
    }

    @Test func workerHasNoControlPlaneFiles() throws {
        let content = try NodeContent.render(Fixture.input(.worker))
        for file in content.files {
            #expect(!file.path.contains("etcd"))
            switch file.content {
            case .secret(let reference): #expect(reference == .authorityCertificate(.kubernetes))
            case .template(_, let placeholders):
                #expect(file.path == NodePaths.authorizedKeys && Array(placeholders.values) == [.sshPublicKey], "\(file.path)")
            default: break
            }
        }
        #expect(content.certificates.map(\.name) == ["kube-proxy", "kubelet-client", "kubelet-serving"])
        #expect(content.text(at: "/etc/kubernetes/kubelet.kubeconfig").contains("https://100.96.8.2:6443"))
    }

    @Test func registryChangesNeedNoContainerdRestart() throws {
        var input = try Fixture.input(.worker)
        input.registries = [
            RegistrySpec(name: "docker.io", mirrors: ["https://one.example", "http://10.0.0.1:5000"]),
            RegistrySpec(name: "registry.example:5000", certificateAuthority: "-----BEGIN CERTIFICATE-----"),
            RegistrySpec(
                name: RegistrySpec.others, mirrors: ["https://all.example"], certificateAuthority: "-----BEGIN CERTIFICATE-----\n"),
            RegistrySpec(name: "localhost:5000"),
            RegistrySpec(name: "quay.io", mirrors: ["http://localhost:5001", "http://127.0.0.1:5001/"]),
        ]
        let content = try NodeContent.render(input)
        let folder = "/etc/containerd/certs.d"
        #expect(
            content.text(at: "\(folder)/docker.io/hosts.toml") == """

                [host."https://one.example"]
                capabilities = ["pull", "resolve"]

                [host."http://10.0.0.1:5000"]
                capabilities = ["pull", "resolve"]

                """)
        #expect(
            content.text(at: "\(folder)/registry.example_5000_/hosts.toml") == "ca = \"\(folder)/registry.example_5000_/authority.crt\"\n")
        #expect(content.text(at: "\(folder)/registry.example_5000_/authority.crt") == "-----BEGIN CERTIFICATE-----\n")
        #expect(content.text(at: "\(folder)/localhost_5000_/hosts.toml").contains("[host.\"http://100.96.8.254:5000\"]"))
        #expect(
            content.text(at: "\(folder)/quay.io/hosts.toml").split(separator: "\n").filter { $0.hasPrefix("[") } == [
                "[host.\"http://100.96.8.254:5001\"]"
            ], "containerd ignores all mirrors if one is listed twice")
        let all = content.text(at: "\(folder)/_default/hosts.toml").split(separator: "\n")
        #expect(all.count { $0 == "ca = \"\(folder)/_default/authority.crt\"" } == 2, "for the registry and for its mirror")
        #expect(content.files.filter { $0.path.hasPrefix(folder) }.allSatisfy { $0.effect == .nothing })
    }

    @Test func oidcFlagsPrefixUsersAndGroups() throws {
        var input = try Fixture.input(.controlPlane)
        let unit = "/etc/systemd/system/kube-apiserver.service"
        #expect(try !NodeContent.render(input).text(at: unit).contains("--oidc"))
        input.oidc = OIDCSpec(issuer: "https://login.example.com", clientID: "kubernetes")
        let flags = try NodeContent.render(input).text(at: unit).split(separator: "\n").filter { $0.contains("--oidc") }
            .map { $0.trimmingCharacters(in: [" ", "\\"]) }
        #expect(
            flags == [
                "--oidc-client-id=kubernetes", "--oidc-groups-claim=groups", "--oidc-groups-prefix=oidc:",
                "--oidc-issuer-url=https://login.example.com", "--oidc-username-claim=email", "--oidc-username-prefix=oidc:",
            ])
        input.oidc?.certificateAuthority = "-----BEGIN CERTIFICATE-----"
        let content = try NodeContent.render(input)
        let authority = "/etc/kubernetes/pki/oidc-ca.crt"
        #expect(
            content.text(at: unit).contains("--oidc-ca-file=\(authority)") && content.text(at: authority) == "-----BEGIN CERTIFICATE-----\n"
        )
        #expect(content.file(at: authority)?.effect == .restart([.apiserver]))
    }

    @Test func kubeletGetsRegistryCredentials() throws {
        var input = try Fixture.input(.worker)
        let path = "/var/lib/kubelet/config.json"
        input.registries = [RegistrySpec(name: "quay.io", login: RegistrySpec.noLogin)]
        #expect(try NodeContent.render(input).file(at: path) == nil)
        input.registries += [
            RegistrySpec(name: "docker.io", login: "0123456789abcdef"),
            RegistrySpec(name: "registry.example:5000", login: "fedcba9876543210"),
        ]
        let content = try NodeContent.render(input)
        let file = try #require(content.file(at: path))
        #expect(file.mode == 0o600 && file.effect == .restart([.kubelet]))
        let logins: [SecretReference: String] = [.registryLogin("0123456789abcdef"): "b25l", .registryLogin("fedcba9876543210"): "dHdv"]
        let text = file.content.bytes(secret: { Secret(logins[$0] ?? "") }, certificate: Fixture.certificate).revealText()
        #expect(
            text == #"{"auths":{"https://index.docker.io/v1/":{"auth":"b25l"},"registry.example:5000":{"auth":"dHdv"}}}"# + "\n")
        let registries = content.files.map(\.path).filter { $0.hasPrefix(NodePaths.registries) }
        #expect(registries == ["\(NodePaths.registries)/slipway.invalid/hosts.toml"], "a login needs no configuration of containerd")
    }

    /// The spec's keys can log in alongside Slipway's own. Changing them restarts nothing.
    @Test(arguments: MachineRole.nodeRoles) func authorizedKeysCombineClusterAndSpecKeys(role: MachineRole) throws {
        var input = try Fixture.input(role)
        input.sshPublicKeys = ["ssh-ed25519 AAAA ann@example.com", "ssh-ed25519 BBBB"]
        let content = try NodeContent.render(input)
        let file = try #require(content.file(at: "/root/.ssh/authorized_keys"))
        #expect(file.mode == 0o600 && file.effect == .nothing && file.inDigest)
        #expect(content.folders.contains(NodeFolder("/root/.ssh", mode: 0o700)))
        let bytes = file.content.bytes(secret: { _ in Secret("ssh-ed25519 OWN") }, certificate: Fixture.certificate)
        #expect(
            bytes.revealText() == "ssh-ed25519 OWN slipway-demo\nssh-ed25519 AAAA ann@example.com\nssh-ed25519 BBBB\n",
            "must match the file that the cloud wrote to the disk")
        #expect(content.effects(ofChanged: [file.path]) == ContentEffects())
    }

    @Test func controlPlaneNodeUsesLocalAPIServerAndEtcd() throws {
        let content = try NodeContent.render(Fixture.input())
        for name in ["kubelet", "kube-proxy", "controller-manager", "scheduler"] {
            #expect(content.text(at: "/etc/kubernetes/\(name).kubeconfig").contains("https://127.0.0.1:6443"))
        }
        #expect(content.text(at: "\(NodePaths.units)/kube-apiserver.service").contains("--etcd-servers=https://127.0.0.1:2379"))
    }

    @Test func certificatesHaveTheirNamesAndUsages() throws {
        let content = try NodeContent.render(Fixture.input())
        let apiserver = try #require(content.certificate(named: "apiserver")).request
        #expect(apiserver.addresses.map(\.description) == ["10.96.0.1", "127.0.0.1", "100.96.8.2", "100.96.8.10"])
        #expect(
            apiserver.dnsNames == [
                "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local", "localhost",
                "demo-control-plane-a-1",
            ])
        #expect(apiserver.usages == [.server])
        let kubelet = try #require(content.certificate(named: "kubelet-client")).request
        #expect(kubelet.commonName == "system:node:demo-control-plane-a-1")
        #expect(kubelet.organizations == ["system:nodes"])
        for name in ["etcd-server", "etcd-peer"] {
            let request = try #require(content.certificate(named: name)).request
            #expect(request.authority == .etcd)
            #expect(request.usages == [.server, .client])
            #expect(request.addresses.map(\.description).contains("100.96.8.10"))
        }
        // Every file that needs a certificate has a request, and every request has a file.
        var named: Set<String> = []
        for file in content.files {
            switch file.content {
            case .certificate(let name), .key(let name), .certificateWithKey(let name): named.insert(name)
            default: break
            }
        }
        #expect(named == Set(content.certificates.map(\.name)))
        for certificate in content.certificates {
            #expect(certificate.symbolicAddresses.isEmpty)
            for path in certificate.paths { #expect(content.file(at: path) != nil) }
        }
        let symbolic = try NodeContent.render(Fixture.input().symbolic)
        #expect(symbolic.certificate(named: "apiserver")?.symbolicAddresses.count == 2)
    }

    @Test func secretsAreFilledIn() throws {
        let content = try NodeContent.render(Fixture.input())
        let delivered = content.delivered(
            secret: { $0 == .encryptionKeys ? Secret("      - name: key1\n") : Fixture.secret($0) }, certificate: Fixture.certificate)
        func text(_ path: String) -> String? { delivered.first { $0.path == path }?.bytes.revealText() }
        let encryption = try #require(text("/etc/kubernetes/encryption.yaml"))
        #expect(encryption.contains("      keys:\n      - name: key1\n  resources:\n"))
        #expect(!encryption.contains("@"))
        #expect(!encryption.contains("identity"))
        #expect(text("/var/lib/kubelet/pki/kubelet-client-initial.pem") == "certificate kubelet-client\nkey kubelet-client\n")
        #expect(text("/etc/kubernetes/pki/apiserver.key") == "key apiserver\n")
        #expect(delivered.allSatisfy { !$0.bytes.revealText().contains("@machine.") && !$0.bytes.revealText().contains("@network.") })
    }

    /// A user-installed pod network finds the standard CNI plugins in the usual folder, and no conflicting Slipway configuration.
    @Test(arguments: ["1.20.2", "1.36.3"]) func customPodNetworkGetsStandardCNIPaths(_ version: String) throws {
        var input = try Fixture.input(.worker, version: version)
        input.network.provider = .other
        let content = try NodeContent.render(input)
        #expect(content.file(at: "/etc/cni/net.d/10-slipway.conflist") == nil)
        #expect(content.folders.contains { $0.path == "/etc/cni/net.d" })
        let place = version == "1.20.2" ? "bin_dir = \"/opt/cni/bin\"" : "bin_dirs = [\"/opt/cni/bin\"]"
        #expect(content.text(at: "/etc/containerd/config.toml").contains("    \(place)\n"))
        let programs = version == "1.20.2" ? "/usr/lib/cni" : "/opt/slipway/cni-plugins/"
        let unit = content.text(at: "\(NodePaths.units)/slipway-pod-bridge.service")
        #expect(unit.contains("CNI_PROGRAMS=\(programs)") && !unit.contains("BRIDGE"))
        #expect(!content.text(at: "\(NodePaths.units)/kubelet.service").contains("BRIDGE"))
    }

    @Test func taintsReachTheNodeInEveryRelease() throws {
        let taints = [Taint(key: "dedicated", value: "gpu", effect: .noExecute), Taint(key: "bare", effect: .preferNoSchedule)]
        let old = try NodeContent.render(Fixture.input(.worker, version: "1.20.2", taints: taints))
        #expect(
            old.text(at: "\(NodePaths.units)/kubelet.service")
                .contains("--register-with-taints=dedicated=gpu:NoExecute,bare=:PreferNoSchedule,slipway.dev/starting=:NoSchedule"))
        #expect(!old.text(at: "/etc/kubernetes/kubelet.yaml").contains("registerWithTaints"))
        let new = try NodeContent.render(Fixture.input(.worker, version: "1.33.0", taints: taints))
        #expect(!new.text(at: "\(NodePaths.units)/kubelet.service").contains("register-with-taints"))
        #expect(new.text(at: "/etc/kubernetes/kubelet.yaml").contains("slipway.dev/starting"))
    }

    @Test func effectsOfChangedFilesAreMerged() throws {
        let content = try NodeContent.render(Fixture.input())
        let effects = content.effects(ofChanged: [
            "/etc/kubernetes/pki/sa.key", "/etc/systemd/system/kubelet.service", "/etc/kubernetes/kubelet.yaml", "/gone",
        ])
        #expect(effects.restart == [.apiserver, .controllerManager, .scheduler, .kubelet])
        #expect(effects.reloadsUnits)
        #expect(effects.replaces.isEmpty)
        #expect(content.effects(ofChanged: ["/etc/cni/net.d/10-slipway.conflist"]).replaces == ["/etc/cni/net.d/10-slipway.conflist"])
        #expect(content.effects(ofChanged: []) == ContentEffects())
    }

    @Test func contentIsCodable() throws {
        let content = try NodeContent.render(Fixture.input())
        #expect(try JSONDecoder().decode(NodeContent.self, from: JSONEncoder().encode(content)) == content)
    }
}
