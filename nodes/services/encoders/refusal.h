/* Why a channel's encoder was last refused or kept waiting. SRT can't tell the encoder, and few
 * encoders show RTMP's messages, so the channel's health has the reason.
 *
 * It is stored like a setting of the channel (channel_settings.h), as "MS REASON". Every node can
 * therefore answer. Nothing is stored below level 8 of the fold rules. Loop thread. */
#ifndef NODES_SERVICES_ENCODERS_REFUSAL_H
#define NODES_SERVICES_ENCODERS_REFUSAL_H

#include "nodes/site/channel_settings.h"

#define REFUSAL_SHOWN_MS  (INT64_C(24) * 3600 * 1000)
#define REFUSAL_REPEAT_MS 1000 /* between two records of a channel: encoders retry */

struct refusal {
    int64_t at_ms;
    char reason[ERROR_TEXT_MAX];
};

/* Not a row of the table: nobody can set it. */
extern const struct channel_setting refusal_setting;

/* False: there is none. */
bool refusal_stored(const struct node *node, const char *channel, struct refusal *ret_refusal);
/* False: there is none, or it is older than REFUSAL_SHOWN_MS. */
bool refusal_get(const struct node *node, const char *channel, struct refusal *ret_refusal);
/* These two don't report failures: the node's log has the reason too. */
void refusal_store(const struct node *node, const char *channel, const char *reason);
/* Forgets a refusal from before that time. */
void refusal_clear(const struct node *node, const char *channel, int64_t before_ms);

#endif
