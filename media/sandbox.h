/* The sandbox of a worker process, which parses untrusted input with large C libraries.
 *
 * After sandbox_enter the process can use its open descriptors, memory up to a limit, threads, and
 * the clock. It can't open a file, make a socket, start a program, signal another process, or gain
 * privileges. The kernel answers file access with an error, because libraries probe for files, and
 * kills the process for the rest. Call it before reading any input, with one thread running. */
#ifndef MEDIA_SANDBOX_H
#define MEDIA_SANDBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/process.h"

/* Closes every descriptor above `keep_fd`. Limits address space to `memory_bytes`. Works without
 * Landlock in the kernel, but fails without seccomp. */
int sandbox_enter(int keep_fd, unsigned long memory_bytes, struct error *err);

struct sandbox_options {
    int keep_fd;
    unsigned long memory_bytes;
    /* Further system calls (SYS_x) that work, and that fail with EPERM. */
    const int *allowed, *refused;
    size_t n_allowed, n_refused;
    /* A GPU's driver was loaded, after device_broker_start. Its descriptors and threads stay, and
     * it can open the broker's devices. ioctl and stat work, and other calls fail instead of ending
     * the process. Address space is not limited: drivers reserve a lot. */
    bool driver;
    unsigned connections; /* that it may accept, beside the few descriptors of every process */
};
int sandbox_enter_with(const struct sandbox_options *options, struct error *err);

/* How many of the `wanted` connections the hard limit of descriptors allows. Before the sandbox. */
unsigned sandbox_connections_max(unsigned wanted);

/* Reads or writes exactly n bytes, and blocks. */
bool sandbox_move(int fd, uint8_t *data, size_t n, bool out);

/* Gives the calling thread, and those that it starts, the priority of background work. */
void sandbox_yield(void);

#endif
