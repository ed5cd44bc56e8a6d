import ClusterModel
import Testing

@testable import LocalCloud

@Suite struct AddressingTests {
    @Test func rangeHasFixedRouterAPIAndHostAddresses() throws {
        let plan = try AddressPlan(cidr("100.96.8.0/24"))
        #expect(plan.router.description == "100.96.8.1")
        #expect(plan.api.description == "100.96.8.2")
        #expect(plan.host.description == "100.96.8.254")
    }

    @Test func machinesGetLowestFreeAddressFromOffset11() throws {
        let plan = try AddressPlan(cidr("10.9.0.32/27"))
        var taken: Set<IPv4Address> = []
        for offset in 11..<30 {
            let address = try plan.machineAddress(taken: taken)
            #expect(address == plan.cidr.address(at: offset))
            taken.insert(address)
        }
        let error = #expect(throws: SlipwayError.self) { try plan.machineAddress(taken: taken) }
        #expect(error?.code == .refused)
        let middle = try #require(plan.cidr.address(at: 17))
        #expect(try plan.machineAddress(taken: taken.subtracting([middle])) == middle)
    }

    @Test func smallRangeIsRefused() throws {
        let error = #expect(throws: SlipwayError.self) { try AddressPlan(cidr("10.9.0.0/28")) }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains("/27") == true)
    }

    @Test func firstFreeRangeIsChosen() throws {
        #expect(try RangeChoice.choose(used: []).description == "100.96.8.0/24")
        let used = [
            UsedRange(cidr: try cidr("100.96.8.0/24"), by: "cluster a"), UsedRange(cidr: try cidr("100.96.9.128/25"), by: "a route"),
            UsedRange(cidr: try cidr("10.0.0.0/8"), by: "a route"),
        ]
        #expect(try RangeChoice.choose(used: used).description == "100.96.10.0/24")
    }

    /// Such a VPN drops packets from its range that arrive on another link, even though no route shows this.
    @Test func vpnInSharedAddressSpaceReservesAllOfIt() throws {
        let links = """
            [{"ifname":"tailscale0","addr_info":[{"local":"100.101.102.103","prefixlen":32}]},
            {"ifname":"slwbbbb","addr_info":[{"local":"100.96.8.254","prefixlen":24}]}]
            """
        let used = try HostAddressing.usedRanges(links: links, routes: "", ignoring: nil)
        #expect(used.contains(UsedRange(cidr: try cidr("100.64.0.0/10"), by: "the network of tailscale0", link: "tailscale0")))
        #expect(try RangeChoice.choose(used: used).description == "10.213.8.0/24")
        let own = try HostAddressing.usedRanges(links: links, routes: "", ignoring: nil).filter { !$0.by.contains("tailscale0") }
        #expect(try RangeChoice.choose(used: own).description == "100.96.9.0/24")
    }

    /// OpenVPN's `redirect-gateway def1` splits the default route in two. Other VPNs use more parts.
    @Test func splitDefaultRouteDoesNotCountAsUsed() throws {
        let routes = """
            [{"dst":"0.0.0.0/1","gateway":"10.8.0.1","dev":"tun0"},{"dst":"128.0.0.0/1","gateway":"10.8.0.1","dev":"tun0"},
            {"dst":"64.0.0.0/2","dev":"wg0"},{"dst":"8.0.0.0/7","dev":"wg0"},{"dst":"0.0.0.0/0","dev":"wg0"},{"dst":"10.0.0.0/8","dev":"tun1"}]
            """
        let used = try HostAddressing.usedRanges(links: "", routes: routes, ignoring: nil)
        #expect(used.map(\.by) == ["a route over tun1"])
        #expect(try RangeChoice.choose(used: used).description == "100.96.8.0/24")
        try RangeChoice.check(try cidr("192.168.50.0/24"), used: used)
    }

    /// A cluster's range can never change, so the conflict has to be resolved on the host.
    @Test func conflictWithExistingClusterRangeIsNamed() throws {
        let own = try cidr("10.1.4.0/24")
        func hint(_ used: [UsedRange]) -> String? {
            let error = #expect(throws: SlipwayError.self) { try RangeChoice.check(own, used: used, isAssigned: true) }
            #expect(error?.code == .refused)
            return error?.hint?.text
        }
        let vpn = UsedRange(cidr: try cidr("10.1.0.0/16"), by: "a route over tun0", link: "tun0")
        let other = UsedRange(cidr: own, by: "an address of slw0011aabb", link: "slw0011aabb")
        let ends = [
            (vpn, "stop whatever uses tun0 (a VPN, a network of containers)"),
            (other, "either this cluster or the one whose link is slw0011aabb has to be re-created with another range"),
            (UsedRange(cidr: own, by: "a route over no link"), "stop whatever uses it (a VPN, a network of containers)"),
        ]
        for (used, end) in ends { #expect(hint([used]) == "a cluster's range cannot be changed: \(end), then run the same command again") }
    }

    @Test func exhaustedRangesErrorNamesTheConflicts() throws {
        let used = [
            UsedRange(cidr: try cidr("100.64.0.0/10"), by: "a route over tun0"),
            UsedRange(cidr: try cidr("10.0.0.0/8"), by: "a route over tun1"),
        ]
        let error = #expect(throws: SlipwayError.self) { try RangeChoice.choose(used: used) }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains("tun0") == true)
    }

    @Test func givenRangeThatOverlapsIsRefused() throws {
        let used = [UsedRange(cidr: try cidr("10.1.0.0/16"), by: "cluster other (12345678)")]
        try RangeChoice.check(try cidr("10.2.0.0/24"), used: used)
        let error = #expect(throws: SlipwayError.self) { try RangeChoice.check(try cidr("10.1.4.0/24"), used: used) }
        #expect(error?.code == .refused)
        #expect(error?.cause == "the range is in use: 10.1.0.0/16 by cluster other (12345678)")
    }

    @Test func hostRangesAreParsedFromIPOutput() throws {
        let links = """
            [{},{"ifname":"eth0","addr_info":[{"local":"192.0.2.2","prefixlen":24}]},
            {"ifname":"slwaaaa","addr_info":[{"local":"100.96.8.254","prefixlen":24}]}]
            """
        let routes = """
            [{"dst":"default","gateway":"192.0.2.1","dev":"eth0"},{"dst":"192.0.2.0/24","dev":"eth0"},
            {"dst":"10.8.0.0/16","dev":"tun0"},{"dst":"172.16.0.9","dev":"tun0"},{"dst":"100.96.8.0/24","dev":"slwaaaa"}]
            """
        let used = try HostAddressing.usedRanges(links: links, routes: routes, ignoring: "slwaaaa")
        #expect(
            used == [
                UsedRange(cidr: try cidr("192.0.2.0/24"), by: "an address of eth0", link: "eth0"),
                UsedRange(cidr: try cidr("10.8.0.0/16"), by: "a route over tun0", link: "tun0"),
                UsedRange(cidr: try cidr("172.16.0.9/32"), by: "a route over tun0", link: "tun0"),
            ])
        #expect(try HostAddressing.usedRanges(links: links, routes: "", ignoring: nil).contains { $0.by == "an address of slwaaaa" })
    }
}

func cidr(_ text: String) throws -> IPv4CIDR { try #require(IPv4CIDR(text)) }
