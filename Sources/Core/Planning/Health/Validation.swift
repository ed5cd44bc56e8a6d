import Bootstrap
public import ClusterModel

public import struct Foundation.Date

/// The conditions of a healthy cluster. Each is a pure function of the observation.
public enum Validation {
    /// The namespace of system pods such as DNS and network policy, regardless of who installed them.
    public static let systemNamespace = "kube-system"

    static let unseenMachine = "not known: the machine does not run or does not answer"

    /// - Parameter changedFields: the spec's fields that have changed since it was last applied.
    public static func report(
        desired: Cluster, state: ClusterState, observation: Observation, content: DesiredContent, changedFields: [String] = [], now: Date
    ) -> ValidationReport {
        let input = PlanningInput(desired: desired, state: state, observation: observation, hasSecrets: true, content: content, now: now)
        let isLost = (try? ControlPlaneRules.check(input, mark: ControlPlaneRules.mark(input))) == nil
        let view = View(
            desired: desired, state: input.state, observation: observation, content: content, changedFields: changedFields, now: now,
            entries: input.state.machines.values.sorted(byText: \.name), statuses: input.seen.machines.mapValues(\.status),
            acceptsNoLogin: state.etcd.isInitialised && state.machines.bastions.isEmpty && observation.hosts.count > 1
                && observation.hosts.values.allSatisfy { $0.facts == nil })
        var conditions = [
            view.network(), view.machines(), view.logins(), view.services(), view.etcd(), view.files(), view.certificates(), view.api(),
            view.nodes(), view.systemPods(), view.routes(),
        ]
        if !content.addons.isEmpty || observation.cluster.addons?.isEmpty == false || !view.helmReleases.isEmpty {
            conditions.append(view.addons())
        }
        if state.isOnlyPlanned, observation.cloud.network == nil { conditions = conditions.map(view.notBuilt) }
        if view.isStopped { conditions = conditions.map(view.stopped) }
        let report = ValidationReport(cluster: state.name, isHealthy: conditions.allSatisfy(\.passed), conditions: conditions)
        // An update can't help once etcd has permanently lost its quorum, so no other remedy works.
        let remedy = isLost ? ControlPlaneRules.restoreHint(state) : view.leaderless?.hint
        return remedy.map { remedy in report.replacingRemedies { _, _ in remedy } } ?? report
    }

    /// The inputs that all conditions share.
    struct View {
        typealias Condition = ValidationReport.Condition
        typealias Problem = ValidationReport.Problem

        let desired: Cluster
        let state: ClusterState
        let observation: Observation
        let content: DesiredContent
        let changedFields: [String]
        let now: Date
        /// The machines of `state`, sorted by name.
        let entries: [MachineEntry]
        /// The status of each machine that the cloud has, by name.
        let statuses: [String: MachineRecord.Status]
        /// Whether several machines run and all refuse logins, which points to the path to them and not to each machine.
        let acceptsNoLogin: Bool

        var controlPlane: [MachineEntry] { state.machines.controlPlane }
        var nodeEntries: [MachineEntry] { entries.filter(\.isNode) }

        /// Whether every created machine is stopped, as after `slipway stop` or a host reboot.
        var isStopped: Bool {
            let created = entries.filter { $0.providerID != nil }
            return !created.isEmpty && created.allSatisfy { statuses[$0.name] == .stopped }
        }

        /// Gives every failed condition the same problem. Nothing is broken in a cluster that was only previewed.
        func notBuilt(_ condition: Condition) -> Condition {
            guard !condition.passed else { return condition }
            var condition = condition
            let remedy: Advice = "create it: \(slipway: "update cluster \(state.name) --yes")"
            let cause = "it has not been built yet: without --yes, a command only shows its plan"
            condition.problems = [Problem(Address(.cluster, state.name), cause, remedy)]
            return condition
        }

        /// Collapses a failed condition into one problem and remedy, because only the cloud can be queried about a stopped cluster. A host
        /// reboot takes the network down, but `slipway stop` doesn't.
        func stopped(_ condition: Condition) -> Condition {
            guard !condition.passed else { return condition }
            var condition = condition
            let remedy: Advice = observation.cloud.network?.isUp == true ? "run: \(slipway: "start cluster \(state.name) --yes")" : update
            condition.problems =
                condition.name == .network
                ? condition.problems.map { Problem(Address(.network, state.name), $0.cause, remedy) }
                : [
                    Problem(
                        Address(.cluster, state.name), "the cluster is stopped: none of its \(entries.count) machines is running",
                        remedy
                    ).marked(.stoppedCluster)
                ]
            return condition
        }

        // MARK: Conditions

        func network() -> Condition {
            let address = Address(.network, state.name)
            let problems: [Problem]
            switch observation.cloud.network {
            case nil: problems = [Problem(address, "the cloud has no network of this cluster", update)]
            case let network? where !network.isUp:
                problems = [Problem(address, "the network is down, for example after a reboot of the host", update)]
            case let network?: problems = differences(network).map { Problem(address, $0, update) }
            }
            return Condition(.network, "the machines' network is up", problems)
        }

        /// Returns how the network differs from the spec. Ignores spec errors, because a stored spec was already checked.
        func differences(_ network: CloudObservation.Network) -> [String] {
            guard let desired = try? state.networkSpec(desired.spec).networkParts() else { return [] }
            return NetworkDifference.reasons(on: self.desired.spec.cloud.provider, desired: desired, observed: network.parts ?? [:]).map {
                difference in
                // That part also stands for the units and files that Slipway puts on hosts.
                if difference.field == HostsCloudSpec.peersPart, let old = difference.old, old != "missing" {
                    return "the hosts' network setup is \(old)"
                }
                guard desired[difference.field] != nil else { return "its \(difference.field) is \(difference.old ?? "")" }
                return difference.old == "missing"
                    ? "the network lacks the \(difference.field)"
                    : "its \(difference.field) is \(difference.old ?? ""), not \(difference.new ?? "")"
            }
        }

        func machines() -> Condition {
            var problems: [Problem] = []
            let control = controlPlane.count
            if control != desired.spec.controlPlane.count {
                problems.add(
                    Address(.cluster, state.name),
                    "the control plane has \(TerminalText.counted(control, "machine")) and should have \(desired.spec.controlPlane.count)",
                    update)
            }
            for pool in desired.spec.pools {
                let members = entries.filter { $0.pool == pool.name }
                let size = state.size(of: pool)
                if members.count != size {
                    // Surplus machines stay until machines of the right instance type are in service.
                    let isRolled = members.count > size && members.contains { !pool.instanceTypes.contains($0.instanceType) }
                    problems.add(
                        Address(.cluster, state.name),
                        "pool \(pool.name) has \(TerminalText.counted(members.count, "machine")) and should have \(size)",
                        isRolled ? "run: \(slipway: "rolling-update cluster \(state.name) --yes")" : update)
                }
            }
            let bastions = (entries.count { $0.role == .bastion }, desired.spec.hasBastion ? 1 : 0)
            if bastions.0 != bastions.1 {
                problems.add(Address(.cluster, state.name), "the cluster has \(bastions.0) bastions and should have \(bastions.1)", update)
            }
            for entry in entries {
                let address = Address(.machine, entry.name)
                switch statuses[entry.name] {
                case .running?: break
                case let status?: problems.add(address, "the machine is \(status.rawValue)", revive(entry))
                case nil where observation.cloud.hostConditions?[entry.name]?.hasData == true:
                    problems.add(address, "its host has lost its claim file, /etc/slipway/host.json", update)
                case nil: problems.add(address, entry.absence, update)
                }
            }
            for machine in observation.cloud.machines where state.machines[machine.name] == nil && machine.status != .terminated {
                problems.add(
                    Address(.machine, machine.name), "the cloud has it under this cluster's tags, but it is not in the state",
                    "see what an update would do with it: \(slipway: "update cluster \(state.name)")")
            }
            return Condition(.machines, "\(entries.count) of \(entries.count) machines run", removedHosts() + problems)
        }

        /// Returns the removed hosts that are up, and may serve the cluster's old data or run its old pods.
        private func removedHosts() -> [Problem] {
            state.removedHosts.compactMap { record in
                let address = Address(.host, record.address)
                let machine = record.machine.name
                switch observation.cloud.hostConditions?[machine] {
                case .running?:
                    return Problem(
                        address, "it was removed, but still runs the cluster's services as \(machine)",
                        "clean it: \(slipway: "clean host \(state.name) \(record.address) --yes")")
                case .locked?:
                    return Problem(
                        address, "it was removed and is up again, but refuses the login, so it may still run as \(machine)",
                        "fix the login; or \(state.adviceToCleanByHand(record.address))")
                case .silent?, .idle?, .wiped?, nil: return nil
                }
            }
        }

        func logins() -> Condition {
            var problems = entries.compactMap { entry -> Problem? in
                let address = Address(.host, entry.name)
                return switch observation.hosts[entry.name] {
                case .reached: nil
                case .unreachable(let reason): Problem(address, reason.text, revive(entry))
                case nil: unseen(address, of: entry)
                }
            }
            if acceptsNoLogin { problems.insert(Problem(Address(.cluster, state.name), "no machine accepts a login", checkPath), at: 0) }
            return Condition(.logins, "every machine answers with its own host key", problems)
        }

        /// Returns the problem for a machine that couldn't be inspected, which is never reported as healthy.
        func unseen(_ address: Address, of entry: MachineEntry) -> Problem {
            Problem(address, Validation.unseenMachine, revive(entry))
        }

        func services() -> Condition {
            var problems: [Problem] = []
            for entry in nodeEntries {
                guard let facts = observation.hosts[entry.name]?.facts else {
                    problems.append(unseen(Address(.service, entry.name), of: entry))
                    continue
                }
                let own: [NodeService] = entry.role == .controlPlane ? NodeService.controlPlane.filter { $0 != .etcd } : []
                let wanted = own + desired.spec.network.nodeServices
                for service in wanted where facts.services[service] != .active {
                    let address = Address(.service, "\(entry.name)/\(service.rawValue)")
                    if service == .apiAddress, observation.cloud.endpointMachines != nil {
                        problems.add(address, "the API endpoint does not route to it", update)
                        continue
                    }
                    problems.add(
                        address, "the service is \(facts.services[service]?.rawValue ?? "not installed")", repair(service, on: entry.name))
                }
            }
            return Condition(.services, "all required units are running", problems)
        }

        func files() -> Condition {
            var problems: [Problem] = []
            let nodes = nodeEntries
            for (entry, wanted) in zip(nodes, content.specDigests(nodes.map(\.definition))) {
                let address = Address(.host, entry.name)
                guard let facts = observation.hosts[entry.name]?.facts else {
                    problems.append(unseen(address, of: entry))
                    continue
                }
                problems += damage(facts, at: address)
                if case .success(let digest) = wanted, facts.specDigest != digest {
                    problems.append(
                        facts.specDigest == nil
                            ? Problem(address, "its content was not delivered yet", update)
                            : Problem(address, "its content is not what the spec asks for: \(difference(facts, of: entry))", update)
                                .marked(.outdatedContent))
                }
                guard let version = entry.version ?? desired.spec.kubernetesVersion else { continue }
                if facts.binaries != version {
                    problems.add(
                        address,
                        "the machine has \(facts.binaries.map { "Kubernetes \($0)" } ?? "no Kubernetes binaries") and should have \(version)",
                        update)
                } else if let companions = try? NodeBinaries(for: entry.role, version, of: desired.spec).companions,
                    facts.companions ?? [] != companions
                {
                    problems.add(
                        address,
                        "the machine has \(facts.companions?.joined(separator: ", ") ?? "no binaries") "
                            + "and should have \(companions.joined(separator: ", "))", update)
                }
            }
            let behind = nodeEntries.filter { $0.version != nil }
            let mixture =
                behind.isEmpty
                ? ""
                : "; \(behind.count) of \(nodeEntries.count) machines wait for Kubernetes \(desired.spec.kubernetesVersion.map { "\($0)" } ?? "")"
            return Condition(.content, "files, units and binaries are as delivered\(mixture)", problems)
        }

        /// Returns why a machine's content has another digest. It names settings without their values, which may be secret.
        private func difference(_ facts: HostFacts, of entry: MachineEntry) -> String {
            let old = facts.settings ?? [:]
            let new = NodeSettings(of: entry.definition, in: desired.spec).summary
            let settings = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }.sorted()
            if !settings.isEmpty { return "it differs in \(TerminalText.listed(settings, atMost: 3))" }
            if !changedFields.isEmpty { return "the spec has changed in \(TerminalText.listed(changedFields, atMost: 3))" }
            if let release = facts.release, release != SlipwayVersion.text { return "it was installed by Slipway \(release)" }
            return "it missed an earlier change of the spec or the keys"
        }

        func certificates() -> Condition {
            let problems = entries.compactMap { entry -> Problem? in
                guard let reason = CertificateRenewal.reason(for: observation.hosts[entry.name]?.facts, now: now) else {
                    return nil
                }
                return Problem(Address(.host, entry.name), "\(reason)", update)
            }
            return Condition(.certificates, "all have more than 90 days left", problems)
        }

        func routes() -> Condition {
            // Clouds don't report the route to a lost machine, and the machine is already listed as a problem.
            let problems = nodeEntries.compactMap { entry -> Problem? in
                guard let network = observation.cloud.network, network.isUp, statuses[entry.name] != nil,
                    observation.cloud.routes["\(entry.podCIDR)"] != entry.name
                else { return nil }
                return Problem(Address(.route, entry.name), "no route sends \(entry.podCIDR) to it", update)
            }
            return Condition(.routes, "every pod range is routed to its machine", problems)
        }
    }
}
