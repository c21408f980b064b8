#include "nodes/broker/groups/state.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"

int group_state_new(const char *name, const struct group_commits *commits, uint64_t generation,
                    uint64_t now_ns, uint64_t settle_ns, struct group_state **ret_group)
{
    struct group_state *g = calloc(1, sizeof(*g));
    if (g == NULL) {
        return WEIR_ENOMEM;
    }
    (void)snprintf(g->name, sizeof(g->name), "%s", name);
    g->commits = commits;
    g->limits = (struct group_limits){GROUP_TOPICS_MAX, GROUP_MEMBERS_MAX, GROUP_SLOTS_MAX};
    g->generation = generation;
    g->assign_at_ns = now_ns + settle_ns;
    list_init(&g->members);
    *ret_group = g;
    return 0;
}

void group_state_free(struct group_state *g)
{
    for (struct list *el = list_pop(&g->members); el != NULL; el = list_pop(&g->members)) {
        struct membership *m = list_entry(el, struct membership, link);
        list_remove(&m->conn_link);
        free(m);
    }
    free(g->slots);
    free(g->topics);
    free(g->by_name);
    free(g);
}

void group_state_changed(struct group_state *g)
{
    g->generation++;
    g->dirty = true;
}

void membership_hold(struct membership *m, struct group_slot *slot)
{
    assert(slot->holder == NULL);
    slot->holder = slot->target = m;
    slot->assigned = slot->since = m->group->generation;
    m->n_held++;
}

void group_state_release(const struct group_state *g, struct group_slot *slot)
{
    slot->holder->n_held--;
    slot->holder = NULL;
    slot->is_revoking = false;
    slot->after = g->commits->proposed;
}

/* --- Topics --- */

/* Slots that it removes must have no holder. */
static int resize(struct group_state *g, uint32_t topic, uint32_t n_partitions)
{
    struct group_topic *t = &g->topics[topic];
    uint32_t n_others = g->n_slots - t->n_partitions;
    if (n_partitions > g->limits.slots - n_others) {
        return WEIR_ETOOBIG;
    }
    if (n_partitions == t->n_partitions) {
        return 0;
    }
    if (n_others + n_partitions > g->cap_slots) {
        uint32_t cap = n_others + n_others / 2 + n_partitions;
        struct group_slot *slots = realloc(g->slots, cap * sizeof(*slots));
        if (slots == NULL) {
            return WEIR_ENOMEM;
        }
        g->slots = slots;
        g->cap_slots = cap;
    }
    struct group_slot *own = g->slots + t->first_slot;
    memmove(own + n_partitions, own + t->n_partitions, (n_others - t->first_slot) * sizeof(*own));
    for (uint32_t i = t->n_partitions; i < n_partitions; i++) {
        own[i] = (struct group_slot){
            .topic = topic, .partition = i, .assigned = t->since, .after = g->commits->proposed};
    }
    for (uint32_t i = topic + 1; i < g->n_topics; i++) {
        g->topics[i].first_slot = g->topics[i].first_slot + n_partitions - t->n_partitions;
    }
    t->n_partitions = n_partitions;
    g->n_slots = n_others + n_partitions;
    return 0;
}

static int enlarge(struct group_state *g, uint32_t topic, uint32_t n_partitions)
{
    if (n_partitions <= g->topics[topic].n_partitions) {
        return 0;
    }
    int rv = resize(g, topic, n_partitions);
    if (rv == 0) {
        group_state_changed(g);
    }
    return rv;
}

/* Where it is, or belongs, in by_name. */
static uint32_t rank_of(const struct group_state *g, const char *topic)
{
    uint32_t low = 0, high = g->n_topics;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (strcmp(g->topics[g->by_name[middle]].name, topic) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct group_topic *group_state_find_topic(const struct group_state *g, const char *topic)
{
    uint32_t rank = rank_of(g, topic);
    if (rank == g->n_topics || strcmp(g->topics[g->by_name[rank]].name, topic) != 0) {
        return NULL;
    }
    return &g->topics[g->by_name[rank]];
}

static bool grow_topics(struct group_state *g)
{
    uint32_t cap = 2 * g->cap_topics + 1;
    struct group_topic *topics = realloc(g->topics, cap * sizeof(*topics));
    if (topics == NULL) {
        return false;
    }
    g->topics = topics;
    uint32_t *by_name = realloc(g->by_name, cap * sizeof(*by_name));
    if (by_name == NULL) {
        return false;
    }
    g->by_name = by_name;
    g->cap_topics = cap;
    return true;
}

int group_state_topic(struct group_state *g, const char *topic, uint32_t n_partitions,
                      uint32_t *ret_topic)
{
    const struct group_topic *known = group_state_find_topic(g, topic);
    if (known != NULL) {
        *ret_topic = (uint32_t)(known - g->topics);
        return enlarge(g, *ret_topic, n_partitions);
    }
    if (g->n_topics == g->limits.topics) {
        return WEIR_ETOOBIG;
    }
    if (g->n_topics == g->cap_topics && !grow_topics(g)) {
        return WEIR_ENOMEM;
    }
    struct group_topic *t = &g->topics[g->n_topics];
    *t = (struct group_topic){.first_slot = g->n_slots};
    (void)snprintf(t->name, sizeof(t->name), "%s", topic);
    int rv = resize(g, g->n_topics, n_partitions);
    if (rv == 0) {
        uint32_t rank = rank_of(g, topic);
        memmove(g->by_name + rank + 1, g->by_name + rank,
                (g->n_topics - rank) * sizeof(*g->by_name));
        g->by_name[rank] = g->n_topics;
        *ret_topic = g->n_topics++;
    }
    return rv;
}

void group_state_replace_topic(struct group_state *g, uint32_t topic, uint32_t n_partitions)
{
    struct group_topic *t = &g->topics[topic];
    group_state_changed(g);
    t->since = g->generation;
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        struct group_slot *s = &g->slots[t->first_slot + i];
        s->target = NULL;
        s->assigned = t->since;
        if (s->holder != NULL) {
            s->holder->refused = true;
            s->refused = s->holder;
            group_state_release(g, s);
        }
    }
    (void)resize(g, topic, n_partitions); /* if it can't grow, the next poll gets the error */
}

void group_state_committed(struct group_state *g, uint32_t topic, uint32_t partition,
                           uint64_t generation)
{
    struct group_slot *s = &g->slots[g->topics[topic].first_slot + partition];
    s->assigned = generation > s->assigned ? generation : s->assigned;
}

struct group_slot *group_state_slot(struct group_state *g, const char *topic, uint32_t partition)
{
    const struct group_topic *t = group_state_find_topic(g, topic);
    return t != NULL && partition < t->n_partitions ? &g->slots[t->first_slot + partition] : NULL;
}

static struct topic_set used_topics(const struct group_state *g)
{
    struct topic_set used = {0};
    LIST_FOREACH(it, &g->members)
    {
        for (uint32_t i = 0; i < TOPIC_SET_WORDS; i++) {
            used.words[i] |= list_entry(it, struct membership, link)->topics.words[i];
        }
    }
    for (uint32_t i = 0; i < g->n_slots; i++) {
        if (g->slots[i].holder != NULL) {
            topic_set_add(&used, g->slots[i].topic);
        }
    }
    return used;
}

/* To a lower index, which is unused. */
static void move_topic(struct group_state *g, uint32_t from, uint32_t to, uint32_t first_slot)
{
    struct group_topic *t = &g->topics[to];
    *t = g->topics[from];
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        g->slots[first_slot + i] = g->slots[t->first_slot + i];
        g->slots[first_slot + i].topic = to;
    }
    t->first_slot = first_slot;
    LIST_FOREACH(it, &g->members)
    {
        struct topic_set *topics = &list_entry(it, struct membership, link)->topics;
        if (topic_set_has(topics, from)) {
            topic_set_remove(topics, from);
            topic_set_add(topics, to);
        }
    }
}

void group_state_prune(struct group_state *g)
{
    struct topic_set used = used_topics(g);
    uint32_t new_index[TOPIC_SET_MAX];
    uint32_t n_topics = 0, n_slots = 0;
    for (uint32_t i = 0; i < g->n_topics; i++) {
        new_index[i] = n_topics;
        if (!topic_set_has(&used, i)) {
            continue;
        }
        if (i != n_topics) {
            move_topic(g, i, n_topics, n_slots);
        }
        n_slots += g->topics[n_topics++].n_partitions;
    }
    for (uint32_t i = 0, rank = 0; i < g->n_topics; i++) {
        if (topic_set_has(&used, g->by_name[i])) {
            g->by_name[rank++] = new_index[g->by_name[i]];
        }
    }
    g->n_topics = n_topics;
    g->n_slots = n_slots;
}

/* --- Members --- */

struct membership *group_state_member(struct group_state *g, const char *id)
{
    LIST_FOREACH(it, &g->members)
    {
        struct membership *m = list_entry(it, struct membership, link);
        if (strcmp(m->id, id) == 0) {
            return m;
        }
    }
    return NULL;
}

int group_state_join(struct group_state *g, const char *id, size_t size,
                     struct membership **ret_member)
{
    if (g->n_members == g->limits.members) {
        return WEIR_EBUSY;
    }
    struct membership *m = calloc(1, size);
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    m->group = g;
    (void)snprintf(m->id, sizeof(m->id), "%s", id);
    list_init(&m->conn_link);
    list_push_back(&g->members, &m->link);
    g->n_members++;
    group_state_changed(g);
    *ret_member = m;
    return 0;
}

static bool is_free_for(const struct group_state *g, const struct group_slot *s,
                        const struct membership *m)
{
    return s->holder == NULL && s->target == m && s->refused != m && !s->is_pending &&
           g->commits->ended >= s->after;
}

void membership_leave(struct membership *m, uint64_t now_ns)
{
    struct group_state *g = m->group;
    for (uint32_t i = 0; i < g->n_slots; i++) {
        struct group_slot *s = &g->slots[i];
        if (s->holder == m) {
            group_state_release(g, s);
        }
        if (s->target == m) {
            s->target = NULL;
        }
        s->refused = s->refused == m ? NULL : s->refused;
    }
    assert(m->n_held == 0 && list_empty(&m->conn_link));
    list_remove(&m->link);
    g->n_members--;
    group_state_changed(g);
    if (g->n_members == 0) {
        g->assign_at_ns = now_ns + GROUP_SETTLE_NS;
    }
    free(m);
}

/* --- Polls --- */

int group_poll_begin(struct group_state *g, const struct group_poll *poll, uint64_t now_ns,
                     struct membership **ret_member)
{
    struct membership *m = group_state_member(g, poll->member);
    if (m != NULL && poll->sequence <= m->sequence) {
        return WEIR_EFENCED;
    }
    if (m == NULL) {
        int rv = group_state_join(g, poll->member, sizeof(*m), &m);
        if (rv != 0) {
            return rv;
        }
    } else if (!topic_set_equal(&m->topics, &poll->topics)) {
        group_state_changed(g);
    }
    (void)str_shorten(m->client, sizeof(m->client), "%s", poll->client);
    (void)snprintf(m->peer, sizeof(m->peer), "%s", poll->peer);
    m->topics = poll->topics;
    m->sequence = poll->sequence;
    m->refused = false;
    m->session_ns = (uint64_t)poll->session_ms * 1000000u;
    m->deadline_ns = now_ns + m->session_ns;
    for (uint32_t i = 0; i < g->n_slots; i++) {
        g->slots[i].listed = false;
    }
    *ret_member = m;
    return 0;
}

void group_poll_owned(struct group_state *g, struct membership *m, uint64_t generation,
                      struct group_slot *slot)
{
    assert(m->group == g);
    bool free_for_it = slot->holder == NULL && (slot->target == NULL || slot->target == m);
    slot->listed = true;
    if (free_for_it && generation >= slot->assigned && topic_set_has(&m->topics, slot->topic)) {
        membership_hold(m, slot);
        slot->since = generation;
    }
    if (slot->holder != m) {
        m->refused = true;
        slot->refused = m;
    }
}

void group_poll_end(struct group_state *g, struct membership *m)
{
    for (uint32_t i = 0; i < g->n_slots; i++) {
        struct group_slot *s = &g->slots[i];
        if (s->holder == m && !s->listed) {
            group_state_release(g, s); /* released, or its assignment never arrived */
        }
    }
}

/* --- Assigning --- */

static bool assign(struct group_state *g)
{
    struct assign_member *members = calloc(g->n_members + 1, sizeof(*members));
    struct assign_slot *slots = calloc(g->n_slots + 1, sizeof(*slots));
    struct membership **by_index = calloc(g->n_members + 1, sizeof(struct membership *));
    uint32_t n = 0;
    if (members == NULL || slots == NULL || by_index == NULL) {
        free(by_index);
        free(members);
        free(slots);
        return false;
    }
    LIST_FOREACH(it, &g->members)
    {
        struct membership *m = list_entry(it, struct membership, link);
        m->index = n;
        by_index[n] = m;
        members[n++].topics = m->topics;
    }
    for (uint32_t i = 0; i < g->n_slots; i++) {
        const struct group_slot *s = &g->slots[i];
        const struct membership *owner =
            s->holder != NULL && !s->is_revoking ? s->holder : s->target;
        slots[i] = (struct assign_slot){.topic = s->topic,
                                        .owner = owner != NULL ? (int32_t)owner->index : -1};
    }
    bool is_done = true;
    if (g->assigns_ranges) {
        group_assign_ranges(members, n, slots, g->n_slots);
    } else {
        is_done = group_assign(members, n, slots, g->n_slots);
    }
    for (uint32_t i = 0; is_done && i < g->n_slots; i++) {
        g->slots[i].target = slots[i].owner >= 0 ? by_index[slots[i].owner] : NULL;
    }
    free(members);
    free(slots);
    free(by_index);
    return is_done;
}

bool group_state_assign(struct group_state *g, uint64_t now_ns)
{
    if (!g->dirty || now_ns < g->assign_at_ns || !assign(g)) {
        return false; /* out of memory: the next sweep retries */
    }
    g->dirty = false;
    return true;
}

bool membership_news(const struct membership *m)
{
    const struct group_state *g = m->group;
    if (m->refused) {
        return true;
    }
    for (uint32_t i = 0; i < g->n_slots; i++) {
        const struct group_slot *s = &g->slots[i];
        if ((s->holder == m && s->target != m) || is_free_for(g, s, m)) {
            return true;
        }
    }
    return false;
}

void membership_give(struct membership *m)
{
    struct group_state *g = m->group;
    m->refused = false;
    for (uint32_t i = 0; i < g->n_slots; i++) {
        struct group_slot *s = &g->slots[i];
        if (is_free_for(g, s, m)) {
            membership_hold(m, s);
        }
        s->refused = s->refused == m ? NULL : s->refused;
    }
}

bool membership_may_have(const struct membership *m, const struct group_slot *slot)
{
    return slot->holder == m && slot->target == m;
}

bool membership_holds(const struct membership *m, const struct group_slot *slot,
                      uint64_t generation)
{
    return slot->holder == m && generation >= slot->since;
}
