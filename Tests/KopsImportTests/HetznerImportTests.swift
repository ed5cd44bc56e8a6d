import ClusterModel
import Testing

@testable import KopsImport

@Suite struct HetznerImportTests {
    /// Returns a cluster with the fields that `kops create cluster --cloud hetzner` writes.
    private func sample(cluster: String = "", nodes: String = "subnets: [nbg1]", more: [String] = []) -> Sample {
        let usual = """
            cloudProvider: hetzner, networkCIDR: 10.0.0.0/16, nonMasqueradeCIDR: 100.64.0.0/10, api: {loadBalancer: {type: Public}}, \
            subnets: [{name: fsn1, type: Public, zone: fsn1}], topology: {dns: {type: None}}, networking: {cni: {}}, \
            iam: {allowContainerRegistry: true, legacy: false}, authorization: {rbac: {}}, kubelet: {anonymousAuth: false}
            """
        return Sample(
            cluster: "\(usual), \(cluster)", master: "image: ubuntu-24.04, machineType: cx22, minSize: 1, maxSize: 1, subnets: [fsn1]",
            nodes: "image: ubuntu-24.04, machineType: ccx13, \(nodes)", more: more)
    }

    @Test func clusterKeepsItsLocationsSizesAndAccess() throws {
        let result = try sample().imported()
        #expect(result.spec.cloud.provider == .hetzner && result.spec.cloud.aws == nil)
        #expect(result.spec.controlPlane.zones == ["fsn1"] && result.spec.controlPlane.count == 1)
        let pool = try #require(result.spec.pools.first)
        #expect(pool.zones == ["nbg1"] && pool.count == 3 && pool.instanceType == "ccx13")
        #expect(result.spec.access.api.map { "\($0)" } == ["10.1.0.0/16"])
        #expect(result.report.lost.isEmpty, "\(result.report.lost)")
        #expect(result.list("spec.api.loadBalancer.type") == .changed && result.list(nodeRoles: "spec.image") == .changed)
        #expect(result.notes("never run on Hetzner") && !result.notes("VPC"))
    }

    @Test func newerAPIVersionNamesTheCloudAsAMapping() throws {
        var sample = sample()
        sample.cluster = sample.cluster.replacing("cloudProvider: hetzner", with: "cloudProvider: {hetzner: {}}")
        #expect(try sample.imported().list("spec.cloudProvider.hetzner") == .carried)
    }

    @Test func controlPlaneGetsTheSuccessorOfItsLargestType() throws {
        let groups = [("b", "cx32"), ("c", "cx21")].map { Sample.group($0, "role: Master, machineType: \($1), subnets: [fsn1]") }
        let result = try sample(more: groups).imported()
        #expect(result.spec.controlPlane.instanceType == "cpx32" && result.spec.controlPlane.count == 3)
        #expect(result.list("spec.machineType", of: "InstanceGroup/b") == .changed)
        #expect(result.notes("no longer sold") && result.notes("in one location"))
    }

    @Test func firstCPXTypesRemainOnlyInTheUnitedStates() throws {
        for (location, wanted) in [("fsn1", "cpx32"), ("ash", "cpx31")] {
            var sample = sample(more: [Sample.group("old", "role: Node, machineType: cpx31, subnets: [\(location)]")])
            sample.master = "machineType: ccx13, minSize: 1, maxSize: 1, subnets: [\(location)]"
            sample.nodes = "machineType: ccx13, subnets: [\(location)]"
            let result = try sample.imported()
            #expect(result.spec.pools.first { $0.name == "old" }?.instanceType == wanted)
            #expect(result.notes("no longer sold") == (wanted != "cpx31"))
        }
    }

    @Test func settingsCarryOverExceptThoseOfAWS() throws {
        let nodes = "subnets: [fsn1], nodeLabels: {team: shop}, kubelet: {maxPods: 50}, rootVolumeSize: 200, maxPrice: '0.1'"
        let result = try sample(cluster: "cloudLabels: {team: a}, networkID: '4711'", nodes: nodes).imported()
        let pool = try #require(result.spec.pools.first)
        #expect(pool.labels == ["team": "shop"] && pool.kubelet?["maxPods"]?.number == 50 && pool.volumeSize == nil && !pool.spot)
        #expect(result.list(nodeRoles: "spec.rootVolumeSize") == .ignored)
        #expect(result.list("spec.cloudLabels.team") == .lost && result.list("spec.networkID") == .lost)
    }

    @Test func unusableInputIsRefused() {
        #expect(refusal { try sample().imported(vpc: "vpc-0123456789abcdef0") }?.code == .usage)
        #expect(refusal { try sample(nodes: "subnets: []").imported() }?.cause == "InstanceGroup/nodes has no location")
        #expect(refusal { try sample(nodes: "subnets: [fsn1], minSize: 150, maxSize: 150").imported() }?.code == .refused)
    }

    @Test func noNoteDescribesAWS() {
        for kind in [KopsObject.Kind.cluster, .group] {
            for row in FieldTable.rows(of: kind) {
                for place in row.places {
                    let value: JSONValue = row.value ?? JSONValue.string("any")
                    let field = KopsField(id: KopsField.ID(object: 0, place: 0), path: place.keys, written: "", value: value)
                    let note = FieldTable.verdict(on: field, of: kind, isOnHetzner: true).note
                    let words = ["aws.", "AWS", "VPC", "IAM", "EC2", "gp3"].filter { note.contains($0) }
                    #expect(words.isEmpty, "\(place.keys): \(note)")
                }
            }
        }
    }
}
