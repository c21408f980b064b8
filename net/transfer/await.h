/* A transfer that a fiber waits for (base/fiber/fiber.h). Loop thread. */
#ifndef NET_TRANSFER_AWAIT_H
#define NET_TRANSFER_AWAIT_H

#include "net/transfer.h"

/* Starts the transfer, which may be NULL, and frees it. 0: it has ended, whatever its result, and
 * `inspect` has borrowed it; that must not wait. Else the error of transfer_start, or WEIR_ECLOSED:
 * the fiber is cancelled, and the transfer is too, or has not begun. Its `data` is overwritten. */
int transfer_await(struct transfer *transfer,
                   void (*inspect)(void *data, struct transfer *transfer), void *data);

#endif
