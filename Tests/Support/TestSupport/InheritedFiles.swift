import Foundation
public import Glibc

/// Controls which file descriptors a child process inherits.
public enum InheritedFiles {
    /// Closes everything but stdin, stdout and stderr in the child. Close-on-exec isn't enough, because other threads set it a moment after
    /// opening a file, and a connection stays open as long as a child holds it.
    public static func closeOthers(_ actions: inout posix_spawn_file_actions_t) {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
            if let number = Int32(name), number > 2 { posix_spawn_file_actions_addclose(&actions, number) }
        }
    }
}
