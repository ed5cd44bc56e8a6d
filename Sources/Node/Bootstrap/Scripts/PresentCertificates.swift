public import ClusterModel

/// A certificate that exists on a machine with all of its files.
public struct PresentCertificate: Sendable, Equatable {
    /// The matching `NodeCertificate.name`.
    public var name: String
    /// The certificate in use, in PEM format. The key stays on its machine.
    public var certificate: String
    /// The hex SHA-256 digests of the certificate's files, by path.
    public var checksums: [String: String]

    public init(name: String, certificate: String, checksums: [String: String]) {
        self.name = name
        self.certificate = certificate
        self.checksums = checksums
    }
}

/// Reads a machine's certificates, so that only missing, expiring or outdated ones are reissued. Reissuing restarts the services that use a
/// certificate.
public enum PresentCertificates {
    /// Returns a script that prints the certificates and their files' checksums, but no keys.
    public static func script(for content: NodeContent) -> HostScript {
        let blocks: [String] = content.certificates.map { certificate in
            """
            if [ -s \(certificate.inUse.shellWord) ]; then
            echo "= \(certificate.name)"
            sha256sum \(certificate.paths.shellWords) 2>/dev/null
            sed -n '/^-----BEGIN CERTIFICATE-----$/,/^-----END CERTIFICATE-----$/p' \(certificate.inUse.shellWord)
            fi

            """
        }
        let certificates = content.certificates.map { HostScript.Certificate(name: $0.name, inUse: $0.inUse, paths: $0.paths) }
        return HostScript(.readCertificates(certificates), blocks.joined())
    }

    /// Parses the script's output, skipping certificates with a missing file.
    public static func parse(_ output: String, for content: NodeContent) -> [PresentCertificate] {
        var found: [PresentCertificate] = []
        for line in output.split(separator: "\n") {
            if line.hasPrefix("= ") {
                found.append(PresentCertificate(name: String(line.dropFirst(2)), certificate: "", checksums: [:]))
                continue
            }
            guard var last = found.popLast() else { continue }
            if let separator = line.firstRange(of: "  "), line[..<separator.lowerBound].utf8.count == 64 {
                last.checksums[String(line[separator.upperBound...])] = String(line[..<separator.lowerBound])
            } else {
                last.certificate += line + "\n"
            }
            found.append(last)
        }
        return found.filter { present in
            guard let wanted = content.certificate(named: present.name), !present.certificate.isEmpty else { return false }
            return wanted.paths.allSatisfy { present.checksums[$0] != nil }
        }
    }
}
