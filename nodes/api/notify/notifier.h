/* Tells followers that a channel is live, by web push and by mail, once per broadcast.
 *
 * A broadcast is a task, which walks over the channel's followers (walk.c). A recipient
 * whose service fails gets a task of its own (again.c), so the walk never waits for it. Loop
 * thread. */
#ifndef NODES_API_NOTIFY_NOTIFIER_H
#define NODES_API_NOTIFY_NOTIFIER_H

#include "nodes/api/notify/notices.h"
#include "nodes/api/notify/push.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/accounts.h"
#include "views/lifecycle/lifecycle.h"

struct notifier {
    struct api *api;
    struct push_sender *sender;
    struct transfer_lane *pushes, *mails;
    struct task_queue *walks, *repeats;
    struct problem_notices notices;
    struct view_listener lifecycle, private;
};

int notifier_new(struct api *api, struct notifier **ret_notifier, struct error *err);
/* Both take NULL. Requests may use it until notifier_free. */
void notifier_stop(struct notifier *notifier);
void notifier_free(struct notifier *notifier);

/* NULL unless this broadcast runs and has video: earlier, a link to it would show nothing. */
const struct lifecycle_channel *notifier_broadcast(struct views *views, const char *channel,
                                                   uint64_t broadcast);

struct notify_channel {
    char display_name[NAME_LEN_MAX + 1];       /* the owner's spelling of the channel's name */
    char shown_name[SHOWN_NAME_BYTES_MAX + 1]; /* its own, or the owner's; "": none */
    char label[SHOWN_NAME_LABEL_SIZE];         /* both names */
    char title[ACCOUNT_TITLE_MAX + 1], category[ACCOUNT_CATEGORY_MAX + 1];
};
void notifier_channel(struct api *api, const char *name, struct notify_channel *ret_channel);
/* The text of a push, for the page's service worker: `members`, which it owns, with the channel's
 * names and the site's logo. For free(). NULL: out of memory. */
char *notifier_push_text(struct api *api, const char *channel, json_t *members);

/* --- message.c. A recipient is USER.ID for a browser, and USER for a mail --- */

/* Starts the transfer. WEIR_ENOTFOUND: there is nobody to notify any more; errors of
 * transfer_start. */
int notify_send(struct notifier *notifier, const struct lifecycle_channel *live,
                const char *recipient, transfer_cb cb, void *data, struct transfer **ret_transfer);
/* Logs a failure, and removes a browser that is gone. */
enum delivery notify_sent(struct notifier *notifier, const char *recipient,
                          const struct transfer *transfer);

/* --- walk.c, again.c --- */

extern const struct task_work notify_walk_work, notify_again_work;
int notify_offer_live(void *notifier, const struct lifecycle_channel *live);
/* For the task of a broadcast: requests the task of this recipient. It waits as task_write. */
int notify_again(struct task *walk, const char *recipient, uint32_t wait_s);

#endif
