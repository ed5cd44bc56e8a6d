import ClusterModel

/// The parsed response of `/readyz?verbose` from a server that isn't ready.
struct ReadinessReport {
    /// The failing checks, such as `etcd failed`. Never empty.
    let failures: [String]

    init(_ answer: APIResponse) {
        let failing = APIHealth.failures(in: String(decoding: answer.body, as: UTF8.self))
        failures = failing.isEmpty ? ["the API server answered \(HTTPFailure(answer))"] : failing
    }
}
