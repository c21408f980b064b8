/* Whether a transfer can change something outside. Pure; any thread. */
#ifndef NET_TRANSFER_EFFECT_H
#define NET_TRANSFER_EFFECT_H

#include <stdbool.h>

struct transfer;

/* False for a GET request, and with `changes_nothing`. */
bool transfer_may_change(const struct transfer *transfer);

#endif
