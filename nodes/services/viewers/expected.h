/* The audience that decides about a stream's qualities. Loop thread, on a home of the channel. */
#ifndef NODES_SERVICES_VIEWERS_EXPECTED_H
#define NODES_SERVICES_VIEWERS_EXPECTED_H

#include "nodes/runtime/role.h"
#include "views/lifecycle/lifecycle.h"

#define VIEWERS_EXPECTED_MS 300000

/* Those who watch now. Many players load their only master playlist before they are counted, so
 * for VIEWERS_EXPECTED_MS a new broadcast has at least the peak of the one before. */
uint32_t viewers_expected(const struct node *node, const struct lifecycle_channel *c);

#endif
