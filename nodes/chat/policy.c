#include "nodes/chat/policy.h"

#include <stdlib.h>
#include <string.h>

static struct policy *find(struct chat *chat, const char *room, bool create)
{
    struct policy *p = MAP_GET(&chat->policies, room, struct policy, room);
    if (p != NULL || !create) {
        return p;
    }
    p = calloc(1, sizeof(*p));
    if (p != NULL) {
        memcpy(p->room, room, strnlen(room, NAME_LEN_MAX));
        list_init(&p->contested);
        map_add(&chat->policies, &p->link, map_hash_text(p->room));
    }
    return p;
}

int policy_get(struct chat *chat, const char *room, const struct gate_policy **ret_policy)
{
    struct policy *p = find(chat, room, true);
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    *ret_policy = &p->gate;
    return p->gate.stored != NULL ? 0 : gate_policy_load(chat->views, room, &p->gate);
}

void policy_changed(struct chat *chat, const char *room)
{
    struct policy *p = find(chat, room, false);
    if (p != NULL) {
        gate_policy_close(&p->gate);
    }
}

void policies_sweep(struct chat *chat, bool all)
{
    MAP_FOREACH(it, &chat->policies)
    {
        struct policy *p = container_of(it, struct policy, link);
        gate_policy_close(&p->gate);
        if (all || list_empty(&p->contested)) {
            map_remove(&chat->policies, &p->link);
            list_remove(&p->contested);
            free(p);
        }
    }
}

/* --- Tallies --- */

void policy_contested(struct chat *chat, const char *room)
{
    struct policy *p = find(chat, room, true);
    if (p != NULL && list_empty(&p->contested)) {
        list_push_back(&chat->contested, &p->contested);
    }
}

struct tallying {
    struct chat *chat;
    struct policy *policy;
};

static void tally(void *data, const struct chat_state *state)
{
    const struct tallying *t = data;
    bool any = false;
    for (unsigned i = 0; i < 2; i++) {
        const Weir__ChatContest *c = state->contests[i];
        bool open = strcmp(c->status, "open") == 0;
        any |= open;
        if (open && (c->changed || env_wall_ms(t->chat->env) >= c->ends)) {
            struct chat_draft d;
            chat_draft(&d, t->policy->room, CHAT_BODY(TALLY));
            d.tally.id = c->id;
            chat_submit(t->chat, VIEW_CHAT, d.record.room, &d.record.base);
        }
    }
    if (!any) {
        list_remove(&t->policy->contested);
    }
}

void policies_tally(struct chat *chat)
{
    LIST_FOREACH_SAFE(it, next, &chat->contested)
    {
        struct tallying t = {chat, list_entry(it, struct policy, contested)};
        if (chat_is_away(chat, t.policy->room)) {
            list_remove(it);
        } else {
            (void)chat_state(chat->views, t.policy->room, "", tally, &t);
        }
    }
}
