import ClusterModel
import Foundation
import Testing

@testable import KubernetesAPI

@Suite struct VolumeAffinityTests {
    private func volume(key: String, in list: String = "matchExpressions", phase: String = "Bound", policy: String = "Delete") throws
        -> BoundVolume?
    {
        let json = """
            {"metadata": {"name": "pv"}, "status": {"phase": "\(phase)"}, "spec": {"claimRef": {"namespace": "db", "name": "data"},
             "persistentVolumeReclaimPolicy": "\(policy)",
             "nodeAffinity": {"required": {"nodeSelectorTerms": [{"\(list)": [{"key": "\(key)", "operator": "In", "values": ["one"]}]}]}}}}
            """
        // Without labels, like machines whose Node objects were deleted.
        var reach = VolumeReach(among: [NodeObservation(name: "one"), NodeObservation(name: "two")])
        return try JSONDecoder().decode(VolumeObject.self, from: Data(json.utf8)).bound(in: &reach)
    }

    private let onDisk = BoundVolume(namespace: "db", claim: "data", nodes: ["one"], isOfMachine: true)

    @Test(arguments: ["kubernetes.io/hostname", "topology.topolvm.io/node", "openebs.io/nodename"])
    func anyLabelKeyCanSelectMachine(_ key: String) throws { #expect(try volume(key: key) == onDisk) }

    @Test func matchFieldsCanSelectMachine() throws { #expect(try volume(key: "metadata.name", in: "matchFields") == onDisk) }

    @Test(arguments: ["topology.kubernetes.io/zone", "topology.ebs.csi.aws.com/zone", "topology.kubernetes.io/region", "kubernetes.io/os"])
    func zoneAffinityDoesNotPinToMachine(_ key: String) throws { #expect(try volume(key: key)?.isOfMachine == false) }

    @Test(arguments: [("rancher.io/local-path", true), ("local-volume-provisioner-one-1", false)])
    func onlyKnownProvisionersVolumesFollowTheirHost(provisioner: String, follows: Bool) throws {
        let json = """
            {"metadata": {"name": "pvc-1", "uid": "1", "annotations": {"pv.kubernetes.io/provisioned-by": "\(provisioner)"}},
             "spec": {"claimRef": {"namespace": "db", "name": "data"}, "hostPath": {"path": "/data"}, "nodeAffinity": {"required":
              {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["one"]}]}]}}}}
            """
        var reach = VolumeReach(among: [])
        let volume = try JSONDecoder().decode(VolumeObject.self, from: Data(json.utf8)).bound(in: &reach)
        #expect(volume?.followsHost == (follows ? true : nil))
    }

    @Test func releasedVolumeCountsOnlyIfRetained() throws {
        #expect(try volume(key: "kubernetes.io/hostname", phase: "Released") == nil)
        #expect(try volume(key: "kubernetes.io/hostname", phase: "Released", policy: "Retain") == onDisk)
    }
}
