import ClusterModel
import Foundation
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

/// What the host's other users cannot do, and what is asked of a host before anything is made on it.
@Suite struct HostTests {
    @Test func othersCannotKeepTheHostsLock() async throws {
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
            #expect(LocalCloud().hostLock.hasPrefix("/run/"), "one for all clusters of the host, whatever their root")
        }
    }

    /// An image has old programs that run as root, whoever starts them.
    @Test func othersCannotReachImages() async throws {
        try await withFolder { folder in
            let images = "\(folder)/cache/images"
            try disk.createFolder("\(images)/\(LocalImage.recipeDigest)/root", mode: 0o755)
            let image = try await LocalImage.ensure(cacheRoot: "\(folder)/cache", progress: { _ in })
            #expect(image.root.hasPrefix(images))
            #expect(disk.status(images)?.mode == 0o700, "also where an earlier Slipway made it")
            #expect(disk.status("\(folder)/cache")?.mode == 0o755)
        }
    }

    /// Proxies and archives may take a password.
    @Test func theWayToTheArchiveIsForRootAlone() async throws {
        try await withFolder { folder in
            try LocalImage.prepare("\(folder)/work")
            for name in ["apt.conf", "sources.list", "host.sources"] { #expect(disk.status("\(folder)/work/\(name)")?.mode == 0o600) }
        }
    }

    // MARK: What is asked of a host

    @Test func aHostThatAsksByIPv6OnlyIsTold() async throws {
        #expect(Uplink.obstacleToNames(resolvConf: "") == nil, "its own names do not resolve either")
        #expect(Uplink.obstacleToNames(resolvConf: "# nameserver ::1\nnameserver 127.0.0.53\noptions edns0\n") == nil)
        #expect(Uplink.obstacleToNames(resolvConf: "nameserver fe80::1%eth0\nnameserver\t192.0.2.1\n") == nil)
        let obstacle = try #require(Uplink.obstacleToNames(resolvConf: "search example\nnameserver ::1\nnameserver fe80::1%eth0\n"))
        #expect(obstacle.cause == "this host resolves names by IPv6 only (::1, fe80::1%eth0), and machines ask by IPv4")

        try await withFolder { folder in
            var cloud = LocalCloud(root: "\(folder)/root", cacheRoot: "\(folder)/cache")
            cloud.resolvConf = { "nameserver ::1\n" }
            var spec = Fixtures.cluster()
            #expect(try await !cloud.remarks(on: spec).contains { $0.contains("IPv6") })
            spec.spec.network.egress = true
            #expect(try await cloud.remarks(on: spec).contains { $0.contains("IPv6 only (::1)") })
            // Together with what else is missing, so that nothing is made here.
            cloud.filtersBridges = { false }
            let host = cloud
            let wanted = spec
            let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
            #expect(refused?.code == .refused)
            #expect(refused?.cause.contains("IPv6 only (::1)") == true)
            #expect(refused?.hint?.contains("add a nameserver with an IPv4 address to /etc/resolv.conf") == true)
            #expect(refused?.hint?.contains("network.egress to false") == true)

            // One that is there already is not kept from its updates.
            let identity = ClusterIdentity(name: wanted.name, uid: "0011aabb")
            let (pods, services) = (wanted.spec.network.podCIDR, wanted.spec.network.serviceCIDR)
            try disk.createFolder(host.records.cluster(identity.uid))
            try host.records.write(
                NetworkFile(identity: identity, cidr: try cidr("10.9.0.0/24"), podCIDR: pods, serviceCIDR: services, tags: [:]))
            let later = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
            #expect(later?.cause.contains("IPv6") == false)
        }
    }

    /// They would look as if they held.
    @Test func aHostThatCannotEnforcePoliciesIsTold() async throws {
        try await withFolder { folder in
            var cloud = LocalCloud(root: "\(folder)/root", cacheRoot: "\(folder)/cache")
            cloud.queuesPackets = { false }
            // Together with something else, so that nothing is made here.
            cloud.filtersBridges = { false }
            let host = cloud
            #expect(await host.obstacle(to: AddonSpec.networkPolicies)?.contains("no nft_queue") == true)
            #expect(await host.obstacle(to: AddonSpec.dns) == nil)
            for isWanted in [true, false] {
                var spec = Fixtures.cluster()
                spec.spec.addons = [AddonSpec(name: isWanted ? AddonSpec.networkPolicies : AddonSpec.dns)]
                let wanted = spec
                let refused = await #expect(throws: SlipwayError.self) { try await host.preflight(wanted) }
                #expect(refused?.cause.contains("the kernel module nft_queue") == isWanted)
            }
            cloud.queuesPackets = { true }
            #expect(await cloud.obstacle(to: AddonSpec.networkPolicies) == nil)
        }
    }

    @Test func theModuleThatIsMissingComesWithItsCommands() async throws {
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
