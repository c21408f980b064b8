#include "nodes/edge/visibility.h"

#include <stdio.h>
#include <string.h>

#include "base/map.h"
#include "views/accounts/standing.h"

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

bool visibility_hides(struct visibility *v, const char *channel)
{
    uint32_t i = map_hash(channel, strlen(channel)) % VISIBILITY_SLOTS;
    if (v->slots[i].generation != v->generation || strcmp(v->slots[i].channel, channel) != 0) {
        v->slots[i].generation = v->generation;
        v->slots[i].hidden = accounts_channel_state_of(v->views, channel) == ACCOUNT_SUSPENDED;
        (void)snprintf(v->slots[i].channel, sizeof(v->slots[i].channel), "%s", channel);
    }
    return v->slots[i].hidden;
}
