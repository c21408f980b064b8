#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/channels/activity_request.h"
#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"
#include "views/ledger/ledger.h"
#include "views/lifecycle/lifecycle.h"

/* Records of a room that are searched for bans: about 1 ms. A busy room has more in a day; the list
 * of bans has the rest. */
#define CHAT_SEARCHED 200
/* Entries of the ledger's partition, which other channels share. */
#define LEDGER_SEARCHED 100

struct walk {
    struct views *views;
    const struct account_channel *channel;
    struct activity *activity;
    unsigned n;
};

static int add_ban(void *data, const struct chat_item *item)
{
    const struct walk *w = data;
    const Weir__ChatRecord *m = item->record;
    if (item->append_ms < w->activity->since_ms) {
        return 1;
    }
    if (m->body_case == WEIR__CHAT_RECORD__BODY_BAN) {
        activity_add(w->activity, ACTIVITY_BAN, item->append_ms, m->ban->user, m->ban->reason);
    }
    return 0;
}

static int add_start(void *data, const struct lifecycle_broadcast *b)
{
    struct walk *w = data;
    struct lifecycle_info info;
    if (b->started_ms < w->activity->since_ms || w->n++ == ACTIVITY_MAX) {
        return 1;
    }
    /* A broadcast's title is stored once somebody watches. */
    (void)lifecycle_info(w->views, w->channel->name, b->id, &info);
    bool running = b->ended_ms == 0 && info.title[0] == '\0';
    activity_add(w->activity, ACTIVITY_START, b->started_ms, w->channel->owner,
                 running ? w->channel->title : info.title);
    return 0;
}

static int add_subs(struct walk *w)
{
    uint32_t partition = views_partition(w->views, VIEW_LEDGER, w->channel->name);
    int64_t at = views_offset(w->views, VIEW_LEDGER, partition) - LEDGER_SEARCHED;
    struct ledger_entry e;
    int rc = 0;
    for (; (rc = ledger_entry_from(w->views, partition, at, &e)) == 0; at = e.offset + 1) {
        char text[64];
        if ((e.kind != LEDGER_GRANT && e.kind != LEDGER_PAYMENT) ||
            strcmp(e.after.channel, w->channel->name) != 0) {
            continue;
        }
        (void)snprintf(text, sizeof(text), "tier %" PRIu32 ", %" PRIu32 " months in all", e.tier,
                       e.after.months_total);
        activity_add(w->activity, ACTIVITY_SUB, e.append_ms, e.after.user, text);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int activity_from_views(struct views *views, const struct account_channel *channel,
                        struct activity *a)
{
    struct walk w = {.views = views, .channel = channel, .activity = a};
    int rc = chat_before(views, channel->name, INT64_MAX, CHAT_SEARCHED, add_ban, &w);
    rc = rc < 0 ? rc : lifecycle_broadcasts(views, channel->name, add_start, &w);
    return rc < 0 ? rc : add_subs(&w);
}
