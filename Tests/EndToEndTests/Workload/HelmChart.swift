import Foundation

/// The chart that `helm create` writes, with the test site's image in place of nginx.
struct HelmChart: Sendable {
    let sharedCluster: SharedCluster

    private var harness: Harness { sharedCluster.harness }
    private var folder: String { "\(harness.folder)/starter" }

    func installBothWays() async throws {
        try await create()
        try await helm("install", "direct", folder, "--wait", "--timeout=5m")
        try await expectPage(of: "direct-starter")
        try await helm("uninstall", "direct")

        let spec = try await sharedCluster.store.slipway("get", "spec", SharedCluster.name).expect(0).output
        try await sharedCluster.update(spec + "  manifests: [{name: chart, files: [\(folder)]}]\n")
        try await expectPage(of: "starter")
        let hooks = try await sharedCluster.kubectl("get", "pod", "starter-test-connection", "--ignore-not-found", "-o", "name")
        try check(hooks.isEmpty, "Slipway installed the chart's test pod")
        try await sharedCluster.update(spec)
    }

    private func create() async throws {
        try await helm("create", folder)
        let image = WebSite.image.split(separator: ":")
        let values = URL(filePath: "\(folder)/values.yaml")
        let text = try String(contentsOf: values, encoding: .utf8)
            .replacing("repository: nginx", with: "repository: \(image[0])").replacing("tag: \"\"", with: "tag: \"\(image[1])\"")
        try Data(text.utf8).write(to: values)
        // The image has no entry point, and busybox ignores SIGTERM as process 1.
        let deployment = URL(filePath: "\(folder)/templates/deployment.yaml")
        let command = "command: [/bin/busybox, httpd, -f, -p, \"80\", -h, /www]"
        let template = try String(contentsOf: deployment, encoding: .utf8)
            .replacing("          imagePullPolicy:", with: "          \(command)\n          imagePullPolicy:")
            .replacing("      containers:", with: "      terminationGracePeriodSeconds: 1\n      containers:")
        try Data(template.utf8).write(to: deployment)
    }

    private func helm(_ arguments: String...) async throws {
        try await harness.run("helm", ["--kube-context", SharedCluster.name] + arguments).expect(0)
    }

    private func expectPage(of service: String) async throws {
        let address = try await sharedCluster.kubectl("get", "service", service, "-o", "jsonpath={.spec.clusterIP}")
        _ = try await until("the Service \(service) serves the page") {
            let page = try? await sharedCluster.on(sharedCluster.worker, "curl -fsS --max-time 5 http://\(address)/")
            return page?.contains(WebSite.page) == true ? true : nil
        }
    }
}
