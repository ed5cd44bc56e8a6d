import Testing

@testable import Assets

@Suite struct RunningProgramTests {
    @Test func librariesAreListedOnceAndWithoutGlibc() {
        let maps = """
            55d0-55d1 r-xp 00000000 fe:00 11 /usr/bin/slipway
            7f00-7f01 r--p 00000000 fe:00 12                 /opt/my swift/libswiftCore.so
            7f01-7f02 r-xp 00001000 fe:00 12                 /opt/my swift/libswiftCore.so
            7f02-7f03 r-xp 00000000 fe:00 13 /usr/lib/x86_64-linux-gnu/libssh2.so.1.0.1
            7f03-7f04 r-xp 00000000 fe:00 14 /usr/lib/x86_64-linux-gnu/libcrypto.so.3
            7f04-7f05 r-xp 00000000 fe:00 15 /usr/lib/x86_64-linux-gnu/libc.so.6
            7f05-7f06 r-xp 00000000 fe:00 16 /usr/lib/x86_64-linux-gnu/libnss_files.so.2
            7f06-7f07 r-xp 00000000 fe:00 17 /usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2
            7f07-7f08 rw-p 00000000 00:00 0 [stack]
            """
        let expected = [
            "/opt/my swift/libswiftCore.so", "/usr/lib/x86_64-linux-gnu/libcrypto.so.3", "/usr/lib/x86_64-linux-gnu/libssh2.so.1.0.1",
        ]
        #expect(RunningProgram.libraries(inMaps: maps) == expected)
    }
}
