public import ClusterModel

/// JSON Schemas for the state document and for a journal record. Tests compare them with the types: every key must be in both, and nothing
/// that they reject may decode.
public enum StateJSONSchema {
    /// The schema of `state.json`.
    public static var document: JSONValue {
        SchemaBuilder.document(
            SchemaBuilder.object([
                "formatVersion": version, "sum": SchemaBuilder.text("SHA-256 of the body's bytes.", pattern: "^[0-9a-f]{64}$"),
                "body": SchemaBuilder.object([
                    "sequence": SchemaBuilder.number("The number of the last journal record that is contained."),
                    "state": state,
                    "unfinishedSteps": SchemaBuilder.list(of: .object(["type": .string("string")]), "Steps begun and not done."),
                ]),
            ]), title: "A Slipway state document")
    }

    /// The schema of a line of `journal.jsonl`.
    public static var journalLine: JSONValue {
        SchemaBuilder.document(
            SchemaBuilder.object([
                "sum": SchemaBuilder.text("The beginning of the SHA-256 of the record's bytes.", pattern: "^[0-9a-f]{16}$"),
                "record": record,
            ]), title: "A line of a Slipway journal")
    }

    /// The schema of the output of `slipway state pull`.
    public static var pulled: JSONValue { SchemaBuilder.document(state, title: "The state of a Slipway cluster") }

    private static let version = SchemaBuilder.constant(.int(ClusterState.currentFormatVersion))
    private static let name = SchemaBuilder.text("A name.")
    private static let address = SchemaBuilder.text("An IPv4 address.", pattern: SchemaBuilder.addressPattern)
    private static let host = SchemaBuilder.text("An IPv4 address or a DNS name.")
    private static let range = SchemaBuilder.text("An IPv4 range.", pattern: SchemaBuilder.rangePattern)

    private static var state: JSONValue {
        SchemaBuilder.object(
            [
                "formatVersion": version,
                "lineage": SchemaBuilder.text("Created with the first state. States with different lineages belong to different clusters."),
                "serial": SchemaBuilder.number("Counts changes."), "uid": SchemaBuilder.text("Names of links and cgroups derive from it."),
                "desired": SpecJSONSchema.stored, "etcd": etcd, "network": network,
                "machines": SchemaBuilder.map(
                    of: machine, "By name. An entry is added before its machine is created, and removed after deletion."),
                "highWater": SchemaBuilder.map(
                    of: .object(["type": .string("integer")]), "The highest ordinal ever assigned, by pool. Never decreases."),
                "deleting": SchemaBuilder.flag("A delete began."), "movingTo": SchemaBuilder.text("The store that it is being moved to."),
                "account": SchemaBuilder.text("The account or the host that its machines were created in."),
                "rolling": ordinals, "restoring": restore, "begunPlan": SchemaBuilder.text("Digest of the plan file that was begun last."),
                "issuers": issuers, "formerHosts": SchemaBuilder.list(of: hostRecord, "The user's hosts that have left the cluster."),
                "unmanagedReleases": SchemaBuilder.list(of: SchemaBuilder.text("NAMESPACE/NAME"), "The Helm releases that were let go."),
            ],
            optional: [
                "unmanagedReleases", "network", "movingTo", "account", "rolling", "restoring", "begunPlan", "issuers", "formerHosts",
            ])
    }

    private static var hostRecord: JSONValue {
        SchemaBuilder.object(
            [
                "machine": machine, "status": SchemaBuilder.choice(HostRecord.Status.allCases.map(\.rawValue), "What became of the host."),
                "keys": SchemaBuilder.map(
                    of: SchemaBuilder.list(of: name, "Their IDs."), "The keys that a removed host may have, by kind."),
            ], optional: ["keys"], "A host, with the machine that it was last.")
    }

    private static var issuers: JSONValue {
        SchemaBuilder.object(
            [
                "accepted": SchemaBuilder.list(of: name, "The issuers that every API server accepts. The first one signs."),
                "providers": SchemaBuilder.list(of: name, "Issuers that may have an identity provider in IAM."),
                "stores": SchemaBuilder.list(of: name, "Folders of buckets that may have their documents."),
            ], optional: [], "The issuers of the tokens of service accounts.")
    }

    private static var ordinals: JSONValue { SchemaBuilder.map(of: SchemaBuilder.number("An ordinal."), "By pool.") }

    private static var restore: JSONValue {
        SchemaBuilder.object(
            [
                "id": name, "backup": name, "isInPlace": SchemaBuilder.flag("Etcd has served the backup's data."),
                "from": SchemaBuilder.text("The cluster that this one becomes a copy of."),
            ], optional: ["from"], "A restore that was begun.")
    }

    private static var etcd: JSONValue {
        SchemaBuilder.cases(
            [
                "none": SchemaBuilder.object([:]),
                "initialising": SchemaBuilder.object(["token": name, "members": SchemaBuilder.list(of: name, "The initial members.")]),
                "initialised": SchemaBuilder.object(["token": name]),
            ], "The progress of etcd's initial bootstrap.")
    }

    private static var network: JSONValue {
        SchemaBuilder.object(
            [
                "id": name, "cidr": range, "gateway": address, "apiAddress": host, "accessAddress": host,
                "ids": SchemaBuilder.map(of: name, "The cloud's id for each part, by part name."),
            ], optional: ["accessAddress", "ids"],
            "The cluster's network.")
    }

    private static var machine: JSONValue {
        SchemaBuilder.object(
            [
                "name": name, "pool": name, "zone": name,
                "role": SchemaBuilder.choice(MachineRole.allCases.map(\.rawValue), "The machine's role."),
                "ordinal": SchemaBuilder.number("Its number in its pool."), "instanceType": name, "make": make, "podCIDR": range,
                "version": SchemaBuilder.text("The Kubernetes release; absent: the spec's."),
                "replaces": SchemaBuilder.text("The machine that it was created to replace."),
                "market": SchemaBuilder.choice(MachineMarket.allCases.map(\.rawValue), "The purchasing option. Absent: on-demand."),
                "token": SchemaBuilder.text("Resources created for this entry are tagged with it."),
                "hostKeyFingerprint": SchemaBuilder.text("The fingerprint of the trusted host key."),
                "hostKey": SchemaBuilder.text("The public part of the machine's own host key."),
                "providerID": SchemaBuilder.text("Absent until it was created."), "address": address, "accessAddress": address,
                "isNew": SchemaBuilder.flag("True until its node is opened to pods for the first time."),
                "isUpgrading": SchemaBuilder.flag("True from the start of an upgrade in place until the machine has been healthy again."),
                "host": SpecJSONSchema.storedHost,
            ],
            optional: [
                "market", "make", "version", "replaces", "hostKeyFingerprint", "hostKey", "providerID", "address", "accessAddress",
                "isNew", "isUpgrading", "host",
            ])
    }

    private static var make: JSONValue {
        SchemaBuilder.object(
            [
                "image": SchemaBuilder.text("As the spec had it; absent: the default."), "volumeSize": SchemaBuilder.number("In GiB."),
                "volumeIOPS": SchemaBuilder.number("Absent: the baseline."),
                "volumeThroughput": SchemaBuilder.number("In MiB/s; absent: the baseline."),
                "metadataHopLimit": SchemaBuilder.number("Absent: 1."),
            ],
            optional: ["image", "volumeIOPS", "volumeThroughput", "metadataHopLimit"], "The machine's launch settings.")
    }

    private static var record: JSONValue {
        let fields: [String: JSONValue] = [
            "sequence": SchemaBuilder.number("One more than the record before."), "lineage": SchemaBuilder.text("As in the state."),
            "serial": SchemaBuilder.number("The state's serial with this record applied."),
            "time": SchemaBuilder.text("UTC.", pattern: "^[0-9-]+T[0-9:.]+Z$"),
        ]
        return .object([
            "description": .string("A state change or a progress mark."),
            "oneOf": .array([
                SchemaBuilder.object(fields.merging(["change": change]) { first, _ in first }),
                SchemaBuilder.object(fields.merging(["mark": mark]) { first, _ in first }),
            ]),
        ])
    }

    /// Returns the schema of an enum case with one unlabeled value.
    private static func only(_ value: JSONValue, optional: Bool = false) -> JSONValue {
        SchemaBuilder.object(["_0": value], optional: optional ? ["_0"] : [])
    }

    private static var change: JSONValue {
        SchemaBuilder.cases(
            [
                "desired": only(SpecJSONSchema.stored), "etcd": only(etcd), "network": only(network, optional: true),
                "machineIntended": only(machine),
                "machineMade": SchemaBuilder.object(
                    ["name": name, "providerID": name, "address": address, "accessAddress": address], optional: ["accessAddress"]),
                "hostKeyStaged": SchemaBuilder.object(["name": name, "key": name]),
                "hostKeyPinned": SchemaBuilder.object(["name": name, "fingerprint": name]),
                "machineResized": SchemaBuilder.object(["name": name, "instanceType": name]),
                "machineServes": SchemaBuilder.object(["name": name]),
                "machineUpgrading": SchemaBuilder.object(["name": name]), "machineUpgraded": SchemaBuilder.object(["name": name]),
                "machineGone": SchemaBuilder.object(["name": name]), "deleting": SchemaBuilder.object([:]),
                "moving": SchemaBuilder.object(["to": name], optional: ["to"]), "account": only(name),
                "rolling": only(ordinals, optional: true), "restoring": only(restore, optional: true),
                "planBegun": only(name), "issuers": only(issuers), "hostLeft": only(hostRecord),
            ], "A change of the state.")
    }

    private static var mark: JSONValue {
        SchemaBuilder.cases(
            [
                "runStarted": SchemaBuilder.object(["id": name, "operation": name]),
                "stepStarted": SchemaBuilder.object(["id": name]), "stepDone": SchemaBuilder.object(["id": name]),
            ], "The progress of a run.")
    }
}
