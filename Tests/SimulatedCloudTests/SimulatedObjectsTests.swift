import ClusterModel
import TestSupport
import Testing

@testable import SimulatedCloud

/// Tests that simulated objects are namespaced as in Kubernetes.
@Suite struct SimulatedObjectsTests {
    private let empty = Simulator.Network(
        cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), record: Fixtures.network, isUp: true, tags: [:])

    private func object(_ kind: JSONValue, _ name: JSONValue, in namespace: JSONValue = .null) -> JSONValue {
        ["kind": kind, "metadata": ["name": name, "namespace": namespace]]
    }

    @Test func objectsNeedTheirNamespaceAndAreDeletedWithIt() throws {
        var network = empty
        #expect(throws: SlipwayError.self) { try network.store(object("Secret", "login", in: "shop")) }
        for one in [object("Namespace", "shop"), object("Secret", "login", in: "shop"), object("Secret", "login")] {
            try network.store(one)
        }
        #expect(network.objects.keys.sorted() == ["Namespace/shop", "Secret/default/login", "Secret/shop/login"])
        network.remove(object("Namespace", "shop"))
        #expect(network.objects.keys.sorted() == ["Secret/default/login"])
    }

    @Test func clusterScopedKindsIgnoreTheNamespace() throws {
        var network = empty
        network.objects["CustomResourceDefinition/issuers.example"] = ["spec": ["scope": "Cluster", "names": ["kind": "Issuer"]]]
        for kind in ["ClusterRole", "Issuer"] {
            try network.store(object(.string(kind), "one", in: "nowhere"))
            #expect(network.objects["\(kind)/one"]?["metadata"]?.members.keys.sorted() == ["name"])
        }
    }
}
