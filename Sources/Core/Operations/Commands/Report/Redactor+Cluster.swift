import Addons
import ClusterModel
import Foundation
import PKI
import Redaction

extension Redactor {
    /// Removes the cluster's keys, secret files and registry passwords from all text from now on.
    mutating func add(_ secrets: ClusterSecrets) {
        for (name, part) in secrets.encoded() where name.contains("key") {
            add(part)
            // Symmetric keys are stored in base64, but could be logged in hexadecimal.
            if let bytes = Data(base64Encoded: part.revealText()) { add(Secret(Array(bytes))) }
        }
        for content in secrets.files.values {
            add(content)
            // A log is more likely to quote one value than a whole line.
            for word in ClusterSecrets.longWords(in: content.revealText()) { add(Secret(String(word))) }
        }
        for objects in secrets.manifests.values.compactMap({ try? StoredObjects(decoding: $0) }) {
            for text in objects.secretTexts { add(Secret(text)) }
            leaveOut(objects.inputs.request.values)
        }
        for login in secrets.registryLogins.values {
            add(login)
            add(Secret(Array(login.reveal().drop { $0 != UInt8(ascii: ":") }.dropFirst())))
        }
    }
}
