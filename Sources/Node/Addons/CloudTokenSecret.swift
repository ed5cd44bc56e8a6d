public import ClusterModel
import Foundation

/// The Secret from which a built-in add-on reads the cloud's API token. Manifests declare it empty, and the step that applies them fills it
/// in, so that the token is never part of a plan or a digest.
public struct CloudTokenSecret: Sendable {
    private static let key = "token"
    /// A random value on the Secret and on its pods. A new one replaces the pods, which read the token only at startup.
    private static let revisionAnnotation = "slipway.dev/token-revision"

    let name: String

    /// The Secret with only its identifying fields.
    public var object: JSONValue {
        ["apiVersion": "v1", "kind": "Secret", "metadata": ["name": .string(name), "namespace": "kube-system"]]
    }

    var manifest: String { "apiVersion: v1\nkind: Secret\nmetadata: {name: \(name), namespace: kube-system}\n" }

    /// Returns the item of a container's `env` that holds the token.
    func variable(_ variable: String) -> String { "{name: \(variable), valueFrom: {secretKeyRef: {name: \(name), key: \(Self.key)}}}" }

    /// Returns whether the Secret in the cluster has this token.
    public static func holds(_ token: Secret, _ live: JSONValue?) -> Bool { live?["data"]?[key]?.text == encoded(token) }

    /// Returns the revision of the Secret in the cluster, or nil if it has another token.
    public static func revision(of token: Secret, in live: JSONValue?) -> String? {
        holds(token, live) ? live?["metadata"]?["annotations"]?[revisionAnnotation]?.text : nil
    }

    /// Returns the object with the token if it is the Secret, or with the revision if it is the workload of the same name.
    public func filling(_ object: JSONValue, with token: Secret, revision: String) -> JSONValue {
        guard object["metadata"]?["name"]?.text == name else { return object }
        let metadata: JSONValue = ["annotations": .object([Self.revisionAnnotation: .string(revision)])]
        switch object["kind"]?.text {
        case "Secret": return object.merging(["metadata": metadata, "data": .object([Self.key: .string(Self.encoded(token))])])
        case "DaemonSet": return object.merging(["spec": ["template": ["metadata": metadata]]])
        default: return object
        }
    }

    private static func encoded(_ token: Secret) -> String { Data(token.reveal()).base64EncodedString() }
}
