#include <inttypes.h>
#include <stdio.h>

#include "nodes/api/channels/activity_request.h"
#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"
#include "views/follows/follows.h"
#include "views/ledger/ledger.h"
#include "views/lifecycle/lifecycle.h"

/* Records of a room that are searched for bans: about 1 ms. A busy room has more in a day; the list
 * of bans has the rest. */
#define CHAT_SEARCHED 200
/* The channel's entries of the ledger. A purchase for the room has up to 50. */
#define LEDGER_SEARCHED 500

struct walk {
    struct views *views;
    const struct account_channel *channel;
    struct activity *activity;
    unsigned n, n_entries, n_follows;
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
    if (lifecycle_is_upload(b)) {
        return 0;
    }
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

static int add_follow(void *data, const char *user, int64_t since_ms)
{
    struct walk *w = data;
    if (since_ms < w->activity->since_ms || w->n_follows++ == ACTIVITY_MAX) {
        return 1;
    }
    activity_add(w->activity, ACTIVITY_FOLLOW, since_ms, user, "");
    return 0;
}

/* The text of a tip is left out: moderators delete it in the room. */
static struct activity_event purchase_event(const struct ledger_entry *e,
                                            const Weir__LedgerRecord *m)
{
    struct activity_event event = {.kind = ACTIVITY_SUB, .at_ms = e->append_ms};
    struct activity_purchase *p = &event.purchase;
    const char *user = ledger_shown_payer(m);
    p->tier = e->tier;
    p->months = e->after.months_total;
    p->count = e->kind == LEDGER_PAYMENT ? m->payment->count : 0;
    if (e->kind == LEDGER_TIP) {
        event.kind = ACTIVITY_TIP;
        p->minor = ledger_record_minor(m);
        (void)snprintf(p->currency, sizeof(p->currency), "%s", m->currency);
    } else if (p->count > 0) {
        event.kind = ACTIVITY_GIFTS;
    } else {
        p->is_gift = ledger_is_gift(m);
        (void)snprintf(p->by, sizeof(p->by), "%s", user);
        (void)snprintf(event.text, sizeof(event.text),
                       "tier %" PRIu32 ", %" PRIu32 " month%s in all", p->tier, p->months,
                       p->months == 1 ? "" : "s");
        user = e->after.user;
    }
    (void)snprintf(event.user, sizeof(event.user), "%s", user);
    return event;
}

/* The first of the gifts to the room stands for their purchase. */
static int add_purchase(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    struct walk *w = data;
    if (e->append_ms < w->activity->since_ms || w->n_entries++ == LEDGER_SEARCHED) {
        return 1;
    }
    if (ledger_is_refundable(e->kind) && (e->kind != LEDGER_PAYMENT || m->payment->index == 0)) {
        const struct activity_event event = purchase_event(e, m);
        activity_add_event(w->activity, &event);
    }
    return 0;
}

int activity_from_views(struct views *views, const struct account_channel *channel,
                        struct activity *a)
{
    struct walk w = {.views = views, .channel = channel, .activity = a};
    int rc = chat_before(views, channel->name, INT64_MAX, CHAT_SEARCHED, add_ban, &w);
    rc = rc < 0 ? rc : lifecycle_broadcasts(views, channel->name, add_start, &w);
    rc = rc < 0 ? rc : follows_newest(views, channel->name, add_follow, &w);
    rc = rc < 0 ? rc : ledger_entries_newest(views, channel->name, add_purchase, &w);
    return rc < 0 ? rc : 0;
}
