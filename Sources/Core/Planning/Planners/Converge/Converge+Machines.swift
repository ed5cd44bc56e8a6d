import Bootstrap
import ClusterModel

/// Creates and starts machines, and delivers their binaries and files.
extension Converge {
    mutating func planMachine(_ machine: MachineSituation) throws {
        let address = Address(.machine, machine.design.name)
        if machine.needsCreation {
            prepared[machine.design.name] = [
                builder.add(
                    address, .cloud(.createMachine(design: machine.design)), after: prerequisites,
                    reason: Reason("machine", new: machine.design.host.map { "\($0.address)" } ?? machine.design.instanceType))
            ]
        }
    }

    mutating func planRoute(_ machine: MachineSituation) throws {
        let design = machine.design
        let lacksRoute = input.observation.cloud.routes[design.podCIDR.description] != design.name
        if lacksRoute, let other = input.otherMachine(at: design.podCIDR, than: design.name) {
            throw SlipwayError(
                .refused, at: Address(.route, design.name), doing: "planning",
                cause: "its pod range \(design.podCIDR) is routed to \(other), which exists and has pods in that range",
                hint: "replace it: slipway rolling-update cluster \(name) --machine \(design.name) --yes")
        }
        // The route comes first where it can, because kubelet starts at boot and must find its pods reachable. EC2 refuses a route to a
        // stopped instance.
        let startsFirst = machine.needsStart && !input.desired.spec.cloud.provider.traits.sharesHost
        if startsFirst { planStart(machine) }
        if lacksRoute {
            routes[design.name] = builder.add(
                Address(.route, design.name), .cloud(.setRoute(podCIDR: design.podCIDR, machine: design.name)),
                after: prerequisites + (prepared[design.name] ?? []), reason: Reason("pod range", new: "\(design.podCIDR)"))
        }
        if machine.needsStart, !startsFirst { planStart(machine) }
    }

    private mutating func planStart(_ machine: MachineSituation) {
        let design = machine.design
        var before = prerequisites + [routes[design.name]].compactMap { $0 }
        if let old = machine.entry?.instanceType, old != design.instanceType {
            before.append(
                builder.add(
                    Address(.machine, design.name), .cloud(.resizeMachine(instanceType: design.instanceType)), after: prerequisites,
                    reason: Reason("instanceType", old: old, new: design.instanceType)))
        }
        prepared[design.name, default: []].append(
            builder.add(
                Address(.machine, design.name), .cloud(.startMachine), after: before,
                reason: Reason("status", old: "stopped", new: "running")))
    }

    mutating func planContent(_ machines: [MachineSituation]) throws {
        let machines = machines.filter { !changedInPlace.contains($0.design.name) }
        for (machine, digest) in zip(machines, input.content.specDigests(machines.map(\.design))) {
            let name = machine.design.name
            if let delivered = try deliver(machine, digest: digest.get(), after: prepared[name] ?? prerequisites) {
                prepared[name] = delivered
            }
        }
    }

    /// Updates the active members one at a time, each after the previous one is healthy, so that a bad change doesn't spread.
    /// Nodes that need repair or are joining go first.
    mutating func planActiveMembers() throws {
        var turn = membership + controlPlane.filter { !isActiveMember($0) }.flatMap { prepared[$0.design.name] ?? [] }
        for machine in controlPlane where isActiveMember(machine) && !changedInPlace.contains(machine.design.name) {
            let (name, digest) = (machine.design.name, try input.content.specDigest(machine.design))
            guard let delivered = try deliver(machine, digest: digest, after: prepared[name] ?? prerequisites, turn: turn) else { continue }
            prepared[name] = delivered
            turn = delivered
        }
    }

    /// Returns whether the machine is a voting member of etcd, and runs both etcd and the API server.
    func isActiveMember(_ machine: MachineSituation) -> Bool {
        mark.isInitialised && machine.design.role == .controlPlane && machine.isActive(.etcd) && machine.isActive(.apiserver)
            && !isJoining(machine)
    }

    /// Adds steps for binaries, files and certificates that differ. Returns nil if none do.
    /// - Parameter turn: The steps that must finish before anything restarts on this machine.
    mutating func deliver(_ machine: MachineSituation, digest: String, after: [String], turn: [String] = []) throws -> [String]? {
        let name = machine.design.name
        let host = Address(.host, name)
        let facts = machine.facts
        let version = machine.design.version ?? version
        let companions = try companionBinaries(for: machine.design.role, version)
        let needsBinaries = facts?.binaries != version || facts?.companions ?? [] != companions
        let differs = facts?.specDigest != digest
        let damaged = facts?.damagedFiles ?? []
        let renewal = CertificateRenewal.reason(for: facts, now: input.now)
        guard needsBinaries || differs || !damaged.isEmpty || renewal != nil else { return nil }
        // If the machine is just starting or is unreachable, the steps inspect it again when they run.
        let unseen = machine.lacksFacts && machine.entry?.providerID != nil
        let connected = builder.add(
            host, .machine(.connect), after: after + bastionSteps, guards: isHostDown(machine) ? [.hostResponds] : [],
            reason: machine.unreachable.map { Reason("login", old: $0, new: "verified") } ?? Reason("login", new: "verified"))
        var done = [connected]
        // On a new machine, files and binaries can be installed in parallel.
        let isNew = machine.needsCreation || facts.map { $0.binaries == nil && $0.specDigest == nil } ?? false
        if needsBinaries {
            if facts?.binaries == version { repinned.insert(name) }
            done.append(
                builder.add(
                    host, .machine(.installBinaries(version: version)), after: [connected] + uploads(before: machine),
                    reason: facts?.binaries == version
                        ? Reason(binaries: facts?.companions ?? [], changingTo: companions)
                        : Reason(
                            "kubernetesVersion", old: unseen ? Reason.unknownValue : facts?.binaries.map { "\($0)" }, new: "\(version)")))
        }
        if differs || !damaged.isEmpty || renewal != nil {
            let reruns = !damaged.isEmpty && NodeSettings(of: machine.design, in: spec).rerunsSetupScript(after: damaged)
            let rerun = reruns ? "; runs setupScript" : ""
            let reason =
                damaged.isEmpty
                ? !differs && renewal != nil
                    ? renewal ?? Reason("certificates")
                    : Reason("content", old: unseen ? Reason.unknownValue : facts?.specDigest.map(short), new: short(digest))
                : Reason(
                    "content", old: "missing or \(Reason.damage): \(damaged.joined(separator: ", "))\(rerun)", new: short(digest))
            done.append(
                builder.add(
                    host, .machine(.installContent(specDigest: digest)), after: (isNew ? [connected] : done) + turn,
                    // This restarts services, so only one control plane node changes at a time and the API stays up.
                    tokens: mark.isInitialised && machine.design.role == .controlPlane ? [.unavailable(pool: machine.design.pool)] : [],
                    reason: settingsChange(of: machine)?.reason ?? reason))
        }
        return done
    }

    /// Returns the steps that a machine's upload yields to. Uploads share one link, so a new control plane gets it first, and starts while
    /// the workers receive their binaries.
    private func uploads(before machine: MachineSituation) -> [String] {
        guard !mark.isInitialised, machine.design.role == .worker, spec.assets.isFolder, !spec.cloud.provider.traits.sharesHost else {
            return []
        }
        return controlPlane.flatMap { prepared[$0.design.name] ?? [] }
    }

    /// Starts the container runtime before the API is up. Only for new clusters, because in an existing one kubelet may be held back until
    /// the API returns.
    mutating func planRuntime(_ machine: MachineSituation) {
        let name = machine.design.name
        guard !mark.isInitialised, !changedInPlace.contains(name) else { return }
        let delivered = prepared[name] ?? []
        let started = start([.podBridge, .containerd], part: "runtime", on: machine, after: delivered, blocksLaterSteps: false)
        runtimes[name] = started.map { [$0] } ?? delivered
    }
}

extension Reason {
    /// Creates a reason that names only the components whose versions differ.
    fileprivate init(binaries old: [String], changingTo new: [String]) {
        let (removed, added) = (old.filter { !new.contains($0) }, new.filter { !old.contains($0) })
        self.init(
            "binaries", old: removed.isEmpty ? nil : removed.joined(separator: ", "),
            new: added.isEmpty ? nil : added.joined(separator: ", "))
    }
}
