import Foundation

enum HelpLayout {
    /// ArgumentParser prints titled groups before a command's own options, and has no setting for the order.
    /// Text without the group is returned unchanged.
    static func withCommonOptionsLast(_ help: String) -> String {
        let heading = "\(StoreOptions.title.uppercased()):\n"
        var sections = help.trimmingCharacters(in: .newlines).components(separatedBy: "\n\n")
        guard let index = sections.firstIndex(where: { $0.hasPrefix(heading) }) else { return help }
        let common = sections.remove(at: index)
        sections.append(common)
        return sections.joined(separator: "\n\n") + "\n"
    }
}
