import ClusterModel
import Foundation

/// Reads when each node joined, from the Lease that its kubelet creates on registering. The state and some clouds don't record a machine's
/// age, and Leases are a tenth of the size of Nodes.
enum NodeLeases {
    static let path = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

    /// Returns the join times by node name.
    static func joinTimes(in list: JSONValue?) -> [String: Date] {
        var times: [String: Date] = [:]
        for lease in list?["items"]?.elements ?? [] {
            guard let name = lease["metadata"]?["name"]?.text, let time = lease["metadata"]?["creationTimestamp"]?.text else { continue }
            times[name] = try? Date.ISO8601FormatStyle().parse(time)
        }
        return times
    }
}
