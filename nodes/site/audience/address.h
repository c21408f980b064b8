/* What the secrets in URLs open: signed URLs, and the URL of the alerts. Loop thread. */
#ifndef NODES_SITE_AUDIENCE_ADDRESS_H
#define NODES_SITE_AUDIENCE_ADDRESS_H

#include "nodes/site/audience/proofs.h"

/* For the current ticket of a signed URL. It covers the audiences of its signing and wider ones. */
bool address_covers(const struct proofs *proofs, const struct account_audience *audience);

/* The key is a ticket for "CHANNEL/alerts", so no version accepts it for video or the chat. */
void alerts_key_write(const struct config *config, const char *channel, int64_t epoch,
                      char ret_key[WATCH_TICKET_SIZE]);
/* WEIR_EAUTH: it is wrong, or has ended. WEIR_EUNAVAILABLE: this node can't tell yet. */
int alerts_key_check(const struct node *node, const char *channel, const char *key);

#endif
