import Addons
public import ClusterModel
import Foundation
import PKI
import Redaction

/// Teaches the filter what is secret in a cluster, and what isn't.
extension SecretFilter {
    /// Adds the parts of a cluster's secrets, or the secret contents of a saved plan.
    public func add(parts: [String: Secret]) {
        for (name, part) in parts {
            switch ClusterSecrets.kind(ofPart: name) {
            case .key:
                add(part)
                // Symmetric keys are stored in base64, but could be logged in hexadecimal.
                if let bytes = Data(base64Encoded: part.revealText()) { add(Secret(Array(bytes))) }
            case .login:
                add(part)
                add(Secret(Array(part.reveal().drop { $0 != UInt8(ascii: ":") }.dropFirst())))
            case .content: add(content: part)
            case .notSecret: break
            }
        }
    }

    /// Adds the secrets in a spec that was just read. Charts and manifests follow when they are rendered.
    public func add(spec cluster: Cluster) {
        addPublicNames(from: "spec of \(cluster.name)", in: cluster)
        for content in cluster.spec.secretFiles.compactMap(\.secretContent) { add(content: content) }
        for input in cluster.spec.entries.compactMap(\.input) { add(values: input.values) }
    }

    func add(_ objects: StoredObjects) {
        add(values: objects.inputs.request.values)
        add(texts: objects.secretTexts)
        let source = "objects of \(objects.inputs.name) \(objects.inputs.source)"
        addPublicNames(from: source) { [outline = objects.outline] in outline.flatMap(\.publicTexts) }
    }

    /// Adds a stored entry or a secret file.
    private func add(content: Secret) {
        guard isNew(content, as: "content") else { return }
        if let objects = try? StoredObjects(decoding: content) { return add(objects) }
        add(content)
        // A program that can't parse a file is more likely to quote one value than a whole line.
        let words = content.revealText().split { $0.isWhitespace || "\"'`\\=:,;()[]{}<>".contains($0) }
        // PEM delimiters stay, so that keys are still recognized by them.
        for word in words where word.utf8.count >= 12 && !word.contains("-----") { add(Secret(String(word))) }
    }
}
