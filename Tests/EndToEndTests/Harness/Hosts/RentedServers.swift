import Foundation

/// Three servers that run both the control plane and the workloads, and an owner who keeps the spec in a file.
struct RentedServers {
    typealias Host = HostsMock.Host

    static let floatingAddress = "10.77.1.100"
    /// The router, from which the tests run kubectl.
    static let office = "10.77.1.1/32"

    var cluster: HostsCluster
    /// More lines of the spec.
    var extra = ""
    /// More lines of `cloud.hosts`.
    var settings = "      floatingAddress: \(floatingAddress)\n"

    init(_ mock: HostsMock, name: String) { cluster = HostsCluster(mock: mock, name: name) }

    var mock: HostsMock { cluster.mock }
    var name: String { cluster.name }

    func writeSpec(_ hosts: [Host] = Host.controlPlane) throws {
        try cluster.writeSpec(controlPlane: hosts, workers: [], count: 0, controlPlaneCount: hosts.count)
        let spec = try String(contentsOfFile: cluster.specFile, encoding: .utf8)
            .replacing("      login:", with: "\(settings)      login:")
            .replacing("controlPlane: {", with: "controlPlane: {taints: [], ")
            .replacing("  pools:\n    - {name: nodes, count: 0, hosts: []}\n", with: extra)
        try Data(spec.utf8).write(to: URL(filePath: cluster.specFile))
    }

    /// Creates the cluster, and loads the image of `Traffic`.
    func create() async throws {
        try writeSpec()
        try await cluster.slipway("create", "cluster", name, "-f", cluster.specFile, "--yes").expect(0)
        let server = HostsTraffic(cluster: cluster).server
        try await server.build()
        try await cluster.slipway("load", "image", name, server.archive, "--yes").expect(0)
    }

    func validate() async throws -> ProgramResult { try await cluster.slipway("validate", "cluster", name) }

    /// Returns each host's status by address.
    func records() async throws -> [String: String] {
        let rows = try await cluster.slipway("get", "hosts", name).expect(0).output.split(separator: "\n").dropFirst()
        return Dictionary(rows.map { $0.split(separator: " ").map(String.init) }.map { ($0[0], $0[1]) }) { "\($0) \($1)" }
    }

    /// Runs the first command in a message that starts with these words, as its reader would.
    @discardableResult
    func follow(_ result: ProgramResult, _ start: String, adding more: String...) async throws -> ProgramResult {
        let text = result.output + "\n" + result.errors
        let found = try unwrap(text.firstRange(of: start), "\(result.command) does not suggest '\(start)':\(result.outputTail)")
        let line = text[found.lowerBound...].prefix { !";,\n".contains($0) }
        let words = line.split(separator: " ").map { $0 == "FILE" ? cluster.specFile : String($0.filter { $0 != "'" }) } + more
        guard words.first == "kubectl" else { return try await cluster.slipway(Array(words.dropFirst())) }
        return try await mock.run(at: .router, "kubectl", Array(words.dropFirst()))
    }
}

extension ProgramResult {
    /// Checks for a text in either stream, wherever its lines are wrapped.
    @discardableResult
    func expect(saying part: String, _ isExpected: Bool = true) throws -> ProgramResult {
        let printed = (output + " " + errors).split(whereSeparator: \.isWhitespace).joined(separator: " ")
        try check(printed.contains(part) == isExpected, "\(command) \(isExpected ? "does not say" : "says") '\(part)':\n\(output)\(errors)")
        return self
    }
}
