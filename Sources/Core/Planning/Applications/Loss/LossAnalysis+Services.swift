public import ClusterModel

/// The effects of a loss on Services, whose pods may belong to several applications or to none.
extension LossAnalysis {
    struct Service {
        var title: String
        /// A headless Service often only gives pods their names.
        var isHeadless: Bool
        /// Its ready pods.
        var pods: [Int]
    }

    /// - Parameter objects: the cluster's Service objects.
    public mutating func add(services objects: [JSONValue]) {
        for object in objects {
            let labels = (object["spec"]?["selector"]?.members ?? [:]).compactMapValues(\.text)
            guard !labels.isEmpty else { continue }
            guard let namespace = object["metadata"]?["namespace"]?.text, let name = object["metadata"]?["name"]?.text else { continue }

            let members = index.matching(LabelSelector(matchLabels: labels), in: [namespace]).filter(isServing)
            for pod in members {
                servicesByPod[pod, default: []].append(services.count)
            }
            let isHeadless = object["spec"]?["clusterIP"] == "None"
            services.append(Service(title: "\(namespace)/\(name)", isHeadless: isHeadless, pods: members))
        }
    }

    func isServing(_ pod: Int) -> Bool {
        guard pods[pod].isServing, let node = nodeNumbers[pods[pod].node ?? ""] else { return false }
        return isUp[node]
    }

    /// Returns the Service that goes on with the pods of other applications after these ones are lost, if their budgets agree.
    /// - Parameter ended: all pods that the loss ends.
    func serviceOutliving(_ application: Application, lost: [Int], ended: Set<Int>) -> String? {
        let own = services(of: lost)
        let isAnyDown = own.contains { !$0.isHeadless && $0.pods.allSatisfy(ended.contains) }
        guard !isAnyDown else { return nil }

        let shared = own.filter { service in
            service.pods.contains { !ended.contains($0) && pods[$0].application != application }
        }
        guard !shared.isEmpty else { return nil }

        let covering = Set(lost.flatMap { budgetsByPod[$0] })
        guard !covering.isEmpty else {
            // Members may form a quorum, and only a budget says how many can go.
            guard application.kind != "StatefulSet" else { return nil }
            return shared.first { !$0.isHeadless }?.title
        }
        let areMet = covering.allSatisfy { isMet(budgets[$0], without: ended) }
        return areMet ? shared.first?.title : nil
    }

    private func services(of members: some Sequence<Int>) -> [Service] {
        let numbers = Set(members.flatMap { servicesByPod[$0] ?? [] })
        return numbers.sorted().map { services[$0] }
    }

    private func isMet(_ budget: DisruptionBudget, without ended: Set<Int>) -> Bool {
        let members = index.matching(budget.selector, in: [budget.namespace]).filter(isServing)
        let gone = members.count(where: ended.contains)
        return gone < members.count && gone <= budget.disruptionsAllowed
    }

    /// Returns a finding for each Service that loses all of its pods, if those belong to no application.
    func serviceFindings(ended: Set<Int>) -> [Finding] {
        let standalone = ended.filter { pod in
            guard servicesByPod[pod] != nil, pods[pod].application == nil else { return false }
            return !pods[pod].belongsToJob && !pods[pod].isMirror
        }
        let down = services(of: standalone).filter { $0.pods.allSatisfy(standalone.contains) }

        return down.map { service in
            let isExempt = service.pods.allSatisfy { allowsDowntime(pods[$0]) }
            let advice: Advice =
                "run at least two of its pods, in different zones; "
                + "to accept the downtime, annotate them with \(Application.exemptionAnnotation)=true"
            return Finding(
                kind: .application, isOutage: !isExempt, subject: "Service \(service.title)",
                effect: "loses its last ready pod, and stays down",
                remedy: isExempt ? "nothing to do: it allows downtime" : advice)
        }
    }
}
