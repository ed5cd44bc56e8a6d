public import ClusterModel
public import Planning

public import struct Foundation.Date

/// The data for a bug report about a cluster. All of it is redacted. A part that couldn't be collected is listed in `omissions`.
public struct ClusterReport: Sendable {
    public struct Run: Sendable {
        public var id: String
        public var events: [RunEvent]
    }

    public struct Journal: Sendable {
        public var machine: String
        public var text: String
    }

    public struct Omission: Codable, Sendable, Equatable {
        public var item: String
        public var reason: String
    }

    public var cluster: String
    public var time: Date
    /// The spec as YAML.
    public var spec: String?
    /// The state as JSON.
    public var state: [UInt8]?
    /// The observation as JSON.
    public var observation: [UInt8]?
    public var validation: ValidationReport?
    /// The machines, sorted by name.
    public var machines: [ReportedMachine] = []
    /// The worst effect of losing each zone or machine that is a single point of failure, by name. Nil if the pods couldn't be read.
    public var singlePoints: [String: String]?
    /// The run logs, newest first.
    public var runs: [Run] = []
    public var journals: [Journal] = []
    public var omissions: [Omission] = []
}

extension ClusterReport.Omission {
    init(_ item: String, error: any Error) {
        let error = SlipwayError(wrapping: error, doing: "collecting it")
        self.init(item: item, reason: "\(error.doing): \(error.cause)")
    }
}
