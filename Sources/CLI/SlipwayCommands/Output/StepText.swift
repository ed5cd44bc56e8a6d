import Addons
import Bootstrap
import ClusterModel
import Planning

/// Describes plan steps for the user.
enum StepText {
    /// Returns the instance type, followed by its purchase option if it has one.
    static func size(_ instanceType: String, _ market: MachineMarket?) -> String {
        ([instanceType] + [market?.rawValue].compactMap { $0 }).joined(separator: " ")
    }

    static func size(of desired: DesiredMachine) -> String {
        desired.host.map { "on \($0.address)" } ?? size(desired.instanceType, desired.market)
    }

    /// Returns the text that follows the name of a deleted machine.
    static func loss(of machine: String, in plan: Plan) -> String {
        if plan.untouchedMachines?.contains(machine) == true { return "; its host stays as it is" }
        return plan.givesHostsBack == true ? " with its data; its host is given back" : " with its disk"
    }

    static func text(_ step: Step, in plan: Plan) -> String {
        let name = step.address.name
        switch step.action {
        case .cloud(.ensureNetwork(let cidr, let pods, let services)):
            let range = cidr.map { "\($0)" } ?? "of a free range"
            return (plan.networkSummary ?? "network \(range)") + ", pods \(pods), services \(services)"
        case .cloud(.createMachine(let desired)):
            return
                "\(desired.name): \(desired.role.rawValue), \(Self.size(of: desired)), zone \(desired.zone)"
                + (desired.role.isNodeRole ? ", pods \(desired.podCIDR)" : "")
                + (desired.replaces.map { ", replaces \($0)" } ?? "")
        case .cloud(.startMachine): return "start \(name)"
        case .cloud(.stopMachine): return "stop \(name)"
        case .cloud(.deleteMachine): return name + loss(of: name, in: plan)
        case .cloud(.resizeMachine(let instanceType)): return "\(name) becomes \(instanceType)"
        case .cloud(.setRoute(let range, let machine)): return "route \(range) to \(machine)"
        case .cloud(.deleteRoute(let range)): return "route \(range)"
        case .cloud(.deleteNetwork): return "network \(name)"
        case .cloud(.deleteVolume): return "volume \(name) with its data"
        case .cloud(.replacePolicies): return "replace the machines' policies"
        case .cloud(.publishIssuer(let url)): return "publish the issuer \(url), with an identity provider in IAM"
        case .cloud(.withdrawIssuers(let providers, let stores)): return "issuers: \((providers + stores).joined(separator: ", "))"
        case .record(.useIssuer(let url)): return "record that API servers may sign tokens as \(url)"
        case .machine(.connect): return "log in, host key verified"
        case .machine(.stageBinaries(let version)): return "copy Kubernetes \(version) to \(name), and check that it runs"
        case .machine(.installBinaries(let version)): return "Kubernetes \(version)"
        case .machine(.installContent):
            if step.reason.field == SettingsChange.reasonField { return step.reason.new ?? "" }
            // Only the delivery finds out which files differ.
            let isChange = step.reason.old != nil && step.reason.old != Reason.unknownValue
            return "units, configuration and certificates" + (isChange ? ", restarting the services whose files change" : "")
        case .machine(.storeRecoveryBundle): return "recovery bundle (root-only copy of the spec and secrets)"
        case .machine(.startEtcd): return "start etcd on \(step.machineName), if its data is there"
        case .machine(.startServices(let services)): return "start \(list(services)) on \(step.machineName)"
        case .machine(.stopServices(let services)): return "stop \(list(services)) on \(step.machineName)"
        case .machine(.upgradePackages): return "upgrade the packages of \(name)"
        case .machine(.rebootMachine): return "reboot \(name) if an update needs it"
        case .etcd(.joinEtcd): return "\(name) joins etcd, initially as a learner"
        case .etcd(.leaveEtcd): return "\(name) as a member of etcd"
        case .etcd(.handOverEtcd): return "move etcd leadership off \(name)"
        case .etcd(.restoreEtcd(let backup, let machine, _)): return "restore etcd from backup \(backup) on \(machine)"
        case .etcd(.formEtcd(_, let members)): return "form etcd on \(members.joined(separator: ", "))"
        case .cluster(.waitForAPI): return "wait until the API responds"
        case .cluster(.applyManifests): return "apply the cluster's own roles and bindings"
        case .cluster(.applyAddon(_, _, true?)): return "reset \(addon(name))"
        case .cluster(.applyAddon) where name == "images": return "copy the loaded images to the machines"
        case .cluster(.applyAddon): return "\(step.reason.old == nil ? "install" : "update") \(addon(name))"
        case .cluster(.removeAddon) where step.deletes == nil && !plan.targets(of: .applyRelease).isEmpty:
            return "the record of \(addon(name)), without any object"
        case .cluster(.removeAddon): return addon(name)
        case .cluster(.deleteKeptObjects): return "the objects that were kept from \(name)"
        case .cluster(.applyRelease(_, _, let change)): return "\(change.rawValue) the Helm release \(name), chart \(step.reason.new ?? "")"
        case .cluster(.uninstallRelease): return "uninstall the Helm release \(name)"
        case .cluster(.disownRelease): return "let go of the Helm release \(name), and delete nothing"
        case .cluster(.spreadDNS): return "move a DNS pod if all share a node"
        case .cluster(.admitNode): return step.reason.old == nil ? "admit node \(name)" : "update node \(name)"
        case .cluster(.deleteNode): return "remove node \(name)"
        case .cluster(.taintNode): return "prefer other nodes to \(name) for new pods"
        case .cluster(.cordonNode): return "no new pods on \(name)"
        case .cluster(.drainNode(let options)): return "move the pods of \(name), within \(options.timeout)"
        case .cluster(.uncordonNode): return "\(name) takes pods again"
        case .cluster(.validateNode): return "wait until \(name) is healthy, before others follow"
        case .record(.ensureSecrets): return "certificate authorities and keys, stored encrypted"
        case .record(.markEtcd(.initialised)): return "record that etcd exists: it is never formed again"
        case .record(.markEtcd): return "allow etcd to bootstrap, once"
        case .record(.markDeleting): return "record that the delete has begun: only delete works from here on"
        case .record(.forgetCluster): return "state and secrets of \(name)"
        }
    }

    /// Returns the step's reason in parentheses if it adds information, which is when an existing resource differs. Re-created resources
    /// need no explanation. The JSON plan has the full reason.
    static func note(_ step: Step) -> String? {
        guard let old = step.reason.old else { return nil }
        switch step.action.name {
        case .startMachine, .stopMachine, .taintNode, .drainNode, .validateNode, .ensureSecrets, .formEtcd, .joinEtcd, .handOverEtcd,
            .startEtcd, .stageBinaries, .upgradePackages, .rebootMachine, .waitForAPI, .markEtcd, .useIssuer, .markDeleting, .forgetCluster,
            .deleteKeptObjects, .disownRelease, .applyManifests:
            return nil
        case .deleteMachine, .deleteNetwork, .deleteVolume, .deleteRoute, .deleteNode, .leaveEtcd, .restoreEtcd, .removeAddon,
            .publishIssuer, .withdrawIssuers, .spreadDNS, .applyRelease, .uninstallRelease:
            // A flag's value, a number or a pool's name means nothing without the field.
            return Bool(old) == nil && Int(old) == nil && step.reason.field != "spec.pools" ? " (\(old))" : " (\(step.reason))"
        case .installBinaries, .installContent:
            if old == Reason.unknownValue { return " (compared once the machine is reachable)" }
            return step.reason.listsDamage ? " (\(old))" : " (\(step.reason))"
        case .storeRecoveryBundle: return old == Reason.unknownValue ? " (compared once the machine is reachable)" : nil
        // Digests mean nothing to the user.
        case .applyAddon: return old.prefix { $0 != "@" }.allSatisfy(\.isHexDigit) ? nil : " (\(old))"
        case .ensureNetwork, .replacePolicies, .createMachine, .resizeMachine, .setRoute, .connect, .startServices, .stopServices,
            .admitNode, .cordonNode,
            .uncordonNode:
            return " (\(step.reason))"
        }
    }

    /// The user's own manifests are applied like add-ons, but the spec doesn't call them that.
    private static func addon(_ name: String) -> String {
        Addon.isOwn(name) || name == Addon.imagesName ? "the add-on \(name)" : "the manifests of \(name)"
    }

    private static func list(_ services: [NodeService]) -> String { services.map(\.rawValue).joined(separator: ", ") }

}
