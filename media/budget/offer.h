/* The qualities that a stream offers to its audience, with media.encode_budget. Pure.
 *
 * A player can only start what its master playlist lists. A small audience shares two qualities:
 * the largest one of at most OFFER_SHARED_LINES, and the smallest one for the slowest connections.
 * The others follow from the bottom up, as the audience doubles. */
#ifndef MEDIA_BUDGET_OFFER_H
#define MEDIA_BUDGET_OFFER_H

#include <stdint.h>

#include "media/package/rendition.h"

#define OFFER_SHARED_LINES   360
#define OFFER_SMALL_AUDIENCE 200 /* from here on, it gets a third quality */
#define OFFER_FULL_AUDIENCE  800 /* and from here on all */

/* A bit for each of the `n` renditions, at most 32, that is listed even while it is paused. That
 * includes all which are not encoded. */
uint32_t offer_paused_bits(const struct rendition *ladder, unsigned n, uint64_t viewers);

#endif
