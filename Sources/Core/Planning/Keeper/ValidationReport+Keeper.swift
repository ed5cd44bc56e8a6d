public import ClusterModel

extension ValidationReport {
    /// Returns a copy with another condition, which fails if there is a problem.
    public func with(condition name: Condition.Name, summary: String, problem: (cause: Advice, remedy: Advice)?, kind: Problem.Kind? = nil)
        -> ValidationReport
    {
        let address = Address(.cluster, cluster)
        let problems =
            problem.map { [Problem(address: address, cause: $0.cause.text, remedy: $0.remedy, kind: kind, quotation: $0.cause)] } ?? []
        return adding([Condition(name: name, summary: summary, problems: problems)])
    }
}
