import Bootstrap
public import ClusterModel

extension Simulator.Contents {
    /// Creates contents that match an observed cluster. A stopped or unreachable machine is assumed to be in its desired state and to
    /// respond once it is started.
    public init(resembling observation: Observation, state: ClusterState) {
        self.init()
        let cluster = state.identity
        if let seen = observation.cloud.network {
            var network = Simulator.Network(cluster: cluster, record: seen.record, isUp: seen.isUp, tags: seen.tags)
            network.routes = observation.cloud.routes
            network.endpointMachines = observation.cloud.endpointMachines
            network.addressHolder = observation.cloud.addressHolder
            network.parts = seen.parts
            network.nodes = observation.cluster.nodes
            network.hasUnseenObjects = true
            networks[cluster.uid] = network
        }
        for record in observation.cloud.machines {
            var machine = Simulator.Machine(cluster: cluster, record: record)
            if let facts = observation.hosts[record.name]?.facts {
                if let binaries = facts.binaries {
                    machine.files[NodePaths.binariesVersion] = SimulatedFile(
                        (["\(binaries)"] + (facts.companions ?? [])).map { $0 + "\n" }.joined())
                }
                machine.services = facts.services
                machine.enabled = Set(facts.services.filter { $0.value == .active }.keys)
                machine.hasEtcdData = facts.hasEtcdData
                machine.damagedFiles = Set(facts.damagedFiles)
                machine.specDigest = facts.specDigest
                machine.certificatesUntil = facts.certificatesUntil
                machine.secrets = facts.secrets?.description
                machine.release = facts.release
                machine.settingsSummary = facts.settings.map(NodeSettings.encoded(summary:))
                machine.recoveryDigest = facts.recoveryDigest
                machine.hasPauseImage = facts.services[.kubelet] == .active
            } else if case .initialised = state.etcd {
                let services = record.role == .controlPlane ? NodeService.allCases : NodeService.node
                machine.services = Dictionary(
                    uniqueKeysWithValues: services.map { ($0, record.status == .running ? .active : .inactive) })
                machine.enabled = Set(services)
                machine.hasPauseImage = true
                machine.hasEtcdData = record.role == .controlPlane
                if let version = state.desired.spec.kubernetesVersion {
                    let versionFileText: String? = try? NodeBinaries(for: record.role, version, of: state.desired.spec).versionFileText
                    machine.files[NodePaths.binariesVersion] = versionFileText.map { SimulatedFile($0) }
                }
            }
            machines[record.name] = machine
            made.append(record.name)
        }
        made.sort()
        // Every control plane node with etcd data is a voting member.
        for name in made where machines[name]?.hasEtcdData == true {
            guard let address = machines[name]?.record.address else { continue }
            machines[name]?.etcdID = networks[cluster.uid]?.etcd.adopt(name, url: EtcdFormation.peerURL("\(address)"))
        }
    }
}
