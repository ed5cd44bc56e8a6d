import Addons
import Bootstrap
import ClusterModel
import Drivers
import Foundation
import Planning

/// Reads the actual state for planning and validation: the cloud in a few calls, all machines concurrently, and the API.
package struct Observer: Sendable {
    let cloud: any Cloud
    let login: MachineLogin
    let api: APIConnection
    /// How long one machine may take to respond.
    var timeout: Duration = .seconds(15)
    var workload = Reading.nothing
    /// If set, only these machines and their nodes are read, and none of their pods.
    var machines: Set<String>?
    var cloudToken: Secret?
    /// Whether this process is a keeper on the control plane, which leaves the keepers' tokens alone.
    var isInside = false
    var inspection = Inspection()
    let filter: SecretFilter

    /// Limits the work on machines, for a caller that ignores the rest.
    package struct Inspection: Sendable {
        /// If set, only these machines are logged in to.
        var logins: Set<String>?
        /// If set, only these machines are checked for all kinds of damage.
        var thorough: Set<String>?
    }

    /// How much of the workload to read.
    package enum Reading {
        case nothing
        /// Only the things that a plan needs: where the DNS pods run, and which add-ons have another cloud token.
        case dnsPlacement
        /// All pods, and the other things that only a validation reads.
        case health
    }

    func observe(_ state: ClusterState, hasSecrets: Bool) async throws -> Observation {
        let inCloud = try await cloud.observe(stored: state, only: machines)
        guard hasSecrets else { return Observation(cloud: inCloud) }
        // A machine that was stopped and started outside Slipway may have a new address.
        let located = state.refreshed(by: inCloud)
        return await withChildTasks { tasks in
            let hosts = tasks.start { await allHosts(inCloud, state: located) }
            let cluster = tasks.start { await self.cluster(inCloud, state: located) }
            let seen = Observation(cloud: inCloud, hosts: await hosts.value, cluster: await cluster.value)
            var whole = seen.withFloatingAddress(of: state).withEndpoint
            whole.cluster.blockedAPI = await blockedAPI(in: whole, state: located)
            return filter.hiding(whole)
        }
    }

    private func blockedAPI(in seen: Observation, state: ClusterState) async -> BlockedAPI? {
        guard seen.cluster.api.status == .unreachable, seen.cluster != .unknown, machines == nil, !isInside else { return nil }
        let connectsDirectly = state.desired.spec.cloud.provider.traits.proxiesAPILocally
        let serving = state.machines.controlPlane.filter { machine in
            let services = seen.hosts[machine.name]?.facts?.services
            return services?[.apiserver] == .active && (connectsDirectly || services?[.apiAddress] == .active)
        }
        return await APIPathCheck(api: api, login: login).blockedAPI(on: serving, state: state)
    }

    /// Adds the data that a drain needs: all pods, their disruption budgets, and the volumes that are bound to particular nodes.
    func addingWorkload(to seen: Observation, state: ClusterState) async -> Observation {
        // Don't wait again for an API that couldn't even list its nodes.
        guard seen.cluster.api.status == .ready || !seen.cluster.nodes.isEmpty else { return seen }
        var whole = seen
        do {
            let access = try await api.access(state.refreshed(by: seen.cloud))
            try await withChildTasks { tasks in
                let pods = tasks.start { try await access.pods(namespace: nil) }
                let budgets = tasks.start { try await access.disruptionBudgets() }
                // Deleting a Node is the usual way to free the pods of a hung machine, whose disk still holds its volumes.
                let unregistered = Set(state.machines.values.filter(\.isNode).map(\.name)).subtracting(seen.cluster.nodes.map(\.name))
                var volumes = try await access.boundVolumes(
                    among: seen.cluster.nodes + unregistered.sorted().map { NodeObservation(name: $0) })
                if state.desired.spec.cloud.provider.traits.movesVolumes {
                    let cordoned = seen.cluster.nodes.filter { $0.annotations[DesiredNode.cordonAnnotation] != nil }.map(\.name)
                    for node in cordoned + unregistered.sorted() { volumes += try await MoveRecord(of: node, in: access).missingVolumes() }
                }
                whole.cluster.workload = ClusterObservation.Workload(
                    pods: try await pods.value, budgets: try await budgets.value, boundVolumes: volumes.isEmpty ? nil : volumes)
            }
        } catch {
            whole.cluster = Self.unread(because: error)
        }
        return filter.hiding(whole)
    }

    private static func unread(because error: any Error) -> ClusterObservation {
        ClusterObservation(api: APIHealth(status: .notReady, details: [SlipwayError(wrapping: error, doing: "observing").cause]))
    }

    private func allHosts(_ cloud: CloudObservation, state: ClusterState) async -> [String: HostObservation] {
        var copy = state
        // The cloud may have lost or replaced the floating address.
        if let network = cloud.network, state.desired.spec.cloud.provider.traits.hasReplaceableAddress { copy.network = network.record }
        let state = copy
        return await withTaskGroup(of: (String, HostObservation).self) { group in
            // Skip machines without an address in the state: their creation was never confirmed.
            for machine in cloud.machines where machine.status == .running && state.machines[machine.name]?.address != nil {
                guard machines?.contains(machine.name) ?? true, inspection.logins?.contains(machine.name) ?? true else { continue }
                group.addTask { (machine.name, await host(machine.name, state: state)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func host(_ name: String, state: ClusterState) async -> HostObservation {
        do {
            let script = inspection.thorough?.contains(name) == false ? ObservationScript.briefScript : ObservationScript.script
            let result = try await login.attempt(script, on: name, state: state, timeout: timeout)
            guard result.exitStatus == 0 else { return .unreachable(reason: "its facts could not be read: \(result.errorText)") }
            var facts = try ObservationScript.facts(from: result.text, role: state.machines[name]?.role)
            // Only a plan compares tokens, so that anyone can validate with a read-only one.
            let token: Secret? = workload == .dnsPlacement && !isInside ? cloudToken : nil
            let outdated = LiveSetting.outdated(in: result.text, on: name, state: state, token: token)
            if !outdated.isEmpty { facts.damagedFiles = Set(facts.damagedFiles + outdated.map(\.damage.description)).sorted() }
            return .reached(facts)
        } catch {
            return .unreachable(reason: LoginFailure(SlipwayError(wrapping: error, doing: "observing")))
        }
    }

    private func cluster(_ cloud: CloudObservation, state: ClusterState) async -> ClusterObservation {
        guard cloud.network?.isUp == true, state.network != nil, state.etcd.isInitialised else { return .unknown }
        do {
            let access = try await api.access(state)
            return try await withChildTasks { tasks in
                let each = tasks.start { await self.controlPlane(cloud, state: state) }
                let health = await access.health()
                let controlPlane = await each.value
                guard health.status != .unreachable else { return ClusterObservation(api: health, controlPlane: controlPlane) }
                if let machines {
                    let named = try await machines.sorted().concurrentMap { try await access.node($0) }
                    return ClusterObservation(api: health, controlPlane: controlPlane, nodes: named.compactMap(\.self))
                }
                let nodes = tasks.start { try await access.nodes() }
                let marker = tasks.start { try await access.get(path: ClusterManifests.recordPath) }
                let addons = tasks.start { try await self.addons(access, of: state, api: health) }
                let releases = tasks.start { self.workload == .nothing ? [] : try await access.metadata(at: HelmRevision.listPath) }
                let names = tasks.start { await self.names(cloud, state: state) }
                let workload = tasks.start { try await self.workload(access) }
                var seen = try await addons.value
                seen.controlPlane = controlPlane
                seen.nodes = try await nodes.value
                seen.names = await names.value
                seen.manifestsDigest = ClusterManifests.digest(in: try await marker.value, cluster: state.identity)
                seen.workload = try await workload.value
                do {
                    seen.helmReleases = HelmRevision.newest(among: try await releases.value).nilIfEmpty
                } catch let error as SlipwayError {
                    // One damaged Secret fails the whole list, and must not block work on machines.
                    seen.helmFailure = error.cause
                }
                if self.workload != .nothing, seen.addons?[AddonSpec.dns] != nil {
                    let pods = try? await DNSPods(in: access)
                    seen.dnsPlacement = try? await pods?.placement(among: seen.nodes)
                    seen.isDNSScaledToZero = try? await pods?.areScaledToZero()
                }
                if self.workload != .nothing { seen.waitingVolumes = await waitingVolumes(on: seen.nodes, access, cloud, state: state) }
                if self.workload == .dnsPlacement {
                    seen.outdatedTokens = try await outdatedTokens(access, of: state, installed: seen.addons)
                }
                if self.workload == .health, let installed = seen.addons {
                    // Edits are only warnings, so a failed read must not make the API look down.
                    seen.editedObjects = try? await Addon.editedObjects(of: installed, state: state, in: access)
                }
                return seen
            }
        } catch {
            return Self.unread(because: error)
        }
    }

    /// Leaves out a machine that can't be asked. Its pods are still reported as waiting.
    private func waitingVolumes(
        on nodes: [NodeObservation], _ access: any ClusterAccess, _ cloud: CloudObservation, state: ClusterState
    ) async -> [String: [WaitingVolume]]? {
        guard state.desired.spec.cloud.provider.traits.usesExistingHosts else { return nil }
        let copied = (try? await access.get(path: HostVolume.copiedListPath)?["items"]?.elements) ?? []
        let destinations = Set(copied.compactMap(HostVolume.init).compactMap { state.destination(of: $0.folder) })
        let expecting = nodes.filter { node in
            node.annotations[WaitingVolume.nodeAnnotation] != nil
                || state.machines[node.name]?.host.map { destinations.contains("\($0.address)") } == true
        }
        let names = Set(expecting.map(\.name)).subtracting(cloud.silentMachines)
        let found = try? await names.sorted().concurrentMap { name in
            (name, try? await VolumeHandover(of: name, state: state, cluster: access, login: login)?.waitingVolumes())
        }
        return Dictionary(uniqueKeysWithValues: found ?? []).compactMapValues(\.self).nilIfEmpty
    }

    /// Checks cluster DNS, only for a validation. One machine is enough, because all have the same route to the DNS service.
    private func names(_ cloud: CloudObservation, state: ClusterState) async -> APIHealth? {
        guard workload == .health, let server = state.desired.spec.dnsAddress else { return nil }
        let running = cloud.machines.filter { $0.status == .running && $0.isSilent != true && state.machines[$0.name]?.address != nil }
        var failure: APIHealth?
        // A failed login says nothing about DNS, so a control plane machine stands in for the worker.
        for role in [MachineRole.worker, .controlPlane] {
            guard let machine = running.first(where: { $0.role == role }) else { continue }
            do {
                let answer = try await login.attempt(DNSProbe.script(server), on: machine.name, state: state, timeout: timeout)
                return DNSProbe.health(from: answer.text, errors: answer.errorText, expected: state.desired.spec.network.apiServiceAddress)
            } catch {
                failure = APIHealth(status: .unreachable, details: [SlipwayError(wrapping: error, doing: "asking for a name").cause])
            }
        }
        return failure
    }

    private func workload(_ access: any ClusterAccess) async throws -> ClusterObservation.Workload? {
        switch workload {
        case .nothing, .dnsPlacement: return nil
        case .health:
            let pods = try await access.explainedPods(namespace: nil)
            return ClusterObservation.Workload(pods: pods, budgets: [])
        }
    }

    /// Checks the API server on each running control plane node, concurrently. Only done to validate the cluster or some machines.
    private func controlPlane(_ cloud: CloudObservation, state: ClusterState) async -> [String: APIHealth] {
        guard workload == .health || machines != nil else { return [:] }
        return await withTaskGroup(of: (String, APIHealth).self) { group in
            for machine in cloud.machines where machine.role == .controlPlane && machine.status == .running {
                guard let entry = state.machines[machine.name], entry.address != nil else { continue }
                group.addTask { (machine.name, await ownAPI(of: entry, state: state)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// Checks one API server from here, or on its own machine if that is behind a bastion.
    private func ownAPI(of controlPlaneNode: MachineEntry, state: ClusterState) async -> APIHealth {
        guard state.bastion(to: controlPlaneNode) != nil else { return await api.health(of: controlPlaneNode, state: state) }
        return await APIPathCheck(api: api, login: login).localHealth(of: controlPlaneNode.name, state: state)
    }
}

extension Observation {
    /// The observation with endpoint membership, as reported by the cloud, added to each reachable control plane machine. Planning and
    /// validation treat it as one of the machine's services, regardless of what provides it.
    var withEndpoint: Observation {
        guard let members = cloud.endpointMachines else { return self }
        var copy = self
        for machine in cloud.machines where machine.role == .controlPlane {
            guard case .reached(var facts) = hosts[machine.name] else { continue }
            facts.services[.apiAddress] = members.contains(machine.name) ? .active : .inactive
            copy.hosts[machine.name] = .reached(facts)
        }
        return copy
    }
}
