public import ClusterModel
public import Foundation
import SpecFormat

/// A spec converted from a kops cluster's files, with a report on each of their fields.
public struct ImportedCluster: Sendable {
    /// The converted spec, which passes validation.
    public let cluster: Cluster
    public let report: ImportReport

    /// - Parameters:
    ///   - source: The input's name in messages.
    ///   - name: The new cluster's name, or nil to derive it from the old one.
    ///   - vpc: The ID of the old cluster's VPC, which isn't in the files if kops created it.
    ///   - now: The date on which the release's support is judged. It doesn't affect the spec.
    /// - Throws: `.invalidSpec` if the input isn't a kops spec, `.refused` if it can't be converted, `.usage` for a bad name or VPC.
    public init(_ files: [KopsFile], source: String, name: String? = nil, vpc: String? = nil, now: Date = Date()) throws {
        do {
            var conversion = Conversion(try KopsInput(files))
            try conversion.run(name: name, vpc: vpc, now: now)
            cluster = conversion.cluster
            report = conversion.report
        } catch let stop as ImportError {
            throw SlipwayError(stop.code, doing: "importing \(source)", cause: stop.cause, hint: stop.hint)
        }
    }

    /// The spec as YAML.
    public var yaml: String { SpecEncoder.yaml(cluster) }
}

/// An error that aborts the import.
struct ImportError: Error {
    let code: SlipwayError.Code
    let cause: String
    let hint: Advice

    init(_ code: SlipwayError.Code, _ cause: String, hint: Advice) {
        self.code = code
        self.cause = cause
        self.hint = hint
    }
}
