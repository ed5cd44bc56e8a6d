import ClusterModel

/// Formats host check results as a table. Each remedy gets its own unwrapped line, so that it can be pasted.
enum HostReportText {
    static func text(_ report: HostReport) -> String {
        var table = Table("HOST", "POOL", "STATUS", "CHECK", "FOUND")
        for host in report.completed().hosts {
            if host.findings.isEmpty { table.add("\(host.address)", host.pool, "ok", "all", host.machine ?? host.system ?? "") }
            for finding in host.findings {
                table.add("\(host.address)", host.pool, finding.severity == .error ? "FAILED" : "warning", finding.check, finding.cause)
                table.add("", "", "", "", "-> \(finding.remedy.text)")
            }
        }
        let failed = report.hosts.count { !$0.errors.isEmpty }
        let all = TerminalText.counted(report.hosts.count, "host")
        return table.text + "\n" + (failed == 0 ? "\(all) can be used" : "\(failed) of \(all) cannot be used") + "\n"
    }
}
