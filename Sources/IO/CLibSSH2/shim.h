#pragma once
// Swift's Glibc module doesn't import the Linux calls below.
#include <libssh2.h>
#include <stddef.h>
#include <sys/eventfd.h>

// <string.h> declares this only with _GNU_SOURCE.
extern void *memmem(const void *haystack, size_t haystack_length, const void *needle, size_t needle_length);
