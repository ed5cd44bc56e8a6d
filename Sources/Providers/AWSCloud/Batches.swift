extension Array {
    /// Splits the array, in order, into batches of at most `size`. AWS limits the number of names per request.
    func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }
}
