/// A POSIX shell script for a machine. Real machines run its text, and simulated ones act on its name alone.
public struct HostScript: Sendable, Equatable {
    public let name: Name
    public let text: String

    public init(_ name: Name, _ text: String) {
        self.name = name
        self.text = text
    }

    /// A script that does nothing, to test a login.
    public static let login = HostScript(.login, "true")

    /// Returns the script with commands in front that don't change its meaning, such as a wait or the setting of variables.
    public func prefixed(with commands: String) -> HostScript { HostScript(name, commands + text) }

    /// The purpose of a script, with the values that its effect depends on.
    public enum Name: Sendable, Equatable {
        case login, checkTools, checkAddress, installPackages
        case stageHostKey, activateHostKey(String), verifyHostKey, readHostKey

        case observe, readUnitLog, readJournal, checkAPI, readAPIMetrics
        case queryDNS(server: IPv4Address), pingBridge(IPv4Address)
        case probe(peers: [String], components: [NodeService], testsService: Bool, testsBridge: Bool, testsFloatingAddress: Bool)
        case listenInPod, connectToPod(IPv4Address), openConnections([String])

        case readBinariesVersion, readDigests(paths: [String]), checkDiskSpace, fetchBinaries, checkBinaries(paths: [String])
        case retireBinaries(stopping: [NodeService]), activateBinaries([NodeBinary]), removeOldBinaries, activateKeeper
        case findImage(String, archivePath: String), importImage(String, archivePath: String), pullImage, releaseImages, readImagePlatforms

        case readCertificates([Certificate]), deliver, repair, runSetupScript, checkRuntimes(files: [String])
        case reloadUnits, applyChanges(restarting: [NodeService]), readSettings, removeCheckpoints
        case recordDelivery(specDigest: String, certificatesUntil: Int?, secrets: SecretsMark?, release: String, settings: String?)
        case storeRecoveryBundle(digest: String), readRecoveryBundle, readRecoveryDigest

        case startServices([NodeService]), stopServices([NodeService]), watchServices([NodeService])
        case listUnhealthyServices([NodeService], skipsStopped: Bool)
        case restartKubelet, waitForKubelet, readKubeletStartTime, readKubeletState

        case createEtcdUser, deliverAndStartEtcd, finishEtcdFormation, checkEtcdData, wipeEtcd(disables: Bool)
        case checkEtcdHealth, checkEtcdResponds, listEtcdMembers, moveEtcdLeader
        case addEtcdLearner(peerURL: String), promoteEtcdMember(UInt64), removeEtcdMember(UInt64)

        case createBackup(atRest: Bool), listBackups, readBackup(String), readBackupDigest(String), readHighestRevision
        case unpackBackup(String, floor: Int, raisesRevisions: Bool)
        case setEtcdDataAside(restore: String), activateRestore(String), checkRestore(String), finishRestore

        case listUpgrades, startUpgrade, checkUpgrade(versions: [String: String]), readBootID, reboot(from: String)

        case checkVolumeData(paths: [String]), createVolumeFolder(String)
        case measureVolume(path: String), inspectVolumeDestination(path: String), installRsync
        case prepareVolumeDestination(path: String), markVolume(path: String, isOutdated: Bool)
        case sendVolume, receiveVolume(path: String, from: String)

        case relaySocket
        /// A provider's own script. The simulator replaces the whole provider, so it never receives one.
        case provider
    }

    /// A certificate that a script reads.
    public struct Certificate: Sendable, Equatable {
        public var name: String
        /// The path of the certificate that its services use.
        public var inUse: String
        public var paths: [String]

        public init(name: String, inUse: String, paths: [String]) {
            self.name = name
            self.inUse = inUse
            self.paths = paths
        }
    }
}
