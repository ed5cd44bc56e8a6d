// Debian 12's static libstdc++ refers to arc4random, which glibc only has since 2.36. scripts/packaging/dist links this
// replacement, so that the tarball also runs on glibc 2.35.

#include <stdint.h>
#include <stdlib.h>
#include <sys/random.h>

__attribute__((visibility("hidden"))) uint32_t arc4random(void) {
    uint32_t value;
    if (getentropy(&value, sizeof value) != 0) abort();
    return value;
}
