import Addons
import Bootstrap
import ClusterModel

/// Imports images from the asset source on machines, so that kubelet needs no registry.
public struct ImageImport: Sendable {
    let login: MachineLogin
    /// Whether machines can reach registries.
    let hasInternetAccess: Bool
    /// Returns the asset source for a machine.
    let assets: @Sendable (String, ClusterState) async throws -> any AssetSource

    /// Imports the images that the cluster's system pods need on this machine.
    func importAll(to machine: String, state: ClusterState, progress: (String) -> Void) async throws {
        try await importPauseImage(to: machine, state: state)
        guard let role = state.machines[machine]?.role else { return }
        try await bring(try await addonImages(on: role, machine: machine, state: state), to: machine, state: state, progress: progress)
    }

    /// Imports missing add-on images again, and forgets those that the machine no longer needs.
    func restoreAddonImages(on machine: String, state: ClusterState) async throws {
        guard let role = state.machines[machine]?.role else { return }
        let images = try await addonImages(on: role, machine: machine, state: state)
        if images.isEmpty { try await release(on: machine, state: state) } else { try await bring(images, to: machine, state: state) }
    }

    func importPauseImage(to machine: String, state: ClusterState) async throws {
        try await bring(NodeImages.pause, formerly: NodeImages.formerPause, as: "pause", to: machine, state: state) { source in
            guard let version = state.machines[machine]?.version ?? state.desired.spec.kubernetesVersion else {
                throw SlipwayError(.bug, doing: "choosing the pod sandbox image", cause: "the Kubernetes version was not resolved")
            }
            return try await source.pauseImage(named: NodeImages.pause, for: version)
        }
    }

    /// Returns the add-on images for a role. During a control plane upgrade, pods still run the old images, which the new release's asset
    /// source may not have.
    private func addonImages(on role: MachineRole, machine: String, state: ClusterState) async throws -> [ContainerImage] {
        let spec = state.desired.spec
        guard let held = state.heldVersion else { return spec.addonImages(on: role) }
        let source = try await assets(machine, state)
        let lasting = Set(spec.addonImages(on: role))
        var images: [ContainerImage] = []
        for image in spec.addonImages(on: role, for: held) {
            if lasting.contains(image) { images.append(image) } else if try await source.has(image) { images.append(image) }
        }
        return images
    }

    /// - Parameter addon: The add-on that owns the images. Others may import an image of the same name concurrently.
    func bring(
        _ images: [ContainerImage], for addon: String = "all", to machine: String, state: ClusterState,
        progress: (String) -> Void = { _ in }
    ) async throws {
        for (index, image) in images.enumerated() {
            progress("image \(image) (\(index + 1) of \(images.count))")
            let file = "\(addon)-\(image.repository.split(separator: "/").last ?? "")"
            // A user can load a different archive under the same image name.
            let archive = state.desired.spec.images?.first { $0.name == "\(image)" }?.sha256
            var isPublished = false
            if hasInternetAccess, archive == nil { isPublished = try await assets(machine, state).isPublished(image) }
            try await bring("\(image)", of: archive, as: file, to: machine, state: state, isPublished: isPublished) {
                try await $0.image(image)
            }
        }
        if !images.isEmpty { try await release(on: machine, state: state) }
    }

    /// Unpins imported images that are no longer wanted, so that kubelet can remove them when the disk fills up. Records the others, so
    /// that an observation can tell when one is missing.
    func release(on machine: String, state: ClusterState) async throws {
        guard let role = state.machines[machine]?.role else { return }
        let spec = state.desired.spec
        var images = Set(spec.addonImages(on: role))
        if let held = state.heldVersion { images.formUnion(spec.addonImages(on: role, for: held)) }
        // A machine uses the former name until its next update.
        let wanted = [NodeImages.pause, NodeImages.formerPause] + images.map { "\($0)" }.sorted()
        // A failure here is made up for on the next import.
        _ = try await login.attempt(Self.releaseScript(keeping: wanted), on: machine, state: state, timeout: .seconds(60))
    }

    /// Each image has a record of its own, because several add-ons may run this script at once. The pause image has none, since
    /// containerd's configuration names it.
    static func releaseScript(keeping wanted: [String], records: String = NodePaths.imageRecords) -> HostScript {
        HostScript(
            .releaseImages,
            """
            is_wanted() {
                case \(" \(wanted.joined(separator: " ")) ".shellWord) in *" $1 "*) return 0 ;; esac
                return 1
            }
            mkdir -p \(records)
            for record in \(records)/*; do
                if [ -f "$record" ] && read -r name <"$record" && ! is_wanted "$name"; then rm -f "$record"; fi
            done
            for name in $(ctr --namespace k8s.io images ls -q 'labels."\(archiveLabel)"' 'labels."\(broughtLabel)"'); do
                if ! is_wanted "$name"; then
                    ctr --namespace k8s.io images label "$name" \(pinLabel)= \(archiveLabel)= \(broughtLabel)=
                elif [ "$name" != \(NodeImages.pause) ] && [ "$name" != \(NodeImages.formerPause) ]; then
                    echo "$name" >"\(records)/$(echo "$name" | tr / %)"
                fi
            done
            """)
    }

    /// Pulls an image on the machine from its registry or a configured mirror. Returns false on failure, so that the caller uploads it.
    private func pull(_ name: String, on endpoint: HostEndpoint) async throws -> Bool {
        // Before containerd 2, ctr downloads the image itself.
        let script = HostScript(
            .pullImage,
            """
            \(ProxyFile.load)
            hosts=\(NodePaths.registries)
            [ -d $hosts ] && set -- --hosts-dir $hosts
            ctr --namespace k8s.io images pull "$@" \(name) >/dev/null && \(Self.pin(name))
            """)
        return try await RunContext.waiting { try await login.hosts.run(script, on: endpoint, timeout: .seconds(300)).exitStatus == 0 }
    }

    /// Returns a command that pins an image. Kubelet removes unused images when the disk fills up, and there may be no registry to pull
    /// from.
    private static func pin(_ name: String) -> String {
        "ctr --namespace k8s.io images label \(name) \(pinLabel)=pinned \(broughtLabel)=yes"
    }

    private static let pinLabel = "io.cri-containerd.pinned"
    /// The label that distinguishes Slipway's pins from other pins.
    private static let broughtLabel = "slipway.dev/brought"
    private static let archiveLabel = "slipway.dev/archive"

    /// - Parameters:
    ///   - formerName: Another name that the image may have, on the machine or in its archive.
    ///   - archive: The digest of the archive that the image must come from, or nil for any.
    private func bring(
        _ name: String, formerly formerName: String? = nil, of archive: String? = nil, as fileName: String, to machine: String,
        state: ClusterState, isPublished: Bool = false,
        from file: @Sendable (any AssetSource) async throws -> AssetFile
    ) async throws {
        let endpoint = try await login.endpoint(machine, state: state)
        let path = "/opt/slipway/\(fileName).tar"
        let filter = archive.map { " 'labels.\"\(Self.archiveLabel)\"==\($0)'" } ?? ""
        var isPresent = "ctr --namespace k8s.io images ls -q\(filter) | grep -qxF \(name)"
        var pinImported = Self.pin(name) + (archive.map { " \(Self.archiveLabel)=\($0)" } ?? "")
        if let formerName {
            let tag = "ctr --namespace k8s.io images tag \(formerName) \(name)"
            isPresent = "{ \(isPresent) || \(tag); }"
            pinImported = "{ \(pinImported) || { \(tag) && \(pinImported); }; }"
        }
        // Also remove the file of an interrupted upload, in case the image has arrived by other means since.
        let there = try await login.hosts.run(
            HostScript(.findImage(name, archivePath: path), "\(isPresent) && rm -f \(path) && \(Self.pin(name)) >/dev/null"),
            on: endpoint, timeout: .seconds(60))
        guard there.exitStatus != 0 else { return }
        if isPublished, try await pull(name, on: endpoint) { return }
        let file = try await RunContext.waiting { try await file(try await assets(machine, state)) }
        try await RunContext.waiting {
            try await login.hosts.upload(
                .file(path: file.path, sha256: file.sha256), to: path, mode: 0o644, on: endpoint,
                timeout: MachineDriver.uploadTimeout(file.size))
        }
        // Containerd 2 would otherwise stream the archive through its transfer service, which takes twice as long.
        let isLegacy = state.machines[machine].flatMap(state.version(of:))?.usesSystemPackages ?? true
        try await login.run(
            HostScript(
                .importImage(name, archivePath: path),
                "ctr --namespace k8s.io images import \(isLegacy ? "" : "--local ")\(path) && rm -f \(path) && \(pinImported)"),
            on: machine, state: state,
            doing: "importing the image \(name)",
            // A user's image can be gigabytes in size. Allow one second per mebibyte, which any disk manages.
            timeout: .seconds(120 + file.size >> 20))
    }
}
