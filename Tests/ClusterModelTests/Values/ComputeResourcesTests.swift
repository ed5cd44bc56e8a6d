import ClusterModel
import Testing

@Suite struct ComputeResourcesTests {
    @Test(arguments: [("1Gi", 1 << 30), ("1.5Ki", 1536), ("129e6", 129_000_000), ("2M", 2_000_000), ("17", 17), ("9Ei", 1 << 50)])
    func parsesMemory(quantity: String, bytes: Int) {
        #expect(ComputeResources(quantities: ["memory": quantity, "cpu": "0.25"]) == ComputeResources(milliCPUs: 250, memory: bytes))
    }

    @Test(arguments: ["", "5%", "Gi", "-1", "1gi", "inf", "nan"])
    func invalidQuantityKeepsBase(quantity: String) {
        let base = ComputeResources(milliCPUs: 1, memory: 2)
        #expect(ComputeResources(quantities: ["memory": quantity], base: base) == base)
    }
}
