import ClusterModel
import Foundation

/// Plan warnings about a Kubernetes release that is untested or out of support.
enum ReleaseWarnings {
    static func all(for version: KubernetesVersion, isCreate: Bool, now: Date) -> [Advice] {
        let title = "Kubernetes \(version.major).\(version.minor)"
        var warnings: [Advice] = []
        switch SupportedVersions.status(of: version) {
        case .checked: warnings.append("\(title) was checked against its sources, but Slipway has never booted it")
        case .unknown:
            warnings.append("\(title) is newer than this Slipway and untested; it is set up like \(SupportedVersions.newestKnown.title)")
        case .tested, nil: break
        }
        if isCreate, let release = SupportedVersions.release(of: version), !release.getsFixes(on: now) {
            let advice: Advice =
                if SupportedVersions.tested.contains(where: { $0.getsFixes(on: now) }) {
                    "for supported releases, run \(slipway: "get versions")"
                } else if SupportedVersions.newestKnown.getsFixes(on: now) {
                    "for a newer one, use --kubernetes-version \(SupportedVersions.newestKnown.version)"
                } else {
                    "for a newer one, update Slipway or set spec.allowUntestedVersion"
                }
            warnings.append("\(title) has been out of support since \(release.supportedUntil); \(advice)")
        }
        return warnings
    }
}
