/// Finds the TCP ports of a host that another host can connect to.
struct OpenPorts {
    static let api = 6443
    static let ssh = 22
    /// Those that a control plane host listens on beyond loopback.
    static let all = [ssh, 2379, 2380, api, 10250, 10256]

    let mock: HostsMock
    let client: HostsMock.Host
    var ports = all

    func of(_ address: String) async throws -> [Int] {
        let script = """
            for port in \(ports.map(\.description).joined(separator: " ")); do
                (timeout 2 bash -c "exec 3<>/dev/tcp/\(address)/$port" 2>/dev/null && echo $port || :) &
            done
            wait
            """
        return try await mock.on(client, script).split(separator: "\n").compactMap { Int($0) }.sorted()
    }

    func expect(_ ports: [Int], at address: String) async throws {
        let found = try await of(address)
        mock.harness.say("\(client.rawValue) reaches \(address) on \(found)")
        try check(found == ports, "\(client.rawValue) reaches the ports \(found) of \(address), not \(ports)")
    }
}
