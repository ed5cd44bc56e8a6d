import ClusterModel
import Foundation

/// Converts `fileAssets`, `sysctlParameters`, `hooks` and `additionalUserData` to files and a setup script.
extension Conversion {
    /// A file, a command that puts it into effect, or both.
    private struct Setup: Equatable {
        var file: FileSpec?
        var command: String?
    }

    private static let scriptFolder = "/usr/local/lib/from-kops/"

    mutating func convertFiles(of machines: MachineGroup) -> (files: [FileSpec]?, script: String?) {
        let place = machines.place
        let settings: [GroupSetting<Setup>] = shared(by: machines) { conversion, group in
            conversion.assets(of: group, at: place) + conversion.kernelSettings(of: group, at: place)
                + conversion.hooks(of: group, at: place) + conversion.userData(of: group, at: place)
        }
        var files: [FileSpec] = []
        var commands: [String] = []
        for setting in settings {
            let all = files + [setting.value.file].compactMap { $0 }
            if setting.value.file?.content.contains("PRIVATE KEY-----") == true {
                record(setting, .lost("it holds a private key, and the spec is stored unencrypted: fetch the key in \(place).setupScript"))
            } else if let reason = Self.validationError(to: { $0.spec.pools[0].files = all }) {
                record(setting, .lost(reason))
            } else {
                files = all
                if let command = setting.value.command { commands.append(command) }
            }
        }
        var script = commands.isEmpty ? nil : (["set -e"] + commands).joined(separator: "\n") + "\n"
        // A single script needs no other to start it.
        if commands.count == 1, let index = files.firstIndex(where: { $0.path == commands[0] }) { script = files.remove(at: index).content }
        return (files.isEmpty ? nil : files, script)
    }

    /// Returns the group's items and then the cluster's, without those for other roles.
    private mutating func items(_ key: String, of group: KopsObject) -> [KopsValue] {
        var found: [KopsValue] = []
        for item in group.spec[key].children + old[key].children {
            let roles = item["roles"].children
            if roles.isEmpty || roles.contains(where: { KopsObject.Role($0.text ?? "") == group.role }) {
                found.append(item)
            } else {
                ledger.record(all: item, .ignored("it is for a role that no node has"))
            }
        }
        return found
    }

    /// Returns the fields of an item that kops knows, and marks the others as lost.
    private mutating func known(_ keys: [String], in item: KopsValue) -> [KopsValue] {
        for other in item.children where !keys.contains(other.key) { ledger.record(all: other, FieldTable.unknown) }
        return keys.map { item[$0] }
    }

    private static let replaced = Verdict.ignored("an item with the same name replaces it")

    // MARK: Files

    private mutating func assets(of group: KopsObject, at place: String) -> [GroupSetting<Setup>] {
        var settings: [GroupSetting<Setup>] = []
        for item in items("fileAssets", of: group) {
            guard let path = item["path"].text ?? item["name"].text.map({ "/srv/kubernetes/assets/\($0)" }) else { continue }
            let sources = known(["name", "path", "roles", "content", "isBase64", "mode"], in: item)
            guard !settings.contains(where: { $0.name == path }) else {
                ledger.record(all: item, Self.replaced)
                continue
            }
            guard let content = Self.content(of: item) else {
                ledger.lose(all: item, "the content is not text: download or decode the file in \(place).setupScript")
                continue
            }
            // YAML reads an unquoted 0644 as an octal number.
            let mode = item["mode"].number.map { "0" + String($0, radix: 8) } ?? item["mode"].text ?? "0440"
            let owner = group.spec["fileAssets"].fields.contains { $0.id == item.fields.first?.id } ? group : input.cluster
            if item["mode"].text == nil { ledger.choose("the mode is 0440, as in kops", for: item["mode"], of: owner) }
            if item["path"].text == nil { ledger.choose("the file is in /srv/kubernetes/assets, as in kops", for: item["path"], of: owner) }
            let setup = Setup(file: FileSpec(path: path, content: content, mode: mode))
            settings.append(GroupSetting(name: path, value: setup, sources: sources, verdict: .carried("\(place).files")))
        }
        return settings
    }

    private static func content(of item: KopsValue) -> String? {
        let text = item["content"].text ?? ""
        guard item["isBase64"].flag == true else { return item["content"].children.isEmpty ? text : nil }
        // kops expects no padding, and Foundation requires it.
        let digits = text.filter { !$0.isWhitespace && $0 != "=" }
        guard let data = Data(base64Encoded: digits + String(repeating: "=", count: (4 - digits.count % 4) % 4)), !data.contains(0) else {
            return nil
        }
        return String(validating: data, as: UTF8.self)
    }

    private mutating func kernelSettings(of group: KopsObject, at place: String) -> [GroupSetting<Setup>] {
        // The last line wins, which in kops is the cluster's.
        let lines = (group.spec["sysctlParameters"].children + old["sysctlParameters"].children).filter { $0.text != nil }
        guard !lines.isEmpty else { return [] }
        let path = "/etc/sysctl.d/99-from-kops.conf"
        let file = FileSpec(path: path, content: lines.compactMap(\.text).joined(separator: "\n") + "\n")
        let setup = Setup(file: file, command: "sysctl --ignore --load=\(path)")
        return [GroupSetting(name: path, value: setup, sources: lines, verdict: .carried("\(place).files and setupScript"))]
    }

    // MARK: Hooks

    private mutating func hooks(of group: KopsObject, at place: String) -> [GroupSetting<Setup>] {
        var settings: [GroupSetting<Setup>] = []
        var units: Set<String> = []
        for (index, item) in items("hooks", of: group).enumerated() {
            let name = item["name"].text ?? "kops-hook-\(index)"
            let unit = name.contains(/\.(service|timer|socket|mount|automount|path|target|slice|swap)$/) ? name : name + ".service"
            guard units.insert(unit).inserted else {
                ledger.record(all: item, Self.replaced)
                continue
            }
            let isOff = item["disabled"].flag == true || item["enabled"].flag == false
            if let reason = Self.obstacle(to: item, unit: unit, isOff: isOff) {
                ledger.lose(all: item, "\(reason): rewrite the hook for \(place).setupScript, or as a DaemonSet")
                continue
            }
            let sources = known(["name", "roles", "disabled", "enabled", "requires", "before", "manifest", "useRawManifest"], in: item)
            if isOff {
                let setup = Setup(command: "systemctl disable --now \(unit) || true")
                settings.append(GroupSetting(name: unit, value: setup, sources: sources, verdict: .carried("\(place).setupScript")))
                continue
            }
            // kops starts its hooks on each boot, so their units have no [Install] section.
            let commands = ["daemon-reload", "add-wants multi-user.target \(unit)", "restart \(unit)"].map { "systemctl \($0)" }
            let file = FileSpec(path: "/etc/systemd/system/\(unit)", content: Self.unitText(of: item, name: name))
            let verdict = Verdict.changed("the unit \(unit) in \(place).files, which setupScript starts before the node joins")
            let setup = Setup(file: file, command: commands.joined(separator: "\n"))
            settings.append(GroupSetting(name: unit, value: setup, sources: sources, verdict: verdict))
        }
        return settings
    }

    /// Returns why a hook can't be converted, or nil if it can.
    private static func obstacle(to hook: KopsValue, unit: String, isOff: Bool) -> String? {
        // The name goes into shell commands.
        guard unit.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9_.@:-]*/) != nil else { return "the name is not that of a systemd unit" }
        if isOff { return NodeService.allCases.contains { $0.unit == unit } ? "the node needs this unit" : nil }
        guard let manifest = hook["manifest"].text, !hook["execContainer"].exists else { return "only hooks with a manifest are imported" }
        let text = ([manifest] + hook["requires"].children.compactMap(\.text).map { "Requires=\($0)" }).joined(separator: "\n")
        if text.contains(/docker|protokube|kops-configuration|\/opt\/kops|\/srv\/kubernetes\/(?!assets)|kubectl/) {
            return "it uses something that only kops' machines have"
        }
        let needsNode = text.contains(/(Requires|Requisite|Wants|BindsTo|After)=.*(kubelet|containerd)/)
        return needsNode ? "it needs kubelet or containerd, and would run before they start" : nil
    }

    private static func unitText(of hook: KopsValue, name: String) -> String {
        let manifest = hook["manifest"].text ?? ""
        guard hook["useRawManifest"].flag != true else { return manifest }
        var lines = ["[Unit]", "Description=Hook \(name), imported from kops"]
        lines += hook["requires"].children.compactMap(\.text).map { "Requires=\($0)" }
        lines += hook["before"].children.compactMap(\.text).map { "Before=\($0)" }
        return (lines + ["", "[Service]", manifest]).joined(separator: "\n") + (manifest.hasSuffix("\n") ? "" : "\n")
    }

    // MARK: User data

    private mutating func userData(of group: KopsObject, at place: String) -> [GroupSetting<Setup>] {
        var settings: [GroupSetting<Setup>] = []
        let note = "\(place).setupScript: it runs before the node joins and again when it changes, and must succeed each time"
        // cloud-init runs scripts in the order of their names.
        for item in group.spec["additionalUserData"].children.sorted(by: { $0["name"].text ?? "" < $1["name"].text ?? "" }) {
            guard item["type"].text == "text/x-shellscript", let script = item["content"].text, script.hasPrefix("#!") else {
                ledger.lose(all: item, "only shell scripts that start with #! are imported: rewrite this for \(place).setupScript")
                continue
            }
            let path = "\(Self.scriptFolder)user-data-\(settings.count + 1)"
            let setup = Setup(file: FileSpec(path: path, content: script, mode: "0700"), command: path)
            let sources = known(["name", "type", "content"], in: item)
            settings.append(GroupSetting(name: path, value: setup, sources: sources, verdict: .changed(note)))
        }
        return settings
    }
}
