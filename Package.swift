// swift-tools-version: 6.2
import PackageDescription

// docs/dev/architecture.md describes the modules. ClusterModel, Planning, Bootstrap and PKI import no networking library.

let swiftSettings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// Tests spend much of their time in these modules.
let optimizedForTests: Set = [
    "Addons", "Bootstrap", "ClusterModel", "HostFiles", "PKI", "Planning", "SimulatedCloud", "StateStore", "TerminalLayout",
]

/// Slipway spends little CPU time in these modules, and optimizing them would take about five times as long as compiling them.
let unoptimizedInRelease: Set = [
    "Addons", "Assets", "AWSAPI", "AWSCloud", "AWSRequests", "Drivers", "HetznerCloud", "HostsCloud", "KopsImport", "LocalCloud",
    "Operations", "PKI", "Redaction", "Rehearsal", "SlipwayCommands", "SpecFormat", "UnaryRPC",
]

/// `scripts/build --optimize` sets this variable. Plain debug builds stay unoptimized, so that a debugger can follow them.
let optimizesForTests = Context.environment["SLIPWAY_BUILD_OPTIMIZED"] != nil

func settings(for module: String) -> [SwiftSetting] {
    var settings = swiftSettings
    if optimizesForTests && optimizedForTests.contains(module) {
        settings.append(.unsafeFlags(["-O"], .when(configuration: .debug)))
    }
    if unoptimizedInRelease.contains(module) {
        settings.append(.unsafeFlags(["-Onone", "-assert-config", "Release"], .when(configuration: .release)))
    }
    return settings
}

/// The folder that holds a group of targets.
enum Group: String {
    case cli = "Sources/CLI"
    case core = "Sources/Core"
    case node = "Sources/Node"
    case providers = "Sources/Providers"
    case io = "Sources/IO"
    case testSupport = "Tests/Support"
}

func target(_ name: String, in group: Group, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies, path: "\(group.rawValue)/\(name)", swiftSettings: settings(for: name))
}

/// Every test target names ClusterModel, because SwiftPM rebuilds a target only when a direct dependency changes.
func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    let own: [Target.Dependency] = Set([name, "TestSupport", "TestTiers", "ClusterModel"]).sorted().map { .target(name: $0) }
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
let nioCompression: Target.Dependency = .product(name: "NIOHTTPCompression", package: "swift-nio-extras")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let cryptoExtras: Target.Dependency = .product(name: "CryptoExtras", package: "swift-crypto")
let asn1: Target.Dependency = .product(name: "SwiftASN1", package: "swift-asn1")
let mustache: Target.Dependency = .product(name: "Mustache", package: "swift-mustache")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let systemPackage: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")

let package = Package(
    name: "slipway",
    products: [.executable(name: "slipway", targets: ["slipway"])],
    // Each range starts at the tested release, and admits only its patches.
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", .upToNextMinor(from: "1.8.2")),
        .package(url: "https://github.com/jpsim/Yams", .upToNextMinor(from: "6.2.2")),
        .package(url: "https://github.com/swift-server/async-http-client", .upToNextMinor(from: "1.37.0")),
        .package(url: "https://github.com/apple/swift-nio", .upToNextMinor(from: "2.101.2")),
        .package(url: "https://github.com/apple/swift-nio-extras.git", .upToNextMinor(from: "1.35.2")),
        .package(url: "https://github.com/apple/swift-nio-http2.git", .upToNextMinor(from: "1.46.0")),
        .package(url: "https://github.com/apple/swift-nio-ssl", .upToNextMinor(from: "2.37.6")),
        .package(url: "https://github.com/apple/swift-certificates", .upToNextMinor(from: "1.21.1")),
        .package(url: "https://github.com/apple/swift-crypto", .upToNextMinor(from: "4.5.2")),
        .package(url: "https://github.com/apple/swift-asn1", .upToNextMinor(from: "1.7.4")),
        .package(url: "https://github.com/hummingbird-project/swift-mustache", .upToNextMinor(from: "2.1.1")),
        .package(url: "https://github.com/swiftlang/swift-subprocess", .upToNextMinor(from: "1.0.2")),
        .package(url: "https://github.com/apple/swift-system", .upToNextMinor(from: "1.8.1")),
    ],
    targets: [
        .executableTarget(
            name: "slipway", dependencies: ["SlipwayCommands"], path: "Sources/CLI/slipway", swiftSettings: swiftSettings,
            plugins: ["CommitStamp"]),
        .plugin(name: "CommitStamp", capability: .buildTool()),
        // Slipway's commands on the simulated cloud, for tests that need a separate process.
        .executableTarget(
            name: "slipway-simulated", dependencies: ["SimulatedProgram"], path: "Tests/Support/slipway-simulated",
            swiftSettings: swiftSettings),
        target(
            "SimulatedProgram", in: .testSupport,
            ["SlipwayCommands", "Operations", "SimulatedCloud", "KubernetesAPI", "StateStore", "ClusterModel"]),
        target(
            "SlipwayCommands", in: .cli,
            [
                "Rehearsal", "Operations", "Engine", "Planning", "LocalCloud", "AWSCloud", "HetznerCloud", "HostsCloud", "AWSAPI", "SSH",
                "KubernetesAPI", "Assets", "StateStore", "PKI", "KopsImport", "SpecFormat", "Bootstrap", "Addons", "HostFiles",
                "TerminalLayout", "ClusterModel",
                argumentParser, yams, "UnaryRPC", nioCore, nioPosix, nioHTTP1, subprocess, crypto,
            ]),
        // Separate from Operations, so that a change to the simulator doesn't rebuild it.
        target(
            "Rehearsal", in: .core,
            ["Operations", "Engine", "Planning", "SimulatedCloud", "PKI", "StateStore", "ClusterModel"]),
        target(
            "Operations", in: .core,
            [
                "Engine", "Drivers", "Planning", "PlanAudit", "PKI", "StateStore", "SpecFormat", "Bootstrap", "Addons",
                "Redaction", "HostFiles", "ClusterModel", crypto, cryptoExtras,
            ]),
        target("Redaction", in: .core, ["Addons", "ClusterModel", yams]),
        target("Engine", in: .core, ["ClusterModel"]),
        target("PlanAudit", in: .core, ["ClusterModel"]),
        target("Drivers", in: .core, ["Planning", "Bootstrap", "Addons", "PKI", "HostFiles", "ClusterModel"]),
        target("Planning", in: .core, ["Bootstrap", "Addons", "ClusterModel"]),
        target("SimulatedCloud", in: .providers, ["Bootstrap", "Addons", "StateStore", "HostFiles", "ClusterModel", crypto]),
        target("Bootstrap", in: .node, ["HostFiles", "ClusterModel", "Templates", yams, mustache, crypto]),
        target("PKI", in: .node, ["Addons", "ClusterModel", x509, crypto, asn1, yams]),
        target("StateStore", in: .core, ["AWSRequests", "AWSAPI", "HostFiles", "ClusterModel", crypto, cryptoExtras]),
        // Generated by scripts/generate/aws-requests.
        target("AWSRequests", in: .providers, ["AWSAPI"]),
        target(
            "AWSAPI", in: .providers,
            ["ProxiedHTTP", "HostFiles", "ClusterModel", http, nioCore, nioPosix, nioHTTP1, nioSSL, crypto, subprocess, systemPackage]),
        target("KubernetesAPI", in: .io, ["ClusterModel", http, nioCore, nioPosix, nioHTTP1, nioCompression, nioSSL]),
        target(
            "Assets", in: .node,
            ["ProxiedHTTP", "HostFiles", "ClusterModel", http, nioCore, nioPosix, nioHTTP1, crypto, subprocess, systemPackage]),
        target("UnaryRPC", in: .io, ["ClusterModel", nioCore, nioPosix, nioHTTP2, nioHPACK]),
        target("ProxiedHTTP", in: .io, ["ClusterModel", http, nioCore, nioHTTP1]),
        target("SSH", in: .io, ["HostFiles", "ClusterModel", "CLibSSH2", "CZstd", crypto, cryptoExtras]),
        .systemLibrary(name: "CLibSSH2", path: "Sources/IO/CLibSSH2", pkgConfig: "libssh2", providers: [.apt(["libssh2-1-dev"])]),
        .systemLibrary(name: "CZlib", path: "Sources/IO/CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CZstd", path: "Sources/IO/CZstd", providers: [.apt(["libzstd-dev"])]),
        target("AWSCloud", in: .providers, ["AWSAPI", "AWSRequests", "ClusterModel"]),
        target("HetznerCloud", in: .providers, ["ProxiedHTTP", "ClusterModel", "Templates", http, nioCore, nioPosix, nioHTTP1, crypto]),
        target("LocalCloud", in: .providers, ["HostFiles", "ClusterModel", "Templates", subprocess, systemPackage, crypto]),
        target("HostsCloud", in: .providers, ["Bootstrap", "ClusterModel", "HostFiles", "Templates", subprocess, crypto]),
        target("KopsImport", in: .core, ["SpecFormat", "Addons", "ClusterModel"]),
        // Separate from ClusterModel, so that a new rule or message doesn't rebuild every target.
        target("SpecFormat", in: .core, ["Addons", "TerminalLayout", "ClusterModel", yams]),
        target("Addons", in: .node, ["ClusterModel", yams]),
        target("TerminalLayout", in: .io, ["ClusterModel"]),
        // Files, locks and archives on this host.
        target("HostFiles", in: .io, ["ClusterModel", "CZlib"]),
        target("ClusterModel", in: .core, []),
        .target(
            name: "Templates", path: "templates", exclude: ["hetzner", "host", "local", "node"], swiftSettings: swiftSettings,
            plugins: ["EmbedTemplates"]),
        .plugin(name: "EmbedTemplates", capability: .buildTool()),
        target("TestSupport", in: .testSupport, ["Addons", "StateStore", "HostFiles", "ClusterModel", crypto]),
        // Separate from TestSupport, so that the benchmarks don't link Swift Testing.
        target("TestTiers", in: .testSupport, ["TestSupport"]),
        target("HybridCloud", in: .testSupport, ["SimulatedCloud", "ClusterModel"]),
        target("ProviderContract", in: .testSupport, ["ClusterModel"]),
        // Run by `make bench`. It is never installed.
        .executableTarget(
            name: "slipway-bench",
            dependencies: [
                "Operations", "Engine", "Planning", "SimulatedCloud", "AWSCloud", "AWSAPI", "StateStore", "PKI", "ClusterModel",
                "HetznerCloud", "HybridCloud", "Rehearsal", "SSH", "TestSupport",
            ], path: "Benchmarks", exclude: ["kubeadm", "rig", "scripts", "terraform"], swiftSettings: swiftSettings),
        tests("ClusterModel", ["TerminalLayout"]),
        tests("TerminalLayout", []),
        tests("HostFiles", [subprocess]),
        tests("Addons", [], exclude: ["Golden"]),
        tests("SpecFormat", [yams], exclude: ["Golden"]),
        tests("KopsImport", ["Addons", "SpecFormat"]),
        tests("Bootstrap", ["Addons", "Assets", "SpecFormat", "Templates", yams, crypto, subprocess], exclude: ["Facts", "Golden"]),
        tests("PKI", [x509, crypto, yams]),
        tests(
            "StateStore", ["AWSAPI", "AWSRequests", "HostFiles", "SpecFormat", crypto, subprocess, systemPackage], exclude: ["Fixtures"]),
        tests("AWSRequests", ["AWSAPI"], exclude: ["Golden"]),
        tests("AWSAPI", [crypto, subprocess, systemPackage], exclude: ["SignatureVectors.json"]),
        tests("KubernetesAPI", [nioCore, nioPosix, nioHTTP1, nioSSL]),
        tests("UnaryRPC", []),
        tests("Assets", [crypto]),
        tests("SSH", ["Bootstrap", "HostsCloud", crypto, subprocess], exclude: ["security_key_agent.py"]),
        tests(
            "AWSCloud", ["AWSAPI", "AWSRequests", "Bootstrap", "PKI", "SpecFormat", crypto, subprocess, systemPackage],
            exclude: ["account.py", "company.py", "controller.py", "key_pair.py", "neighbors.py", "pod_role.py", "volume.py", "zones.py"]),
        tests("HetznerCloud", [subprocess, systemPackage]),
        tests("LocalCloud", ["Bootstrap", "HostFiles", subprocess]),
        tests("HostsCloud", ["Bootstrap", "Templates", subprocess, systemPackage]),
        tests("Planning", ["Engine"], exclude: ["Input/Golden"]),
        tests("PlanAudit", []),
        tests("Redaction", ["Addons"]),
        tests("Engine", []),
        tests("Drivers", ["Bootstrap", "PKI", "SimulatedCloud"]),
        tests("SimulatedCloud", []),
        tests(
            "Operations",
            [
                "Addons", "AWSCloud", "Bootstrap", "Drivers", "Engine", "HostFiles", "PKI", "Planning", "Rehearsal", "SimulatedCloud",
                "StateStore", crypto, cryptoExtras, subprocess,
            ],
            exclude: ["Fixtures", "instance.py"]),
        tests(
            "SlipwayCommands",
            [
                "Assets", argumentParser, "Bootstrap", "Engine", "Operations", "PKI", "Planning", "Rehearsal", "SimulatedCloud",
                "SimulatedProgram", "SpecFormat", "StateStore", "TerminalLayout", "UnaryRPC", subprocess, yams,
                "AWSAPI", "AWSCloud", "AWSRequests", "HetznerCloud", "HybridCloud", "ProviderContract",
            ],
            exclude: ["Golden"]),
        .testTarget(
            name: "CrashMatrixTests",
            dependencies: [
                "Operations", "Planning", "Bootstrap", "SimulatedCloud", "StateStore", "SpecFormat", "ClusterModel", "TestSupport",
                "TestTiers", subprocess, systemPackage,
            ],
            swiftSettings: swiftSettings),
        .testTarget(
            name: "EndToEndTests",
            dependencies: [
                "AWSCloud", "Bootstrap", "ClusterModel", "Drivers", "HetznerCloud", "HostFiles", "ProviderContract", "TestSupport",
                "TestTiers",
                subprocess, systemPackage,
            ],
            swiftSettings: swiftSettings),
    ]
)

// `scripts/build --only-tests`. All test targets are linked into one program, so SwiftPM can't build just one of them.
if let name = Context.environment["SLIPWAY_BUILD_ONLY_TESTS"] { package.targets.removeAll { $0.isTest && $0.name != name } }
