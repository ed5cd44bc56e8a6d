import Glibc

extension String {
    /// Whether these bytes are in it. A simulated machine searches each script for dozens of fragments, and Foundation's `contains`, which
    /// compares letters, took a seventh of the crash matrix's time for that.
    func has(_ fragment: String) -> Bool { strstr(self, fragment) != nil }
}
