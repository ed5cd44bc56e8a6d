import ClusterModel

extension ValidationReport {
    /// Returns a copy with the `keeper` condition, which fails if there is a problem.
    public func with(keeper summary: String, problem: (cause: String, remedy: String)?) -> ValidationReport {
        var problems: [Problem] = []
        if let problem { problems.append(Problem(address: "\(Address(.cluster, cluster))", cause: problem.cause, remedy: problem.remedy)) }
        return adding([Condition(name: "keeper", summary: summary, problems: problems)])
    }
}
