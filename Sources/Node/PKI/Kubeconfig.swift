public import ClusterModel
import Foundation
import Yams

/// Edits kubeconfig files as text. The caller reads and writes the file.
///
/// **Ownership.** The cluster and user entries are named `slipway-NAME-UID`. The UID is unique, so Slipway owns exactly the entries with
/// that name, and same-named clusters from two state stores can coexist. Slipway owns a context that refers to both entries, even if the
/// user renamed it or set a namespace. A new context is named NAME. If another context has that name, it is left alone and the new one is
/// named NAME-UID.
///
/// **Preservation.** All other entries and keys, known or not, keep their order, values and quoting. As with kubectl, an edit loses
/// comments, flow style and anchors. A file that needs no change is returned byte for byte. Edited text is parsed again and verified before
/// it is returned.
///
/// The text contains private keys, so errors never quote it.
public enum Kubeconfig {
    /// Returns the text with the cluster added or updated, and its context set as the current one.
    ///
    /// - Parameter text: The file's current content; nil or blank if there is no file yet.
    /// - Parameter keepsContext: Whether to leave the current context as it is.
    /// - Parameter keepsPlugin: Whether an existing login through a credential plugin stays, since it outlasts any certificate.
    /// - Throws: `SlipwayError` when `text` is not a kubeconfig. Then nothing should be written.
    public static func adding(_ entry: KubeconfigEntry, to text: String?, keepsContext: Bool = false, keepsPlugin: Bool = false) throws
        -> String
    {
        try editing(text ?? "", doing: "adding the cluster to the kubeconfig file", for: entry.identity) { document in
            let owned = OwnedNames(entry.identity)
            document.update(.clusters, named: owned.entry) { cluster in
                // These would contradict the authority given here.
                cluster["certificate-authority"] = nil
                cluster["insecure-skip-tls-verify"] = nil
                cluster["certificate-authority-data"] = .base64(entry.authority.utf8)
                cluster["server"] = .text(entry.url)
                if let name = entry.serverName { cluster["tls-server-name"] = .text(name) }
            }
            document.update(.users, named: owned.entry) { user in
                if !keepsPlugin || user["exec"] == nil { user = entry.login.user }
            }
            let context = try document.ownContexts(owned).first ?? document.freeContextName(owned)
            document.update(.contexts, named: context) { body in
                body["cluster"] = .text(owned.entry)
                body["user"] = .text(owned.entry)
                if body["namespace"] == nil, let namespace = entry.namespace { body["namespace"] = .text(namespace) }
            }
            if !keepsContext { document.currentContext = context }
        }
    }

    /// Returns the text without the cluster's entries. The current context is cleared if it was the cluster's.
    ///
    /// - Throws: `SlipwayError` when `text` is not a kubeconfig. Then nothing should be written.
    public static func removing(cluster: ClusterIdentity, from text: String) throws -> String {
        try editing(text, doing: "removing the cluster from the kubeconfig file", for: cluster) { document in
            let owned = OwnedNames(cluster)
            let contexts = document.ownContexts(owned)
            document.remove(.contexts) { contexts.contains($0) }
            document.remove(.clusters) { $0 == owned.entry }
            document.remove(.users) { $0 == owned.entry }
            if let current = document.currentContext, contexts.contains(current) { document.currentContext = "" }
        }
    }

    /// Returns the name of the cluster's context, or nil if it has none.
    /// - Throws: `SlipwayError` when `text` is not a kubeconfig.
    public static func contextName(of cluster: ClusterIdentity, in text: String) throws -> String? {
        try reading(text, doing: "looking for the cluster in the kubeconfig file", for: cluster).ownContexts(OwnedNames(cluster)).first
    }

    /// Returns the names of the contexts if none of them is current, and otherwise nothing.
    public static func contextsToChooseFrom(in text: String) throws -> [String] {
        let document = try reading(text, doing: "reading the kubeconfig file", for: nil)
        guard document.currentContext?.isEmpty ?? true else { return [] }
        return document.entries(.contexts).compactMap { $0["name"]?.scalar?.string }
    }

    /// Returns whether the cluster's user logs in through a credential plugin.
    public static func hasPlugin(for cluster: ClusterIdentity, in text: String) throws -> Bool {
        try reading(text, doing: "looking for the cluster in the kubeconfig file", for: cluster).entries(.users).contains {
            $0["name"]?.scalar?.string == OwnedNames(cluster).entry && $0["user"]?["exec"] != nil
        }
    }

    /// Returns whether the text has no clusters, users or contexts, so that the file is no longer needed.
    /// - Throws: `SlipwayError` when `text` is not a kubeconfig.
    public static func isEmpty(_ text: String) throws -> Bool {
        let document = try reading(text, doing: "reading the kubeconfig file", for: nil)
        return KubeconfigDocument.Section.allCases.allSatisfy { document.entries($0).isEmpty }
    }

    private static func editing(
        _ text: String, doing: String, for cluster: ClusterIdentity, _ edit: (inout KubeconfigDocument) throws -> Void
    ) throws -> String {
        let before = try reading(text, doing: doing, for: cluster)
        var after = before
        do {
            try edit(&after)
            return after.root == before.root ? text : try after.rendered()
        } catch let problem as KubeconfigProblem {
            throw problem.error(doing: doing, for: cluster)
        }
    }

    private static func reading(_ text: String, doing: String, for cluster: ClusterIdentity?) throws -> KubeconfigDocument {
        do {
            return try KubeconfigDocument(text)
        } catch let problem as KubeconfigProblem {
            throw problem.error(doing: doing, for: cluster)
        }
    }
}

extension KubeconfigEntry.Login {
    /// The kubeconfig `user` entry for this login.
    fileprivate var user: Node.Mapping {
        switch self {
        case .certificate(let certificate, let key):
            return [
                .text("client-certificate-data"): .base64(certificate.utf8),
                .text("client-key-data"): .base64(key.reveal()),
            ]
        case .issuer(let oidc):
            var arguments = [
                "oidc-login", "get-token", "--oidc-issuer-url=\(oidc.issuer)", "--oidc-client-id=\(oidc.clientID)",
            ]
            arguments += oidc.scopes.map { "--oidc-extra-scope=\($0)" }
            if let authority = oidc.certificateAuthority {
                arguments.append("--certificate-authority-data=\(Data(authority.utf8).base64EncodedString())")
            }
            return Self.exec(
                "kubectl", arguments, hint: "kubectl needs its plugin oidc-login: https://github.com/int128/kubelogin")
        case .program(let program, let arguments):
            return Self.exec(program, arguments, hint: "this is where Slipway was when it wrote this: export the kubeconfig again")
        }
    }

    private static func exec(_ command: String, _ arguments: [String], hint: String) -> Node.Mapping {
        [
            .text("exec"): Node([
                (.text("apiVersion"), .text(ExecCredential.version)), (.text("command"), .text(command)),
                (.text("args"), Node(arguments.map { .text($0) })), (.text("installHint"), .text(hint)),
                (.text("interactiveMode"), .text("IfAvailable")),
            ])
        ]
    }
}

/// The names that belong to one cluster and to no other.
struct OwnedNames {
    /// The name of the cluster and user entries.
    let entry: String
    /// The candidate names for the context, best first.
    let contexts: [String]

    init(_ cluster: ClusterIdentity) {
        entry = "slipway-\(cluster.name)-\(cluster.uid)"
        contexts = [cluster.name, "\(cluster.name)-\(cluster.uid)", entry]
    }
}

/// The reason a kubeconfig can't be edited. Contains only names and positions from the file.
struct KubeconfigProblem: Error {
    var cause: String
    var line: Int?

    func error(doing: String, for cluster: ClusterIdentity?) -> SlipwayError {
        SlipwayError(
            .failed, at: cluster.map { Address(.kubeconfig, $0.name) }, doing: doing,
            cause: line.map { "line \($0): \(cause)" } ?? cause,
            hint: "The file was left as it is. Correct it, or move it away, or point KUBECONFIG to another file; then run it again.")
    }
}
