/// What a line needs that is as slow as any.
public enum SlowLine {
    /// How long so many bytes may take: 100 kB a second.
    public static func time(for size: Int) -> Duration { .seconds(size / 100_000) }
}
