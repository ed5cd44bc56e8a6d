import ClusterModel

/// Formats a count with its noun: `1 step`, `2 steps`.
func counted(_ count: Int, _ noun: String) -> String { TerminalText.counted(count, noun) }
