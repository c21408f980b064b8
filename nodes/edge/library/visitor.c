#include "nodes/edge/library/visitor.h"

#include "nodes/edge/library/library.h"
#include "nodes/services/video/broadcast_json.h"
#include "nodes/site/audience/paywall.h"
#include "nodes/site/audience/standing.h"

bool visitor_open(const struct endpoint_call *call, struct visitor *ret)
{
    const struct edge *e = call->role;
    struct account_user user;
    *ret = (struct visitor){0};
    if (!edge_check_query(call) || !list_reader_open(call, &ret->reader)) {
        return false;
    }
    const char *name = ret->reader.user;
    ret->has_paywall = list_reader_has_paywall(&ret->reader);
    ret->has_reused_name = accounts_user(e->node->views, name, &user) == 0 && user.reused;
    ret->guest_hash = library_guest_hash(name);
    library_expect_search(e->library, call->name);
    ret->index = library_index(e->library, call);
    return ret->index != NULL;
}

void visitor_init_anybody(const struct node *node, const struct video_index *index,
                          struct visitor *ret)
{
    *ret = (struct visitor){.reader = {.node = node, .channel = index->channel}, .index = index};
}

static int tier_of(const struct visitor *v, uint64_t id)
{
    return watch_video_tier(v->index->views, v->index->channel, id, true);
}

static enum video_access decide(struct visitor *v, uint64_t id)
{
    if (list_reader_sees(&v->reader, id)) {
        return VIDEO_OPEN;
    }
    return v->has_paywall && tier_of(v, id) > 0 ? VIDEO_LOCKED : VIDEO_HIDDEN;
}

static bool is_guest(const struct visitor *v, const struct library_video *video)
{
    for (size_t i = 0; i < video->n_guests; i++) {
        if (video->guests[i] == v->guest_hash) {
            return true;
        }
    }
    return false;
}

/* The rule's slot, or a free one. At most half of them are used. */
static struct decided_rule *slot_of(struct visitor *v, uint64_t rule)
{
    const size_t n_slots = sizeof(v->decided) / sizeof(v->decided[0]);
    size_t i = rule % n_slots;
    while (v->decided[i].access != VIDEO_UNDECIDED && v->decided[i].rule != rule) {
        i = (i + 1) % n_slots;
    }
    return &v->decided[i];
}

enum video_access visitor_access(struct visitor *v, const struct library_video *video)
{
    if (video == NULL) {
        return VIDEO_HIDDEN;
    }
    if (v->reader.is_confined) { /* videos with the same rule differ for a link to one of them */
        return decide(v, video->id);
    }
    const bool is_named = v->reader.user[0] != '\0' && is_guest(v, video);
    if (is_named && v->has_reused_name) {
        return decide(v, video->id); /* the invitation may be that of a deleted user */
    }
    const uint64_t rule = is_named ? ~video->rule : video->rule;
    struct decided_rule *slot = slot_of(v, rule);
    if (slot->access != VIDEO_UNDECIDED) {
        return slot->access;
    }
    const enum video_access access = decide(v, video->id);
    if (v->n_decided < VISITOR_RULES) {
        v->n_decided++;
        *slot = (struct decided_rule){rule, access};
    }
    return access;
}

json_t *visitor_video_json(struct visitor *v, const struct library_video *video)
{
    const struct video_index *index = v->index;
    struct lifecycle_broadcast b;
    if (video == NULL) {
        return json_null();
    }
    const enum video_access access = decide(v, video->id);
    if (access == VIDEO_HIDDEN ||
        lifecycle_broadcast(index->views, index->channel, video->id, &b) != 0) {
        return NULL;
    }
    json_t *json = broadcast_json(index->views, index->channel, &b);
    return access == VIDEO_OPEN ? json : paywall_lock(json, index->channel, b.id, tier_of(v, b.id));
}

bool visitor_is_editor(const struct visitor *v)
{
    const struct list_reader *r = &v->reader;
    enum account_role role = ACCOUNT_NONE;
    if (r->is_closed || r->user[0] == '\0') {
        return r->sees_all && !r->is_closed;
    }
    (void)standing_role(r->node->views, r->channel, r->user, env_wall_ms(r->node->env), &role);
    if (role == ACCOUNT_STAFF) {
        (void)accounts_channel_role(r->node->views, r->channel, r->user, &role);
    }
    return role >= ACCOUNT_EDITOR && role != ACCOUNT_STAFF;
}
