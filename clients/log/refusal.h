/* Tells a permanent refusal from an outage. A client waits out an outage. But if the brokers keep
 * refusing it, its work fails: otherwise its program would look healthy and do nothing.
 *
 * Not part of the library's interface. Loop thread. */
#ifndef CLIENTS_LOG_REFUSAL_H
#define CLIENTS_LOG_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

/* Other brokers may be restarting, and a new password takes a moment to reach all. */
#define CLIENT_REFUSAL_NS UINT64_C(10000000000)

struct weir_client;

struct client_refusal {
    bool is_ignored;
    uint64_t due_ns;  /* from then on it counts as permanent; 0: the client is not refused */
    struct error why; /* code 0: not permanent */
};

/* After a link has become ready or has failed. */
void client_refusal_update(struct weir_client *client);
/* Why all work fails now. NULL: it does not. */
const struct error *client_refusal(const struct weir_client *client);
/* For an owner that watches for refusals itself. Its work then waits as during an outage. */
void client_ignore_refusals(struct weir_client *client);

#endif
