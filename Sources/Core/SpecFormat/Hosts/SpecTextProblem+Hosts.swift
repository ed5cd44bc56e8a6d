import ClusterModel

extension SpecTextProblem {
    /// Explains why a text is not a valid host address.
    static func address(_ text: String) -> SpecTextProblem {
        let quoted = TerminalText.quoted(text)
        if HostName.isDNSName(text) {
            return SpecTextProblem("\(quoted) is a name: an IPv4 address is needed", "write {address: ADDRESS, name: \(text)}")
        }
        // Users often write USER@HOST:PORT, as for ssh.
        let parts = text.split(whereSeparator: { $0 == "@" || $0 == ":" })
        if parts.count > 1, let found = parts.compactMap({ IPv4Address($0) }).first {
            return SpecTextProblem("\(quoted) is more than an IPv4 address", "write {address: \(found), user: USER, port: PORT}")
        }
        return SpecTextProblem("\(quoted) is not an IPv4 address", "for example 10.0.0.11")
    }

    /// Returns a problem if the address can't belong to a single host.
    static func unreachable(_ address: IPv4Address) -> SpecTextProblem? {
        let advice: Advice = "the address of one host"
        if address.rawValue == 0 { return SpecTextProblem("\(address) is not a host address", advice) }
        if address.rawValue == UInt32.max { return SpecTextProblem("\(address) is the broadcast address", advice) }
        if address.rawValue >> 28 == 0xE { return SpecTextProblem("\(address) is a multicast address", advice) }
        return nil
    }
}
