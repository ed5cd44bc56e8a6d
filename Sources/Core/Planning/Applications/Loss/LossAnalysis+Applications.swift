import Bootstrap
import ClusterModel

/// The effects of a loss on applications.
extension LossAnalysis {
    /// An application that has too few ready pods after a loss.
    private struct DownApplication {
        var application: Application
        /// The ready pods that it loses.
        var lostPods: [PodObservation]
        /// The seconds until its first replacement is scheduled, or nil if it stays down.
        var recoverySeconds: Int?
        /// The pod that displaces one of its own.
        var preemptor: Int?
        /// The Service that goes on with the pods of other applications.
        var survivingService: String?

        var isDNS: Bool { application.namespace == "kube-system" && lostPods.contains { $0.labels["k8s-app"] == "kube-dns" } }
    }

    /// Returns the ready pods among these of each application that has too few others.
    func podsOfDownApplications(without ended: [Int]) -> [Application: [PodObservation]] {
        // Pods are large, so only those of the few applications that are down are copied.
        var ready: [Application: [Int]] = [:]
        for number in ended where pods[number].isServing {
            if let application = pods[number].application {
                ready[application, default: []].append(number)
            }
        }

        let down = ready.filter { application, lost in
            let before = serving[application] ?? 0
            let quorum = needs[application]?.quorum ?? 1
            // An application that runs without its quorum doesn't depend on one.
            let required = before >= quorum ? quorum : 1
            return before - lost.count < required
        }
        return down.mapValues { numbers in numbers.map { pods[$0] } }
    }

    func applicationFindings(_ loss: Loss, fates: [Fate]) -> [Finding] {
        let ended = fates.filter { $0.preemptor == nil || !pods[$0.pod].isPlaceholder }.map(\.pod)
        // Only the rules for Services need a set.
        let endedSet = services.isEmpty ? [] : Set(ended)
        let down = podsOfDownApplications(without: ended)
        var findings = serviceFindings(ended: endedSet)
        guard !down.isEmpty else { return findings }

        let served = Dictionary(grouping: ended.filter { servicesByPod[$0] != nil }) { pods[$0].application }
        let preemptors = preemptors(in: fates)
        let recoveries = recoverySeconds(in: fates)
        for (application, lostPods) in down {
            let service = serviceOutliving(application, lost: served[application] ?? [], ended: endedSet)
            let item = DownApplication(
                application: application, lostPods: lostPods, recoverySeconds: recoveries[application],
                preemptor: preemptors[application], survivingService: service)
            findings.append(finding(about: item, in: loss))
        }
        return findings
    }

    /// Returns for each application the last pod that displaces one of its own.
    private func preemptors(in fates: [Fate]) -> [Application: Int] {
        var preemptors: [Application: Int] = [:]
        for fate in fates {
            guard let preemptor = fate.preemptor, let application = pods[fate.pod].application else { continue }
            preemptors[application] = preemptor
        }
        return preemptors
    }

    /// Returns for each application the seconds until the first of its ready pods moves.
    private func recoverySeconds(in fates: [Fate]) -> [Application: Int] {
        var earliest: [Application: Int] = [:]
        for fate in fates where fate.outcome == .moves && pods[fate.pod].isServing {
            guard let application = pods[fate.pod].application else { continue }
            earliest[application] = min(earliest[application] ?? .max, fate.seconds)
        }
        return earliest
    }

    private func finding(about down: DownApplication, in loss: Loss) -> Finding {
        let application = down.application
        let isDNS = down.isDNS
        let acceptance = reasonToAccept(down)
        return Finding(
            kind: isDNS ? .dns : .application, isOutage: acceptance == nil, subject: isDNS ? "DNS (\(application))" : "\(application)",
            effect: effect(on: down), remedy: acceptance ?? remedy(for: down, in: loss), recoverySeconds: down.recoverySeconds,
            applications: [application])
    }

    private func effect(on down: DownApplication) -> String {
        let left = (serving[down.application] ?? 0) - down.lostPods.count
        let wanted = needs[down.application]?.wanted ?? left
        let harm = left == 0 ? "loses its last ready pod" : "keeps only \(left) of its \(wanted) members"
        let duration = down.recoverySeconds.map { "is rescheduled within \(Seconds($0))" } ?? "stays down"
        guard let preemptor = down.preemptor else { return "\(harm), and \(duration)" }

        let culprit = pods[preemptor].application?.description ?? "Pod \(pods[preemptor].title)"
        return "is preempted by \(culprit), \(harm), and \(duration)"
    }

    /// Returns nil if the downtime counts as an outage.
    private func reasonToAccept(_ down: DownApplication) -> Advice? {
        if let service = down.survivingService {
            return "nothing to do: the Service \(service) keeps other ready pods"
        }

        let isExempt = exempt.contains(down.application) || down.lostPods.allSatisfy { $0.traits?.allowsDowntime == true }
        if isExempt {
            return "nothing to do: it allows downtime"
        }

        let returnsByItself = down.recoverySeconds != nil
        if builtIn.contains(down.application), returnsByItself, !down.isDNS {
            return "nothing to do: it is a built-in add-on, and returns by itself"
        }
        return nil
    }

    private func remedy(for down: DownApplication, in loss: Loss) -> Advice {
        let application = down.application
        if down.preemptor != nil {
            return "add room in the other zones, or raise its priority"
        }
        if down.isDNS {
            let object = "\(application.kind.lowercased())/\(application.name)"
            return "run workers in two zones, then spread the pods: "
                + "\(command: "\(state.kubectl) rollout restart --namespace kube-system \(object)")"
        }

        // Slipway reads the annotations of only those controllers that have a path.
        let annotated = application.path == nil ? "its pods" : "it"
        return "\(spreadingAdvice(for: application, readyPods: serving[application] ?? 0, loss: loss)); "
            + "to accept the downtime, annotate \(annotated) with \(Application.exemptionAnnotation)=true"
    }

    private func spreadingAdvice(for application: Application, readyPods: Int, loss: Loss) -> String {
        if application.isDaemonSet {
            return "let it run on nodes in other zones too"
        }
        if templateNodes[application] != nil {
            return "run at least two replicas in different zones, without nodeName"
        }
        if readyPods == 1 {
            return "keep at least two replicas ready, in different zones"
        }
        if let needs = needs[application], needs.quorum > 1 {
            if readyPods < needs.wanted {
                return "bring back its members that are down"
            }
            return "spread its members evenly over at least three \(loss.kind == .zone ? "zones" : "workers")"
        }
        let key = loss.kind == .zone ? DesiredNodes.zoneLabel : "kubernetes.io/hostname"
        return "spread its pods with a topology spread constraint on \(key)"
    }
}
