import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

/// Fetches a chart from each kind of source, with the real helm and a server on loopback.
@Suite(.enabled(if: ShopChart.hasHelm, "no helm on PATH: run this with make test")) struct ChartSourceTests {
    private func digest(of name: String, _ shell: Shell) async throws -> String {
        String(try await Program(folder: shell.folder).run("sha256sum \(name)").output.prefix(64))
    }

    @Test func archivesRepositoriesAndRegistries() async throws {
        let responses = Mutex<[String: LoopbackServer.Response]>([:])
        let server = try LoopbackServer { path, _ in responses.withLock { $0[path] } ?? .missing }
        defer { server.stop() }
        try await Shell.with { shell in
            var files = ShopChart.files
            files["values.schema.json"] = #"{"$ref": "\#(server.url)/schema.json"}"#
            let shell = try shell.withChart(files)
            try #require(try await Program(folder: shell.folder).run("tar -czf shop.tgz shop").code == 0)
            let archive = [UInt8](try Data(contentsOf: URL(filePath: "\(shell.folder)/shop.tgz")))
            let config = #"{"apiVersion":"v2","name":"shop","version":"1.2.3"}"#
            _ = try shell.write(config, to: "config.json")
            let (sum, configSum) = (try await digest(of: "shop.tgz", shell), try await digest(of: "config.json", shell))
            let manifest = """
                {"schemaVersion":2,\
                "config":{"mediaType":"application/vnd.cncf.helm.config.v1+json",\
                "digest":"sha256:\(configSum)","size":\(config.utf8.count)},\
                "layers":[{"mediaType":"application/vnd.cncf.helm.chart.content.v1.tar+gzip",\
                "digest":"sha256:\(sum)","size":\(archive.count)}]}
                """
            _ = try shell.write(manifest, to: "manifest.json")
            let manifestSum = try await digest(of: "manifest.json", shell)
            var described = LoopbackServer.Response.ok(manifest)
            described.head += "\r\nContent-Type: application/vnd.oci.image.manifest.v1+json\r\nDocker-Content-Digest: sha256:\(manifestSum)"
            let index = "{apiVersion: v1, entries: {shop: [{apiVersion: v2, name: shop, version: 1.2.3, urls: [shop.tgz]}]}}"
            let served: [String: LoopbackServer.Response] = [
                "/shop.tgz": .ok(archive), "/index.yaml": .ok(index), "/v2/charts/shop/manifests/1.2.3": described,
                "/v2/charts/shop/manifests/sha256:\(manifestSum)": described, "/v2/charts/shop/blobs/sha256:\(configSum)": .ok(config),
                "/v2/charts/shop/blobs/sha256:\(sum)": .ok(archive),
            ]
            responses.withLock { $0 = served }

            let repository = "chart: shop, repository: '\(server.url)'"
            let registry = "chart: '\(server.url.replacing("http", with: "oci"))/charts/shop', version: 1.2.3"
            let sources = ["chart: shop.tgz", "chart: '\(server.url)/shop.tgz#sha256=\(sum)'", "\(repository), version: 1.2.3", registry]
            for source in sources {
                let plan = try await shell.transcript(["create", "cluster"] + shell.chartSpec("{name: shop, \(source)}"))
                #expect(plan.contains("Deployment default/web"), "\(source)")
                let release = try shell.chartSpec("", more: ", helmReleases: [{name: shop, \(source)}]")
                #expect(try await shell.transcript(["create", "cluster"] + release).contains("Deployment default/web"), "\(source)")
            }
            #expect(try await shell.transcript(["get", "spec", "demo"]).contains(sum))

            let pinned = try shell.chartSpec("{name: shop, \(registry), sha256: \(configSum)}")
            #expect(try await shell.transcript(["validate", "spec"] + pinned, code: 77).contains(sum))
            try await shell.transcript(["validate", "spec"] + shell.chartSpec("{name: shop, \(repository), version: 9.9.9}"), code: 65)
            #expect(server.count("/schema.json") == 0)
        }
    }
}
