import ClusterModel
import Testing

@testable import Planning

@Suite struct CausesFirstTests {
    private var scene = ProbeScene()

    @Test mutating func fullEtcdExplainsExpiredLeases() {
        scene.print("unit kube-scheduler ok 0 600\nunit kube-controller-manager ok 0 600", on: "cp")
        scene.probes.api?.leaseAges = [.scheduler: 300, .controllerManager: 300]
        #expect(scene.causes.count == 2)
        let full = ValidationReport.Problem(Address(.etcd, "cp"), "NOSPACE", "defragment it").marked(.fullEtcd)
        let roots = scene.report([.init(.etcd, "", [full])]).rootProblems
        #expect(roots.map(\.cause) == ["NOSPACE"] && roots.first?.consequences.count == 2)
    }

    @Test func deletedObjectsExplainTheirAddon() {
        let dns = Address(.addon, AddonSpec.dns)
        let silent = ValidationReport.Problem(Address(.node, "w1"), "no answer", "open its firewall")
        let conditions: [ValidationReport.Condition] = [
            .init(.traffic, "", [.init(dns, "no answer", "describe it"), silent.marked(.silentDNS)]),
            .init(.addons, "", [ValidationReport.Problem(dns, "deleted", "update").marked(.lostObjects)]),
        ]
        #expect(scene.report(conditions).rootProblems.map(\.cause) == ["deleted"])
    }

    @Test mutating func unitThatHasJustStartedGetsTime() {
        let restart = scene.state.ssh("cp", "systemctl restart kube-apiserver")
        let api = ValidationReport.Condition(.api, "", [.init(Address(.service, "cp/kube-apiserver"), "not ready", restart)])
        #expect(scene.report([api]).rootProblems.map(\.remedy) == [restart])
        scene.print("started kube-apiserver", on: "cp")
        #expect(scene.report([api]).rootProblems.first?.remedy.commands.first?.runs(slipway: "validate cluster demo --wait 1m") == true)
    }

    @Test mutating func controllerGetsTimeAfterARestartOfTheAPIServer() {
        let problem = ValidationReport.Problem(Address(.service, "cp/kube-controller-manager"), "the service is activating", "see why")
        scene.print("started kube-apiserver", on: "cp")
        #expect(
            scene.report([.init(.services, "", [problem])]).rootProblems.first?.remedy.text.hasPrefix("kube-apiserver has just") == true)
    }

    @Test mutating func fullRunFolderIsNamed() {
        scene.print("disk /run rw 0 4096 900 1000", on: "w1")
        #expect(scene.causes == ["host/w1: the disk of /run is full"])
    }

    @Test func everyControllerRoleNeedsItsBinding() {
        func metadata(_ name: String) -> JSONValue { ["name": .string(name), "labels": ["kubernetes.io/bootstrapping": "rbac-defaults"]] }
        let name = "system:controller:of-a-later-release"
        func binding(subject: JSONValue) -> JSONValue {
            ["metadata": metadata(name), "roleRef": ["name": .string(name)], "subjects": [["name": subject]]]
        }
        func isMissing(roles: [JSONValue], _ bindings: [JSONValue]) -> Bool {
            MissingBindings(roles: roles, bindings: bindings, systemBindings: []).defaults.contains(name)
        }
        #expect(!isMissing(roles: [metadata(name)], [binding(subject: "of-a-later-release")]) && !isMissing(roles: [], []))
        #expect(isMissing(roles: [metadata(name)], []) && isMissing(roles: [], [binding(subject: "of-a-later-release")]))
        #expect(isMissing(roles: [metadata(name)], [binding(subject: "another")]))
    }
}
