/* From subscriptions to the group's topics, while topics come, grow and go. */
#include "nodes/broker/groups/managed/member.h"

bool managed_same_texts(struct managed_texts a, struct managed_texts b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

int managed_take_topic(struct managed_group *g, const char *name, const struct managed_topic *topic,
                       uint32_t *ret_index)
{
    struct group_state *state = g->state;
    const struct group_topic *own = group_state_find_topic(state, name);
    if (own != NULL && memcmp(own->id, topic->id, TOPIC_ID_SIZE) != 0) {
        group_state_replace_topic(state, (uint32_t)(own - state->topics), 0);
    }
    int rv = group_state_topic(state, name, topic->n_partitions, ret_index);
    managed_charge_topics(g);
    if (rv == 0) {
        memcpy(state->topics[*ret_index].id, topic->id, TOPIC_ID_SIZE);
        state->topics[*ret_index].number = topic->number;
    }
    return rv;
}

/* For the topic to have that many partitions. `own` is NULL for a new one. */
static bool check_room(struct managed_group *g, const struct group_topic *own,
                       uint32_t n_partitions)
{
    uint32_t n_before = own != NULL ? own->n_partitions : 0;
    if (n_partitions <= n_before ||
        managed_share_allows(g, sizeof(*own) +
                                    (n_partitions - n_before) * sizeof(struct group_slot))) {
        return true;
    }
    g->lacks_room = true;
    g->follows_topics = false;
    return false;
}

static int add_named(struct managed_group *g, struct managed_texts names, struct topic_set *set)
{
    for (size_t at = 0; at < names.len; at += strlen(names.data + at) + 1) {
        const char *name = names.data + at;
        const struct group_topic *own = group_state_find_topic(g->state, name);
        struct managed_topic topic;
        uint32_t index = 0;
        if (own != NULL && own->n_partitions > 0) {
            topic_set_add(set, (uint32_t)(own - g->state->topics));
        } else if (g->host->find_topic(g->host, name, &topic) &&
                   check_room(g, own, topic.n_partitions)) {
            int rv = managed_take_topic(g, name, &topic, &index);
            if (rv != 0) {
                return rv;
            }
            topic_set_add(set, index);
        }
    }
    return 0;
}

static void set_topics(struct managed_member *m, const struct topic_set *topics)
{
    if (!topic_set_equal(&m->base.topics, topics)) {
        m->base.topics = *topics;
        group_state_changed(m->base.group);
    }
}

static int resolve(struct managed_group *g, struct managed_member *m)
{
    struct topic_set topics = {0};
    int rv = add_named(g, m->subscription.names, &topics);
    if (rv == 0) {
        rv = add_named(g, m->subscription.matches, &topics);
    }
    if (rv == 0) {
        set_topics(m, &topics);
    }
    return rv;
}

void managed_resolve(struct managed_group *g, struct managed_member *m)
{
    if (resolve(g, m) != 0) {
        g->follows_topics = false;
    }
}

static int resolve_all(struct managed_group *g)
{
    const struct managed_member *last = NULL;
    LIST_FOREACH(it, &g->state->members)
    {
        struct managed_member *m = managed_member_at(it);
        if (last != NULL && managed_same_texts(last->subscription.names, m->subscription.names) &&
            managed_same_texts(last->subscription.matches, m->subscription.matches)) {
            set_topics(m, &last->base.topics);
            continue;
        }
        int rv = resolve(g, m);
        if (rv != 0) {
            return rv;
        }
        last = m;
    }
    return 0;
}

static void drop_topic(struct group_state *state, uint32_t index)
{
    group_state_replace_topic(state, index, 0);
    LIST_FOREACH(it, &state->members)
    {
        topic_set_remove(&managed_member_at(it)->base.topics, index);
    }
}

int managed_follow_topics(struct managed_group *g)
{
    bool lags = false;
    int rv = 0;
    if (g->follows_topics && g->topics_version == *g->host->topics_version) {
        return 0;
    }
    g->lacks_room = false;
    for (uint32_t i = 0; i < g->state->n_topics && rv == 0; i++) {
        const struct group_topic *own = &g->state->topics[i];
        struct managed_topic topic;
        uint32_t index = 0;
        if (g->host->lags(g->host, own->name, own->number)) {
            lags = true;
        } else if (g->host->find_topic(g->host, own->name, &topic)) {
            if (!check_room(g, own, topic.n_partitions)) {
                topic.n_partitions = own->n_partitions;
            }
            rv = managed_take_topic(g, own->name, &topic, &index);
        } else {
            drop_topic(g->state, i);
        }
    }
    group_state_prune(g->state);
    if (rv == 0) {
        rv = resolve_all(g);
    }
    g->topics_version = *g->host->topics_version;
    g->follows_topics = rv == 0 && !lags && !g->lacks_room;
    if (g->lacks_room) {
        managed_report_full(g);
    }
    return rv;
}

bool managed_is_ahead_of_host(const struct managed_group *g)
{
    for (uint32_t i = 0; !g->follows_topics && i < g->state->n_topics; i++) {
        if (g->host->lags(g->host, g->state->topics[i].name, g->state->topics[i].number)) {
            return true;
        }
    }
    return false;
}
