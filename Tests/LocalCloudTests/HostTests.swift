import ClusterModel
import Foundation
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

/// Tests isolation from the host's other users, and the requirements that a host must meet before anything is created.
@Suite struct HostTests {
    @Test func hostLockIsExclusiveAndPrivate() async throws {
        try await withFolder { folder in
            var made = LocalCloud(root: "\(folder)/root", cacheRoot: "\(folder)/cache")
            made.hostLock = "\(folder)/lock"
            let cloud = made
            let count = "\(folder)/count"
            try disk.create(count, Array("0".utf8))
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<20 {
                    group.addTask {
                        try await cloud.withHostLock {
                            #expect(disk.status(cloud.hostLock)?.mode == 0o700)
                            let before = Int(try disk.text(count) ?? "") ?? 0
                            await Task.yield()
                            try disk.create(count, Array("\(before + 1)".utf8))
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(try disk.text(count) == "20")
            #expect(!disk.exists(cloud.hostLock), "nothing stays on the host")
            #expect(LocalCloud().hostLock.hasPrefix("/run/"), "all clusters on the host share one lock, whatever their root")
        }
    }

    /// An image contains old setuid programs, which run as root for any user who can reach them.
    @Test func imagesAreAccessibleOnlyToRoot() async throws {
        try await withFolder { folder in
            let images = "\(folder)/cache/images"
            try disk.createFolder("\(images)/\(LocalImage.recipeDigest)/root", mode: 0o755)
            let image = try await LocalImage.ensure(cacheRoot: "\(folder)/cache", progress: { _ in })
            #expect(image.root.hasPrefix(images))
            #expect(disk.status(images)?.mode == 0o700, "even if an earlier version created the folder")
            #expect(disk.status("\(folder)/cache")?.mode == 0o755)
        }
    }

    /// The settings of proxies and archives may contain passwords.
    @Test func aptSettingsAreReadableOnlyByRoot() async throws {
        try await withFolder { folder in
            try LocalImage.prepare("\(folder)/work")
            for name in ["apt.conf", "sources.list", "host.sources"] { #expect(disk.status("\(folder)/work/\(name)")?.mode == 0o600) }
        }
    }

    // MARK: Host requirements

    @Test func ipv6OnlyResolverIsReported() async throws {
        #expect(Uplink.dnsBlocker(resolvConf: "") == nil, "the host itself cannot resolve names either")
        #expect(Uplink.dnsBlocker(resolvConf: "# nameserver ::1\nnameserver 127.0.0.53\noptions edns0\n") == nil)
        #expect(Uplink.dnsBlocker(resolvConf: "nameserver fe80::1%eth0\nnameserver\t192.0.2.1\n") == nil)
        let blocker = try #require(Uplink.dnsBlocker(resolvConf: "search example\nnameserver ::1\nnameserver fe80::1%eth0\n"))
        #expect(blocker.cause == "this host resolves names by IPv6 only (::1, fe80::1%eth0), and machines ask by IPv4")

        try await withFolder { folder in
            var cloud = LocalCloud(root: "\(folder)/root", cacheRoot: "\(folder)/cache")
            cloud.resolvConf = { "nameserver ::1\n" }
            var spec = Fixtures.cluster()
            #expect(try await !cloud.warnings(on: spec).contains { $0.contains("IPv6") })
            spec.spec.network.egress = true
            #expect(try await cloud.warnings(on: spec).contains { $0.contains("IPv6 only (::1)") })
            // Add a second problem, so that preflight fails before it creates anything.
            cloud.filtersBridges = { false }
            let host = cloud
            let wanted = spec
            let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
            #expect(refused?.code == .refused)
            #expect(refused?.cause.contains("IPv6 only (::1)") == true)
            #expect(refused?.hint?.contains("add a nameserver with an IPv4 address to /etc/resolv.conf") == true)
            #expect(refused?.hint?.contains("network.egress to false") == true)

            // Updates of an existing cluster are not blocked.
            let identity = ClusterIdentity(name: wanted.name, uid: "0011aabb")
            let (pods, services) = (wanted.spec.network.podCIDR, wanted.spec.network.serviceCIDR)
            try disk.createFolder(host.records.cluster(identity.uid))
            try host.records.write(
                NetworkFile(identity: identity, cidr: try cidr("10.9.0.0/24"), podCIDR: pods, serviceCIDR: services, tags: [:]))
            let later = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
            #expect(later?.cause.contains("IPv6") == false)
        }
    }

    /// Without this check, network policies would appear to be enforced.
    @Test func hostThatCannotEnforcePoliciesIsReported() async throws {
        try await withFolder { folder in
            var cloud = LocalCloud(root: "\(folder)/root", cacheRoot: "\(folder)/cache")
            cloud.queuesPackets = { false }
            // Add a second problem, so that preflight fails before it creates anything.
            cloud.filtersBridges = { false }
            let host = cloud
            #expect(await host.blocker(to: AddonSpec.networkPolicies)?.contains("no nft_queue") == true)
            #expect(await host.blocker(to: AddonSpec.dns) == nil)
            for isWanted in [true, false] {
                var spec = Fixtures.cluster()
                spec.spec.addons = [AddonSpec(name: isWanted ? AddonSpec.networkPolicies : AddonSpec.dns)]
                let wanted = spec
                let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
                #expect(refused?.cause.contains("the kernel module nft_queue") == isWanted)
            }
            cloud.queuesPackets = { true }
            #expect(await cloud.blocker(to: AddonSpec.networkPolicies) == nil)
        }
    }

    @Test func missingModuleHintIncludesCommands() async throws {
        var cloud = LocalCloud(root: "/var/tmp/slipway-none", cacheRoot: "/var/tmp/slipway-none")
        cloud.filtersBridges = { false }
        let host = cloud
        let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(Fixtures.cluster()) }
        #expect(refused?.cause.contains("the kernel module br_netfilter") == true)
        let hint = "modprobe br_netfilter; to keep it over reboots: echo br_netfilter >/etc/modules-load.d/br_netfilter.conf"
        #expect(refused?.hint?.contains(hint) == true)
        #expect(!disk.exists("/var/tmp/slipway-none"))
    }
}
