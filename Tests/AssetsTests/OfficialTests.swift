import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Assets

/// Tests the official release source against a loopback server with the same layout.
@Suite(.timeLimit(.minutes(30))) struct OfficialTests {
    let cache: TemporaryFolder
    static let version = KubernetesVersion(major: 1, minor: 20, patch: 15)
    static let companions = ReleaseTable.nearestRow(to: version).companions

    static let releases: ReleaseServer = {
        var releases = ReleaseServer()
        releases.addKubernetes("1.20.15")
        do {
            try releases.addComponents(etcd: "3.4.45", containerd: "1.6.39", runc: "1.3.0", plugins: "1.1.1", crictl: "1.20.0")
        } catch {
            Issue.record(error)
        }
        releases.addImage("pause", "3.2")
        releases.addImage(Sample.image.repository, Sample.image.tag)
        return releases
    }()

    init() throws { cache = try TemporaryFolder() }

    func withMirror(
        _ special: @escaping @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { _ in nil },
        _ architecture: Architecture = .amd64,
        _ work: (any ClosableAssetSource, LoopbackServer) async throws -> Void
    ) async throws {
        let server = try LoopbackServer { request in special(request) ?? Self.releases.answer(request) }
        defer { server.stop() }
        let source = try source(server, architecture)
        do {
            try await work(source, server)
        } catch {
            Issue.record(error)
        }
        await source.close()
    }

    func source(_ server: LoopbackServer, _ architecture: Architecture = .amd64) throws -> any ClosableAssetSource {
        HTTPMirror(
            name: "official", addresses: try .official(environment: ReleaseServer.environment(server.url)), isOfficial: true,
            architecture: architecture, cache: AssetCache(root: cache.path), context: .withoutDelays)
    }

    @Test(arguments: Architecture.allCases) func nodeAssetsAreFetchedOnceAndVerified(_ architecture: Architecture) async throws {
        try await withMirror({ _ in nil }, architecture) { (source, server) async throws -> Void in
            let assets = try await source.assets(for: Self.version, companions: Self.companions, images: [Sample.image])
            #expect(assets.count == 12)
            for asset in assets {
                let file = try await source.fetch(asset, for: Self.version, imageNamed: "slipway.dev/pause:1")
                guard case .file = asset.kind else { continue }
                let wanted = try #require(Self.releases.files[String(asset.location.dropFirst(server.url.count))])
                #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: file.path))) == wanted, "\(asset.component)")
                #expect(file.sha256 == ReleaseServer.digest(wanted) && file.size == wanted.count)
            }
            #expect(cache.names(in: "downloads").count == 10)
            let before = server.requests.count
            let next = try self.source(server, architecture)
            for asset in assets { _ = try await next.fetch(asset, for: Self.version, imageNamed: "slipway.dev/pause:1") }
            await next.close()
            #expect(server.requests.count == before, "\(server.requests.dropFirst(before).map(\.path))")
            #expect(server.requests.allSatisfy { $0.headers["user-agent"] == "slipway/\(SlipwayVersion.text)" })
        }
    }

    /// Docker Hub requires a token even for anonymous pulls.
    @Test func anonymousRegistryTokenIsFetched() async throws {
        let answers: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            if request.path == "/token?for=all&service=registry.example&scope=repository:\(Sample.image.repository):pull" {
                return .ok("{\"token\": \"t0ken\", \"expires_in\": 300}")
            }
            guard request.path.hasPrefix("/registry/"), request.headers["authorization"] != "Bearer t0ken" else { return nil }
            let realm = "http://\(request.headers["host"] ?? "")/token?for=all"
            let challenge = "Bearer realm=\"\(realm)\",service=\"registry.example\",scope=\"repository:\(Sample.image.repository):pull\""
            return .status("401 Unauthorized\r\nWWW-Authenticate: \(challenge)")
        }
        try await withMirror(answers) { source, server in
            let file = try await source.image(Sample.image)
            #expect(file.size > 2000)
            #expect(server.requests.count { $0.path.hasPrefix("/token") } == 1)
        }
        // A 401 without a token challenge isn't retried.
        try await withMirror({ $0.path.hasPrefix("/registry/") ? .status("401 Unauthorized") : nil }) { source, server in
            let error = await failure { try await source.image(Sample.image) }
            #expect(error?.cause.contains("401") == true && server.requests.count == 1)
        }
    }

    /// An image's parts wait behind the binaries, for longer than a token lasts.
    @Test func expiredTokenIsRenewed() async throws {
        let gate = RegistryGate(requestsPerToken: 1)
        try await withMirror(gate.answer) { (source, server) async throws -> Void in
            _ = try await source.image(Sample.image)
            #expect(server.requests.count { $0.path.hasPrefix("/token") } == 4)
            #expect(gate.pulls == 2, "the index, and one platform's manifest")
        }
    }

    @Test func rateLimitIsNamed() async throws {
        try await withMirror(RegistryGate(pullLimit: 1).answer) { (source, _) async throws -> Void in
            let error = await failure { try await source.image(Sample.image) }
            #expect(error?.cause.contains("429") == true && error?.hint?.contains("limits the rate") == true)
        }
    }

    @Test func fullCacheNeedsNoServer() async throws {
        let isDown = Atomic(false)
        try await withMirror({ _ in isDown.load(ordering: .relaxed) ? .status("503 Service Unavailable") : nil }) { source, server in
            let assets = try await source.assets(for: Self.version, companions: Self.companions, images: [Sample.image])
            func fetchAll() async throws -> [AssetFile] {
                let next = try self.source(server)
                let files = try await assets.concurrentMap { try await next.fetch($0, for: Self.version, imageNamed: "pause:1") }
                await next.close()
                return files
            }
            let files = try await fetchAll()
            isDown.store(true, ordering: .relaxed)
            #expect(try await fetchAll() == files)
        }
    }

    /// A digest without its file proves nothing, and the publisher may have replaced both.
    @Test func rememberedDigestIsDroppedWithItsFile() async throws {
        let content = Mutex("first")
        let answers: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            let text = content.withLock { $0 }
            return request.path.hasSuffix(".sha256") ? .ok(ReleaseServer.digest(Array(text.utf8))) : .ok(text)
        }
        try await withMirror(answers) { (source, server) async throws -> Void in
            let first = try await source.binary(.kubelet, version: Self.version)
            try FileManager.default.removeItem(atPath: first.path)
            content.withLock { $0 = "second" }
            let next = try self.source(server)
            #expect(try await next.binary(.kubelet, version: Self.version).sha256 == ReleaseServer.digest(Array("second".utf8)))
            await next.close()
        }
    }

    @Test func imageNameSelectsRegistry() throws {
        let official = try Addresses.official(environment: [:])
        #expect(official.registry(of: ContainerImage("pause", tag: "3.2")) == "https://registry.k8s.io")
        #expect(official.registry(of: ContainerImage(registry: "docker.io", "a/b", tag: "1")) == "https://registry-1.docker.io")
        #expect(official.registry(of: ContainerImage(registry: "quay.io", "a/b", tag: "1")) == "https://quay.io")
        let own = try Addresses.official(environment: ["SLIPWAY_REGISTRY_URL": "http://10.0.0.1:5000"])
        #expect(own.registry(of: ContainerImage(registry: "quay.io", "a/b", tag: "1")) == "http://10.0.0.1:5000")
    }

    /// Each upstream lays out its archive differently.
    @Test(arguments: Architecture.allCases) func binariesAreExtractedFromArchives(_ architecture: Architecture) async throws {
        let arch = architecture.rawValue
        let wanted: [(NodeBinary, String, String)] = [
            (NodeBinary(.etcd, "3.4.45", "etcdctl"), "etcd-v3.4.45-linux-\(arch)/etcdctl", "etcd-v3.4.45-linux-\(arch).tar.gz"),
            (NodeBinary(.containerd, "1.6.39", "ctr"), "bin/ctr", "containerd-1.6.39-linux-\(arch).tar.gz"),
            (NodeBinary(.cniPlugins, "1.1.1", "bridge"), "./bridge", "cni-plugins-linux-\(arch)-v1.1.1.tgz"),
            (NodeBinary(.crictl, "1.20.0", "crictl"), "crictl", "crictl-v1.20.0-linux-\(arch).tar.gz"),
        ]
        try await withMirror({ _ in nil }, architecture) { (source, server) async throws -> Void in
            for (binary, path, archive) in wanted {
                let content = ReleaseServer.binary(path, in: archive)
                let file = try await source.binary(binary)
                #expect(file.sha256 == ReleaseServer.digest(content) && file.size == content.count, "\(binary)")
                #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: file.path))) == content)
            }
            let runc = try await source.binary(NodeBinary(.runc, "1.3.0", "runc"))
            #expect(runc.sha256 == ReleaseServer.digest(ReleaseServer.content("runc.\(arch)")))
            let error = await failure { try await source.binary(NodeBinary(.crictl, "1.20.0", "critest")) }
            #expect(error?.code == .failed && error?.cause == "the archive does not contain critest")
            // The next process extracts a corrupted cached file again.
            let ctr = try await source.binary(wanted[1].0)
            try Data("changed".utf8).write(to: URL(fileURLWithPath: ctr.path))
            let next = try self.source(server, architecture)
            #expect(try await next.binary(wanted[1].0) == ctr)
            #expect(try [UInt8](Data(contentsOf: URL(fileURLWithPath: ctr.path))) == ReleaseServer.binary("bin/ctr", in: wanted[1].2))
            await next.close()
        }
    }

    @Test func mirrorIncludesECRProviderOnRequest() async throws {
        let provider = ReleaseTable.ecrCredentialProvider
        let path = "/ecr-credential-provider/v\(provider.version)/linux/amd64/ecr-credential-provider-linux-amd64"
        let digest = ReleaseServer.digest(Array("program".utf8))
        let published: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            if request.path == path { return .ok("program") }
            return request.path == "\(path).sha256" ? .ok(digest) : nil
        }
        let folder = try TemporaryFolder()
        try await withMirror(published) { (source, _) async throws -> Void in
            let before = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
            let error = await #expect(throws: SlipwayError.self) { try await before.binary(provider) }
            #expect(error?.hint?.contains(" --ecr --mirror ") == true)
            try await MirrorFolder.add(
                Self.version, companions: Self.companions, imageNamed: "slipway.dev/pause:1", extras: [provider], from: source,
                to: folder.path)
            let after = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
            let file = try await after.binary(provider)
            #expect(file.sha256 == digest)
        }
    }

    @Test func createdMirrorServesRelease() async throws {
        let folder = try TemporaryFolder()
        try await withMirror { (source, _) async throws -> Void in
            for _ in 1...2 {
                try await MirrorFolder.add(
                    Self.version, companions: Self.companions, imageNamed: "slipway.dev/pause:1", from: source, to: folder.path)
            }
            let mirror = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
            #expect(try await mirror.newestVersion() == Self.version)
            for binary in [NodeBinary(.kubelet, Self.version), NodeBinary(.etcd, "3.4.45", "etcd"), NodeBinary(.runc, "1.3.0", "runc")] {
                #expect(try await mirror.binary(binary).sha256 == source.binary(binary).sha256, "\(binary)")
            }
            let image = try await source.pauseImage(named: "slipway.dev/pause:1", for: Self.version)
            #expect(try await mirror.pauseImage(named: "slipway.dev/pause:1", for: Self.version).sha256 == image.sha256)
            let server = try LoopbackServer { request in
                folder.bytes(String(request.path.dropFirst())).map { .file($0, tag: "\"1\"", to: request) } ?? .missing
            }
            defer { server.stop() }
            let remote = HTTPMirror(url: server.url, cache: AssetCache(root: cache.path), context: .withoutDelays)
            #expect(try await remote.pauseImage(named: "slipway.dev/pause:1", for: Self.version).sha256 == image.sha256)
            await remote.close()
        }
    }

    /// Layers already cached by a killed run or for another image aren't downloaded again.
    @Test func interruptedImagePullResumes() async throws {
        let asked = Mutex(0)
        let broken: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            guard request.path.contains("/blobs/") else { return nil }
            return asked.withLock {
                $0 += 1
                return $0 == 2 ? .missing : nil
            }
        }
        try await withMirror(broken) { (source, server) async throws -> Void in
            #expect(await failure { try await source.image(Sample.image) }?.code == .unreachable)
            _ = try await source.image(Sample.image)
            let blobs = server.requests.map(\.path).filter { $0.contains("/blobs/") }
            #expect(blobs.count == 3 && blobs[0] != blobs[1] && blobs[1] == blobs[2], "\(blobs)")
        }
    }

    /// Older mirrors, and those filled by other tools, only have the non-static archive.
    @Test func nonStaticContainerdArchiveIsFallback() async throws {
        let folder = try TemporaryFolder()
        var releases = ReleaseServer()
        try releases.addComponents(etcd: "3.6.14", containerd: "2.3.8", runc: "1.4.3", plugins: "1.9.1", crictl: "1.36.0")
        let binary = NodeBinary(.containerd, "2.3.8", "ctr")
        let archive = "containerd-2.3.8-linux-amd64.tar.gz"
        func add(_ archive: String) throws {
            for name in [archive, "\(archive).sha256sum"] {
                try folder.write(try #require(releases.files["/containerd/v2.3.8/\(name)"]), to: "containerd/v2.3.8/\(name)")
            }
        }
        try add(archive)
        let server = try LoopbackServer { request in
            folder.bytes(String(request.path.dropFirst())).map { .file($0, tag: "\"1\"", to: request) } ?? .missing
        }
        defer { server.stop() }
        let local = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
        let remote = HTTPMirror(url: server.url, cache: AssetCache(root: "\(cache.path)/other"), context: .withoutDelays)
        for source in [local, remote] as [any ClosableAssetSource] {
            #expect(try await source.binary(binary).sha256 == ReleaseServer.digest(ReleaseServer.binary("bin/ctr", in: archive)))
            // The mirror doesn't have this release.
            let error = await failure { try await source.binary(NodeBinary(.containerd, "2.3.9", "ctr")) }
            #expect(error?.code == .unreachable && error?.cause.contains("containerd-static-2.3.9") == true, "\(error?.cause ?? "")")
            #expect(error?.hint?.contains("slipway get assets --assets official") == true, "\(error?.hint?.text ?? "")")
        }
        await remote.close()
        let better = "containerd-static-2.3.8-linux-amd64.tar.gz"
        try add(better)
        let next = DirectoryMirror(path: folder.path, architecture: .amd64, cache: AssetCache(root: cache.path))
        #expect(try await next.binary(binary).sha256 == ReleaseServer.digest(ReleaseServer.binary("bin/ctr", in: better)))
    }

    @Test func leftoverPartialExtractionIsRemoved() async throws {
        try await withMirror { (source, _) async throws -> Void in
            let crictl = NodeBinary(.crictl, "1.20.0", "crictl")
            let archive = try await source.file(ReleaseFile.holding(crictl, .amd64))
            try cache.write("half", to: "programs/.new-\(archive.sha256)/files/half")
            _ = try await source.binary(crictl)
            #expect(cache.names(in: "programs") == [archive.sha256])
            #expect(cache.names(in: "programs/\(archive.sha256)").contains("half") == false)
        }
    }

    @Test func downloadsRunConcurrentlyUpToALimit() async throws {
        let under = Mutex((now: 0, most: 0))
        let slow: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { request in
            guard !request.path.contains("sha256"), !request.path.contains("SHA256") else { return nil }
            under.withLock {
                $0.now += 1
                $0.most = max($0.most, $0.now)
            }
            // Wait for a second request, then a little longer so that any excess requests can arrive.
            for _ in 0..<6000 where under.withLock({ $0.most }) < 2 { usleep(10_000) }
            usleep(150_000)
            under.withLock { $0.now -= 1 }
            return nil
        }
        try await withMirror(slow) { (source, _) async throws -> Void in
            let files = ReleaseFile.kubernetes(Self.version, .amd64) + ReleaseFile.companions(Self.companions, .amd64)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for file in files { group.addTask { _ = try await source.file(file) } }
                try await group.waitForAll()
            }
            let most = under.withLock { $0.most }
            #expect(most > 1 && most <= Downloads.atOnce, "\(most) at once")
        }
    }

    @Test func newestVersionComesFromNewestSupportedMinor() async throws {
        let minor = SupportedVersions.example
        let file = "/kubernetes/stable-\(minor.major).\(minor.minor).txt"
        try await withMirror({ $0.path == file ? .ok("v\(minor.major).\(minor.minor).15\n") : nil }) {
            (source, server) async throws -> Void in
            let version = try await source.newestVersion()
            #expect(version == KubernetesVersion(major: minor.major, minor: minor.minor, patch: 15))
            #expect(server.count("/kubernetes/stable.txt") == 0, "stable.txt may name a release that isn't supported yet")
        }
        try await withMirror({ $0.path == file ? .ok("<html>Please log in</html>") : nil }) { (source, _) async throws -> Void in
            let error = await failure { try await source.newestVersion() }
            #expect(error?.code == .failed && error?.cause.contains("the file begins with '<html>Please log in") == true)
        }
    }

    @Test func missingReleaseErrorSuggestsNewestPatch() async throws {
        try await withMirror { (source, server) async throws -> Void in
            let error = await failure { try await source.binary(.kubelet, version: KubernetesVersion(major: 1, minor: 20, patch: 77)) }
            #expect(error?.code == .unreachable && error?.retry == .permanent)
            #expect(error?.doing == "getting kubelet 1.20.77 from official")
            #expect(error?.cause == "\(server.url)/kubernetes/v1.20.77/bin/linux/amd64/kubelet.sha256: 404 Not Found")
            #expect(error?.hint?.contains("(stable-1.20.txt) is v1.20.15") == true, "\(error?.hint?.text ?? "")")
            #expect(server.count("/kubernetes/v1.20.77/bin/linux/amd64/kubelet.sha256") == 1)
        }
        let noEtcd: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { $0.path.hasPrefix("/etcd/") ? .missing : nil }
        try await withMirror(noEtcd) { (source, _) async throws -> Void in
            let etcd = try #require(ReleaseFile.companions(Self.companions, .amd64).first)
            let error = await failure { try await source.file(etcd) }
            #expect(error?.doing == "getting etcd 3.4.45 from official" && error?.hint?.contains("SLIPWAY_ETCD_URL") == true)
        }
    }

    @Test func sandboxImageComesFromRegistry() async throws {
        try await withMirror { (source, server) async throws -> Void in
            let image = try await source.pauseImage(named: "slipway.dev/pause:1", for: Self.version)
            #expect(cache.names(in: "container-images") == ["\(image.sha256).tar"])
            let folder = try TemporaryFolder()
            let process = try Process.run(
                URL(fileURLWithPath: "/usr/bin/env"), arguments: ["tar", "-xf", image.path, "-C", folder.path])
            process.waitUntilExit()
            #expect(process.terminationStatus == 0)
            let json = try JSONSerialization.jsonObject(with: Data(contentsOf: URL(fileURLWithPath: "\(folder.path)/manifest.json")))
            let manifest = try #require((json as? [[String: Any]])?.first)
            #expect(manifest["RepoTags"] as? [String] == ["slipway.dev/pause:1"])
            let layer = try #require((manifest["Layers"] as? [String])?.first)
            #expect(
                try [UInt8](Data(contentsOf: URL(fileURLWithPath: "\(folder.path)/\(layer)")))
                    == ReleaseServer.layer(of: "pause", "amd64"))
            let config = try #require(manifest["Config"] as? String)
            #expect(try String(contentsOfFile: "\(folder.path)/\(config)", encoding: .utf8).contains("amd64"))
            let asked = server.requests.map(\.headers).compactMap { $0["accept"] }
            #expect(asked.contains { $0.contains("manifest.list.v2+json") } || asked.contains { $0.contains("image.index") }, "\(asked)")
            #expect(try await source.pauseImage(named: "slipway.dev/pause:1", for: Self.version) == image)
        }
    }

    @Test func imagePartsWithWrongDigestAreRejected() async throws {
        // Order matters: once a part has been verified, it is read from the cache.
        for part in ["manifests/sha256:", "blobs"] {
            let wrong: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { $0.path.contains(part) ? .ok("{}") : nil }
            try await withMirror(wrong) { (source, _) async throws -> Void in
                let error = await failure { try await source.pauseImage(named: "pause:1", for: Self.version) }
                #expect(error?.code == .failed && error?.cause.contains("the SHA-256 of") == true, "\(error?.cause ?? "")")
                #expect(error?.doing == "getting the image pause:3.2 from official")
                #expect(cache.names(in: "container-images") == [])
            }
        }
        let page: @Sendable (LoopbackServer.Request) -> LoopbackServer.Response? = { $0.path.hasSuffix("3.2") ? .ok("<html>") : nil }
        try await withMirror(page) { (source, _) async throws -> Void in
            let error = await failure { try await source.pauseImage(named: "pause:1", for: Self.version) }
            #expect(error?.code == .failed && error?.cause.contains("the file begins with '<html>'") == true)
        }
        try await withMirror { (source, _) async throws -> Void in
            let error = await failure {
                try await source.pauseImage(named: "pause:1", for: KubernetesVersion(major: 1, minor: 33, patch: 0))
            }
            #expect(error?.code == .unreachable && error?.cause.contains("manifests/3.10: 404") == true)
        }
    }
}
