#include "nodes/edge/visibility.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/map.h"
#include "views/accounts/standing.h"

#define ADMITTED_NS 1000000000u

void visibility_forget(struct visibility *v)
{
    v->generation++;
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    visibility_forget(data);
}

static void on_account(void *data, const struct view_event *event)
{
    const struct account_outcome *outcome = event->outcome;
    if (event->verdict == VERDICT_OK && outcome->standing_changed) {
        visibility_forget(data);
    }
}

void visibility_init(struct visibility *v, struct views *views)
{
    v->views = views;
    v->generation = 1;
    v->listener = (struct view_listener){.data = v, .event = on_account, .skipped = on_skipped};
    views_listen(views, VIEW_ACCOUNTS, &v->listener);
}

void visibility_close(struct visibility *v)
{
    if (v->views != NULL) {
        views_unlisten(&v->listener);
        v->views = NULL;
    }
}

static const struct visibility_slot *slot_of(struct visibility *v, const char *channel,
                                             uint64_t broadcast)
{
    struct visibility_slot *slot =
        &v->slots[(map_hash_text(channel) + broadcast) % VISIBILITY_SLOTS];
    if (slot->generation != v->generation || slot->broadcast != broadcast ||
        strcmp(slot->channel, channel) != 0) {
        slot->generation = v->generation;
        slot->broadcast = broadcast;
        slot->hidden = !watch_serves(accounts_channel_state_of(v->views, channel), false);
        slot->is_protected = watch_broadcast_is_protected(v->views, channel, broadcast);
        (void)snprintf(slot->channel, sizeof(slot->channel), "%s", channel);
    }
    return slot;
}

bool visibility_hides(struct visibility *v, const char *channel)
{
    return slot_of(v, channel, WATCH_LIVE)->hidden;
}

bool visibility_protects(struct visibility *v, const struct node *node, const char *channel,
                         uint64_t broadcast)
{
    if (broadcast != WATCH_LIVE && !node_serves_channel(node, channel)) {
        return slot_of(v, channel, WATCH_LIVE)->is_protected &&
               watch_is_protected(v->views, channel);
    }
    return slot_of(v, channel, broadcast)->is_protected;
}

bool visibility_admits(struct visibility *v, const struct node *node, const char *channel,
                       uint64_t broadcast, const char ticket[WATCH_TICKET_SIZE])
{
    struct admitted_ticket *kept =
        &v->tickets[(map_hash_text(ticket) + broadcast) % VISIBILITY_SLOTS];
    uint64_t now_ns = env_now_ns(node->env);
    if (now_ns < kept->until_ns && kept->broadcast == broadcast &&
        strcmp(kept->channel, channel) == 0 &&
        sodium_memcmp(kept->text, ticket, WATCH_TICKET_SIZE) == 0) {
        return true;
    }
    if (!watch_admits_broadcast(node, channel, broadcast, "", ticket)) {
        return false;
    }
    kept->broadcast = broadcast;
    kept->until_ns = now_ns + ADMITTED_NS;
    (void)snprintf(kept->channel, sizeof(kept->channel), "%s", channel);
    memcpy(kept->text, ticket, WATCH_TICKET_SIZE);
    return true;
}
