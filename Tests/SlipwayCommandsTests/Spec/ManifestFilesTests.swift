import ClusterModel
import Foundation
import SpecFormat
import Synchronization
import TestSupport
import Testing

@testable import SlipwayCommands

/// Reading the manifest files that a spec refers to.
@Suite struct ManifestFilesTests {
    private func with(_ files: [String: String], _ body: (String) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("slipway-manifests-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for (name, text) in files {
            let file = URL(fileURLWithPath: "\(folder)/\(name)")
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        try await body(folder)
    }

    private func read(_ path: String, from folder: String, programs: String = "/nowhere") async throws -> String {
        try await text(ManifestFiles(folder: folder, environment: ["PATH": programs, "HOME": folder]), path)
    }

    private func text(_ files: ManifestFiles, _ path: String, for release: KubernetesVersion? = nil) async throws -> String {
        try await files.read(path, for: release).map(\.text).joined(separator: "---\n")
    }

    @Test func folderYieldsItsManifestFiles() async throws {
        try await with(["shop/b.json": "{\"b\": 1}", "shop/a.yaml": "a: 1\n", "shop/README.md": "no", "shop/sub/c.yaml": "c: 1"]) {
            (folder) async throws -> Void in
            #expect(try await read("shop", from: folder) == "a: 1\n---\n{\"b\": 1}\n")
            #expect(try await read("shop/sub/../a.yaml", from: folder) == "a: 1\n")
            #expect(try await read("\(folder)/shop/a.yaml", from: "/nowhere") == "a: 1\n")
        }
    }

    /// Covers upper-case extensions, unrelated files, and Windows encodings and line endings.
    @Test func untidyFolderIsRead() async throws {
        let files = [
            "shop/A.YAML": "\u{FEFF}a: 1\r\nb: |\r\n  c\r\n", "shop/b.Yml": "b: 1", "shop/kustomization-notes.md": "",
            "shop/old/c.yaml": "c: 1",
            "shop/pictures/d.png": "", "shop/e.yaml/f": "",
        ]
        try await with(files) { (folder) async throws -> Void in
            let warnings = Mutex<[String]>([])
            let reader = ManifestFiles(folder: folder, environment: [:], warn: { warning in warnings.withLock { $0.append("\(warning)") } })
            let read = try await reader.read("shop/")
            #expect(read == [NamedText(name: "shop/A.YAML", text: "a: 1\nb: |\n  c\n"), NamedText(name: "shop/b.Yml", text: "b: 1\n")])
            #expect(warnings.withLock { $0 } == ["shop: the folder 'old' in it is skipped, as with kubectl"])
            try Data([0xFF, 0xFE] + "a: 1\n".utf16.flatMap { [UInt8($0), 0] }).write(to: URL(filePath: "\(folder)/utf16.yaml"))
            #expect(try await self.read("utf16.yaml", from: folder) == "a: 1\n")
            try Data("a: 1\nb: ".utf8 + [0xE4, 0x0A]).write(to: URL(filePath: "\(folder)/shop/latin.yaml"))
            let error = await #expect(throws: SlipwayError.self) { try await reader.read("shop") }
            #expect(error?.doing == "reading shop" && error?.cause == "latin.yaml: its line 2 is not UTF-8 text")
        }
    }

    @Test(arguments: [
        ("none.yaml", "there is no such file", nil), ("empty", "there is no YAML or JSON file in this folder", nil),
        ("https://example.com/a.yaml", "the URL needs a digest, because the file behind it could change", "#sha256=DIGEST"),
        ("built", "this is a kustomization, but kubectl is not installed", "install kubectl"),
        ("chart", "helm is not installed", "install Helm"),
    ])
    func unreadableSourcesAreExplained(_ path: String, _ cause: String, _ hint: String?) async throws {
        try await with(["empty/x.txt": "", "built/kustomization.yaml": "", "chart/Chart.yaml": "", "chart/values.yaml": ""]) {
            (folder) async throws -> Void in
            let error = await #expect(throws: SlipwayError.self) { try await read(path, from: folder) }
            #expect(error?.cause == cause && (hint == nil || error?.hint?.contains(hint ?? "") == true), "\(String(describing: error))")
        }
    }

    private static let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
    static let hasKubectl = path.split(separator: ":").contains { FileManager.default.isExecutableFile(atPath: "\($0)/kubectl") }

    @Test(.enabled(if: hasKubectl, "no kubectl on PATH: run this with make test")) func kustomizationIsBuiltByKubectl() async throws {
        let object = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\n"
        try await with(["built/kustomization.yaml": "namePrefix: shop-\nresources: [web.yaml]\n", "built/web.yaml": object]) {
            (folder) async throws -> Void in
            #expect(try await read("built", from: folder, programs: Self.path).contains("name: shop-web"))
            try FileManager.default.removeItem(atPath: "\(folder)/built/web.yaml")
            let error = await #expect(throws: SlipwayError.self) { try await read("built", from: folder, programs: Self.path) }
            #expect(error?.cause.hasPrefix("kubectl failed: ") == true, "\(String(describing: error))")
        }
    }

    /// The distribution has no helm package, so a stub prints its arguments.
    @Test func chartIsRenderedUnderItsFolderName() async throws {
        try await with(["chart/Chart.yaml": "", "bin/helm": "#!/bin/sh\nprintf 'called: \"%s\"' \"$*\"\n"]) {
            (folder) async throws -> Void in
            try ExecutableFile.finish("\(folder)/bin/helm")
            let files = ManifestFiles(folder: folder, environment: ["PATH": "\(folder)/bin"])
            let call = try await text(files, "chart")
            #expect(call.wholeMatch(of: /called: "template chart \S+ --skip-schema-validation --include-crds"\n/) != nil, "\(call)")
            #expect(!call.contains(folder), "Helm gets a copy")
            #expect(try await text(files, "chart", for: KubernetesVersion("1.36.3")).hasSuffix(" --kube-version 1.36.3\"\n"))
        }
    }

    /// Helm's last line is the same for every template error.
    @Test func chartErrorShowsFileAndLine() async throws {
        let lines = [
            "WARNING: deprecated", "Error: chart/templates/a.yaml:3:9", "  nil pointer", "", "Use --debug flag to render out invalid YAML",
        ]
        let script = "#!/bin/sh\n" + lines.map { "echo '\($0)' >&2\n" }.joined() + "exit 1\n"
        try await with(["chart/Chart.yaml": "", "bin/helm": script]) { (folder) async throws -> Void in
            try ExecutableFile.finish("\(folder)/bin/helm")
            let error = await #expect(throws: SlipwayError.self) { try await read("chart", from: folder, programs: "\(folder)/bin") }
            #expect(error?.cause == "helm failed: Error: chart/templates/a.yaml:3:9 nil pointer")
        }
    }

    @Test(arguments: [("helm", "Chart.yaml"), ("kubectl", "kustomization.yaml")])
    func programsGetNoCredentials(_ program: String, _ file: String) async throws {
        try await with(["app/\(file)": "", "bin/\(program)": "#!/bin/sh\n/usr/bin/env\n"]) { (folder) async throws -> Void in
            try ExecutableFile.finish("\(folder)/bin/\(program)")
            var environment = ["PATH": "\(folder)/bin"]
            for name in ["SLIPWAY_PASSPHRASE", "AWS_SECRET_ACCESS_KEY", "KUBECONFIG", "SSH_AUTH_SOCK", "GH_TOKEN"] {
                environment[name] = "planted"
            }
            let seen = try await text(ManifestFiles(folder: folder, environment: environment), "app")
            #expect(seen.contains("PATH=") && !seen.contains("planted"), "\(seen)")
        }
    }

    /// Paths are relative to the spec, not to the working directory.
    @Test func specEmbedsTheContentOfItsFiles() async throws {
        let object = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n"
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: demo}
            spec:
              cloud: {provider: local}
              manifests: [{name: shop, files: [shop.yaml]}]

            """
        try await with(["shop.yaml": object, "demo.yaml": spec]) { (folder) async throws -> Void in
            let (console, printed) = Console.capturing()
            let read = try await SpecFile.read("\(folder)/demo.yaml", console: console)
            #expect(read.spec.manifests == [ManifestSpec(name: "shop", content: object)])
            try FileManager.default.removeItem(atPath: "\(folder)/shop.yaml")
            await #expect(throws: (any Error).self) { _ = try await SpecFile.read("\(folder)/demo.yaml", console: console) }
            #expect(printed.all.isEmpty)
        }
    }

    @Test func manifestErrorShowsFileAndLine() async throws {
        let object = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: demo}
            spec:
              cloud: {provider: local}
              manifests:
                - {name: shop, files: [a.yaml, k]}
                - name: here
                  content: |
                    apiVersion: v1

            """
        let files = [
            "a.yaml": object, "k/b.yaml": object.replacing("{name: a}", with: "{name: b}") + "---\nkind: Pod\n", "demo.yaml": spec,
        ]
        try await with(files) { (folder) async throws -> Void in
            let (console, _) = Console.capturing()
            let found = await #expect(throws: SpecDiagnostics.self) { _ = try await SpecFile.read("\(folder)/demo.yaml", console: console) }
            #expect(
                found?.errors.map { "\($0.line ?? 0): \($0.message)" } == [
                    "7: k/b.yaml:5: object 3 has no apiVersion", "10: object 1 has no kind",
                ])
        }
    }
}
