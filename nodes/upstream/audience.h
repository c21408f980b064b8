/* A relay's viewers, and what the nodes know about the audience of its channels.
 *
 * The relay reports the persons that it has seen every AUDIENCE_REPORT_US, as one sketch for each
 * channel. The node answers with those channels' figures, and with the seed of the hashes.
 * docs/internals/relays.md has the messages. Loop thread. */
#ifndef NODES_UPSTREAM_AUDIENCE_H
#define NODES_UPSTREAM_AUDIENCE_H

#include <jansson.h>
#include <stdint.h>

#include "base/env.h"
#include "nodes/upstream/crowds.h"

#define AUDIENCE_REPORT_US 5000000U

struct control;
struct places;
struct relay_audience;
struct upstream;
/* NULL after upstream_close. */
struct relay_audience *upstream_audience(const struct upstream *u);

/* NULL: out of memory. */
struct relay_audience *relay_audience_new(struct env *env, struct control *control);
void relay_audience_free(struct relay_audience *audience); /* may be NULL */
/* From the control link: a node has accepted it, or has sent LINK_AUDIENCE. */
void relay_audience_on_linked(const struct relay_audience *audience);
void relay_audience_on_answer(struct relay_audience *audience, const json_t *answer);

/* `channel` may be "CHANNEL/BROADCAST": the person then counts only if that broadcast is live. */
void relay_audience_see(struct relay_audience *audience, const char *channel, struct person person);
/* The channel's viewers in this region. The first call gives 0, and asks with the next report. */
uint64_t relay_audience_in_region(struct relay_audience *audience, const char *channel);
/* For a process in front of a node. */
struct places *relay_audience_places(struct relay_audience *audience);

#endif
