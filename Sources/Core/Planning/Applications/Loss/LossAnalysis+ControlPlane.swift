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
            // If the login failed, the node is the only sign that the machine works.
            let running: [String] = machines.filter { seen.hosts[$0.name]?.facts == nil ? $0.condition == .healthy : !$0.lacksEtcd }
                .map(\.name)
            let listed: [String] = ControlPlaneMembers.known(seen)?.filter { !$0.isLearner }.map(\.name) ?? machines.map(\.name)
            let cloud = state.desired.spec.cloud
            voters = listed.count
            members = Set(running).intersection(listed)
            apiServers = Set(running.filter { (seen.cluster.controlPlane[$0]?.status ?? .ready) == .ready })
            addressHolder = seen.cloud.addressHolder
            namedHost =
                cloud.provider.traits.usesExistingHosts && cloud.settings.dnsName == nil ? state.apiMachines.first?.design.name : nil
        }

        func servesAPI(without lost: [String]) -> Bool { !apiServers.isSubset(of: lost) }
    }

    func controlPlaneFindings(_ loss: Loss) -> (etcd: LossForecast.Etcd, findings: [Finding]) {
        let remaining = controlPlane.members.subtracting(loss.machines).count
        let quorum = EtcdQuorum(voters: controlPlane.voters)
        let etcd = LossForecast.Etcd(voters: controlPlane.voters, remaining: remaining, hasQuorum: quorum.isMet(by: remaining))
        let repair: Advice = "repair the control plane first; see: \(slipway: "validate cluster \(state.name)")"
        let edit: Advice = "\(slipway: "edit cluster \(state.name)", changing: "controlPlane")"
        var findings: [Finding] = []
        func add(_ kind: Finding.Kind, _ subject: String, _ effect: String, remedy: Advice, isOutage: Bool = true) {
            findings.append(Finding(kind: kind, isOutage: isOutage, subject: subject, effect: effect, remedy: remedy))
        }
        if !etcd.hasQuorum {
            let wouldHold = quorum.isMet(by: etcd.voters - (controlPlane.members.count - remaining))
            add(
                .etcd, "etcd", "loses its quorum, with \(remaining) of \(etcd.voters) members left, so the API stops and no pod moves",
                remedy: wouldHold ? repair : "run three control plane machines, each in its own zone: \(edit)")
        } else if !controlPlane.servesAPI(without: loss.machines) {
            add(.api, "the API", "loses its last ready server, so no pod moves", remedy: repair)
        } else if let holder = controlPlane.addressHolder, loss.machines.contains(holder) {
            if presence == .running {
                add(
                    .api, "the API", "doesn't respond at its floating IP until the keeper moves it from \(holder)",
                    remedy: "nothing to do, unless the keeper runs on a lost machine and has no standby", isOutage: false)
            } else {
                add(
                    .api, "the API", "loses its address, because the floating IP stays on \(holder); nodes don't use that address",
                    remedy: "run a keeper, which moves it; or after such a loss, run: \(slipway: "update cluster \(state.name) --yes")")
            }
        } else if let host = controlPlane.namedHost, loss.machines.contains(host) {
            add(
                .api, "the API", "loses its address, because exported kubeconfigs name \(host); nodes don't use that address",
                remedy: "give the API a floatingAddress, or a DNS name in apiAddress: \(edit)")
        }
        let spec = state.desired.spec
        if loss.kind == .zone, spec.cloud.aws?.natGateways == .one, (try? DesiredAWSNetwork(spec))?.natZones == [loss.name] {
            add(
                .egress, "the network", "loses its only NAT gateway, so the other zones can't pull images or reach the cloud's API",
                remedy: "the setting can't be changed; a new cluster can have natGateways: perZone", isOutage: false)
        }
        if spec.hasBastion, loss.machines.contains(where: { state.machines[$0]?.design.role == .bastion }) {
            add(
                .bastion, "the bastion", "is lost, so Slipway can't log in to machines from outside the network",
                remedy: "after such a loss, follow the advice of: \(slipway: "validate cluster \(state.name)")", isOutage: false)
        }
        return (etcd, findings)
    }
}
