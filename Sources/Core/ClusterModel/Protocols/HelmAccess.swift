public import struct Foundation.Data

/// The `helm` program on this computer.
public protocol HelmAccess: Sendable {
    /// - Throws: `SlipwayError` if it is missing or too old.
    func majorVersion() async throws -> Int
    /// Runs a command against a cluster, and returns its output.
    /// - Throws: `HelmFailure` if the command fails.
    func run(_ command: HelmCommand, against endpoint: APIEndpoint) async throws -> [UInt8]
}

public struct HelmCommand: Sendable {
    /// Other users can read these, so they must have no value or credential.
    public var arguments: [String]
    /// The files of `StoredObjects.Chart`, and the values. Nil for a command that takes no chart.
    public var chart: (files: [String: Data], values: JSONValue)?
    /// The time that Helm has for each of its waits.
    public var timeout: Duration

    public init(_ arguments: [String], chart: (files: [String: Data], values: JSONValue)? = nil, timeout: Duration) {
        self.arguments = arguments
        self.chart = chart
        self.timeout = timeout
    }
}

/// Helm's own message, which may quote values.
public struct HelmFailure: Error, CustomStringConvertible {
    public let message: String

    public init(_ message: String) { self.message = message.withoutRejectedValues }

    public var description: String { "helm failed" }
}
