/* The keys in the URLs of a channel's overlays: of its alerts, and of its transparent chat. Neither
 * opens the other overlay, and they end together. Loop thread. */
#ifndef NODES_SITE_ALERTS_KEYS_H
#define NODES_SITE_ALERTS_KEYS_H

#include "nodes/runtime/role.h"
#include "nodes/site/audience/ticket.h"

enum overlay { OVERLAY_ALERTS, OVERLAY_CHAT };

/* A row that takes this field admits the bearer of either key, under any audience. */
#define OVERLAY_KEY_PARAMETER "overlay_key"
#define OVERLAY_KEY_FIELD     OPTIONAL(OVERLAY_KEY_PARAMETER, STRING)

/* A key is a ticket for "CHANNEL/alerts" or "CHANNEL/chat", so no version accepts it for video or
 * for joining the chat. */
void overlay_key_write(const struct config *config, enum overlay overlay, const char *channel,
                       int64_t epoch, char ret_key[WATCH_TICKET_SIZE]);
/* WEIR_EAUTH: it is wrong, or has ended. WEIR_EUNAVAILABLE: this node can't tell yet. */
int overlay_key_check(const struct node *node, enum overlay overlay, const char *channel,
                      const char *key);

#endif
