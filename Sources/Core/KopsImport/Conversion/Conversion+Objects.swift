import Addons
import ClusterModel
import Foundation

/// Converts the cluster's Kubernetes objects and image registries.
extension Conversion {
    /// The name of the `manifests` entry for the non-kops objects in the input.
    private static let objectsName = "from-kops"

    mutating func add(_ manifest: ManifestSpec) {
        let known = cluster.spec.manifests ?? []
        cluster.spec.manifests = known + [manifest]
    }

    mutating func convertManifests() {
        // kops doesn't install cert-manager if the cluster manages its own.
        if old["certManager.enabled"].flag == true, old["certManager.managed"].flag != false {
            add(ManifestSpec(name: "cert-manager"))
            for key in ["certManager.enabled", "certManager.managed"] { ledger.record(old[key], .carried("the manifests cert-manager")) }
        }
        var texts: [String] = []
        var owners: [AddonRecord.Reference: String] = [:]
        for object in input.all(.other) where object.value["kind"]?.text != Self.schedulerConfiguration {
            let isConfiguration = object.value["apiVersion"]?.text?.contains(".config.k8s.io/") == true
            guard object.version == nil, !isConfiguration, let text = Self.json(object.value) else {
                ledger.lose(all: object.root, "this is for kops or one of Kubernetes' components: check whether you depend on it")
                continue
            }
            if let problem = Manifests.problems(text, of: Self.objectsName, owners: &owners).first(where: { !$0.isWarning }) {
                ledger.lose(all: object.root, "\(problem.message): apply it with kubectl, if you need it")
            } else {
                texts.append(text + "\n")
                ledger.record(object.root, .carried("the manifests \(Self.objectsName)"))
            }
        }
        if !texts.isEmpty { add(ManifestSpec(name: Self.objectsName, content: texts.joined(separator: "---\n"))) }
    }

    static func json(_ value: JSONValue) -> String? {
        let encoder = JSONEncoder.stable(.prettyPrinted)
        return (try? encoder.encode(value)).map { String(decoding: $0, as: UTF8.self) }
    }

    mutating func convertRegistries() {
        var registries: [RegistrySpec] = []
        for registry in old["containerd.registryMirrors"].children {
            var mirrors: [String] = []
            for item in registry.children {
                guard let mirror = item.text else { continue }
                let entry = RegistrySpec(name: registry.key, mirrors: [mirror])
                if Self.validationError(to: { $0.spec.registries = [entry] }) != nil {
                    // Don't use the validation message, which could repeat a URL that contains a token.
                    ledger.record(item, .lost("registries takes a registry's host name, and URLs without login or query: add it there"))
                } else {
                    mirrors.append(mirror)
                    // kops uses any path as the root of the API.
                    let path = RegistryMirror(mirror)?.path ?? ""
                    let isSame = path.isEmpty || "\(path)/".contains("/v2/")
                    let appended = "registries, which appends /v2 to this mirror's path: check that the mirror serves images there"
                    ledger.record(item, isSame ? .carried("registries") : .changed(appended))
                }
            }
            if !mirrors.isEmpty { registries.append(RegistrySpec(name: registry.key, mirrors: mirrors)) }
        }
        if !registries.isEmpty { cluster.spec.registries = registries }
    }
}
