import Bootstrap
import ClusterModel

/// Simulates the effects of scripts on a machine, by their names.
enum MachineScript {
    /// Returns nil for a script that isn't simulated.
    static func answer(
        _ script: HostScript.Name, input: [UInt8], on name: String, _ contents: inout Simulator.Contents, _ moment: Moment
    ) throws -> HostResult? {
        guard var machine = contents.machines[name] else { throw Simulator.missing("machine \(name)") }
        let cluster = machine.cluster
        if !script.isProbe, machine.hasFoundQuorum != true, machine.isHealthy(.etcd, moment) {
            machine.hasFoundQuorum = contents.hasQuorum(cluster, moment)
        }
        var etcd = contents.networks[cluster.uid]?.etcd ?? SimulatedEtcd()
        defer {
            if !script.isProbe {
                contents.machines[name] = machine
                contents.touch(name)
                contents.networks[cluster.uid]?.etcd = etcd
            }
        }
        func etcdResponds() -> Bool { machine.respondsToEtcdctl(moment) && etcd.member(machine.etcdID) != nil }
        func etcdServes() -> Bool { etcdResponds() && contents.hasQuorum(cluster, moment) }
        func othersHaveEtcdData() -> Bool { contents.controlPlane(cluster).contains { $0.record.name != name && $0.hasEtcdData } }

        switch script {
        case .login, .checkTools, .checkAddress, .checkDiskSpace, .createEtcdUser, .repair, .removeCheckpoints, .reloadUnits,
            .restartKubelet, .installPackages:
            break
        case .fetchBinaries, .removeOldBinaries, .activateKeeper, .pullImage, .readKubeletStartTime, .relaySocket,
            .readImagePlatforms, .provider:
            return nil

        // Host keys
        case .stageHostKey: return .success(machine.stageHostKey() + "\n")
        case .activateHostKey(let key): return .exit(machine.activate(key) ? 0 : HostKeyRenewal.isMissing)
        case .verifyHostKey, .readHostKey: return .printing(machine.ownHostKey.map { $0 + "\n" })

        // Observations
        case .observe: return .success(machine.facts(etcd, hasQuorum: contents.hasQuorum(cluster, moment), moment))
        case .readUnitLog, .readJournal, .waitForKubelet: return .success("a line of the log\n")
        case .checkAPI:
            return .success(machine.isHealthy(.apiserver, moment) && contents.hasQuorum(cluster, moment) ? "ok\n200\n" : "\n000\n")
        case .readAPIMetrics:
            guard machine.isHealthy(.apiserver, moment) else { return .status(false) }
            return .success(contents.networks[cluster.uid]?.metrics ?? "")
        case .queryDNS(let server):
            guard contents.networks[cluster.uid]?.objects["Deployment/kube-system/coredns"] != nil else { return .status(false) }
            return .success(DNSProbe.answer(machine.has(.staleDNS) ? server : IPv4Address(rawValue: server.rawValue - 9)))
        case .pingBridge(let bridge): return .status(contents.reaches(bridge, of: cluster, moment))
        case .probe(let peers, let components, let testsService, let testsBridge, let testsFloatingAddress):
            return .success(
                machine.probe(
                    peers: peers, components: components, testsService: testsService, testsBridge: testsBridge,
                    testsFloatingAddress: testsFloatingAddress, contents, moment))
        case .openConnections(let targets):
            return .success(
                targets.filter { contents.networks[cluster.uid]?.closedPorts?.contains($0) == true }.map { "closed \($0)\n" }.joined())
        case .listenInPod:
            return .success(DNSProbe.answer(machine.has(.staleDNS) ? machine.record.address : Simulator.Network.testServiceAddress) + "\n")
        case .connectToPod(let address): return .status(!machine.has(.noServiceRules) || address != Simulator.Network.testServiceAddress)

        // Binaries and images
        case .readBinariesVersion: return .success(machine.text(NodePaths.binariesVersion))
        case .readDigests(let paths): return .success(machine.digests(of: paths))
        case .checkBinaries(let paths): return machine.checkBinaries(at: paths, incompatible: contents.incompatibleBinaries ?? [])
        case .retireBinaries(let services):
            machine.stop(services)
            machine.enabled = machine.enabled.filter { !services.contains($0) }
            machine.files[NodePaths.binariesVersion] = nil
        case .activateBinaries(let binaries):
            for binary in binaries {
                guard let file = machine.files.removeValue(forKey: binary.stagedPath) else { return .status(false) }
                machine.files[binary.path] = file
            }
        case .findImage(let image, let archive):
            guard image == NodeImages.pause ? machine.hasPauseImage : machine.images?.contains(image) == true else { return .status(false) }
            machine.files[archive] = nil
        case .importImage(let image, let archive):
            guard machine.files.removeValue(forKey: archive) != nil else { return .status(false) }
            if image == NodeImages.pause { machine.hasPauseImage = true } else { machine.images = (machine.images ?? []).union([image]) }
        // Simulated images have no pins, and the driver ignores a failure.
        case .releaseImages: return .status(false)

        // Content
        case .readCertificates(let certificates): return .success(machine.read(certificates))
        case .deliver, .deliverAndStartEtcd:
            let changed = machine.receive(input)
            if script == .deliverAndStartEtcd { machine.start([.etcd], &etcd, moment) }
            return .success(changed.map { $0 + "\n" }.joined())
        case .runSetupScript:
            let first = machine.text(SetupScript.path).text(beforeAnyOf: "\n")
            machine.setupRuns = (machine.setupRuns ?? []) + [first]
            return .status(first != "false")
        // Simulated machines have every file, except those in /missing.
        case .checkRuntimes(let files): return .success(files.contains { $0.hasPrefix("/missing/") } ? "a runtime lacks its program\n" : "")
        case .applyChanges(let restarted): if restarted.contains(.kubelet) { machine.maxPods = machine.configuredMaxPods }
        case .readSettings:
            machine.crashes = nil
            return .success(machine.settings ?? "")
        case .recordDelivery(let specDigest, let certificatesUntil, let secrets, let release, let settings):
            machine.specDigest = specDigest
            machine.certificatesUntil = certificatesUntil
            machine.secrets = secrets?.description
            machine.release = release
            machine.settingsSummary = settings
            machine.settings = input.isEmpty ? nil : String(decoding: input, as: UTF8.self)
            machine.damagedFiles = []
        case .storeRecoveryBundle(let digest):
            machine.recoveryBundle.value = Secret(input)
            machine.recoveryDigest = digest
        case .readRecoveryBundle:
            guard let bundle = machine.recoveryBundle.value else { return .exit(3) }
            return HostResult(exitStatus: 0, output: bundle.reveal(), errorOutput: [])
        case .readRecoveryDigest: return .success(machine.recoveryDigest.map { $0 + "\n" } ?? "")

        // Services
        case .startServices(let services):
            machine.start(services, &etcd, moment)
            if machine.crashes != nil { return .success(machine.watch(services)) }
        case .stopServices(let services): machine.stop(services)
        case .readKubeletState:
            return .success([NodeService.kubelet, .containerd].map { "\(machine.status(of: $0, moment) ?? .inactive)\n" }.joined())
        case .watchServices(let services): return .success(machine.watch(services))
        case .listUnhealthyServices(let services, let skipsStopped):
            return .success(machine.unhealthy(services, skipsStopped: skipsStopped, hasQuorum: contents.hasQuorum(cluster, moment), moment))

        // Etcd
        case .finishEtcdFormation: machine.files[EtcdFormation.path] = nil
        case .checkEtcdData: return .status(machine.hasEtcdData)
        case .wipeEtcd(let disables):
            machine.loseEtcdData()
            if !othersHaveEtcdData() { etcd.forget() }
            if disables { machine.enabled.remove(.etcd) }
            machine.files[EtcdFormation.path] = nil
            machine.services[.etcd] = machine.services[.etcd].map { _ in .inactive }
        case .checkEtcdResponds: return .status(etcdResponds())
        case .checkEtcdHealth: return .status(etcdServes() && etcd.member(machine.etcdID)?.isLearner == false)
        case .listEtcdMembers: return .printing(etcdServes() ? etcd.listing : nil)
        case .moveEtcdLeader: return .status(etcdServes() && machine.etcdID == etcd.voters.map(\.id).min())
        case .addEtcdLearner(let url):
            guard etcdServes() else { return .status(false) }
            return etcd.addLearner(at: url, running: contents.runningMembers(of: cluster, moment))
        case .promoteEtcdMember(let id):
            guard etcdServes() else { return .status(false) }
            return etcd.promote(id)
        case .removeEtcdMember(let id):
            guard etcdServes() else { return .status(false) }
            return etcd.remove(id, running: contents.runningMembers(of: cluster, moment))

        // Backups
        case .createBackup(let atRest): return .printing(machine.createBackup(atRest: atRest, of: etcd, &contents, moment))
        case .listBackups: return .success(machine.backupList)
        case .readBackup(let backup): return .printing(machine.files[EtcdBackup.path(backup)]?.text)
        case .readBackupDigest(let backup): return .printing(machine.files[EtcdBackup.path(backup)].map { "\($0.sha256)  file\n" })
        case .readHighestRevision: return .success("\(machine.revision(of: etcd))\n")
        case .unpackBackup(let backup, let floor, let raisesRevisions):
            return .status(machine.unpack(backup, above: floor, raisesRevisions: raisesRevisions))
        case .setEtcdDataAside(let restore), .activateRestore(let restore):
            guard !machine.isRestored(by: restore) else { break }
            machine.setEtcdDataAside(for: restore, of: etcd)
            if !othersHaveEtcdData() { etcd.forget() }
            if case .activateRestore = script { return .status(machine.activateRestore(restore, &etcd, &contents)) }
        case .checkRestore(let restore): return .status(machine.isRestored(by: restore))
        case .finishRestore: return .status(etcdServes())

        // Volumes
        case .checkVolumeData(let paths):
            return .success(
                paths.indices.compactMap { contents.networks[cluster.uid]?.finding(at: paths[$0], number: $0, on: name) }.joined())
        case .createVolumeFolder, .installRsync, .sendVolume: break
        case .measureVolume, .inspectVolumeDestination, .prepareVolumeDestination, .markVolume, .receiveVolume:
            return contents.networks[cluster.uid]?.answer(volumeScript: script, on: name)

        // The operating system
        case .listUpgrades: return .success((machine.upgrades ?? []).map { "package \($0)\nversion \($0) 2\n" }.joined())
        case .startUpgrade: return .success(machine.startUpgrade())
        case .checkUpgrade(let versions): return .success(machine.upgradeResult(wanting: versions))
        case .readBootID: return .success(machine.bootID + "\n")
        case .reboot(let bootID): return .success(machine.reboot(from: bootID, moment) + "\n")
        }
        return .success("")
    }
}

extension HostScript.Name {
    /// Whether the script counts as a change, which makes it a failpoint.
    var isChange: Bool {
        switch self {
        case .login, .checkTools, .checkAddress, .verifyHostKey, .readHostKey, .observe, .readUnitLog, .readJournal, .checkAPI,
            .readAPIMetrics,
            .queryDNS, .pingBridge, .probe, .listenInPod, .connectToPod, .openConnections, .readBinariesVersion, .readDigests,
            .checkDiskSpace,
            .checkBinaries, .findImage, .releaseImages, .readCertificates, .readSettings, .readRecoveryBundle, .readRecoveryDigest,
            .watchServices, .listUnhealthyServices, .waitForKubelet, .createEtcdUser, .checkEtcdData, .checkEtcdHealth, .checkEtcdResponds,
            .listEtcdMembers, .listBackups, .readBackup, .readBackupDigest, .readHighestRevision, .checkRestore, .listUpgrades,
            .checkUpgrade, .readBootID, .readKubeletState, .readImagePlatforms, .checkVolumeData, .measureVolume, .inspectVolumeDestination,
            .sendVolume:
            false
        case .installPackages, .stageHostKey, .activateHostKey, .fetchBinaries, .retireBinaries, .activateBinaries, .removeOldBinaries,
            .activateKeeper, .importImage, .pullImage, .deliver, .repair, .runSetupScript, .checkRuntimes, .reloadUnits, .applyChanges,
            .removeCheckpoints, .recordDelivery, .storeRecoveryBundle, .startServices, .stopServices, .restartKubelet,
            .readKubeletStartTime, .deliverAndStartEtcd, .finishEtcdFormation, .wipeEtcd, .moveEtcdLeader, .addEtcdLearner,
            .promoteEtcdMember, .removeEtcdMember, .createBackup, .unpackBackup, .setEtcdDataAside, .activateRestore, .finishRestore,
            .startUpgrade, .reboot, .createVolumeFolder, .installRsync, .prepareVolumeDestination, .markVolume, .receiveVolume,
            .relaySocket,
            .provider:
            true
        }
    }

    /// A short label for the log, or nil if the log shows the script's text.
    var label: String? {
        switch self {
        case .stageHostKey: "make a host key ready"
        case .activateHostKey: "activate the host key"
        case .checkBinaries: "check the binaries"
        case .deliver: "deliver"
        case .deliverAndStartEtcd: "deliver and" + NodeService.etcd.unit
        case .runSetupScript: "run the setup script"
        case .storeRecoveryBundle, .observe: "keep the recovery kit"
        case .createBackup: "copy etcd's data"
        case .unpackBackup: "unpack a copy of etcd's data"
        case .activateRestore: "put a copy of etcd's data in place"
        case .listUpgrades: "list upgrades"
        case .startUpgrade: "upgrade packages"
        case .checkUpgrade: "check the upgrade"
        case .readBootID: "read the boot id"
        case .reboot: "reboot"
        case .checkVolumeData: "check the data of volumes"
        case .measureVolume, .inspectVolumeDestination: "inspect a volume's folder"
        case .installRsync: "install rsync"
        case .prepareVolumeDestination: "prepare a volume's folder"
        case .markVolume: "mark a volume's folder"
        case .sendVolume: "send a volume"
        case .receiveVolume: "receive a volume"
        default: isProbe ? "probe" : nil
        }
    }

    /// Whether the script is one of a health check's, which leave no trace in the simulator.
    fileprivate var isProbe: Bool {
        switch self {
        case .probe, .listenInPod, .connectToPod, .openConnections: true
        default: false
        }
    }
}

extension HostResult {
    static func success(_ text: String) -> HostResult { HostResult(exitStatus: 0, output: Array(text.utf8), errorOutput: []) }
    fileprivate static func exit(_ status: Int32) -> HostResult { HostResult(exitStatus: status, output: [], errorOutput: []) }
    static func status(_ isTrue: Bool) -> HostResult { exit(isTrue ? 0 : 1) }
    /// Returns a failure if there is no text.
    fileprivate static func printing(_ text: String?) -> HostResult { text.map(success) ?? status(false) }
}
