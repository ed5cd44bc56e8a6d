import Foundation

/// Counts an application's ready pods with kubectl, independently of Slipway.
struct ReadyPods {
    struct Pod {
        var name: String
        var isReady: Bool
    }

    private let cluster: TwoZoneCluster
    private let host: HostMachines
    private let app: String

    /// - Parameter app: The value of the pods' label `app`.
    init(of app: String, in cluster: TwoZoneCluster) async throws {
        self.cluster = cluster
        self.app = app
        host = try await HostMachines(TwoZoneCluster.name, of: cluster.store)
    }

    /// A pod doesn't count as ready if it is terminating, or if its machine is off. The API needs most of a minute to notice the latter.
    func list() async throws -> [Pod] {
        let fields = #"{.metadata.name},{.spec.nodeName},{.metadata.deletionTimestamp},{.status.conditions[?(@.type=="Ready")].status}"#
        let lines = try await cluster.kubectl("get", "pods", "-l", "app=\(app)", "-o", #"jsonpath={range .items[*]}\#(fields){"\n"}{end}"#)
        let running = host.leaders()
        return try lines.split(separator: "\n").map { line in
            let words = line.components(separatedBy: ",")
            try check(words.count == 4, "cannot parse the pod: \(line)")
            return Pod(name: words[0], isReady: running[words[1]] != nil && words[2].isEmpty && words[3] == "True")
        }
    }

    func count() async throws -> Int { try await list().count(where: \.isReady) }

    /// Runs a Slipway command on the cluster with `--yes`, and checks that at least `least` pods are ready until it has exited.
    /// - Parameter observe: Gets each sample.
    func run(
        _ verb: String, keeping least: Int, within limit: Duration = .seconds(300),
        observe: (RunningProgram, [Pod]) -> Void = { _, _ in }
    ) async throws -> ProgramResult {
        try await cluster.store.slipway(verb, "cluster", TwoZoneCluster.name, "--yes") { program in
            _ = try await until(within: limit, "\(verb) exits:\n\(program.errors.suffix(2000))") { () async throws -> Bool? in
                let hasExited = !program.isRunning
                let pods = try await list()
                try check(
                    pods.count(where: \.isReady) >= least,
                    "fewer than \(least) pods of \(app) are ready during \(verb): \(pods)\n\(program.errors.suffix(2000))")
                guard !hasExited else { return true }
                observe(program, pods)
                return nil
            }
        }
    }
}
