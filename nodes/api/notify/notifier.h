/* Tells followers that a channel is live, by web push and by mail, once per broadcast.
 *
 * One node does it for each broadcast. It first claims the broadcast with a record in the topic
 * `private`, and writes its progress there. When it is silent for NOTIFIER_LEASE_MS, another node
 * continues from the last record. Loop thread; transfers have their own (notify_send.h). */
#ifndef NODES_API_NOTIFY_NOTIFIER_H
#define NODES_API_NOTIFY_NOTIFIER_H

#include "nodes/api/api.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/lifecycle.h"

#define NOTIFIER_LEASE_MS 20000

struct notifier;
int notifier_new(struct api *api, struct notifier **ret_notifier, struct error *err);
/* Ends transfers in progress. May be NULL. */
void notifier_free(struct notifier *notifier);

/* The public key that browsers need for a subscription, in base64url. */
const char *notifier_push_key(const struct notifier *notifier);

/* A live channel with video: earlier, a link to it would show nothing. */
bool notifier_is_live(const struct lifecycle_channel *channel);
struct notify_channel {
    char display_name[NAME_LEN_MAX + 1]; /* the owner's spelling of the channel's name */
    char title[ACCOUNT_TITLE_MAX + 1], category[ACCOUNT_CATEGORY_MAX + 1];
};
void notifier_channel(struct api *api, const char *name, struct notify_channel *ret_channel);

#endif
