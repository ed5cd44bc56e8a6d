import ClusterModel
import Foundation
import KubernetesAPI

/// The real control plane that `Tests/Rig` has started, from the file that `$SLIPWAY_SIMULATED_RIG` names.
struct Rig: Decodable, Sendable {
    var url: String
    var authority: String
    var certificate: String
    var key: String
    /// From this Unix time on, Slipway's clock runs `speed` times as fast as the real one, so that its timeouts take seconds.
    var epoch: Int
    var speed: Int
    /// Whether the objects of add-ons and Helm releases are on the real API server too.
    var hasObjects: Bool?

    init?(_ variable: (String) -> String?) throws {
        guard let path = variable("SLIPWAY_SIMULATED_RIG") else { return nil }
        self = try JSONDecoder().decode(Rig.self, from: Data(contentsOf: URL(fileURLWithPath: path)))
    }

    var clock: RunContext {
        let start = Date(timeIntervalSince1970: Double(epoch))
        var clock = RunContext.live
        clock.now = { start + Date().timeIntervalSince(start) * Double(speed) }
        // Faster polling would only take the processor from the control plane.
        clock.sleep = { try await Task.sleep(for: max($0 / speed, min($0, .milliseconds(300)))) }
        return clock
    }

    /// Converts one of the API's Unix times to Slipway's clock.
    func time(_ real: Int) -> Int { epoch + (real - epoch) * speed }

    var endpoint: APIEndpoint { APIEndpoint(url: url, authority: authority, certificate: certificate, key: Secret(Array(key.utf8))) }

    func api(beside simulated: any ClusterAccess) throws -> any ClusterAccess {
        RigAPI(rig: self, real: try KubernetesClient(endpoint: endpoint), simulated: simulated)
    }
}
