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
            guard let namespace = object["metadata"]?["namespace"]?.text, let name = object["metadata"]?["name"]?.text, !labels.isEmpty
            else { continue }
            let members = index.matching(LabelSelector(matchLabels: labels), in: [namespace]).filter(isServing)
            for pod in members { servicesByPod[pod, default: []].append(services.count) }
            services.append(Service(title: "\(namespace)/\(name)", isHeadless: object["spec"]?["clusterIP"] == "None", pods: members))
        }
    }

    func isServing(_ pod: Int) -> Bool { pods[pod].isServing && nodeNumbers[pods[pod].node ?? ""].map { isUp[$0] } == true }

    /// Returns the Service that goes on with the pods of other applications after these ones are lost, if their budgets agree.
    /// - Parameter ended: all pods that the loss ends.
    func serviceOutliving(_ application: Application, lost: [Int], ended: Set<Int>) -> String? {
        let own = Set(lost.flatMap { servicesByPod[$0] ?? [] }).sorted().map { services[$0] }
        guard !own.contains(where: { !$0.isHeadless && $0.pods.allSatisfy(ended.contains) }) else { return nil }
        let shared = own.filter { $0.pods.contains { !ended.contains($0) && pods[$0].application != application } }
        guard !shared.isEmpty else { return nil }
        let covering = Set(lost.flatMap { budgetsByPod[$0] })
        guard !covering.isEmpty else {
            // Members may form a quorum, and only a budget says how many can go.
            return application.kind == "StatefulSet" ? nil : shared.first { !$0.isHeadless }?.title
        }
        let areMet = covering.allSatisfy { number in
            let members = index.matching(budgets[number].selector, in: [budgets[number].namespace]).filter(isServing)
            let gone = members.count(where: ended.contains)
            return gone < members.count && gone <= budgets[number].disruptionsAllowed
        }
        return areMet ? shared.first?.title : nil
    }

    /// Returns a finding for each Service that loses all of its pods, if those belong to no application.
    func serviceFindings(ended: Set<Int>) -> [Finding] {
        let loose = ended.filter { servicesByPod[$0] != nil && pods[$0].application == nil && !pods[$0].belongsToJob && !pods[$0].isMirror }
        let down = Set(loose.flatMap { servicesByPod[$0] ?? [] }).sorted().map { services[$0] }.filter { service in
            service.pods.allSatisfy(loose.contains)
        }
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
