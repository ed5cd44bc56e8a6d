import ClusterModel

extension ValidationReport {
    /// Returns a copy with another condition, which fails if there is a problem.
    public func with(condition name: String, summary: String, problem: (cause: String, remedy: String)?, kind: Problem.Kind? = nil)
        -> ValidationReport
    {
        var problems: [Problem] = []
        if let problem {
            problems.append(Problem(address: "\(Address(.cluster, cluster))", cause: problem.cause, remedy: problem.remedy, kind: kind))
        }
        return adding([Condition(name: name, summary: summary, problems: problems)])
    }
}
