import ClusterModel
import Foundation
import SSH

/// Runs one command on, or uploads one file to, many hosts at once. `Benchmarks/scripts/bench-hosts` starts the servers, describes the job,
/// times the whole process and verifies the result, as it does for the tools that Slipway is compared with.
enum HostsBench {
    private struct Job: Decodable, Sendable {
        let addresses: [String]
        let keyFile: String
        let fingerprint: String
        let command: String
        /// A file to upload instead of running the command.
        let upload: Upload?
    }

    private struct Upload: Decodable, Sendable {
        let path: String
        let sha256: String
        /// The target folder. The hosts share a file system, so each upload is named after the host's address.
        let folder: String
    }

    /// All hosts share this machine's CPUs, so one login can take as long as all logins together.
    private static let timeout = Duration.seconds(120)

    static func run() async throws {
        guard let text = ProcessInfo.processInfo.environment["SLIPWAY_BENCH_HOSTS"] else {
            throw BenchmarkError("SLIPWAY_BENCH_HOSTS is not set: run Benchmarks/scripts/bench hosts")
        }
        let job = try JSONDecoder().decode(Job.self, from: Data(text.utf8))
        let key = try Data(contentsOf: URL(fileURLWithPath: job.keyFile))
        let identity = Secret([UInt8](key))
        let endpoints = try job.addresses.map { name -> HostEndpoint in
            guard let address = IPv4Address(name) else { throw BenchmarkError("not an address: \(name)") }
            return HostEndpoint(machine: name, address: address, hostKeyFingerprint: job.fingerprint, identity: identity)
        }
        let hosts = SSHHosts(options: SSHOptions(connectBudget: timeout, connectTimeout: timeout, handshakeTimeout: timeout))
        try await withThrowingTaskGroup(of: String.self) { group in
            for endpoint in endpoints {
                group.addTask { try await perform(job, on: endpoint, through: hosts) }
            }
            for try await line in group { print(line) }
        }
        await hosts.close()
    }

    /// Runs the job on one host and returns the line to print for it.
    private static func perform(_ job: Job, on host: HostEndpoint, through hosts: SSHHosts) async throws -> String {
        if let upload = job.upload {
            let content = HostFileContent.file(path: upload.path, sha256: upload.sha256)
            try await hosts.upload(content, to: "\(upload.folder)/\(host.machine)", mode: 0o644, on: host, timeout: timeout)
            return "sent\t\(host.machine)"
        }
        let result = try await hosts.run(HostScript(.provider, job.command), on: host, input: [], timeout: timeout)
        guard result.exitStatus == 0 else {
            throw BenchmarkError("\(host.machine) exited with status \(result.exitStatus): \(result.errorText)")
        }
        return "output\t\(host.machine)\t\(result.text.trimmingCharacters(in: .newlines))"
    }
}
