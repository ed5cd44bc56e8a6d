public import ClusterModel

/// Asks a cluster's name service for the address of the `kubernetes` Service, from one of its machines.
public enum NameQuestion {
    /// Prints the answer's bytes as decimal numbers. Over TCP, which tells when the answer is whole.
    public static func script(_ server: IPv4Address) -> String {
        let labels = ["kubernetes", "default", "svc"] + NodePaths.clusterDomain.split(separator: ".").map(String.init)
        // One question, recursion wanted, for an address (1) of the internet's class (1).
        let message: [UInt8] =
            [0x51, 0x1D, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0] + labels.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) } + [0, 0, 1, 0, 1]
        let octal = ([0, UInt8(message.count)] + message).map { byte in
            let digits = String(byte, radix: 8)
            return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
        }
        return "printf '\(octal.joined())' | socat -t 5 -T 5 - TCP4:\(server):53,connect-timeout=5 | od -An -v -tu1"
    }

    /// What the script prints when the name service says so: for whoever plays one.
    public static func answer(_ address: IPv4Address) -> String {
        let header: [UInt32] = [0, 70, 81, 29, 133, 128, 0, 1, 0, 1, 0, 0, 0, 0]
        return (header + [24, 16, 8, 0].map { address.rawValue >> $0 & 255 }).map(String.init).joined(separator: " ")
    }

    /// - Parameters:
    ///   - output: of the script, and what it said of errors.
    ///   - expected: the Service's address.
    public static func health(from output: String, errors: String, expected: IPv4Address) -> APIHealth {
        let bytes = output.split(whereSeparator: \.isWhitespace).compactMap { UInt8($0) }
        // Two bytes of length, then the header: its fourth byte ends with the verdict, the seventh and eighth count the answers.
        guard bytes.count > 14 else {
            let said = errors.split(whereSeparator: \.isNewline).last.map(String.init)
            return APIHealth(status: .unreachable, details: [said ?? "the DNS server does not answer"])
        }
        let verdict = bytes[5] & 15
        guard verdict == 0, bytes[8] > 0 || bytes[9] > 0 else {
            return APIHealth(status: .notReady, details: ["the DNS server does not know the kubernetes Service (response code \(verdict))"])
        }
        let address = IPv4Address(rawValue: bytes.suffix(4).reduce(0) { $0 << 8 | UInt32($1) })
        guard address == expected else {
            return APIHealth(
                status: .notReady, details: ["the DNS server says that the kubernetes Service is at \(address), not at \(expected)"])
        }
        return APIHealth(status: .ready)
    }
}
