import Addons
import ClusterModel
import Testing

@Suite struct ObjectChangeTests {
    private func object(_ yaml: String) throws -> JSONValue { try #require(try JSONValue.documents(yaml: yaml).first) }

    private func definition(_ schema: String, version: String = "v1") throws -> JSONValue {
        try object("{spec: {versions: [{name: \(version), schema: {openAPIV3Schema: {properties: {spec: \(schema)}}}}]}}")
    }

    @Test(arguments: [
        ("{properties: {a: {}, b: {}}}", "{properties: {a: {}, c: {}}}", [".spec.b"]),
        ("{properties: {a: {}}}", "{x-kubernetes-preserve-unknown-fields: true}", []),
        ("{properties: {a: {}}}", "{additionalProperties: {type: string}}", []),
        ("{x-kubernetes-preserve-unknown-fields: true}", "{properties: {a: {}}}", [".spec.*"]),
        ("{items: {properties: {a: {}}}}", "{items: {properties: {}}}", [".spec[].a"]),
        ("{properties: {a: {description: old}}}", "{properties: {a: {description: new}}}", []),
    ])
    func fieldsThatTheAPIWouldPruneAreFound(live: String, new: String, expected: [String]) throws {
        #expect(try definition(new).removedFields(since: definition(live)) == expected)
    }

    @Test(arguments: [
        ("[{name: web, ports: [{name: a, containerPort: 81}]}]", true), ("[{name: db, ports: [{name: a, containerPort: 80}]}]", true),
        ("[{name: db}, {name: web, ports: [{name: b, containerPort: 81}, {name: a, containerPort: 80}]}]", false),
    ])
    func listItemsAreComparedByTheirMergeKeys(containers: String, dropsOne: Bool) throws {
        let old = try object("{spec: {containers: [{name: web, ports: [{name: a, containerPort: 80}]}]}}")
        #expect(try object("{spec: {containers: \(containers)}}").removedPaths(since: old).isEmpty != dropsOne)
    }

    @Test func onlyAStoredVersionIsALoss() throws {
        let (live, new) = (try definition("{}"), try definition("{}", version: "v2"))
        #expect(new.removedFields(since: live.merging(["status": ["storedVersions": ["v1"]]])) == ["version v1"])
        #expect(new.removedFields(since: live.merging(["status": ["storedVersions": ["v2"]]])).isEmpty)
    }

    @Test func aKeyIsRenewableOnlyBesideItsCertificate() throws {
        // These are the first lines of a key and of a certificate, and the start of a bcrypt hash.
        let data = "password: cHc=, key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0t, hash: JDJhJDEwJA==, empty: ''"
        #expect(try object("{data: {\(data)}}").irreplaceableData.keys.sorted() == ["key", "password"])
        #expect(try object("{data: {\(data), crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t}}").irreplaceableData.keys.sorted() == ["password"])
    }

    @Test func hooksOfEqualWeightRunInTheOrderOfTheirNames() throws {
        let hooks = try [("2-seed", 0), ("1-schema", 0), ("3-backup", -1)].map { name, weight in
            try object("{kind: Job, metadata: {name: \(name), annotations: {helm.sh/hook: pre-install, helm.sh/hook-weight: '\(weight)'}}}")
        }
        let order = ChartHook.all(in: hooks, .before, upgrade: false).map(\.object.objectTitle)
        #expect(order == ["Job 3-backup", "Job 1-schema", "Job 2-seed"])
    }
}
