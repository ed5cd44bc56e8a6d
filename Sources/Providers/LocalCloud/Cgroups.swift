import ClusterModel
import Glibc
import HostFiles

/// The host's v1 and v2 cgroup hierarchies. A machine has one cgroup in each, which holds all its processes, including any that a killed
/// systemd-nspawn leaves behind. That avoids recording process IDs, which may be reused after a reboot.
struct Cgroups: Sendable, Equatable {
    struct Hierarchy: Sendable, Equatable {
        var path: String
        var isUnified: Bool
        /// The controllers: for v1 those in the mount options, for v2 those available at the root.
        var controllers: [String]
    }

    var hierarchies: [Hierarchy]
    /// The parent folder and suffix of a unit's cgroup on a systemd host. Both are empty on other hosts.
    var unitParent = ""
    var unitSuffix = ""

    /// Parses `/proc/self/mountinfo`. A hierarchy that is mounted twice counts once.
    init(mountinfo: String) {
        hierarchies = []
        for mount in MountTable(mountinfo).mounts where mount.type == "cgroup" || mount.type == "cgroup2" {
            let isUnified = mount.type == "cgroup2"
            let controllers = isUnified ? [] : mount.superOptions.filter { $0 != "rw" && $0 != "ro" }
            let isKnown = hierarchies.contains { $0.isUnified == isUnified && $0.controllers == controllers }
            if !isKnown { hierarchies.append(Hierarchy(path: mount.path, isUnified: isUnified, controllers: controllers)) }
        }
    }

    static func current() throws -> Cgroups {
        var cgroups = Cgroups(mountinfo: try disk.text("/proc/self/mountinfo") ?? "")
        if MachineLaunch.hostRunsSystemd {
            cgroups.unitParent = "system.slice/"
            cgroups.unitSuffix = ".service"
        }
        for index in cgroups.hierarchies.indices where cgroups.hierarchies[index].isUnified {
            let text = try disk.text("\(cgroups.hierarchies[index].path)/cgroup.controllers") ?? ""
            cgroups.hierarchies[index].controllers = text.split(whereSeparator: \.isWhitespace).map(String.init)
        }
        return cgroups
    }

    /// The hierarchies in which Slipway creates cgroups. systemd manages the others, but only some of the v1 controllers.
    private var ownHierarchies: [Hierarchy] {
        hierarchies.filter { unitParent.isEmpty || !($0.isUnified || $0.controllers.contains { $0.hasPrefix("name=") }) }
    }

    /// Returns the folders that `make` creates.
    func ownFolders(_ name: String) -> [String] { ownHierarchies.map { "\($0.path)/\(name)" } }

    func folders(_ name: String) -> [String] {
        ownFolders(name) + (unitParent.isEmpty ? [] : hierarchies.map { "\($0.path)/\(unitParent)\(name)\(unitSuffix)" })
    }

    /// Returns the `cgroup.procs` files of `ownFolders`. A process joins the cgroup by writing `0` to each.
    func procsFiles(_ name: String) -> [String] { ownFolders(name).map { "\($0)/cgroup.procs" } }

    /// Creates the cgroup, ready to accept processes.
    func make(_ name: String) throws {
        for hierarchy in ownHierarchies {
            let folder = "\(hierarchy.path)/\(name)"
            try disk.createFolder(folder, mode: 0o755)
            guard !hierarchy.isUnified, hierarchy.controllers.contains("cpuset") else { continue }
            // A new cpuset is empty and accepts no processes.
            for setting in ["cpuset.cpus", "cpuset.mems"] where try isEmpty("\(folder)/\(setting)") {
                try disk.set("\(folder)/\(setting)", to: try disk.text("\(hierarchy.path)/\(setting)") ?? "")
            }
            try disk.set("\(folder)/cgroup.clone_children", to: "1")
        }
    }

    /// Sets the limits of an existing cgroup.
    func limit(_ name: String, to limits: MachineLimits) throws {
        // In systemd's hierarchies, the limits are unit properties.
        for hierarchy in ownHierarchies {
            for setting in limits.settings(of: hierarchy, cgroup: name) {
                let path = "\(hierarchy.path)/\(setting.file)"
                if setting.isOptional, !disk.exists(path) { continue }
                try disk.set(path, to: setting.value)
            }
        }
    }

    private func isEmpty(_ path: String) throws -> Bool {
        (try disk.text(path) ?? "").allSatisfy(\.isWhitespace)
    }

    /// Returns all processes in the cgroup and its descendants, in any hierarchy.
    func members(_ name: String) throws -> Set<Int32> { Set(try folders(name).flatMap(Self.processes)) }

    /// Returns the machine's PID 1, or nil if the machine isn't running.
    func leader(_ name: String) throws -> ProcessStatus? {
        let depth = ProcessStatus.read("self")?.namespacePIDs.count ?? 1
        // Every observation asks for this. A running machine is in each hierarchy, and cgroup v1 has a dozen of them.
        for folder in folders(name) {
            for process in try Self.processes(below: folder) {
                if let status = ProcessStatus.read("\(process)"), status.isInit(below: depth) { return status }
            }
        }
        return nil
    }

    /// Returns the processes in a cgroup's folder and its descendants, in ascending order.
    private static func processes(below folder: String) throws -> [Int32] {
        try tree(folder).flatMap { cgroup in
            ((try? disk.text("\(cgroup)/cgroup.procs")) ?? "").split(separator: "\n").compactMap { Int32($0) }.filter { $0 > 0 }
        }.sorted()
    }

    /// Returns the names of top-level cgroups in any hierarchy that start with `prefix`.
    func names(prefix: String) throws -> Set<String> {
        try hierarchies.reduce(into: []) { names, hierarchy in
            let found = try disk.list("\(hierarchy.path)/\(unitParent)").filter { $0.hasPrefix(prefix) && $0.hasSuffix(unitSuffix) }
            names.formUnion(found.map { String($0.dropLast(unitSuffix.count)) })
        }
    }

    /// Thaws the cgroup and its descendants. The v1 freezer blocks even SIGKILL, unlike the v2 freezer.
    func thaw(_ name: String) throws {
        for hierarchy in hierarchies where hierarchy.controllers.contains("freezer") {
            // A cgroup that was frozen directly stays frozen when its parent thaws. Any of them may be gone by now.
            for cgroup in try Self.tree("\(hierarchy.path)/\(name)") { try? disk.set("\(cgroup)/freezer.state", to: "THAWED") }
        }
    }

    /// Removes the cgroup and its descendants, deepest first. Returns false while they still contain processes.
    func remove(_ name: String) throws -> Bool {
        var isGone = true
        for folder in folders(name) {
            for cgroup in try Self.tree(folder).reversed() where rmdir(cgroup) != 0 && errno != ENOENT {
                isGone = false
            }
        }
        return isGone
    }

    /// Returns the folder and all its descendants, parents first, or nothing if it doesn't exist.
    private static func tree(_ folder: String) throws -> [String] {
        guard disk.status(folder)?.isFolder == true else { return [] }
        var found = [folder]
        var next = 0
        while next < found.count {
            let names = (try? disk.list(found[next])) ?? []
            found += names.map { "\(found[next])/\($0)" }.filter { disk.status($0)?.isFolder == true }
            next += 1
        }
        return found
    }
}
