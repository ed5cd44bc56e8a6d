import ClusterModel
import Foundation
import HostFiles
import SpecFormat
import TestSupport
import Testing

@testable import StateStore

/// Tests the storage format: original files of every version, upgrades from earlier versions, and the schemas.
@Suite struct FormatFixtureTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures")
    private static let isRefreshing = ProcessInfo.processInfo.environment["SLIPWAY_REFRESH_GOLDEN"] == "1"

    /// Reads a fixture, creating it first if it is missing and golden files are being refreshed. Existing fixtures are never rewritten,
    /// because they must stay readable forever.
    private static func fixture(_ name: String, _ bytes: () throws -> [UInt8]) throws -> [UInt8] {
        let file = folder.appendingPathComponent(name)
        if isRefreshing, !FileManager.default.fileExists(atPath: file.path) {
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(try bytes()).write(to: file)
        }
        return [UInt8](try Data(contentsOf: file))
    }

    /// Returns a state with the original optional fields of version 1 set.
    private static func fullState() throws -> ClusterState {
        var state = try Sample.state()
        state.desired.spec.access = try AccessSpec(
            api: [Sample.cidr("10.0.0.0/8")], ssh: [Sample.cidr("192.168.1.7/32")], sshPublicKeys: ["ssh-ed25519 AAAA me"])
        state.desired.spec.controlPlane.update = ControlPlaneUpdateSpec(strategy: .inPlace)
        state.desired.spec.cloud.local = LocalCloudSpec(cidr: try Sample.cidr("100.96.8.0/24"))
        state.desired.spec.pools[0].labels = ["tier": "web"]
        state.desired.spec.pools[0].taints = [
            Taint(key: "dedicated", value: "gpu", effect: .noSchedule), Taint(key: "old", effect: .noExecute),
        ]
        state.desired.spec.pools[0].update = UpdateSpec(
            maxSurge: .percent(10), maxUnavailable: .count(2), drainTimeout: Seconds(90), strategy: .inPlace)
        for change in try Sample.changes().prefix(4) { state.apply(change) }
        state.machines["demo-nodes-a-1"]?.hostKeyFingerprint = "SHA256:abc"
        state.apply(.moving(to: "file:///srv/slipway"))
        return state
    }

    /// Returns a state with later additions to version 1, such as the separate access addresses that some clouds use.
    private static func cloudState() throws -> ClusterState {
        var state = try Sample.state()
        for change in try cloudRecords().compactMap(\.change) { state.apply(change) }
        return state
    }

    private static func cloudRecords() throws -> [JournalRecord] {
        let address = try #require(IPv4Address("10.0.1.4"))
        let public4 = try #require(IPv4Address("198.51.100.7"))
        let network = try NetworkRecord(
            id: "vpc-1", cidr: Sample.cidr("10.0.0.0/16"), gateway: try #require(IPv4Address("10.0.0.1")),
            apiAddress: "api.internal.example", accessAddress: "api.example")
        let name = "demo-nodes-a-1"
        let changes: [StateChange] = [
            .network(network), .machineIntended(try Sample.machine(1)),
            .machineMade(name: name, providerID: "aws:///a/i-1", address: address, accessAddress: public4),
            .hostKeyStaged(name: name, key: "ssh-ed25519 AAAA"), .hostKeyPinned(name: name, fingerprint: "SHA256:own"),
        ]
        return changes.enumerated().map { index, change in
            JournalRecord(
                sequence: index + 1, lineage: Sample.lineage, serial: index + 1, time: Date(timeIntervalSince1970: 1_700_000_000),
                change: change, mark: nil)
        }
    }

    /// Returns an account record, a later addition to version 1.
    private static func accountRecord() -> JournalRecord {
        JournalRecord(
            sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000),
            change: .account("AWS account 123456789012"), mark: nil)
    }

    @Test func accountStaysReadable() throws {
        var state = try Sample.state()
        state.apply(.account("AWS account 123456789012"))
        let document = try Self.fixture("v1/state-account.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        #expect(try StateDocument(state).bytes() == document, "the encoding is unchanged")
        let journal = try Self.fixture("v1/journal-account.jsonl") { try Self.accountRecord().line() }
        #expect(try Journal(journal).records == [Self.accountRecord()])
        #expect(try Self.accountRecord().line() == journal, "the encoding is unchanged")
    }

    /// Returns a state with every field specific to the hosts provider.
    private static func stateOnHosts() throws -> ClusterState {
        let key = "SHA256:ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0"
        let jump = JumpHostSpec(address: "jump.example.com", user: "jump", port: 2200, identity: "~/.ssh/jump", hostKey: key)
        let login = HostLogin(user: "ana", port: 2222, identity: "~/.ssh/hosts", via: [jump])
        let settings = HostsCloudSpec(
            login: login, network: Fixtures.cidr("198.51.100.0/24"), apiAddress: "api.example.com",
            tunnel: TunnelSpec(port: 4789, mtu: 1400))
        let host = HostSpec(
            address: Fixtures.address("192.0.2.2"), login: login, hostKey: key, zone: "a", clusterAddress: Fixtures.address("198.51.100.2"))
        var state = try Sample.state()
        state.desired.spec.cloud = CloudSpec(provider: .hosts, hosts: settings)
        state.desired.spec.controlPlane.hosts = [HostSpec(address: Fixtures.address("192.0.2.1"))]
        state.desired.spec.pools[0].hosts = [host]
        var machine = try Sample.machine(1)
        machine.definition.host = host
        state.apply(.machineIntended(machine))
        return state
    }

    @Test func hostsClusterStaysReadable() throws {
        let state = try Self.stateOnHosts()
        let document = try Self.fixture("v1/state-hosts.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        #expect(try StateDocument(state).bytes() == document, "the encoding is unchanged")
    }

    private static func rollingRecord(_ ordinals: [String: Int]? = ["control-plane": 1, "nodes": 3]) -> JournalRecord {
        JournalRecord(
            sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000), change: .rolling(ordinals),
            mark: nil)
    }

    /// Covers mixed Kubernetes versions, replacement machines and a full roll in progress.
    @Test func upgradeInProgressStaysReadable() throws {
        var state = try Sample.state()
        for (number, name) in state.machines.keys.sorted().enumerated() {
            state.machines[name]?.version = KubernetesVersion(major: 1, minor: 35, patch: 6)
            state.machines[name]?.definition.replaces = "demo-nodes-a-\(number)"
        }
        state.apply(.rolling(["nodes": 3]))
        let document = try Self.fixture("v1/state-upgrade.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        let journal = try Self.fixture("v1/journal-rolling.jsonl") { try Self.rollingRecord().line() + Self.rollingRecord(nil).line() }
        #expect(try Self.rollingRecord().line() + Self.rollingRecord(nil).line() == journal, "the encoding is unchanged")
    }

    private static func restoringRecord(
        _ note: RestoreRecord? = RestoreRecord(id: "20261222T110000Z-0a1b", backup: "20261222T100000Z-5", isInPlace: true)
    )
        -> JournalRecord
    {
        JournalRecord(
            sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000), change: .restoring(note),
            mark: nil)
    }

    @Test func restoreInProgressStaysReadable() throws {
        var state = try Sample.state()
        state.apply(.restoring(RestoreRecord(id: "20261222T110000Z-0a1b", backup: "20261222T100000Z-5")))
        let document = try Self.fixture("v1/state-restoring.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        let journal = try Self.fixture("v1/journal-restoring.jsonl") {
            try Self.restoringRecord().line() + Self.restoringRecord(nil).line()
        }
        #expect(try Self.restoringRecord().line() + Self.restoringRecord(nil).line() == journal, "the encoding is unchanged")
    }

    private static let begunRecord = JournalRecord(
        sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000),
        change: .planBegun("5d41402abc4b2a76"), mark: nil)

    @Test func startedPlanStaysReadable() throws {
        var state = try Sample.state()
        state.apply(.planBegun("5d41402abc4b2a76"))
        let document = try Self.fixture("v1/state-begun-plan.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        let journal = try Self.fixture("v1/journal-begun-plan.jsonl") { try Self.begunRecord.line() }
        #expect(try Self.begunRecord.line() == journal, "the encoding is unchanged")
    }

    private static let issuersRecord = JournalRecord(
        sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000),
        change: .issuers(IssuerRecord().signing(as: "https://id.example.com/0011aabb")), mark: nil)

    @Test func issuersStayReadable() throws {
        let journal = try Self.fixture("v1/journal-issuers.jsonl") { try Self.issuersRecord.line() }
        #expect(try Self.issuersRecord.line() == journal, "the encoding is unchanged")
    }

    private static func hostLeftRecord() throws -> JournalRecord {
        var machine = try Sample.machine(1)
        machine.host = HostSpec(address: Fixtures.address("192.0.2.11"))
        return JournalRecord(
            sequence: 1, lineage: Sample.lineage, serial: 1, time: Date(timeIntervalSince1970: 1_700_000_000),
            change: .hostLeft(HostRecord(machine, .removed, keys: ["authorities": ["0011223344556677"]])), mark: nil)
    }

    private static func stateWithFormerHost() throws -> ClusterState {
        var state = try Sample.state()
        state.apply(try #require(try hostLeftRecord().change))
        return state
    }

    @Test func formerHostsStayReadable() throws {
        let (record, state) = (try Self.hostLeftRecord(), try Self.stateWithFormerHost())
        #expect(try Journal(try Self.fixture("v1/journal-former-host.jsonl") { try record.line() }).records == [record])
        #expect(try StateDocument(try Self.fixture("v1/state-former-host.json") { try StateDocument(state).bytes() }).state == state)
    }

    private static func newMachineRecords() throws -> [JournalRecord] {
        var machine = try Sample.machine(1)
        machine.isNew = true
        return records(of: [.machineIntended(machine), .machineServes(name: machine.name)])
    }

    private static func upgradeRecords() throws -> [JournalRecord] {
        var machine = try Sample.machine(1)
        machine.version = Fixtures.version
        return records(of: [.machineIntended(machine), .machineUpgrading(name: machine.name), .machineUpgraded(name: machine.name)])
    }

    private static func machineRecords() throws -> [JournalRecord] { try newMachineRecords() + upgradeRecords() }

    private static func records(of changes: [StateChange]) -> [JournalRecord] {
        changes.enumerated().map { index, change in
            JournalRecord(
                sequence: index + 1, lineage: Sample.lineage, serial: index + 1, time: Date(timeIntervalSince1970: 1_700_000_000),
                change: change, mark: nil)
        }
    }

    @Test func newMachineFlagStaysReadable() throws {
        let records = try Self.newMachineRecords()
        let journal = try Self.fixture("v1/journal-new-machine.jsonl") { try records.flatMap { try $0.line() } }
        #expect(try Journal(journal).records == records)
        #expect(try records.flatMap { try $0.line() } == journal, "the encoding is unchanged")
        var state = try Sample.state()
        for change in records.compactMap(\.change) { state.apply(change) }
        #expect(state.machines["demo-nodes-a-1"] == (try Sample.machine(1)))
        #expect(try StateDocument(StateDocument(state).bytes()).state == state)
    }

    @Test func inPlaceUpgradeStaysReadable() throws {
        let records = try Self.upgradeRecords()
        let journal = try Self.fixture("v1/journal-upgrade-in-place.jsonl") { try records.flatMap { try $0.line() } }
        #expect(try Journal(journal).records == records)
        #expect(try records.flatMap { try $0.line() } == journal, "the encoding is unchanged")
        var state = try Sample.state()
        for change in records.compactMap(\.change) {
            state.apply(change)
            #expect(try StateDocument(StateDocument(state).bytes()).state == state)
        }
        #expect(state.machines["demo-nodes-a-1"] == (try Sample.machine(1)))
    }

    private static func stateOnAWS() throws -> ClusterState {
        var state = try cloudState()
        var aws = AWSCloudSpec(
            region: "eu-central-1", topology: .private, bastionType: "t3.micro", image: AWSImage("ami-0123456789abcdef0"),
            dnsName: "api.demo.example.com", hostedZone: "Z1")
        aws.vpcID = "vpc-0123456789abcdef0"
        aws.subnets = ["eu-central-1a": "subnet-0a1b2c3d"]
        aws.publicSubnets = ["eu-central-1a": "subnet-0a1b2c3e"]
        aws.natGateways = .one
        state.desired.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        state.network?.ids = ["security group nodes": "sg-0a1b2c3d"]
        state.desired.spec.pools[0].spot = true
        for name in state.machines.keys { state.machines[name]?.definition.market = .spot }
        state.account = "AWS account 123456789012"
        return state
    }

    @Test func cloudFieldsStayReadable() throws {
        let state = try Self.cloudState()
        #expect(state.machines["demo-nodes-a-1"]?.accessAddress == IPv4Address("198.51.100.7"))
        let document = try Self.fixture("v1/state-cloud.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        #expect(try StateDocument(state).bytes() == document, "the encoding is unchanged")
        let records = try Self.cloudRecords()
        let journal = try Self.fixture("v1/journal-cloud.jsonl") { try records.flatMap { try $0.line() } }
        #expect(try Journal(journal).records == records)
        #expect(try records.flatMap { try $0.line() } == journal, "the encoding is unchanged")
    }

    // MARK: Version 1

    @Test func versionOneStaysReadable() async throws {
        let state = try Self.fullState()
        let document = try Self.fixture("v1/state.json") { try StateDocument(state).bytes() }
        #expect(try StateDocument(document).state == state)
        #expect(try StateDocument(state).bytes() == document, "the encoding is unchanged")

        let records = try Sample.records()
        let journal = try Self.fixture("v1/journal.jsonl") { try records.flatMap { try $0.line() } }
        #expect(try Journal(journal).records == records)
        #expect(try records.flatMap { try $0.line() } == journal, "the encoding is unchanged")

        let secrets = ["a": Secret("b"), "c": SecretsTests.text]
        let key = StoreKey([UInt8](repeating: 1, count: 32))
        let sealed = try Self.fixture("v1/secrets.enc") { try SecretsDocument(sealing: secrets, lineage: Sample.lineage, key: key).bytes() }
        #expect(try SecretsDocument(sealed, cluster: "demo").open(with: key, at: "k", cluster: "demo") == secrets)
        let typed = Passphrase(from: "a test") { _ in Secret("correct horse battery") }
        let phrased = try Self.fixture("v1/secrets-passphrase.enc") {
            let (derivation, key) = try typed.fresh()
            return try SecretsDocument(sealing: secrets, lineage: Sample.lineage, key: key, derivation: derivation).bytes()
        }
        let opener = SecretsKey(keyFile: KeyFile(path: "/nowhere/key"), passphrase: typed)
        #expect(try opener.open(try SecretsDocument(phrased, cluster: "demo"), cluster: "demo") == secrets)
    }

    // MARK: Version 2 (KMS-encrypted secrets)

    @Test func versionTwoSecretsStayReadable() async throws {
        let dataKey = DataKey(
            plaintext: Secret([UInt8](repeating: 2, count: 32)), encrypted: Array("as KMS encrypted it".utf8), arn: FakeDataKeys.one)
        let secrets = ["a": Secret("b"), "c": SecretsTests.text]
        let sealed = try Self.fixture("v2/secrets-kms.enc") {
            let envelope = Envelope(kmsKey: dataKey.arn, dataKey: Data(dataKey.encrypted).base64EncodedString())
            let key = StoreKey(dataKey.plaintext.reveal())
            return try SecretsDocument(sealing: secrets, lineage: Sample.lineage, key: key, envelope: envelope).bytes()
        }
        let document = try SecretsDocument(sealed, cluster: "demo")
        #expect(document.formatVersion == 2 && document.envelope?.kmsKey == FakeDataKeys.one)
        #expect(try document.bytes() == sealed, "the encoding is unchanged")
        // Recreate the KMS state from when the fixture was written: this data key, bound to this cluster.
        let source = FakeDataKeys(holding: dataKey, of: "demo")
        let opener = SecretsKey(keyFile: KeyFile(path: "/nowhere/key"), kms: try KMSKey(FakeDataKeys.one, source: source))
        #expect(try await BlockingWork.run { try opener.open(document, cluster: "demo") } == secrets)
        #expect(source.calls.value == ["open demo"])
    }

    @Test func everySecretsVersionHasFixture() throws {
        for version in 1...SecretsDocument.formatVersion {
            let files = try FileManager.default.contentsOfDirectory(atPath: Self.folder.appendingPathComponent("v\(version)").path)
            #expect(files.contains { $0.hasPrefix("secrets") }, "version \(version)")
        }
    }

    /// The exhaustive switches stop compiling when a new kind of change or mark is added.
    @Test func fixturesCoverEveryRecordKind() throws {
        func kind(_ change: StateChange) -> Int {
            switch change {
            case .desired: 0
            case .etcd: 1
            case .network: 2
            case .machineIntended: 3
            case .machineMade: 4
            case .machineResized: 5
            case .machineGone: 6
            case .deleting: 7
            case .moving: 8
            case .hostKeyStaged: 9
            case .hostKeyPinned: 10
            case .account: 11
            case .rolling: 12
            case .restoring: 13
            case .planBegun: 14
            case .machineServes: 15
            case .machineUpgrading: 16
            case .machineUpgraded: 17
            case .issuers: 18
            case .hostLeft: 19
            }
        }
        func kind(_ mark: JournalMark) -> Int {
            switch mark {
            case .runStarted: 0
            case .stepStarted: 1
            case .stepDone: 2
            }
        }
        let records =
            try Sample.records() + Self.cloudRecords() + Self.machineRecords() + [
                Self.accountRecord(), Self.rollingRecord(), Self.restoringRecord(), Self.begunRecord, Self.issuersRecord,
                try Self.hostLeftRecord(),
            ]
        #expect(Set(records.compactMap { $0.change.map(kind) }) == Set(0...19))
        #expect(Set(records.compactMap { $0.mark.map(kind) }) == Set(0...2))
    }

    // MARK: Other versions

    @Test func olderDocumentsAreUpgradedStepByStep() throws {
        // Pretend that the current version is 3, that version 2 called the uid `id`, and that version 1 had none.
        let upgrades = FormatUpgrades(
            current: 3,
            functions: [
                1: { value in Self.inState(value) { $0["id"] = .string("00000000") } },
                2: { value in
                    Self.inState(value) { state in
                        state["uid"] = state["id"]
                        state["id"] = nil
                    }
                },
            ])
        var current = try StateCoding.decode(JSONValue.self, StateCoding.encode(StateDocument(Sample.state()).body))
        current = Self.inState(current) {
            $0["uid"] = nil
            $0["formatVersion"] = .int(1)
        }
        let read = try StateDocument(Self.document(1, current), upgrades: upgrades)
        #expect(read.state.uid == "00000000")
        let second = Self.inState(current) {
            $0["id"] = .string("0a1b2c3d")
            $0["formatVersion"] = .int(2)
        }
        #expect(try StateDocument(Self.document(2, second), upgrades: upgrades).state.uid == "0a1b2c3d")
        #expect(throws: StateDamage.self, "nothing reads version 0") {
            try StateDocument(Self.document(0, Self.inState(second) { $0["formatVersion"] = .int(0) }), upgrades: upgrades)
        }
        #expect(throws: StateDamage.self, "4 is newer") {
            try StateDocument(Self.document(4, Self.inState(second) { $0["formatVersion"] = .int(4) }), upgrades: upgrades)
        }
    }

    @Test func olderRecordsAreUpgraded() throws {
        let upgrades = FormatUpgrades(
            current: 2,
            functions: [
                1: { value in
                    var members = value.members
                    members["lineage"] = .string("upgraded")
                    return .object(members)
                }
            ])
        let lines = try Sample.records().prefix(3).flatMap { try $0.line() }
        #expect(try Journal(lines, upgrades: upgrades).records.map(\.lineage) == ["upgraded", "upgraded", "upgraded"])
        let newer = Array(#"{"formatVersion":3,"what":{}}"#.utf8)
        let line = Array(#"{"sum":"\#(StateCoding.checksum(newer, bytes: 8))","record":"#.utf8) + newer + Array("}\n".utf8)
        for chain in [upgrades, .record] {
            do {
                _ = try Journal(lines + line, upgrades: chain)
                Issue.record("accepted")
            } catch StateDamage.newer(let cause) {
                #expect(cause.contains("record 4") && cause.contains("format version is 3"), "\(cause)")
            }
        }
    }

    private static func inState(_ body: JSONValue, _ change: (inout [String: JSONValue]) -> Void) -> JSONValue {
        var members = body.members
        var state = members["state"]?.members ?? [:]
        change(&state)
        members["state"] = .object(state)
        return .object(members)
    }

    private static func document(_ version: Int, _ body: JSONValue) throws -> [UInt8] {
        let bytes = try StateCoding.encode(body)
        return Array(#"{"formatVersion":\#(version),"sum":"\#(StateCoding.checksum(bytes))","body":"#.utf8) + bytes + Array("}\n".utf8)
    }

    /// Unknown fields must not be dropped, because the next write would lose them permanently.
    @Test func unknownFieldsAreRefused() throws {
        var body = try StateCoding.decode(JSONValue.self, StateCoding.encode(StateDocument(Sample.state()).body))
        #expect(throws: Never.self) { try StateDocument(Self.document(1, body)) }
        body = Self.inState(body) { $0["addedByANewerOne"] = .int(1) }
        do {
            _ = try StateDocument(Self.document(1, body))
            Issue.record("accepted")
        } catch StateDamage.newer(let cause) {
            #expect(cause.contains("has fields that this version does not know"))
        }
    }

    /// The checksum doesn't cover the header's version.
    @Test func headerAndBodyVersionMismatchIsDamage() throws {
        let body = try StateCoding.decode(JSONValue.self, StateCoding.encode(StateDocument(Sample.state()).body))
        for version in [0, 2, 3, 9] {
            do {
                _ = try StateDocument(Self.document(version, body))
                Issue.record("accepted")
            } catch StateDamage.document(let cause) {
                #expect(cause.contains("header has format version \(version)"))
            }
        }
    }

    // MARK: Schemas

    @Test func schemasAcceptWrittenFiles() throws {
        let document = JSONSchemaValidator(StateJSONSchema.document)
        var underWay = try Sample.state()
        underWay.apply(.rolling(["nodes": 3]))
        underWay.apply(.restoring(RestoreRecord(id: "a", backup: "b", from: "c")))
        underWay.apply(.planBegun("a"))
        underWay.apply(.issuers(IssuerRecord()))
        underWay.formerHosts = try Self.stateWithFormerHost().formerHosts
        let onHosts = try Self.stateOnHosts()
        for state in [try Self.fullState(), try Self.cloudState(), try Self.stateOnAWS(), try Sample.state(), underWay, onHosts] {
            #expect(document.problems(try StateCoding.decode(JSONValue.self, StateDocument(state).bytes())) == [])
        }
        let line = JSONSchemaValidator(StateJSONSchema.journalLine)
        let latest = [
            Self.accountRecord(), Self.rollingRecord(), Self.rollingRecord(nil), Self.restoringRecord(), Self.restoringRecord(nil),
            Self.begunRecord, Self.issuersRecord, try Self.hostLeftRecord(),
        ]
        for record in try Sample.records() + Self.cloudRecords() + Self.machineRecords() + latest {
            #expect(line.problems(try StateCoding.decode(JSONValue.self, record.line())) == [])
        }
        #expect(
            JSONSchemaValidator(StateJSONSchema.pulled).problems(
                try StateCoding.decode(JSONValue.self, StateCoding.encode(Self.fullState()))) == [])
    }

    /// Catches schema keys that are never written. The schemas themselves catch the reverse, since they allow no extra keys.
    @Test func everySchemaKeyIsWritten() throws {
        func keys(_ value: JSONValue) -> Set<String> {
            switch value {
            case .object(let members): members.reduce(into: []) { $0.formUnion(keys($1.value).union([$1.key])) }
            case .array(let elements): elements.reduce(into: []) { $0.formUnion(keys($1)) }
            default: []
            }
        }
        func named(_ schema: JSONValue) -> Set<String> {
            switch schema {
            case .object(let members):
                members.reduce(into: Set(members["properties"]?.members.keys.map { $0 } ?? [])) { $0.formUnion(named($1.value)) }
            case .array(let elements): elements.reduce(into: []) { $0.formUnion(named($1)) }
            default: []
            }
        }
        let state = try Self.fullState()
        let records = try Sample.records() + Self.cloudRecords() + Self.machineRecords()
        var onAWS = try Self.stateOnAWS()
        for name in onAWS.machines.keys { onAWS.machines[name]?.make = onAWS.desired.spec.cloud.settings.make }
        // Set the fields that were added after the first fixtures.
        var company = try #require(onAWS.desired.spec.cloud.aws)
        company.tags = ["team": "web"]
        company.pullFromECR = true
        (company.permissionsBoundary, company.rolePath, company.volumeKey) = ("boundary", "/path/", "key")
        (company.controlPlaneSecurityGroups, company.nodeSecurityGroups) = (["sg-1"], ["sg-2"])
        (company.controlPlanePolicies, company.nodePolicies) = (["one"], ["another"])
        (company.apiPrefixLists, company.sshPrefixLists) = (["pl-1"], ["pl-2"])
        (company.issuerStore, company.issuerURL) = ("s3://tokens", "https://id.example.com")
        onAWS.desired.spec.cloud.aws = company
        onAWS.desired.spec.pools[0].otherInstanceTypes = ["t3a.medium"]
        onAWS.desired.spec.pools[0].onDemandFallback = true
        onAWS.desired.spec.cloud.aws?.podMTU = 9001
        onAWS.desired.spec.pools[0].minimum = onAWS.desired.spec.pools[0].count
        onAWS.desired.spec.pools[0].maximum = 10
        var newer = state
        newer.desired.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        // In real use, manifest files are read before the spec is stored.
        newer.desired.spec.manifests = [ManifestSpec(name: "shop", files: ["shop.yaml"], content: "a: b\n")]
        var chart = ManifestSpec(name: "web")
        (chart.settings.chart, chart.settings.repository, chart.settings.version) = ("web", "https://charts.example.com", "1.2.3")
        (chart.settings.namespace, chart.settings.release, chart.storedVersion) = ("web", "web", ManifestSpec.pendingVersion)
        (chart.settings.certificatesRevision, chart.settings.secretsRevision) = (1, 1)
        chart.settings.crds = .skip
        newer.desired.spec.manifests?.append(chart)
        (chart.name, chart.settings.certificatesRevision, chart.settings.secretsRevision) = ("db", nil, nil)
        (chart.helm.wait, chart.helm.timeout, chart.helm.managed) = (false, Seconds(60), true)
        chart.helm.waitForJobs = false
        (newer.desired.spec.helmReleases, newer.desired.spec.allowDataLoss) = ([chart], ["Secret web/db"])
        newer.desired.spec.monitoring = MonitoringSpec(controlPlane: true)
        newer.desired.spec.access.people = [UserSpec(name: "ana")]
        newer.desired.spec.access.people?[0].namespaces = ["shop"]
        newer.desired.spec.access.groups = [UserSpec(name: "web team")]
        newer.desired.spec.access.oidc = OIDCSpec(
            issuer: "https://login.example.com", clientID: "kubernetes", certificateAuthority: "-----BEGIN CERTIFICATE-----")
        newer.desired.spec.network.egress = true
        newer.desired.spec.backups = BackupSpec(store: "s3://backups/slipway")
        newer.desired.spec.keeper = KeeperSpec(
            package: "/a.deb", sha256: String(repeating: "a", count: 64), store: "s3://all", kmsKey: "key")
        for name in newer.machines.keys {
            newer.machines[name]?.version = Fixtures.version
            newer.machines[name]?.definition.replaces = "another"
            newer.machines[name]?.isUpgrading = true
            newer.machines[name]?.formerInstanceType = "t3.small"
        }
        newer.desired.spec.allowUntestedVersion = true
        newer.desired.spec.components = ComponentsSpec()
        newer.desired.spec.components?.runc = ComponentSpec(version: ComponentVersion("1.4.3"))
        newer.desired.spec.components?.featureGates = [:]
        for component in FlagComponent.allCases { newer.desired.spec.components?[keyPath: component.path] = ComponentSpec(flags: [:]) }
        newer.desired.spec.controlPlane.kubelet = [:]
        newer.desired.spec.controlPlane.files = [FileSpec(path: "/etc/motd", content: "hello", mode: "0600")]
        newer.desired.spec.controlPlane.setupScript = "date"
        var runtime = RuntimeSpec(name: "gvisor", type: "io.containerd.runsc.v1", binary: "/bin/shim", configPath: "/etc/runsc.toml")
        runtime.default = true
        newer.desired.spec.controlPlane.runtimes = [runtime]
        newer.desired.spec.proxy = ProxySpec(http: "http://proxy:3128", https: "http://proxy:3128", noProxy: ["example.com"])
        newer.desired.spec.nodeDefaults = NodeDefaults()
        var secretFile = FileSpec(path: "/etc/token", content: "")
        (secretFile.isSecret, secretFile.secretVersion) = (true, "0123456789abcdef")
        newer.desired.spec.nodeDefaults?.files = [secretFile]
        newer.desired.spec.controlPlane.volumeIOPS = 4000
        newer.desired.spec.controlPlane.volumeThroughput = 250
        newer.desired.spec.controlPlane.metadataHopLimit = 2
        newer.desired.spec.repair = RepairSpec()
        newer.desired.spec.podSecurity = .baseline
        newer.desired.spec.pools[0].update.startFirst = false
        newer.desired.spec.pools[0].update.pullFirst = false
        newer.desired.spec.pools[0].update.soak = Seconds(300)
        newer.desired.spec.assets.mirrorVersions = [
            "1.36.3": MirrorVersions(ReleaseTable.nearestRow(to: SupportedVersions.example).companions)
        ]
        newer.rolling = ["nodes": 1]
        newer.restoring = RestoreRecord(id: "a", backup: "b", from: "c")
        newer.begunPlan = "a"
        newer.unmanagedReleases = ["shop/shop"]
        newer.issuers = IssuerRecord()
        newer.formerHosts = try Self.stateWithFormerHost().formerHosts
        newer.desired.spec.images = [ImageSpec(name: "docker.io/library/web:1", sha256: "00")]
        newer.desired.spec.registries = [
            RegistrySpec(
                name: "docker.io", mirrors: ["https://mirror.example.com"], certificateAuthority: "-----BEGIN CERTIFICATE-----",
                login: RegistrySpec.noLogin)
        ]
        let written = try keys(StateCoding.decode(JSONValue.self, StateDocument(newer).bytes()))
            .union(keys(StateCoding.decode(JSONValue.self, StateDocument(Sample.state()).bytes())))
            .union(keys(StateCoding.decode(JSONValue.self, StateDocument(onAWS).bytes())))
            .union(keys(StateCoding.decode(JSONValue.self, Self.rollingRecord().line())))
            .union(keys(StateCoding.decode(JSONValue.self, Self.restoringRecord().line())))
            .union(keys(StateCoding.decode(JSONValue.self, Self.begunRecord.line())))
            .union(keys(StateCoding.decode(JSONValue.self, Self.hostLeftRecord().line())))
            .union(records.reduce(into: Set<String>()) { $0.formUnion(keys(try StateCoding.decode(JSONValue.self, $1.line()))) })
        let schemas = named(StateJSONSchema.document).union(named(StateJSONSchema.journalLine))
        var lab = try Self.stateOnHosts()
        lab.desired.spec.cloud.hosts?.floatingAddress = Fixtures.address("10.0.0.10")
        lab.desired.spec.cloud.hosts?.vrrpRouterID = 7
        lab.desired.spec.cloud.hosts?.firewall = true
        lab.desired.spec.cloud.hosts?.loadBalancerAddresses = IPv4Range("10.0.0.240/28")
        lab.desired.spec.cloud.hosts?.tunnel.encryption = .wireguard
        lab.desired.spec.backups = BackupSpec(store: "s3://all")
        lab.desired.spec.backups?.endpoint = "https://s3.example.com"
        lab.desired.spec.keeper = KeeperSpec(store: "s3://all")
        lab.desired.spec.keeper?.exposeMetrics = true
        let onHosts = keys(try StateCoding.decode(JSONValue.self, StateDocument(lab).bytes()))
        var rented = state
        rented.desired.spec.cloud = CloudSpec(provider: .hetzner, hetzner: HetznerCloudSpec(image: "ubuntu-24.04"))
        rented.desired.spec.cloud.hetzner?.apiLoadBalancer = true
        let onHetzner = keys(try StateCoding.decode(JSONValue.self, StateDocument(rented).bytes()))
        #expect(schemas.subtracting(written).subtracting(onHosts).subtracting(onHetzner) == [], "in a schema and never written")
    }
}
