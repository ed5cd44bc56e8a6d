import ClusterModel

/// The effects of a loss on etcd, the API and the network.
extension LossAnalysis {
    struct ControlPlane {
        /// The number of etcd's voting members, including dead ones.
        let voters: Int
        /// The machines whose etcd members vote and run.
        let members: Set<String>
        let apiServers: Set<String>
        /// The machine that has the API's address and doesn't hand it over when it fails.
        let addressHolder: String?
        /// The host that exported kubeconfigs name, if the API has no address of its own.
        let namedHost: String?

        init(_ state: ClusterState, seen: Observation, keeper: KeeperObservation) {
            let machines = keeper.machines.filter { $0.role == .controlPlane }
            let working = machines.filter { machine in
                // If the login failed, the node is the only sign that the machine works.
                guard seen.hosts[machine.name]?.facts != nil else { return machine.condition == .healthy }
                return !machine.isOutOfQuorum
            }
            let running: [String] = working.map(\.name)
            let knownVoters = ControlPlaneMembers.known(seen)?.filter { !$0.isLearner }
            let voterNames: [String] = knownVoters?.map(\.name) ?? machines.map(\.name)
            voters = voterNames.count
            members = Set(running).intersection(voterNames)
            apiServers = Set(running.filter { (seen.cluster.controlPlane[$0]?.status ?? .ready) == .ready })

            let cloud = state.desired.spec.cloud
            let lacksOwnAddress = cloud.provider.traits.usesExistingHosts && cloud.settings.dnsName == nil
            addressHolder = seen.cloud.addressHolder
            namedHost = lacksOwnAddress ? state.apiMachines.first?.definition.name : nil
        }

        func servesAPI(without lost: [String]) -> Bool { !apiServers.isSubset(of: lost) }
    }

    func controlPlaneFindings(_ loss: Loss) -> (etcd: LossForecast.Etcd, findings: [Finding]) {
        let remaining = controlPlane.members.subtracting(loss.machines).count
        let quorum = EtcdQuorum(voters: controlPlane.voters)
        let etcd = LossForecast.Etcd(voters: controlPlane.voters, remaining: remaining, hasQuorum: quorum.isMet(by: remaining))

        let aboutAPI = etcd.hasQuorum ? apiFinding(loss) : quorumFinding(etcd)
        let findings = [aboutAPI, egressFinding(loss), bastionFinding(loss)]
        return (etcd, findings.compactMap(\.self))
    }

    private var repairAdvice: Advice { "repair the control plane first; see: \(slipway: "validate cluster \(state.name)")" }

    private var editCommand: Advice { "\(slipway: "edit cluster \(state.name)", changing: "controlPlane")" }

    private func quorumFinding(_ etcd: LossForecast.Etcd) -> Finding {
        let lostMembers = controlPlane.members.count - etcd.remaining
        let wouldHoldIfHealthy = EtcdQuorum(voters: etcd.voters).isMet(by: etcd.voters - lostMembers)
        return Finding(
            kind: .etcd, isOutage: true, subject: "etcd",
            effect: "loses its quorum, with \(etcd.remaining) of \(etcd.voters) members left, so the API stops and no pod moves",
            remedy: wouldHoldIfHealthy ? repairAdvice : "run three control plane machines, each in its own zone: \(editCommand)")
    }

    private func apiFinding(_ loss: Loss) -> Finding? {
        func finding(_ effect: String, remedy: Advice, isOutage: Bool = true) -> Finding {
            Finding(kind: .api, isOutage: isOutage, subject: "the API", effect: effect, remedy: remedy)
        }

        guard controlPlane.servesAPI(without: loss.machines) else {
            return finding("loses its last ready server, so no pod moves", remedy: repairAdvice)
        }
        if let holder = controlPlane.addressHolder, loss.machines.contains(holder) {
            if presence == .running {
                return finding(
                    "doesn't respond at its floating IP until the keeper moves it from \(holder)",
                    remedy: "nothing to do, unless the keeper runs on a lost machine and has no standby", isOutage: false)
            }
            return finding(
                "loses its address, because the floating IP stays on \(holder); nodes don't use that address",
                remedy: "run a keeper, which moves it; or after such a loss, run: \(slipway: "update cluster \(state.name) --yes")")
        }
        if let host = controlPlane.namedHost, loss.machines.contains(host) {
            return finding(
                "loses its address, because exported kubeconfigs name \(host); nodes don't use that address",
                remedy: "give the API a floatingAddress, or a DNS name in apiAddress: \(editCommand)")
        }
        return nil
    }

    private func egressFinding(_ loss: Loss) -> Finding? {
        let spec = state.desired.spec
        guard loss.kind == .zone, spec.cloud.aws?.natGateways == .one else { return nil }
        guard let network = try? DesiredAWSNetwork(spec), network.natZones == [loss.name] else { return nil }
        return Finding(
            kind: .egress, isOutage: false, subject: "the network",
            effect: "loses its only NAT gateway, so the other zones can't pull images or reach the cloud's API",
            remedy: "the setting can't be changed; a new cluster can have natGateways: perZone")
    }

    private func bastionFinding(_ loss: Loss) -> Finding? {
        guard state.desired.spec.hasBastion else { return nil }
        guard loss.machines.contains(where: { state.machines[$0]?.definition.role == .bastion }) else { return nil }
        return Finding(
            kind: .bastion, isOutage: false, subject: "the bastion",
            effect: "is lost, so Slipway can't log in to machines from outside the network",
            remedy: "after such a loss, follow the advice of: \(slipway: "validate cluster \(state.name)")")
    }
}
