import Addons
import ClusterModel

/// Rules for extra container runtimes.
extension SpecRules {
    mutating func checkRuntimes() {
        for (group, path) in groups {
            var names: Set<String> = []
            var hasDefault = false
            for (index, runtime) in (group.runtimes ?? []).enumerated() {
                let place = path.field("runtimes").index(index)
                checkRuntime(runtime, at: place)
                if !names.insert(runtime.name).inserted {
                    error(place.field("name"), "the runtime \(TerminalText.quoted(runtime.name)) is named twice", "name each once")
                }
                guard runtime.default == true else { continue }
                if hasDefault { error(place.field("default"), "another runtime is already the default", "choose one") }
                hasDefault = true
            }
        }
        let hasRuntimes = groups.contains { $0.group.runtimes?.isEmpty == false }
        if hasRuntimes { refuseManifest(named: Addon.runtimeClassesName, usedFor: "the spec's runtimes") }
    }

    private mutating func checkRuntime(_ runtime: RuntimeSpec, at path: FieldPath) {
        // The name is part of a label's key, which has at most 63 characters.
        if runtime.name.wholeMatch(of: /[a-z0-9]([a-z0-9\-]{0,38}[a-z0-9])?/) == nil {
            error(
                path.field("name"), "\(TerminalText.quoted(runtime.name)) is not a valid runtime name",
                "up to 40 lower-case letters, digits and hyphens")
        } else if runtime.name == RuntimeSpec.builtIn {
            error(path.field("name"), "every node already has the runtime runc", "choose another name")
        }
        for (field, text) in [("binary", runtime.binary), ("configPath", runtime.configPath)] {
            guard let text, text.wholeMatch(of: #/(/[A-Za-z0-9._+\-]+)+/#.matchingSemantics(.unicodeScalar)) == nil else { continue }
            error(path.field(field), "\(TerminalText.quoted(text)) is not an absolute path of letters, digits and ._+-")
        }
        if runtime.resolvedType.wholeMatch(of: #/[a-z0-9\-]+(\.[a-z0-9\-]+)*\.v[0-9]+/#.matchingSemantics(.unicodeScalar)) == nil {
            error(
                path.field("type"), "\(TerminalText.quoted(runtime.resolvedType)) is not a runtime type of containerd",
                "for example io.containerd.runsc.v1 or io.containerd.kata.v2")
        } else if runtime.replacesRunc {
            checkRuncReplacement(runtime, at: path)
        } else if runtime.binary?.contains("/containerd-shim-") == false {
            error(
                path.field("binary"), "with this type, binary is the path of a program named containerd-shim-*",
                "leave it out if the shim is in /usr/local/bin or /usr/bin")
        }
    }

    private mutating func checkRuncReplacement(_ runtime: RuntimeSpec, at path: FieldPath) {
        if runtime.binary == nil {
            error(path, "the runtime names no program", "a binary such as /usr/bin/crun, or a type such as io.containerd.runsc.v1")
        } else if runtime.binary?.contains("/containerd-shim-") == true {
            error(path.field("binary"), "a shim can't replace runc", "add its type, for example io.containerd.kata.v2")
        }
        if runtime.configPath != nil {
            error(path.field("configPath"), "the type \(RuntimeSpec.defaultType) reads no configuration file", "leave it out")
        }
    }
}
