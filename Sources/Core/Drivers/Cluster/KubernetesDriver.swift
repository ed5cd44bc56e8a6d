package import ClusterModel

/// Passes each step that uses the Kubernetes API to its driver, once no webhook that is down can block it.
package struct KubernetesDriver: Driver {
    private let nodes: ClusterDriver
    private let addons: AddonDriver
    private let releases: HelmDriver

    package init(nodes: ClusterDriver, addons: AddonDriver, releases: HelmDriver) {
        self.nodes = nodes
        self.addons = addons
        self.releases = releases
    }

    package func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        if let webhooks = nodes.webhooks, step.action.name != .waitForAPI {
            let state = await context.state()
            try await webhooks.open(for: .nodes, in: try await nodes.api.access(state), state: state, context: context)
        }
        let driver: any Driver =
            switch step.action.name {
            case .applyAddon, .removeAddon, .deleteKeptObjects: addons
            case .applyRelease, .uninstallRelease, .disownRelease: releases
            default: nodes
            }
        return try await driver.perform(step, in: context)
    }
}
