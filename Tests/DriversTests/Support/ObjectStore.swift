import Addons
import ClusterModel
import Synchronization
import TestSupport

@testable import Drivers

/// A fake API that stores objects like Kubernetes: by namespace, with a UID, and until their finalizers are removed.
final class ObjectStore: Sendable {
    private struct Contents {
        var objects: [String: JSONValue] = [:]
        var made = 0
    }

    private static let clusterWide: Set = [
        "Namespace", "ClusterRole", "CustomResourceDefinition", "MutatingWebhookConfiguration", "PersistentVolume",
    ]

    let log = CallLog()
    /// The pods of all namespaces.
    let pods = Mutex<[PodObservation]>([])
    let events = Mutex<[String]>([])
    let nodes = Mutex<[NodeObservation]>([])
    private let contents = Mutex(Contents())
    /// Called before an object is read, so that a test can advance the cluster's state.
    private let hook = Mutex<(@Sendable (ObjectStore, String) -> Void)?>(nil)

    func watch(_ hook: @escaping @Sendable (ObjectStore, String) -> Void) { self.hook.withLock { $0 = hook } }

    /// Returns the object's key, such as `Deployment shop/web` or `Namespace shop`.
    static func title(_ object: JSONValue) -> String {
        let (kind, metadata) = (object["kind"]?.text ?? "", object["metadata"])
        let place = clusterWide.contains(kind) ? "" : "\(metadata?["namespace"]?.text ?? "default")/"
        return "\(kind) \(place)\(metadata?["name"]?.text ?? "")"
    }

    subscript(title: String) -> JSONValue? {
        get { contents.withLock { $0.objects[title] } }
        set { contents.withLock { $0.objects[title] = newValue } }
    }

    var titles: Set<String> { contents.withLock { Set($0.objects.keys) } }
    /// The logged changes, except those to Slipway's add-on records.
    var changes: [String] { log.all.filter { !$0.contains("slipway-addon-") } }

    /// Stores an object without logging it, as if another client had created it.
    func put(_ object: JSONValue) {
        contents.withLock { contents in
            let title = Self.title(object)
            var members = object.members
            var metadata = members["metadata"]?.members ?? [:]
            if title.contains("/") {
                metadata["namespace"] = metadata["namespace"] ?? "default"
            } else {
                metadata["namespace"] = nil
            }
            contents.made += 1
            metadata["uid"] = contents.objects[title]?["metadata"]?["uid"] ?? .string("uid-\(contents.made)")
            members["metadata"] = .object(metadata)
            members["status"] = members["status"] ?? contents.objects[title]?["status"]
            contents.objects[title] = .object(members)
        }
    }

    func setStatus(_ title: String, _ status: JSONValue) {
        contents.withLock { contents in
            guard var members = contents.objects[title]?.members else { return }
            members["status"] = status
            contents.objects[title] = .object(members)
        }
    }

    private func delete(_ object: JSONValue) {
        let title = Self.title(object)
        log.add("delete \(title)")
        contents.withLock { contents in
            guard var members = contents.objects[title]?.members else { return }
            var metadata = members["metadata"]?.members ?? [:]
            guard metadata["finalizers"]?.elements.isEmpty == false else { return contents.objects[title] = nil }
            metadata["deletionTimestamp"] = "2026-12-01T00:00:00Z"
            members["metadata"] = .object(metadata)
            contents.objects[title] = .object(members)
        }
    }

    var access: FakeClusterAccess {
        FakeClusterAccess { [self] stubs in
            stubs.apply = { object in
                self.log.add("apply \(Self.title(object))")
                self.put(object)
            }
            stubs.delete = { self.delete($0) }
            stubs.getObject = { object in
                let title = Self.title(object)
                self.hook.withLock { $0 }?(self, title)
                return self[title]
            }
            stubs.get = { path in
                let parts = path.split(separator: "/")
                return parts.contains("configmaps") ? self["ConfigMap kube-system/\(parts.last ?? "")"] : ["resources": []]
            }
            stubs.forecast = { _ in ApplyForecast() }
            stubs.names = { kind in
                Set(self.titles.filter { $0.hasPrefix("\(kind.kind) ") }.map { String($0.dropFirst(kind.kind.count + 1)) })
            }
            stubs.pods = { _ in self.pods.withLock { $0 } }
            stubs.deletePod = { pod in
                self.log.add("force delete \(pod.name)")
                self.pods.withLock { $0.removeAll { $0.uid == pod.uid } }
            }
            stubs.log = { _ in ["exec /web: no such file or directory"] }
            stubs.events = { _, _ in self.events.withLock { $0 } }
            stubs.nodes = { self.nodes.withLock { $0 } }
            stubs.evict = { pod in
                self.log.add("evict \(pod.name)")
                return .accepted
            }
        }
    }
}
