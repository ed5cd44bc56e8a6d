import Addons
import ClusterModel

extension APIProber {
    /// Returns the pods that were created without the IAM role that their service account names, as `NAMESPACE/NAME`.
    func podsWithoutRole() async throws -> [String] {
        let accounts = try await items("/api/v1/serviceaccounts").compactMap { $0["metadata"] }
        let withRole = accounts.filter { $0["annotations"]?[Addon.roleAnnotation]?.text?.isEmpty == false }
        let lists = try await withRole.concurrentMap(atOnce: 4) { account -> [String] in
            guard let namespace = account["namespace"]?.text, let name = account["name"]?.text else { return [] }
            let pods = try await items("/api/v1/namespaces/\(namespace)/pods?fieldSelector=spec.serviceAccountName%3D\(name)")
            let active = pods.filter { pod in
                pod["metadata"]?["deletionTimestamp"] == nil && !["Succeeded", "Failed"].contains(pod["status"]?["phase"]?.text ?? "")
            }
            return active.filter(Addon.lacksRole(pod:)).compactMap { $0["metadata"]?["name"]?.text }.map { "\(namespace)/\($0)" }
        }
        return lists.flatMap(\.self).sorted()
    }
}
