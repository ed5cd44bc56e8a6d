import Foundation
public import Glibc

/// What a child process gets of this one's open files.
public enum ChildFiles {
    /// Nothing but the first three. All others are marked to be closed, but some a moment after another thread has opened them; and a
    /// connection that a child holds open has no end.
    public static func closeOthers(_ actions: inout posix_spawn_file_actions_t) {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
            if let number = Int32(name), number > 2 { posix_spawn_file_actions_addclose(&actions, number) }
        }
    }
}
