import Glibc

/// Protects this process's memory, which holds CA private keys during a run.
enum ProcessMemory {
    // <sys/prctl.h>
    private static let getDumpable: Int32 = 3
    private static let setDumpable: Int32 = 4

    /// Keeps the memory out of core dumps, including piped ones, and hides it from the user's other processes. Programs that this process
    /// executes aren't affected.
    static func keepPrivate() { control(setDumpable, 0) }

    static var isPrivate: Bool { control(getDumpable, 0) == 0 }

    static func release() { control(setDumpable, 1) }

    @discardableResult
    private static func control(_ option: Int32, _ value: UInt) -> Int32 {
        // Swift can't call variadic C functions. `prctl` always takes five words, whether or not it uses them.
        typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
        guard let symbol = dlsym(nil, "prctl") else { return -1 }
        return unsafeBitCast(symbol, to: Control.self)(option, value, 0, 0, 0)
    }
}
