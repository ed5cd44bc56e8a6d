import ClusterModel
import SpecFormat

/// Specs of clusters on hosts.
enum HostSpecs {
    static let key = "SHA256:" + String(repeating: "A", count: 43)

    static func text(
        settings: String = "{}", plane: String = "{hosts: [10.0.0.11]}", pool: String = "hosts: [10.0.0.21]", more: String = ""
    ) -> String {
        Specs.text("controlPlane: \(plane)\npools: [{name: nodes, \(pool)}]\n\(more)")
            .replacing("{provider: local}", with: "{provider: hosts, hosts: \(settings)}")
    }

    /// A spec that sets every field.
    static let full = text(
        settings: "{login: {user: ops, port: 22, identity: ~/.ssh/id, via: [jump.example.com, {address: 10.0.0.1, user: x, port: 2222, "
            + "identity: /k, hostKey: '\(key)'}]}, network: 10.0.0.0/16, apiAddress: api.example.com, tunnel: {port: 4789, mtu: 1400}}",
        plane: "{hosts: [10.0.0.11, 10.0.0.12, 10.0.0.13]}",
        pool: "count: 2, hosts: [10.0.0.21, {address: 10.0.0.22, user: admin, port: 2222, identity: /k, via: [], hostKey: '\(key)', "
            + "zone: rack-1, clusterAddress: 10.0.1.22}, {address: 10.0.0.23, zone: rack-2}]")

    static func cluster(_ text: String) throws -> Cluster { try Specs.decode(text).get().cluster }
}
