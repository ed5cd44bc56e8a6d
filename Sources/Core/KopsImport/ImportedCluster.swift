public import ClusterModel
import SpecFormat

/// The files of a kops cluster as a spec, with a report of what became of each of their fields.
public struct ImportedCluster: Sendable {
    /// Passes the rules for specs.
    public let cluster: Cluster
    public let report: ImportReport

    /// - Parameters:
    ///   - source: what messages call the files together.
    ///   - name: of the new cluster; nil for one that follows from the old name.
    ///   - vpc: the id of the old cluster's VPC, which its files lack if kops created it.
    /// - Throws: `.invalidSpec` for what is no kops spec, `.refused` for a cluster that cannot move, `.usage` for a wrong name or VPC.
    public init(_ files: [KopsFile], source: String, name: String? = nil, vpc: String? = nil) throws {
        do {
            var conversion = Conversion(try KopsInput(files))
            try conversion.run(name: name, vpc: vpc)
            cluster = conversion.cluster
            report = conversion.report
        } catch let stop as Stop {
            throw SlipwayError(stop.code, doing: "importing \(source)", cause: stop.cause, hint: stop.hint)
        }
    }

    /// The spec as a file.
    public var yaml: String { SpecEncoder.yaml(cluster) }
}

/// Why there is no spec.
struct Stop: Error {
    let code: SlipwayError.Code
    let cause: String
    let hint: String

    init(_ code: SlipwayError.Code, _ cause: String, hint: String) {
        self.code = code
        self.cause = cause
        self.hint = hint
    }
}
