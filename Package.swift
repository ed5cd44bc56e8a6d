// swift-tools-version: 6.2
import PackageDescription

// The house. A target imports only targets that stand below it in this list; only programs
// import SlipwayCommands. ClusterModel, Planning, Bootstrap and PKI import no networking library.

let swiftSettings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    // A warning in our own targets fails every build; those of the dependencies are none of our business.
    .treatAllWarnings(as: .error),
]

func target(_ name: String, _ dependencies: [Target.Dependency], path: String? = nil, resources: [Resource]? = nil) -> Target {
    .target(name: name, dependencies: dependencies, path: path, resources: resources, swiftSettings: swiftSettings)
}

/// All tests hold values of ClusterModel. The package manager builds a target again only when one that it names has changed.
func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    let own: [Target.Dependency] = Set([name, "TestSupport", "ClusterModel"]).sorted().map { .target(name: $0) }
    return .testTarget(name: "\(name)Tests", dependencies: own + dependencies, exclude: exclude, swiftSettings: swiftSettings)
}

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let yams: Target.Dependency = "Yams"
let http: Target.Dependency = .product(name: "AsyncHTTPClient", package: "async-http-client")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioHPACK: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let cryptoExtras: Target.Dependency = .product(name: "CryptoExtras", package: "swift-crypto")
let asn1: Target.Dependency = .product(name: "SwiftASN1", package: "swift-asn1")
let mustache: Target.Dependency = .product(name: "Mustache", package: "swift-mustache")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

/// Units and scripts of a node, under `templates/`.
let nodeTemplates = [
    "node-api-address.service", "node-api-address.sh", "node-api-probe.sh", "node-api-watch.service", "node-api-watch.sh",
    "node-binary-check.sh", "node-containerd-config.sh", "node-containerd.service",
    "node-control-plane.service", "node-etcd-backup-send.sh", "node-etcd-backup.service", "node-etcd-backup.sh", "node-etcd-backup.timer",
    "node-etcd-defragment.sh", "node-etcd-start.sh",
    "node-etcd.service", "node-fetch.sh", "node-hardening.conf", "node-host-key-activate.sh",
    "node-host-key-proof.sh", "node-host-key-stage.sh", "node-install.sh", "node-keeper.service", "node-keeper.sh",
    "node-kube-apiserver.service", "node-kube-proxy.service", "node-kubelet-prepare.sh", "node-kubelet-settings.sh", "node-kubelet.service",
    "node-network-gate.sh", "node-observe.sh", "node-pod-bridge.service", "node-pod-bridge.sh", "node-pod-probe.sh", "node-probe.sh",
    "node-required-programs.sh", "node-spot-notice.service", "node-spot-notice.sh",
]

/// Scripts and configuration of local machines, under `templates/`.
let localTemplates = [
    "local-image.sh", "local-journald.conf", "local-launch.sh", "local-setup.service", "local-setup.sh", "local-sshd.conf",
    "local-start.sh", "local-system.conf",
]

/// Scripts and units of hosts that people already have, under `templates/`.
let hostTemplates = [
    "host-api-proxy.service", "host-api-proxy.sh", "host-api-proxy.socket", "host-claim.sh", "host-common.sh", "host-inspect.sh",
    "host-originals.sh", "host-pod-tunnel.service", "host-pod-tunnel.sh", "host-pod-tunnel.timer", "host-probe.pl", "host-release.sh",
    "host-survey.sh",
]

let package = Package(
    name: "slipway",
    products: [.executable(name: "slipway", targets: ["slipway"])],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.0"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.0"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-http2.git", from: "1.36.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.0"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.0"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.0"),
        .package(url: "https://github.com/hummingbird-project/swift-mustache", from: "2.1.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.0"),
        .package(url: "https://github.com/apple/swift-system", from: "1.8.0"),
    ],
    targets: [
        .executableTarget(name: "slipway", dependencies: ["SlipwayCommands"], swiftSettings: swiftSettings, plugins: ["CommitStamp"]),
        .plugin(name: "CommitStamp", capability: .buildTool()),
        // What tests run as a process: the same commands on a simulated cloud.
        .executableTarget(
            name: "slipway-simulated", dependencies: ["SimulatedProgram", "SlipwayCommands"], swiftSettings: swiftSettings),
        target("SimulatedProgram", ["SlipwayCommands", "Operations", "SimulatedCloud", "StateStore", "ClusterModel"]),
        target(
            "SlipwayCommands",
            [
                "Operations", "Engine", "Planning", "LocalCloud", "AWSCloud", "HostsCloud", "AWSAPI", "SSH", "KubernetesAPI", "Assets",
                "StateStore", "PKI", "KopsImport", "SpecFormat", "Bootstrap", "Addons", "HostFiles", "ClusterModel", argumentParser, yams,
                "UnaryRPC", nioCore, nioPosix, nioHTTP1,
                subprocess, "CZlib",
            ]),
        target(
            "Operations",
            [
                "Engine", "Drivers", "Planning", "PlanAudit", "SimulatedCloud", "PKI", "StateStore", "SpecFormat", "Bootstrap", "Addons",
                "Redaction", "ClusterModel", crypto, cryptoExtras,
            ]),
        target("Redaction", ["Addons", "ClusterModel", yams]),
        target("Engine", ["ClusterModel"]),
        target("PlanAudit", ["ClusterModel"]),
        target("Drivers", ["Planning", "Bootstrap", "Addons", "PKI", "ClusterModel"]),
        target("Planning", ["Bootstrap", "Addons", "ClusterModel"]),
        target("SimulatedCloud", ["Bootstrap", "Addons", "StateStore", "HostFiles", "ClusterModel", crypto]),
        target("Bootstrap", ["HostFiles", "ClusterModel", "Templates", yams, mustache, crypto]),
        target("PKI", ["ClusterModel", x509, crypto, asn1, yams]),
        target("StateStore", ["AWSRequests", "AWSAPI", "HostFiles", "ClusterModel", crypto, cryptoExtras]),
        // Made by scripts/aws-requests.
        target("AWSRequests", ["AWSAPI"]),
        target(
            "AWSAPI",
            ["ProxiedHTTP", "HostFiles", "ClusterModel", http, nioCore, nioPosix, nioHTTP1, nioSSL, crypto, subprocess, systemPackage]),
        target("KubernetesAPI", ["ClusterModel", http, nioCore, nioPosix, nioHTTP1, nioSSL]),
        target("Assets", ["ProxiedHTTP", "HostFiles", "ClusterModel", http, nioCore, nioHTTP1, crypto, subprocess, systemPackage]),
        target("UnaryRPC", ["ClusterModel", nioCore, nioPosix, nioHTTP2, nioHPACK]),
        target("ProxiedHTTP", ["ClusterModel", http, nioCore, nioHTTP1]),
        target("SSH", ["ClusterModel", "CLibSSH2", crypto]),
        .systemLibrary(name: "CLibSSH2", pkgConfig: "libssh2", providers: [.apt(["libssh2-1-dev"])]),
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        target("AWSCloud", ["AWSAPI", "AWSRequests", "ClusterModel"]),
        target("LocalCloud", ["HostFiles", "ClusterModel", "Templates", subprocess, systemPackage, mustache, crypto]),
        target("HostsCloud", ["Bootstrap", "ClusterModel", "Templates", subprocess, systemPackage, crypto]),
        target("KopsImport", ["SpecFormat", "Addons", "ClusterModel"]),
        // The spec as people write it: a new message or rule concerns only the commands.
        target("SpecFormat", ["Addons", "ClusterModel", yams]),
        target("Addons", ["ClusterModel", yams]),
        // Files, locks and archives on this host.
        target("HostFiles", ["ClusterModel"]),
        target("ClusterModel", []),
        target("Templates", [], path: "templates", resources: (nodeTemplates + localTemplates + hostTemplates).map { .embedInCode($0) }),
        target("TestSupport", ["Addons", "StateStore", "HostFiles", "ClusterModel", crypto]),
        // Measures for `make bench`; in no product that is installed.
        .executableTarget(
            name: "slipway-bench",
            dependencies: [
                "Operations", "Engine", "Planning", "SimulatedCloud", "AWSCloud", "AWSAPI", "StateStore", "PKI", "ClusterModel",
                "SSH", "TestSupport",
            ], path: "Benchmarks", exclude: ["kubeadm", "terraform"], swiftSettings: swiftSettings),
        tests("ClusterModel", []),
        tests("HostFiles", [subprocess]),
        tests("Addons", [], exclude: ["Golden"]),
        tests("SpecFormat", [yams], exclude: ["Golden"]),
        tests("KopsImport", ["Addons", "SpecFormat"]),
        tests("Bootstrap", ["Addons", yams, crypto, subprocess], exclude: ["Facts", "Golden"]),
        tests("PKI", [x509, crypto, yams]),
        tests(
            "StateStore", ["AWSAPI", "AWSRequests", "HostFiles", "SpecFormat", crypto, subprocess, systemPackage], exclude: ["Fixtures"]),
        tests("AWSRequests", ["AWSAPI"], exclude: ["Golden"]),
        tests("AWSAPI", [crypto], exclude: ["SignatureVectors.json"]),
        tests("KubernetesAPI", [nioCore, nioPosix, nioHTTP1, nioSSL]),
        tests("UnaryRPC", []),
        tests("Assets", [crypto]),
        tests("SSH", ["Bootstrap", crypto, subprocess]),
        tests(
            "AWSCloud", ["AWSAPI", "AWSRequests", "Bootstrap", "PKI", "SpecFormat", crypto, subprocess, systemPackage],
            exclude: ["account.py", "company.py", "controller.py", "key_pair.py", "pod_role.py", "volume.py", "zones.py"]),
        tests("LocalCloud", ["Bootstrap", "HostFiles", subprocess]),
        tests("HostsCloud", ["Bootstrap", "Templates", subprocess, systemPackage]),
        tests("Planning", ["Engine"]),
        tests("PlanAudit", []),
        tests("Redaction", ["Addons"]),
        tests("Engine", []),
        tests("Drivers", ["Bootstrap", "PKI", "SimulatedCloud"]),
        tests("SimulatedCloud", []),
        tests(
            "Operations",
            [
                "Addons", "AWSCloud", "Bootstrap", "Drivers", "Engine", "PKI", "Planning", "SimulatedCloud", "StateStore", crypto,
                cryptoExtras,
                subprocess,
            ],
            exclude: ["instance.py"]),
        tests(
            "SlipwayCommands",
            [
                "Assets", argumentParser, "Engine", "Operations", "PKI", "Planning", "SimulatedCloud", "SimulatedProgram", "SpecFormat",
                "StateStore", "UnaryRPC", subprocess, yams,
            ],
            exclude: ["Golden"]),
        .testTarget(
            name: "CrashMatrixTests",
            dependencies: [
                "Operations", "Planning", "Bootstrap", "SimulatedCloud", "StateStore", "SpecFormat", "ClusterModel", "TestSupport",
                subprocess, systemPackage,
            ],
            swiftSettings: swiftSettings),
        .testTarget(
            name: "EndToEndTests", dependencies: ["ClusterModel", "HostFiles", "TestSupport", subprocess, systemPackage],
            swiftSettings: swiftSettings),
    ]
)
