import Bootstrap
import ClusterModel

/// Creates and starts machines, and delivers their binaries and files.
extension Converge {
    mutating func planMachine(_ machine: MachineSituation) throws {
        let address = Address(.machine, machine.design.name)
        if machine.needsCreation {
            prepared[machine.design.name] = [
                builder.add(
                    address, .cloud(.createMachine(design: machine.design)), after: ground,
                    reason: Reason("machine", new: machine.design.host.map { "\($0.address)" } ?? machine.design.instanceType))
            ]
        }
    }

    mutating func planRoute(_ machine: MachineSituation) throws {
        let design = machine.design
        if let other = input.otherMachine(at: design.podCIDR, than: design.name) {
            throw SlipwayError(
                .refused, at: Address(.route, design.name), doing: "planning",
                cause: "its pod range \(design.podCIDR) is routed to \(other), which exists and has pods in that range",
                hint: "replace it: slipway rolling-update cluster \(name) --machine \(design.name) --yes")
        }
        let lacksRoute = input.observation.cloud.routes["\(design.podCIDR)"] != design.name
        // The route comes first where it can, because kubelet starts at boot and must find its pods reachable. EC2 refuses a route to a
        // stopped instance.
        let startsFirst = machine.needsStart && !input.desired.spec.cloud.provider.traits.sharesHost
        if startsFirst { planStart(machine) }
        if lacksRoute {
            routes[design.name] = builder.add(
                Address(.route, design.name), .cloud(.setRoute(podCIDR: design.podCIDR, machine: design.name)),
                after: ground + (prepared[design.name] ?? []), reason: Reason("pod range", new: "\(design.podCIDR)"))
        }
        if machine.needsStart, !startsFirst { planStart(machine) }
    }

    private mutating func planStart(_ machine: MachineSituation) {
        let design = machine.design
        var before = ground + [routes[design.name]].compactMap { $0 }
        if let old = machine.entry?.instanceType, old != design.instanceType {
            before.append(
                builder.add(
                    Address(.machine, design.name), .cloud(.resizeMachine(instanceType: design.instanceType)), after: ground,
                    reason: Reason("instanceType", old: old, new: design.instanceType)))
        }
        prepared[design.name, default: []].append(
            builder.add(
                Address(.machine, design.name), .cloud(.startMachine), after: before,
                reason: Reason("status", old: "stopped", new: "running")))
    }

    mutating func planContent(_ machine: MachineSituation) throws {
        let name = machine.design.name
        guard !changedInPlace.contains(name), let delivered = try deliver(machine, after: prepared[name] ?? ground) else { return }
        prepared[name] = delivered
    }

    /// One after the other, each once the one before is healthy again: what breaks one of them must not get to the next. Those that lack
    /// something and those that join come before.
    mutating func planServingControlPlaneNodes() throws {
        var turn = membership + controlPlane.filter { !isServing($0) }.flatMap { prepared[$0.design.name] ?? [] }
        for machine in controlPlane where isServing(machine) {
            let name = machine.design.name
            guard !changedInPlace.contains(name), let delivered = try deliver(machine, after: prepared[name] ?? ground, turn: turn) else {
                continue
            }
            prepared[name] = delivered
            turn = delivered
        }
    }

    /// It is a control plane node that others rely on.
    func isServing(_ machine: MachineSituation) -> Bool {
        mark.isInitialised && machine.design.role == .controlPlane && machine.isActive(.etcd) && machine.isActive(.apiserver)
            && !isJoining(machine)
    }

    /// Brings binaries, files and certificates where they differ; nil when nothing does.
    /// - Parameter turn: what has to be done before anything is restarted for it.
    mutating func deliver(_ machine: MachineSituation, after: [String], turn: [String] = []) throws -> [String]? {
        let name = machine.design.name
        let host = Address(.host, name)
        let digest = try input.content.specDigest(machine.design)
        let facts = machine.facts
        let version = machine.design.version ?? version
        let companions = try NodeBinaries(for: machine.design.role, version, of: input.desired.spec).companions
        let needsBinaries = facts?.binaries != version || facts?.companions ?? [] != companions
        let differs = facts?.specDigest != digest
        let damaged = facts?.damagedFiles ?? []
        let renewal = CertificateRenewal.reason(for: facts, now: input.now)
        guard needsBinaries || differs || !damaged.isEmpty || renewal != nil else { return nil }
        // A machine that was just started or does not answer is looked at again by the steps themselves.
        let unseen = machine.isOpaque && machine.entry?.providerID != nil
        let connected = builder.add(
            host, .machine(.connect), after: after + bastionSteps,
            reason: machine.unreachable.map { Reason("login", old: $0, new: "verified") } ?? Reason("login", new: "verified"))
        var done = [connected]
        // Where nothing runs yet, files and binaries need not wait for each other.
        let isNew = machine.needsCreation || facts.map { $0.binaries == nil && $0.specDigest == nil } ?? false
        if needsBinaries {
            done.append(
                builder.add(
                    host, .machine(.installBinaries(version: version)), after: [connected],
                    reason: facts?.binaries == version
                        ? Reason(binaries: facts?.companions ?? [], changingTo: companions)
                        : Reason("kubernetesVersion", old: unseen ? "not known" : facts?.binaries.map { "\($0)" }, new: "\(version)")))
        }
        if differs || !damaged.isEmpty || renewal != nil {
            let reason =
                damaged.isEmpty
                ? !differs && renewal != nil
                    ? renewal ?? Reason("certificates")
                    : Reason("content", old: unseen ? "not known" : facts?.specDigest.map(short), new: short(digest))
                : Reason("content", old: "changed on the machine: \(damaged.joined(separator: ", "))", new: short(digest))
            done.append(
                builder.add(
                    host, .machine(.installContent(specDigest: digest)), after: (isNew ? [connected] : done) + turn,
                    // What runs is restarted for it: one control plane node after the other, so that the API goes on.
                    tokens: mark.isInitialised && machine.design.role == .controlPlane ? [.unavailable(pool: machine.design.pool)] : [],
                    reason: reason))
        }
        return done
    }

    /// Containers can be run before there is an API. In a cluster that had one, kubelet may be held back until it is there again,
    /// so this is for new ones only.
    mutating func planRuntime(_ machine: MachineSituation) {
        let name = machine.design.name
        guard !mark.isInitialised, !changedInPlace.contains(name) else { return }
        let delivered = prepared[name] ?? []
        let started = start([.podBridge, .containerd], part: "runtime", on: machine, after: delivered, holdsUpOthers: false)
        runtimes[name] = started.map { [$0] } ?? delivered
    }
}

extension Reason {
    /// Names only the components whose versions differ.
    fileprivate init(binaries old: [String], changingTo new: [String]) {
        let (removed, added) = (old.filter { !new.contains($0) }, new.filter { !old.contains($0) })
        self.init(
            "binaries", old: removed.isEmpty ? nil : removed.joined(separator: ", "),
            new: added.isEmpty ? nil : added.joined(separator: ", "))
    }
}
