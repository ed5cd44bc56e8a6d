import Addons
import Bootstrap
package import ClusterModel

/// Imports images from the asset source on machines, so that kubelet needs no registry.
public struct ImageImport: Sendable {
    let login: MachineLogin
    /// Whether machines can reach registries.
    let hasInternetAccess: Bool
    /// Returns the asset source for a machine.
    let assets: @Sendable (String, ClusterState) async throws -> any AssetSource

    /// Imports the images that the cluster's system pods need on this machine.
    func importAll(to machine: String, state: ClusterState, context: StepContext) async throws {
        try await importPauseImage(to: machine, state: state)
        guard let role = state.machines[machine]?.role else { return }
        let images = try await addonImages(on: role, machine: machine, state: state)
        try await bring(images, to: machine, state: state, progress: context.progress, warn: context.warn)
    }

    /// Imports missing add-on images again, and forgets those that the machine no longer needs.
    func restoreAddonImages(on machine: String, state: ClusterState, warn: (String) -> Void) async throws {
        guard let role = state.machines[machine]?.role else { return }
        let images = try await addonImages(on: role, machine: machine, state: state)
        guard !images.isEmpty else { return try await release(on: machine, state: state) }
        try await bring(images, to: machine, state: state, warn: warn)
    }

    func importPauseImage(to machine: String, state: ClusterState) async throws {
        let name = NodeImages.pause
        let path = Self.archivePath("pause")
        guard try await !has(name, formerly: NodeImages.formerPause, archivePath: path, on: machine, state: state) else { return }
        guard let version = state.machines[machine]?.version ?? state.desired.spec.kubernetesVersion else {
            throw SlipwayError(.bug, doing: "choosing the pod sandbox image", cause: "the Kubernetes version was not resolved")
        }
        let file = try await RunContext.waiting { try await assets(machine, state).pauseImage(named: name, for: version) }
        try await upload(file, as: name, formerly: NodeImages.formerPause, to: path, on: machine, state: state)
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

    /// - Parameters:
    ///   - addon: The add-on that owns the images. Others may import an image of the same name concurrently.
    ///   - warn: Reports that the machine's own pull has failed. The user's pods will probably meet the same problem.
    func bring(
        _ images: [ContainerImage], for addon: String = "all", to machine: String, state: ClusterState,
        progress: (String) -> Void = { _ in }, warn: (String) -> Void
    ) async throws {
        for (index, image) in images.enumerated() {
            progress("image \(image) (\(index + 1) of \(images.count))")
            let file = "\(addon)-\(image.repository.split(separator: "/").last ?? "")"
            // A user can load a different archive under the same image name.
            let archive = state.desired.spec.images?.first { $0.name == "\(image)" }?.sha256
            var isPublished = false
            if hasInternetAccess, archive == nil { isPublished = try await assets(machine, state).isPublished(image) }
            let path = Self.archivePath(file)
            guard try await !has("\(image)", of: archive, archivePath: path, on: machine, state: state) else { continue }
            if isPublished {
                guard let problem = try await pull(image, on: machine, state: state) else { continue }
                warn("\(machine) could not pull \(image), so this computer uploads it: \(problem)")
            }
            let source = try await assets(machine, state)
            let local = try await RunContext.waiting { try await source.image(image) }
            try await upload(local, as: "\(image)", of: archive, to: path, on: machine, state: state)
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

    /// Pulls an image on the machine from its registry or a configured mirror.
    /// - Returns: Why that has failed, or nil if it has succeeded.
    private func pull(_ image: ContainerImage, on machine: String, state: ClusterState) async throws -> String? {
        let version = state.machines[machine].flatMap(state.version(of:))
        let containerd = try version.flatMap(state.desired.spec.companions(for:))?.containerd
        let script = Self.pullScript(for: "\(image)", containerd: containerd)
        let endpoint = try await login.endpoint(machine, state: state)
        let result = try await RunContext.waiting { try await login.hosts.run(script, on: endpoint, timeout: .seconds(300)) }
        return result.exitStatus == 0 ? nil : result.errorSummary
    }

    /// - Parameter containerd: Its version, or nil for the distribution's.
    package static func pullScript(for name: String, containerd: ComponentVersion?) -> HostScript {
        // Version 2 would also fetch the manifests of all other platforms, and Docker Hub counts each as a pull.
        let options = containerd.map { $0.major >= 2 } == true ? "--skip-metadata " : ""
        // Before containerd 2, ctr downloads the image itself.
        return HostScript(
            .pullImage,
            """
            \(ProxyFile.load)
            hosts=\(NodePaths.registries)
            [ -d $hosts ] && set -- --hosts-dir $hosts
            ctr --namespace k8s.io images pull \(options)"$@" \(name) >/dev/null && \(pin(name))
            """)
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

    private static func archivePath(_ fileName: String) -> String { "/opt/slipway/\(fileName).tar" }

    private static func tag(_ formerName: String, as name: String) -> String { "ctr --namespace k8s.io images tag \(formerName) \(name)" }

    /// Returns whether the machine has the image, and pins it if so.
    /// - Parameters:
    ///   - formerName: Another name that the image may have.
    ///   - archive: The digest of the archive that the image must come from, or nil for any.
    private func has(
        _ name: String, formerly formerName: String? = nil, of archive: String? = nil, archivePath path: String, on machine: String,
        state: ClusterState
    ) async throws -> Bool {
        let filter = archive.map { " 'labels.\"\(Self.archiveLabel)\"==\($0)'" } ?? ""
        var isPresent = "ctr --namespace k8s.io images ls -q\(filter) | grep -qxF \(name)"
        if let formerName { isPresent = "{ \(isPresent) || \(Self.tag(formerName, as: name)); }" }
        // Also remove the file of an interrupted upload, in case the image has arrived by other means since.
        let script = HostScript(.findImage(name, archivePath: path), "\(isPresent) && rm -f \(path) && \(Self.pin(name)) >/dev/null")
        return try await login.hosts.run(script, on: login.endpoint(machine, state: state), timeout: .seconds(60)).exitStatus == 0
    }

    /// Uploads an archive, and imports and pins its image. The parameters are those of `has`.
    private func upload(
        _ file: AssetFile, as name: String, formerly formerName: String? = nil, of archive: String? = nil, to path: String,
        on machine: String, state: ClusterState
    ) async throws {
        let endpoint = try await login.endpoint(machine, state: state)
        var pinImported = Self.pin(name) + (archive.map { " \(Self.archiveLabel)=\($0)" } ?? "")
        if let formerName { pinImported = "{ \(pinImported) || { \(Self.tag(formerName, as: name)) && \(pinImported); }; }" }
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
