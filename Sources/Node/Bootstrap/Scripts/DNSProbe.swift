public import ClusterModel

/// Queries the cluster's DNS for the `kubernetes` Service from one of the machines.
public enum DNSProbe {
    static let apiService = "kubernetes.default"

    /// Returns a script that prints the response's bytes as decimal numbers. It uses TCP, which signals the end of the response.
    /// - Parameter service: The Service as `NAME.NAMESPACE`.
    public static func script(_ server: IPv4Address, service: String? = nil) -> HostScript {
        let message = query(service: service ?? apiService)
        // Kube-proxy refuses connections for up to a second after the DNS pods are ready, so also right after a create.
        let wait = "timeout 3 socat -u /dev/null TCP4:\(server):53,retry=30,interval=0.1 2>/dev/null; "
        return HostScript(
            .queryDNS(server: server),
            wait + "printf '\(escaped([0, UInt8(message.count)] + message))' "
                + "| socat -t 5 -T 5 - TCP4:\(server):53,connect-timeout=5 | od -An -v -tu1")
    }

    /// Returns a recursive query for the address of a Service, or for the root's name servers if `service` is nil.
    static func query(service: String?) -> [UInt8] {
        let labels = service.map { "\($0).svc.\(NodePaths.clusterDomain)".split(separator: ".") } ?? []
        let header: [UInt8] = [0x51, 0x1D, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        let recordType: UInt8 = service == nil ? 2 : 1
        return header + labels.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) } + [0, 0, recordType, 0, 1]
    }

    /// Encodes bytes as a format string for the shell's `printf`.
    static func escaped(_ bytes: [UInt8]) -> String {
        bytes.map { byte in
            let digits = String(byte, radix: 8)
            return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
        }.joined()
    }

    /// Returns the script's output for a response with this address, for simulators and mocks.
    public static func answer(_ address: IPv4Address) -> String {
        let header: [UInt32] = [0, 70, 81, 29, 133, 128, 0, 1, 0, 1, 0, 0, 0, 0]
        return (header + [24, 16, 8, 0].map { address.rawValue >> $0 & 255 }).map(String.init).joined(separator: " ")
    }

    /// Parses the script's standard output and standard error.
    /// - Parameter expected: The Service's address.
    public static func health(from output: String, errors: String, expected: IPv4Address) -> APIHealth {
        let bytes = output.split(whereSeparator: \.isWhitespace).compactMap { UInt8($0) }
        // A two-byte length precedes the header. Header byte 4 ends with the response code, and bytes 7 and 8 count the answers.
        guard bytes.count > 14 else {
            let lastError = errors.split(whereSeparator: \.isNewline).last.map { line in
                // Socat starts its messages with a timestamp and its process id, and ends them with the cause.
                line.contains("socat[") ? line.split(separator: ": ").last.map(String.init) ?? "" : String(line)
            }
            return APIHealth(status: .unreachable, details: [lastError ?? "the DNS server does not answer"])
        }
        let verdict = bytes[5] & 15
        guard verdict == 0, bytes[8] > 0 || bytes[9] > 0 else {
            return APIHealth(status: .notReady, details: ["the DNS server does not know the Service (response code \(verdict))"])
        }
        let address = IPv4Address(rawValue: bytes.suffix(4).reduce(0) { $0 << 8 | UInt32($1) })
        guard address == expected else {
            return APIHealth(
                status: .notReady, details: ["the DNS server says that the Service is at \(address), not at \(expected)"])
        }
        return APIHealth(status: .ready)
    }
}
