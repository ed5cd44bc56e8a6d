import ClusterModel

/// Finds the commands in text, so that wrapping keeps each on one line.
extension ShellCommand {
    /// The programs that begin a command wherever they appear.
    private static let programs: Set<Substring> = ["slipway", "kubectl", "systemctl", "journalctl", "chmod", "apt-get", "ssh-keygen"]

    /// The programs whose names also occur in prose. They begin a command only at the start of a clause.
    private static let ambiguousPrograms: Set<Substring> = [
        "aws", "chown", "curl", "docker", "eval", "firewall-cmd", "ip", "iptables", "modprobe", "nft", "podman", "ssh", "ssh-add", "sudo",
        "sysctl", "terraform", "ufw",
    ]

    /// Splits a line of text at the spaces where it may be wrapped: all but those in a command, or before a quoted value or a store. A command
    /// ends with the first word that ends in punctuation, or before a parenthesis.
    static func unbreakablePieces(of line: Substring) -> [Substring] {
        var pieces: [Substring] = []
        var start = line.startIndex
        while true {
            var word = line[start...].prefix { $0 != " " }
            let name = word.drop { $0 == "(" || $0 == "`" }
            let beginsClause =
                name.startIndex > start || pieces.last.map { $0.last.map(terminators.contains) == true || connectives.contains($0) } ?? true
            let isCommand = programs.contains(name) || beginsClause && ambiguousPrograms.contains(name)
            if isCommand {
                while let next = shellWord(after: word, in: line), next.first != "(" {
                    word = next
                    if next.last.map(terminators.contains) == true { break }
                }
            } else if name.hasPrefix("--"), let next = shellWord(after: word, in: line),
                next.first == "'" || name == "--state" && next.contains("/")
            {
                word = next
            }
            pieces.append(line[start..<word.endIndex])
            guard word.endIndex < line.endIndex else { return pieces }
            start = line.index(after: word.endIndex)
        }
    }

    private static let connectives: Set<Substring> = ["or", "then", "run"]

    /// Returns the next word, including any spaces between single quotes, or nil at the end of the line.
    private static func shellWord(after previous: Substring, in line: Substring) -> Substring? {
        guard previous.endIndex < line.endIndex else { return nil }
        let start = line.index(after: previous.endIndex)
        var end = start
        while end < line.endIndex, line[end] != " " {
            let next = line.index(after: end)
            if line[end] == "\\", next < line.endIndex {
                end = line.index(after: next)
            } else if line[end] == "'", !isApostrophe(after: line[start..<end]), let close = line[next...].firstIndex(of: "'") {
                end = line.index(after: close)
            } else {
                end = next
            }
        }
        return line[start..<end]
    }

    /// Prose may follow a command without punctuation, and its apostrophes don't open a quotation.
    private static func isApostrophe(after beginning: Substring) -> Bool { beginning.last?.isLetter == true }
}
