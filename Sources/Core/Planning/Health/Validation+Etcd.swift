import Bootstrap
import ClusterModel

/// The condition of etcd: its members, their agreement and their backups.
extension Validation.View {
    /// The error for an etcd that responds but has no leader, unless an update may fix the cause.
    var leaderless: SlipwayError? {
        let facts = controlPlane.compactMap { observation.hosts[$0.name]?.facts }
        guard facts.contains(where: { $0.etcd != nil }), let error = LeaderlessEtcd.error(in: observation, state: state) else {
            return nil
        }
        let isRepairable = facts.contains { !$0.damagedFiles.isEmpty || CertificateRenewal.hasEnded($0.certificatesUntil, now: now) }
        return isRepairable || !network().passed ? nil : error
    }

    func etcd() -> Condition {
        var problems: [Problem] = []
        let initialised = state.etcd.isInitialised
        if !initialised { problems.add(Address(.etcd, state.name), "etcd isn't formed yet", update) }
        for machine in controlPlane {
            let address = Address(.etcd, machine.name)
            guard let facts = observation.hosts[machine.name]?.facts else {
                problems.append(unseen(address, of: machine))
                continue
            }
            if initialised, !facts.hasEtcdData {
                // The machine can rejoin as long as the others can form a quorum.
                problems.add(address, "the machine has no etcd data (/var/lib/etcd/member)", update)
            } else if facts.services[.etcd] != .active {
                problems.add(
                    address, "the member is \(facts.services[.etcd]?.rawValue ?? "not installed")", repair(.etcd, on: machine.name))
            }
        }
        // One unreachable member must not hide what the others report.
        if initialised, problems.count <= 1 {
            let known = problems.first?.address
            problems += membership().filter { $0.address != known }
        } else if let leaderless {
            problems.insert(Problem(Address(.etcd, state.name), leaderless.cause, leaderless.hint ?? checkAgain), at: 0)
        }
        if problems.isEmpty { problems = backups() }
        return Condition(
            .etcd,
            controlPlane.count == 1 ? "the only member is healthy" : "\(controlPlane.count) members are healthy under one leader",
            problems)
    }

    /// Checks that backups are recent. A snapshot on any one machine is enough.
    private func backups() -> [Problem] {
        let ages = controlPlane.compactMap { machine in
            observation.hosts[machine.name]?.facts?.backupAge.map { (machine.name, $0) }
        }
        let backups = desired.spec.backups ?? BackupSpec()
        let late = Seconds(2 * backups.every.value + 900)
        func problem(_ cause: String, on machine: String) -> Problem {
            Problem(
                Address(.etcd, state.name), cause,
                "check the log: \(slipway: "ssh \(state.name) \(machine) -- journalctl -u slipway-etcd-backup -n 20")")
        }
        if let (name, age) = ages.min(by: { $0.1 < $1.1 }), age > late {
            return [problem("the last snapshot of its data is \(age) old, and there should be one every \(backups.every)", on: name)]
        }
        guard let store = backups.store else { return [] }
        return controlPlane.compactMap { machine in
            guard let age = observation.hosts[machine.name]?.facts?.unsentBackupAge, age > late else { return nil }
            return problem("no snapshot of its data has reached \(store) for \(age)", on: machine.name)
        }
    }

    /// An update finishes or withdraws a join that it began, but never touches a member that someone else added.
    private func foreignRemedy(_ member: String) -> Advice {
        member.isEmpty ? update : "if it isn't needed, take it out with etcdctl on a control plane machine"
    }

    /// Checks the membership that the running members report.
    private func membership() -> [Problem] {
        var problems: [Problem] = []
        let names = Set(controlPlane.map(\.name))
        let views = controlPlane.compactMap { machine in
            observation.hosts[machine.name]?.facts?.etcd.map { (machine.name, $0) }
        }
        for machine in controlPlane where observation.hosts[machine.name]?.facts?.etcd == nil {
            problems.add(Address(.etcd, machine.name), "the member does not answer", repair(.etcd, on: machine.name))
        }
        for (name, view) in views {
            let address = Address(.etcd, name)
            let isCutOff = view.leader == nil && views.contains { $0.1.leader != nil }
            if isCutOff {
                problems.add(
                    address, "the member knows no leader, although the others have one",
                    "check that TCP port \(NodePorts.etcdPeer) is open between the control plane machines: "
                        + "\(ssh(name, "iptables-save")); if it is, \(repair(.etcd, on: name))")
            } else if view.leader == nil {
                problems.add(address, "the member knows no leader", repair(.etcd, on: name))
            }
            for error in view.errors {
                let leader = views.first { $0.1.id == view.leader }?.0 ?? name
                let problem = Problem(address, "etcd says: \(error)", EtcdSpace.remedy(error, state, leader) ?? repair(.etcd, on: name))
                problems.append(EtcdSpace.isFull(error) ? problem.marked(.fullEtcd) : problem)
            }
            for learner in view.members where learner.isLearner {
                problems.add(address, "the member \(learner.name) is still a learner and cannot vote", update)
            }
            let listed = Set(view.members.map(\.name))
            for missing in names.subtracting(listed).sorted() where !view.members.isEmpty {
                problems.add(address, "its list of members lacks \(missing)", update)
            }
            for foreign in listed.subtracting(names).sorted() {
                let known = foreign.isEmpty ? "a member that never started" : "the member \(foreign)"
                problems.add(address, "its list has \(known), which is not a machine of this cluster", foreignRemedy(foreign))
            }
        }
        if Set(views.compactMap(\.1.leader)).count > 1 {
            problems.add(Address(.etcd, state.name), "its members follow different leaders", "an election may be under way; \(checkAgain)")
        }
        return problems
    }
}
