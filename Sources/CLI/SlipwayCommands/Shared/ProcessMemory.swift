import Glibc

/// The memory of this process, which holds keys of authorities while it works.
enum ProcessMemory {
    // <sys/prctl.h>
    private static let getDumpable: Int32 = 3
    private static let setDumpable: Int32 = 4

    /// Keeps it out of core files, also of those that a handler is given, and from other processes of the same user. Programs
    /// that are started have it their own way.
    static func keepPrivate() { control(setDumpable, 0) }

    static var isPrivate: Bool { control(getDumpable, 0) == 0 }

    static func release() { control(setDumpable, 1) }

    @discardableResult
    private static func control(_ option: Int32, _ value: UInt) -> Int32 {
        // Swift calls no function with a variable number of arguments. This one takes five words, whichever of them are used.
        typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
        guard let symbol = dlsym(nil, "prctl") else { return -1 }
        return unsafeBitCast(symbol, to: Control.self)(option, value, 0, 0, 0)
    }
}
