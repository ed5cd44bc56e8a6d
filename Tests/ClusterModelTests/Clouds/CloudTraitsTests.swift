import ClusterModel
import Testing

@Suite struct CloudTraitsTests {
    /// Otherwise the simulator would test branches that real hosts never take.
    @Test func simulatedHostsDifferFromHostsOnlyInTheirSpec() {
        let (real, simulated) = (Mirror(reflecting: CloudProvider.hosts.traits), Mirror(reflecting: CloudProvider.simulatedHosts.traits))
        let differing = zip(real.children, simulated.children).filter { "\($0.value)" != "\($1.value)" }.compactMap(\.0.label)
        #expect(differing == ["settingsField", "instanceTypes", "defaultInstanceType", "defaultZones", "machineRangePrefixes", "title"])
    }
}
