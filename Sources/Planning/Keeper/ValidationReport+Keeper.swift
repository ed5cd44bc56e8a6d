import ClusterModel

extension ValidationReport {
    /// With the condition `keeper`, which fails if there is a problem.
    public func with(keeper summary: String, problem: (cause: String, remedy: String)?) -> ValidationReport {
        var problems: [Problem] = []
        if let problem { problems.append(Problem(address: "\(Address(.cluster, cluster))", cause: problem.cause, remedy: problem.remedy)) }
        var report = self
        report.isHealthy = isHealthy && problems.isEmpty
        report.conditions.append(Condition(name: "keeper", passed: problems.isEmpty, summary: summary, problems: problems))
        return report
    }
}
