import Glibc

/// The time since boot, including suspend, because a lease keeps expiring while its holder's machine sleeps.
enum BootClock {
    static func now() -> Duration {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
