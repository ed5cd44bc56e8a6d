import ClusterModel

/// Handles repeated options, for which ArgumentParser would silently use the last value.
enum RepeatedOptions {
    private struct Use {
        var index: Int
        /// The position of the value; equal to `index` for `--name=value`.
        var valueIndex: Int
        var value: String
    }

    /// Merges repeated list options: `--zones a --zones b` becomes `--zones=a,b`.
    /// - Throws: `.usage` if any other option is repeated with different values.
    static func joined(_ arguments: [String]) throws -> [String] {
        let words = arguments.prefix { $0 != "--" }
        // Repeats are rare, so avoid describing the command's options unless there may be one.
        let names = words.filter { $0.hasPrefix("-") }.map { $0.prefix { $0 != "=" } }
        let letters = Set(names.filter { !$0.hasPrefix("--") }.map { $0.dropFirst().prefix(1) })
        let mayRepeat =
            Set(names).count < names.count || names.contains { $0.hasPrefix("--") && letters.contains($0.dropFirst(2).prefix(1)) }
        guard mayRepeat else { return arguments }
        let options = CommandPath(arguments).arguments.filter { $0.kind == "option" && !$0.isRepeating }
        var uses: [String: [Use]] = [:]
        var index = 0
        while index < words.count {
            defer { index += 1 }
            let parts = words[index].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let option = options.first(where: { $0.names?.contains { $0.word == parts[0] } == true }) else { continue }
            let name = option.names?.first { $0.kind != "short" }?.word ?? String(parts[0])
            if parts.count == 2 {
                uses[name, default: []].append(Use(index: index, valueIndex: index, value: String(parts[1])))
            } else if index + 1 < words.count {
                uses[name, default: []].append(Use(index: index, valueIndex: index + 1, value: words[index + 1]))
                index += 1
            }
        }
        var result: [String?] = arguments
        for (name, uses) in uses.sorted(by: { $0.key < $1.key }) where uses.count > 1 {
            let option = options.first { $0.names?.contains { $0.word == name } == true }
            if option?.takesList == true {
                for use in uses { for place in use.index...use.valueIndex { result[place] = nil } }
                result[uses[0].index] = "\(name)=\(uses.map(\.value).joined(separator: ","))"
            } else if Set(uses.map(\.value)).count > 1 {
                throw SlipwayError(
                    .usage, doing: "reading the command line",
                    cause: "\(name) is given \(uses.count) times: \(uses.map(\.value).joined(separator: ", "))", hint: "keep one of them")
            }
        }
        return result.compactMap { $0 }
    }
}
