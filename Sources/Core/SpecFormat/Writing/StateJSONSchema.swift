public import ClusterModel

/// JSON Schemas for the state document and for a journal record. Tests compare them with the types: every key must be in both, and nothing
/// that they reject may decode.
public enum StateJSONSchema {
    /// The schema of `state.json`.
    public static var document: JSONValue {
        SchemaPiece.document(
            SchemaPiece.object([
                "formatVersion": version, "sum": SchemaPiece.text("SHA-256 of the body's bytes.", pattern: "^[0-9a-f]{64}$"),
                "body": SchemaPiece.object([
                    "sequence": SchemaPiece.number("The number of the last journal record that is contained."),
                    "state": state,
                    "unfinishedSteps": SchemaPiece.list(of: .object(["type": .string("string")]), "Steps begun and not done."),
                ]),
            ]), title: "A Slipway state document")
    }

    /// The schema of a line of `journal.jsonl`.
    public static var journalLine: JSONValue {
        SchemaPiece.document(
            SchemaPiece.object([
                "sum": SchemaPiece.text("The beginning of the SHA-256 of the record's bytes.", pattern: "^[0-9a-f]{16}$"),
                "record": record,
            ]), title: "A line of a Slipway journal")
    }

    /// The schema of the output of `slipway state pull`.
    public static var pulled: JSONValue { SchemaPiece.document(state, title: "The state of a Slipway cluster") }

    private static let version = SchemaPiece.constant(.int(ClusterState.currentFormatVersion))
    private static let name = SchemaPiece.text("A name.")
    private static let address = SchemaPiece.text("An IPv4 address.", pattern: SchemaPiece.addressPattern)
    private static let host = SchemaPiece.text("An IPv4 address or a DNS name.")
    private static let range = SchemaPiece.text("An IPv4 range.", pattern: SchemaPiece.rangePattern)

    private static var state: JSONValue {
        SchemaPiece.object(
            [
                "formatVersion": version,
                "lineage": SchemaPiece.text("Created with the first state. States with different lineages belong to different clusters."),
                "serial": SchemaPiece.number("Counts changes."), "uid": SchemaPiece.text("Names of links and cgroups derive from it."),
                "desired": SpecJSONSchema.stored, "etcd": etcd, "network": network,
                "machines": SchemaPiece.map(
                    of: machine, "By name. An entry is added before its machine is created, and removed after deletion."),
                "highWater": SchemaPiece.map(
                    of: .object(["type": .string("integer")]), "The highest ordinal ever assigned, by pool. Never decreases."),
                "deleting": SchemaPiece.flag("A delete began."), "movingTo": SchemaPiece.text("The store that it is being moved to."),
                "account": SchemaPiece.text("The account or the host that its machines were created in."),
                "rolling": ordinals, "restoring": restore, "begunPlan": SchemaPiece.text("Digest of the plan file that was begun last."),
                "issuers": issuers,
            ], optional: ["network", "movingTo", "account", "rolling", "restoring", "begunPlan", "issuers"])
    }

    private static var issuers: JSONValue {
        SchemaPiece.object(
            [
                "accepted": SchemaPiece.list(of: name, "The issuers that every API server accepts. The first one signs."),
                "providers": SchemaPiece.list(of: name, "Issuers that may have an identity provider in IAM."),
                "stores": SchemaPiece.list(of: name, "Folders of buckets that may have their documents."),
            ], optional: [], "The issuers of the tokens of service accounts.")
    }

    private static var ordinals: JSONValue { SchemaPiece.map(of: SchemaPiece.number("An ordinal."), "By pool.") }

    private static var restore: JSONValue {
        SchemaPiece.object(
            [
                "id": name, "backup": name, "isInPlace": SchemaPiece.flag("Etcd has served the backup's data."),
                "from": SchemaPiece.text("The cluster that this one becomes a copy of."),
            ], optional: ["from"], "A restore that was begun.")
    }

    private static var etcd: JSONValue {
        SchemaPiece.cases(
            [
                "none": SchemaPiece.object([:]),
                "initialising": SchemaPiece.object(["token": name, "members": SchemaPiece.list(of: name, "The initial members.")]),
                "initialised": SchemaPiece.object(["token": name]),
            ], "The progress of etcd's initial bootstrap.")
    }

    private static var network: JSONValue {
        SchemaPiece.object(
            [
                "id": name, "cidr": range, "gateway": address, "apiAddress": host, "accessAddress": host,
                "ids": SchemaPiece.map(of: name, "The cloud's id for each part, by part name."),
            ], optional: ["accessAddress", "ids"],
            "The cluster's network.")
    }

    private static var machine: JSONValue {
        SchemaPiece.object(
            [
                "name": name, "pool": name, "zone": name,
                "role": SchemaPiece.choice(MachineRole.allCases.map(\.rawValue), "The machine's role."),
                "ordinal": SchemaPiece.number("Its number in its pool."), "instanceType": name, "make": make, "podCIDR": range,
                "version": SchemaPiece.text("The Kubernetes release; absent: the spec's."),
                "replaces": SchemaPiece.text("The machine that it was created to replace."),
                "market": SchemaPiece.choice(MachineMarket.allCases.map(\.rawValue), "The purchasing option. Absent: on-demand."),
                "token": SchemaPiece.text("Resources created for this entry are tagged with it."),
                "hostKeyFingerprint": SchemaPiece.text("The fingerprint of the trusted host key."),
                "hostKey": SchemaPiece.text("The public part of the machine's own host key."),
                "providerID": SchemaPiece.text("Absent until it was created."), "address": address, "accessAddress": address,
                "isNew": SchemaPiece.flag("True until its node is opened to pods for the first time."),
                "isUpgrading": SchemaPiece.flag("True from the start of an upgrade in place until the machine has been healthy again."),
                "host": SpecJSONSchema.storedHost,
            ],
            optional: [
                "market", "make", "version", "replaces", "hostKeyFingerprint", "hostKey", "providerID", "address", "accessAddress",
                "isNew", "isUpgrading", "host",
            ])
    }

    private static var make: JSONValue {
        SchemaPiece.object(
            ["image": SchemaPiece.text("As the spec had it; absent: the default."), "volumeSize": SchemaPiece.number("In GiB.")],
            optional: ["image"], "The machine's image and volume size.")
    }

    private static var record: JSONValue {
        let fields: [String: JSONValue] = [
            "sequence": SchemaPiece.number("One more than the record before."), "lineage": SchemaPiece.text("As in the state."),
            "serial": SchemaPiece.number("The state's serial with this record applied."),
            "time": SchemaPiece.text("UTC.", pattern: "^[0-9-]+T[0-9:.]+Z$"),
        ]
        return .object([
            "description": .string("A state change or a progress mark."),
            "oneOf": .array([
                SchemaPiece.object(fields.merging(["change": change]) { first, _ in first }),
                SchemaPiece.object(fields.merging(["mark": mark]) { first, _ in first }),
            ]),
        ])
    }

    /// Returns the schema of an enum case with one unlabeled value.
    private static func only(_ value: JSONValue, optional: Bool = false) -> JSONValue {
        SchemaPiece.object(["_0": value], optional: optional ? ["_0"] : [])
    }

    private static var change: JSONValue {
        SchemaPiece.cases(
            [
                "desired": only(SpecJSONSchema.stored), "etcd": only(etcd), "network": only(network, optional: true),
                "machineIntended": only(machine),
                "machineMade": SchemaPiece.object(
                    ["name": name, "providerID": name, "address": address, "accessAddress": address], optional: ["accessAddress"]),
                "hostKeyStaged": SchemaPiece.object(["name": name, "key": name]),
                "hostKeyPinned": SchemaPiece.object(["name": name, "fingerprint": name]),
                "machineResized": SchemaPiece.object(["name": name, "instanceType": name]),
                "machineServes": SchemaPiece.object(["name": name]),
                "machineUpgrading": SchemaPiece.object(["name": name]), "machineUpgraded": SchemaPiece.object(["name": name]),
                "machineGone": SchemaPiece.object(["name": name]), "deleting": SchemaPiece.object([:]),
                "moving": SchemaPiece.object(["to": name], optional: ["to"]), "account": only(name),
                "rolling": only(ordinals, optional: true), "restoring": only(restore, optional: true),
                "planBegun": only(name), "issuers": only(issuers),
            ], "A change of the state.")
    }

    private static var mark: JSONValue {
        SchemaPiece.cases(
            [
                "runStarted": SchemaPiece.object(["id": name, "operation": name]),
                "stepStarted": SchemaPiece.object(["id": name]), "stepDone": SchemaPiece.object(["id": name]),
            ], "The progress of a run.")
    }
}
