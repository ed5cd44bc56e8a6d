import ClusterModel

extension KubernetesClient {
    /// The number of most recent events to report.
    static let maxReportedEvents = 20

    /// Returns an object's recent events, formatted like `Warning FailedMount: the message`.
    public func events(kind: String, name: String) async throws -> [String] {
        try await reporting("reading the events of \(kind) \(name)") {
            let selector = FieldSelector([("involvedObject.kind", kind), ("involvedObject.name", name)])
            let events = try await list(EventObject.self, at: APIPath.events, query: [("fieldSelector", selector.text)])
            return events.sorted { $0.lastSeen < $1.lastSeen }.suffix(Self.maxReportedEvents).map(\.summary)
        }
    }
}
