import ClusterModel
import Operations
import Planning
import SpecFormat

/// A value with advice that may contain commands. Its other fields can quote pods, logs and files, and are printed as they are.
protocol Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice)
}

extension Advising {
    /// Returns a copy whose commands have the options of the invocation.
    func completed(by invocation: Invocation = Console.current.invocation) -> Self {
        var copy = self
        copy.rewriteAdvice(invocation.complete)
        return copy
    }
}

extension Array: Advising where Element: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        for index in indices { self[index].rewriteAdvice(rewrite) }
    }
}

extension Render.List: Advising where Item: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) { items.rewriteAdvice(rewrite) }
}

extension SlipwayError: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) { hint = hint.map(rewrite) }
}

extension Diagnostic: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) { suggestion = suggestion.map(rewrite) }
}

extension RunEvent: Advising {
    /// The events of steps quote machines and pods. The hint of a step that failed is printed with its error.
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        if let advice { message = rewrite(advice).text }
    }
}

extension Plan: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        warnings = warnings.map(rewrite)
        notes = notes?.map(rewrite)
    }
}

extension ValidationReport.Problem: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        remedy = rewrite(remedy)
        if let quotation { cause = rewrite(quotation).text }
    }
}

extension ValidationReport.RootProblem: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        remedy = rewrite(remedy)
        if let quotation { cause = rewrite(quotation).text }
    }
}

extension ValidationReport.Warning: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) { remedy = rewrite(remedy) }
}

extension ValidationReport: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        for index in conditions.indices { conditions[index].problems.rewriteAdvice(rewrite) }
        warnings.rewriteAdvice(rewrite)
        rootProblems.rewriteAdvice(rewrite)
    }
}

extension SetupCheck: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) { remedy = remedy.map(rewrite) }
}

extension HostReport: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        for host in hosts.indices {
            for (index, finding) in hosts[host].findings.enumerated() { hosts[host].findings[index].remedy = rewrite(finding.remedy) }
        }
    }
}

extension Inspect.ClusterSummary: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        if let detail = keeper?.detail { keeper?.detail = rewrite(detail) }
    }
}

extension ClusterStatus: Advising {
    mutating func rewriteAdvice(_ rewrite: (Advice) -> Advice) {
        cluster.rewriteAdvice(rewrite)
        problems.rewriteAdvice(rewrite)
        rootProblems.rewriteAdvice(rewrite)
        warnings.rewriteAdvice(rewrite)
    }
}
