import ClusterModel
import Foundation
import Glibc
import StateStore
import Subprocess
import TestSupport
import Testing
import UnaryRPC

@testable import Operations
@testable import Planning
@testable import SlipwayCommands

/// Tests the service with the Python gRPC client, which `make test` puts on `PATH`.
@Suite struct AutoscalerServiceTests {
    private static let script = Manual.root.appending(path: "Tests/Mocks/Autoscaler/autoscaler.py").path

    private static func python(_ arguments: [String]) async throws -> (isSuccess: Bool, text: String) {
        let result = try await Subprocess.run(
            .name("python3"), arguments: Arguments(["-B"] + arguments), output: .string(limit: 1 << 16), error: .string(limit: 1 << 16))
        let isSuccess = result.terminationStatus.isSuccess
        return (isSuccess, isSuccess ? "\(result.standardOutput)" : "\(result.standardError)")
    }

    private func withSocket(_ body: (String) async throws -> Void) async throws {
        // A socket's path has at most 107 bytes.
        let folder = "/tmp/slipway-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await body("\(folder)/demo.sock")
    }

    @Test(.enabled("there is no grpcio") { try await AutoscalerServiceTests.python(["-c", "import grpc, google.protobuf"]).isSuccess })
    func pythonGRPCClientInteroperates() async throws {
        var state = Fixtures.state
        state.desired.spec.pools[0].maximum = 5
        for ordinal in 1...2 {
            var machine = Fixtures.machine(.worker, ordinal)
            machine.providerID = "local:///\(ordinal)"
            state.apply(.machineIntended(machine))
        }
        let scaler = PoolScaler()
        scaler.track(state, history: KeeperHistory())
        scaler.track(
            KeeperStatus(uid: "", keeper: LockInfo.current(operation: "serve", version: "0"), time: Date(), phase: .paused, detail: ""))
        let growth = KeeperRepair(kind: .grow, pool: "nodes", machines: [])
        try scaler.requestChange("nodes") { try $0.grow(by: 2) }
        var failure = SlipwayError(.failed, doing: "creating", cause: "full")
        failure.lacksCapacity = true
        scaler.fail(growth, because: failure)

        let group = #"{"id": "nodes", "maxSize": 5, "minSize": 1}"#
        let nodes = #"{"id": "nodes"}"#
        let instances: [String] = [
            #"{"id": "local:///1", "status": {"instanceState": 3}}"#, #"{"id": "local:///2", "status": {"instanceState": 1}}"#,
            #"{"id": "slipway:///nodes/1", "status": {"errorInfo": {"errorCode": "no-capacity", "errorMessage": "creating: full", "#
                + #""instanceErrorClass": 1}, "instanceState": 2}}"#,
        ]
        // Larger than an HTTP/2 flow control window.
        let long = String(repeating: "n", count: 100_000)
        let calls: [(method: String, request: String, answer: String)] = [
            ("Refresh", "{}", "UNAVAILABLE asking the keeper: paused"),
            ("GPULabel", "{}", "{}"),
            ("NodeGroupGetOptions", "{}", "UNIMPLEMENTED"),
            ("NodeGroups", "{}", #"{"nodeGroups": [\#(group)]}"#),
            ("NodeGroupForNode", #"{"node": {"providerID": "local:///2", "name": "\#(long)"}}"#, #"{"nodeGroup": \#(group)}"#),
            ("NodeGroupForNode", #"{"node": {"name": "other"}}"#, "{}"),
            ("NodeGroupIncreaseSize", #"{"id": "nodes", "delta": 1}"#, "{}"),
            ("NodeGroupIncreaseSize", #"{"id": "nodes", "delta": 1}"#, "FAILED_PRECONDITION scaling pool nodes: it has 5 machines"),
            ("NodeGroupDecreaseTargetSize", #"{"id": "nodes", "delta": -2}"#, "{}"),
            ("NodeGroupDeleteNodes", #"{"id": "nodes", "nodes": [{"providerID": "local:///1"}]}"#, "{}"),
            ("NodeGroupTargetSize", nodes, #"{"targetSize": 2}"#),
            ("NodeGroupTargetSize", #"{"id": "100%"}"#, "NOT_FOUND scaling: there is no pool '100%'"),
            ("NodeGroupNodes", nodes, #"{"instances": [\#(instances.joined(separator: ", "))]}"#),
        ]
        try await withSocket { path in
            let server = try await AutoscalerService(scaler: scaler).listen(at: path)
            let words: [String] = calls.flatMap { [$0.method, $0.request] }
            let result = try await Self.python([Self.script, path, "call"] + words)
            await server.close()
            let lines = result.text.split(separator: "\n")
            try #require(result.isSuccess && lines.count == calls.count, "\(result.text)")
            for (line, call) in zip(lines, calls) { #expect(line.hasPrefix(call.answer), "\(call.method): \(line)") }
        }
    }

    @Test(.timeLimit(.minutes(30))) func closingDisconnectsClients() async throws {
        try await withSocket { path in
            let server = try await AutoscalerService(scaler: PoolScaler()).listen(at: path)
            let client = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            defer { close(client) }
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
            let connected: Int32 = withUnsafePointer(to: address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(client, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
            }
            try #require(connected == 0)
            func receive() -> Int {
                var bytes = [UInt8](repeating: 0, count: 4096)
                return recv(client, &bytes, 4096, Int32(MSG_DONTWAIT))
            }
            // The server's SETTINGS frame shows that it has accepted the connection.
            while receive() < 0 { try await Task.sleep(for: .milliseconds(10)) }
            await server.close()
            // A child process that another test is starting may briefly hold a copy of the socket.
            while receive() != 0 { try await Task.sleep(for: .milliseconds(10)) }
        }
    }

    @Test func socketIsPrivateAndNotTakenOver() async throws {
        try await withSocket { path in
            let service = AutoscalerService(scaler: PoolScaler())
            let server = try await service.listen(at: path)
            let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
            #expect(mode == 0o600)
            let taken = await #expect(throws: SlipwayError.self) { _ = try await service.listen(at: path) }
            #expect(taken?.code == .exists)
            await server.close()
            chmod(URL(fileURLWithPath: path).deletingLastPathComponent().path, 0o755)
            let open = await #expect(throws: SlipwayError.self) { _ = try await service.listen(at: path) }
            #expect(open?.code == .refused)
        }
    }
}
