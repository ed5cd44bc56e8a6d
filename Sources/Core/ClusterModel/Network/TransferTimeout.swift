/// Transfer time at the slowest supported speed.
public enum TransferTimeout {
    /// Returns the time allowed for this many bytes, at 100 kB per second.
    public static func time(for size: Int) -> Duration { .seconds(size / 100_000) }
}
