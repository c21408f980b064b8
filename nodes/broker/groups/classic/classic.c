#include "nodes/broker/groups/classic/classic.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "nodes/broker/groups/classic/consumer.h"
#include "nodes/broker/groups/classic/member.h"

#define CANDIDATES_MIN 1000U /* that are kept, however low the limit of members is */

/* --- Answers --- */

static void refuse_join(struct classic_waiter *waiter, enum classic_result result,
                        const char *member_id)
{
    struct classic_joined answer = {.result = result, .member_id = member_id};
    waiter->joined(waiter, &answer);
}

static void answer_join(const struct classic_group *g, struct classic_member *m, const char *leader,
                        uint64_t now_ns)
{
    bool leads = strcmp(leader, m->id) == 0;
    struct classic_joined answer = {.member_id = m->id,
                                    .group = g,
                                    .leader = leader,
                                    .leads = leads,
                                    .skips_assignment = leads && g->state == CLASSIC_STABLE};
    struct classic_waiter *waiter = m->join_waiter;
    m->join_waiter = NULL;
    m->has_joined = false;
    m->knows_id = true;
    classic_member_renew(m, now_ns);
    waiter->joined(waiter, &answer);
}

static void answer_sync(const struct classic_group *g, struct classic_member *m,
                        enum classic_result result)
{
    struct classic_waiter *waiter = m->sync_waiter;
    m->sync_waiter = NULL;
    waiter->synced(waiter, result, g, result == CLASSIC_OK ? m : NULL);
}

static void answer_syncs(struct classic_group *g, enum classic_result result, uint64_t now_ns)
{
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = classic_member_at(it);
        if (m->sync_waiter != NULL) {
            classic_member_renew(m, now_ns);
            answer_sync(g, m, result);
        }
    }
}

static void refuse_waiters(const struct classic_group *g, struct classic_member *m,
                           enum classic_result result)
{
    struct classic_waiter *waiter = m->join_waiter;
    if (waiter != NULL) {
        m->join_waiter = NULL;
        refuse_join(waiter, result, m->knows_id ? m->id : "");
    }
    if (m->sync_waiter != NULL) {
        answer_sync(g, m, result);
    }
}

/* --- Rebalances --- */

static void restart_deadline(struct classic_group *g, uint64_t now_ns)
{
    uint32_t longest_ms = 0;
    LIST_FOREACH(it, &g->members)
    {
        longest_ms = MAX(longest_ms, classic_member_at(it)->rebalance_ms);
    }
    g->deadline_ns = now_ns + longest_ms * CLASSIC_NS_PER_MS;
}

static void begin_rebalance(struct classic_group *g, uint64_t now_ns)
{
    if (g->state == CLASSIC_JOINING) {
        return;
    }
    answer_syncs(g, CLASSIC_REBALANCING, now_ns);
    g->delay_until_ns = 0;
    if (g->state == CLASSIC_EMPTY) {
        g->delay_until_ns = now_ns + g->host->delay_ms * CLASSIC_NS_PER_MS;
    }
    g->state = CLASSIC_JOINING;
    g->assigned = false;
    restart_deadline(g, now_ns);
}

static void next_generation(struct classic_group *g, enum classic_state state)
{
    g->generation = g->generation < INT32_MAX ? g->generation + 1 : 1;
    g->state = state;
    g->protocol[0] = '\0';
}

static void begin_generation(struct classic_group *g, struct classic_member *leader,
                             uint64_t now_ns)
{
    next_generation(g, CLASSIC_SYNCING);
    g->leader = leader;
    (void)snprintf(g->protocol, sizeof(g->protocol), "%s", classic_elect_protocol(g));
    restart_deadline(g, now_ns);
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = classic_member_at(it);
        (void)classic_member_set_assignment(g, m, (struct classic_data){0});
        m->has_joined = false;
        m->owes_sync = m->join_waiter != NULL;
        if (m->join_waiter != NULL) {
            answer_join(g, m, leader->id, now_ns);
        }
    }
}

static void drop_late_member(struct classic_group *g, struct classic_member *m)
{
    if (g->host->lost != NULL) {
        g->host->lost(g, m);
    }
    classic_member_free(g, m);
}

/* Static members stay until their sessions end, and get partitions meanwhile. */
static void drop_absent_members(struct classic_group *g)
{
    LIST_FOREACH_SAFE(it, nx, &g->members)
    {
        struct classic_member *m = classic_member_at(it);
        if (!m->has_joined && m->instance_id[0] == '\0') {
            drop_late_member(g, m);
        }
    }
}

static void try_to_end_joining(struct classic_group *g, uint64_t now_ns)
{
    struct classic_member *leader = NULL;
    uint32_t n_joined = 0;
    if (g->state != CLASSIC_JOINING) {
        return;
    }
    bool is_late = now_ns >= g->deadline_ns;
    if (is_late) {
        drop_absent_members(g);
    }
    if (g->n_members == 0) {
        next_generation(g, CLASSIC_EMPTY);
        g->version++;
        return;
    }
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = classic_member_at(it);
        if (m->join_waiter != NULL) {
            n_joined++;
            leader = leader == NULL || m == g->leader ? m : leader;
        }
    }
    bool is_complete = n_joined == g->n_members && now_ns >= g->delay_until_ns;
    if (leader != NULL && (is_complete || is_late)) {
        begin_generation(g, leader, now_ns);
    } else if (is_late) {
        restart_deadline(g, now_ns); /* only absent members are left; their sessions will end */
    }
}

void classic_rebalance(struct classic_group *g, uint64_t now_ns)
{
    begin_rebalance(g, now_ns);
    try_to_end_joining(g, now_ns);
}

/* --- Joining --- */

static enum classic_result check_join(const struct classic_group *g,
                                      const struct classic_join *join,
                                      const struct classic_member *m)
{
    bool is_new = m == NULL || m->is_candidate;
    bool has_place = !is_new || g->n_members < g->host->limits.members_max;
    bool has_common = false;
    if (join->session_ms < CLASSIC_SESSION_MS_MIN ||
        join->session_ms > g->host->limits.session_ms_max) {
        return CLASSIC_INVALID_SESSION;
    }
    if (join->protocol_type[0] == '\0' || join->n_protocols > CLASSIC_PROTOCOLS_MAX ||
        (g->n_members > 0 && strcmp(join->protocol_type, g->protocol_type) != 0)) {
        return CLASSIC_INCONSISTENT_PROTOCOL;
    }
    for (size_t i = 0; i < join->n_protocols && !has_common; i++) {
        has_common = classic_all_support(g, join->protocols[i].name, m);
    }
    if (!has_common) {
        return CLASSIC_INCONSISTENT_PROTOCOL;
    }
    size_t added = classic_protocols_size(join->protocols, join->n_protocols);
    bool fits = m == NULL ? classic_has_room(g, added + sizeof(*m), 0)
                          : classic_has_room(g, added, m->protocol_bytes);
    return fits && has_place ? CLASSIC_OK : CLASSIC_GROUP_FULL;
}

/* Takes the request's properties, and its waiter. False: the waiter was refused. */
static bool take_join(struct classic_group *g, struct classic_member *m,
                      const struct classic_join *join, struct classic_waiter *waiter)
{
    if (!classic_member_set_protocols(g, m, join->protocols, join->n_protocols)) {
        refuse_join(waiter, CLASSIC_UNAVAILABLE, join->sender.member_id);
        return false;
    }
    refuse_waiters(g, m, CLASSIC_REBALANCING); /* earlier requests that the client gave up */
    utf8_printable(m->client_id, sizeof(m->client_id), join->client_id, strlen(join->client_id));
    (void)snprintf(m->host, sizeof(m->host), "%s", join->host);
    m->session_ms = (uint32_t)join->session_ms;
    m->rebalance_ms = (uint32_t)(join->rebalance_ms > 0 ? join->rebalance_ms : join->session_ms);
    m->join_waiter = waiter;
    m->has_joined = true;
    return true;
}

static void admit(struct classic_group *g, struct classic_member *m,
                  const struct classic_join *join, struct classic_waiter *waiter, uint64_t now_ns)
{
    if (!take_join(g, m, join, waiter)) {
        classic_member_free(g, m);
        return;
    }
    (void)snprintf(m->instance_id, sizeof(m->instance_id), "%s", join->sender.instance_id);
    (void)snprintf(g->protocol_type, sizeof(g->protocol_type), "%s", join->protocol_type);
    classic_member_admit(g, m);
    if (g->state == CLASSIC_JOINING && g->delay_until_ns != 0) {
        g->delay_until_ns = now_ns + g->host->delay_ms * CLASSIC_NS_PER_MS;
    }
    classic_rebalance(g, now_ns);
}

static void join_new(struct classic_group *g, const struct classic_join *join,
                     struct classic_waiter *waiter, uint64_t now_ns)
{
    char id[CLASSIC_MEMBER_ID_MAX + 1];
    if (g->n_candidates >= MAX(g->host->limits.members_max, CANDIDATES_MIN)) {
        classic_member_free(g, classic_member_at(g->candidates.next));
    }
    classic_make_id(g->host, join, id);
    struct classic_member *m = classic_member_new(g, id);
    if (m == NULL) {
        refuse_join(waiter, CLASSIC_UNAVAILABLE, "");
    } else if (join->requires_id && join->sender.instance_id[0] == '\0') {
        m->knows_id = true;
        m->session_ms = (uint32_t)join->session_ms;
        classic_member_renew(m, now_ns);
        refuse_join(waiter, CLASSIC_MEMBER_ID_REQUIRED, id);
    } else {
        admit(g, m, join, waiter, now_ns);
    }
}

/* A consumer that restarts with other topics needs other partitions. */
static bool changes_topics(const struct classic_group *g, const struct classic_member *m,
                           const struct classic_join *join)
{
    const struct classic_protocol *old = classic_member_protocol(m, g->protocol);
    if (old == NULL || strcmp(g->protocol_type, CONSUMER_PROTOCOL_TYPE) != 0) {
        return false;
    }
    for (size_t i = 0; i < join->n_protocols; i++) {
        if (strcmp(join->protocols[i].name, g->protocol) == 0) {
            return !consumer_same_topics(old->metadata, join->protocols[i].metadata);
        }
    }
    return false;
}

/* A new process of a static member. */
static void replace(struct classic_group *g, struct classic_member *m,
                    const struct classic_join *join, struct classic_waiter *waiter, uint64_t now_ns)
{
    char id[CLASSIC_MEMBER_ID_MAX + 1];
    char leader[CLASSIC_MEMBER_ID_MAX + 1];
    bool keeps_assignment = g->state == CLASSIC_STABLE && !changes_topics(g, m, join);
    classic_member_renew(m, now_ns);
    refuse_waiters(g, m, CLASSIC_FENCED_INSTANCE);
    if (!take_join(g, m, join, waiter)) {
        return;
    }
    /* A leader must know its role, because it watches for new partitions (KIP-814). But an older
     * client would assign, and nobody would listen. So that one is told its former id. */
    (void)snprintf(leader, sizeof(leader), "%s", g->leader != NULL ? g->leader->id : "");
    classic_make_id(g->host, join, id);
    classic_member_rename(g, m, id);
    m->knows_id = false;
    if (keeps_assignment && strcmp(classic_elect_protocol(g), g->protocol) == 0) {
        g->version++;
        m->owes_sync = false;
        answer_join(g, m, join->may_skip_assignment && m == g->leader ? m->id : leader, now_ns);
    } else {
        classic_rebalance(g, now_ns);
    }
}

static void join_again(struct classic_group *g, struct classic_member *m,
                       const struct classic_join *join, struct classic_waiter *waiter,
                       uint64_t now_ns)
{
    /* An unchanged member has lost its answer. The leader also joins when its topics have grown. */
    bool repeats = classic_member_has_protocols(m, join->protocols, join->n_protocols) &&
                   (g->state == CLASSIC_SYNCING || (g->state == CLASSIC_STABLE && m != g->leader));
    if (!take_join(g, m, join, waiter)) {
        return;
    }
    if (repeats) {
        assert(g->leader != NULL); /* its removal starts a rebalance */
        answer_join(g, m, g->leader->id, now_ns);
    } else {
        classic_rebalance(g, now_ns);
    }
}

static enum classic_result find_joiner(const struct classic_group *g,
                                       const struct classic_sender *sender,
                                       struct classic_member **ret_member)
{
    if (sender->member_id[0] == '\0') {
        *ret_member = classic_member_of_instance(g, sender->instance_id);
        return CLASSIC_OK;
    }
    struct classic_member *m = classic_member_find(g, sender->member_id);
    if (m != NULL && m->is_candidate && sender->instance_id[0] == '\0') {
        *ret_member = m;
        return CLASSIC_OK;
    }
    return classic_member_identify(g, sender, ret_member);
}

void classic_join(struct classic_group *g, const struct classic_join *join,
                  struct classic_waiter *waiter, uint64_t now_ns)
{
    struct classic_member *m = NULL;
    enum classic_result result = find_joiner(g, &join->sender, &m);
    if (result == CLASSIC_OK) {
        result = check_join(g, join, m);
    }
    if (result != CLASSIC_OK) {
        refuse_join(waiter, result, join->sender.member_id);
    } else if (m == NULL) {
        join_new(g, join, waiter, now_ns);
    } else if (m->is_candidate) {
        admit(g, m, join, waiter, now_ns);
    } else if (join->sender.member_id[0] == '\0') {
        replace(g, m, join, waiter, now_ns);
    } else {
        join_again(g, m, join, waiter, now_ns);
    }
}

/* --- Syncing --- */

/* The sender, if it is a member of this generation. Renews its session. */
static enum classic_result find_current(const struct classic_group *g,
                                        const struct classic_sender *sender, uint64_t now_ns,
                                        struct classic_member **ret_member)
{
    enum classic_result result = classic_member_identify(g, sender, ret_member);
    if (result != CLASSIC_OK) {
        return result;
    }
    if (sender->generation != g->generation) {
        return CLASSIC_ILLEGAL_GENERATION;
    }
    classic_member_renew(*ret_member, now_ns);
    return CLASSIC_OK;
}

static enum classic_result take_assignments(struct classic_group *g,
                                            const struct classic_sync *sync)
{
    size_t copied = 0; /* the list may repeat a member */
    for (size_t i = 0; i < sync->n_assignments; i++) {
        const struct classic_assignment *a = &sync->assignments[i];
        struct classic_member *m = classic_member_find(g, a->member_id);
        if (m == NULL || m->is_candidate) {
            continue;
        }
        copied += a->data.len;
        if (copied > CLASSIC_GROUP_BYTES_MAX ||
            !classic_has_room(g, a->data.len, m->assignment_len)) {
            return CLASSIC_TOO_LARGE;
        }
        if (!classic_member_set_assignment(g, m, a->data)) {
            return CLASSIC_UNAVAILABLE;
        }
    }
    g->assigned = true;
    g->version++;
    return CLASSIC_OK;
}

static enum classic_result check_sync(const struct classic_group *g,
                                      const struct classic_sync *sync)
{
    if (g->state == CLASSIC_JOINING) {
        return CLASSIC_REBALANCING;
    }
    if ((sync->protocol_type != NULL && strcmp(sync->protocol_type, g->protocol_type) != 0) ||
        (sync->protocol != NULL && strcmp(sync->protocol, g->protocol) != 0)) {
        return CLASSIC_INCONSISTENT_PROTOCOL;
    }
    return CLASSIC_OK;
}

void classic_sync(struct classic_group *g, const struct classic_sync *sync,
                  struct classic_waiter *waiter, uint64_t now_ns)
{
    struct classic_member *m = NULL;
    enum classic_result result = find_current(g, &sync->sender, now_ns, &m);
    if (result == CLASSIC_OK) {
        result = check_sync(g, sync);
    }
    if (result != CLASSIC_OK) {
        waiter->synced(waiter, result, g, NULL);
        return;
    }
    refuse_waiters(g, m, CLASSIC_REBALANCING);
    m->sync_waiter = waiter;
    m->owes_sync = false;
    if (g->state == CLASSIC_STABLE && g->version_stored == g->version) {
        answer_sync(g, m, CLASSIC_OK);
    } else if (g->state == CLASSIC_SYNCING && m == g->leader && !g->assigned) {
        result = take_assignments(g, sync);
    }
    if (result != CLASSIC_OK) {
        answer_sync(g, m, result);
        classic_rebalance(g, now_ns);
    }
}

/* --- Storing --- */

bool classic_begin_store(struct classic_group *g, uint64_t *ret_version)
{
    bool is_complete = g->state == CLASSIC_EMPTY || g->state == CLASSIC_STABLE || g->assigned;
    if (!is_complete || g->version_proposed == g->version) {
        return false;
    }
    g->version_proposed = g->version;
    *ret_version = g->version;
    return true;
}

void classic_end_store(struct classic_group *g, uint64_t version, enum classic_result result,
                       uint64_t now_ns)
{
    if (version != g->version) {
        return; /* a newer one follows */
    }
    bool is_awaited = g->state == CLASSIC_STABLE || g->assigned;
    if (result == CLASSIC_OK) {
        g->version_stored = version;
    } else {
        g->version_proposed = g->version_stored; /* classic_begin_store offers it again */
    }
    if (is_awaited) {
        answer_syncs(g, result, now_ns);
    }
    if (is_awaited && result == CLASSIC_OK) {
        g->state = CLASSIC_STABLE;
        g->assigned = false;
    }
}

bool classic_is_idle(const struct classic_group *g)
{
    return g->state == CLASSIC_EMPTY && g->n_candidates == 0 && g->version_stored == g->version;
}

/* --- Other requests --- */

enum classic_result classic_heartbeat(struct classic_group *g, const struct classic_sender *sender,
                                      uint64_t now_ns)
{
    struct classic_member *m = NULL;
    enum classic_result result = find_current(g, sender, now_ns, &m);
    return result == CLASSIC_OK && g->state == CLASSIC_JOINING ? CLASSIC_REBALANCING : result;
}

enum classic_result classic_may_commit(struct classic_group *g, const struct classic_sender *sender,
                                       uint64_t now_ns)
{
    struct classic_member *m = NULL;
    if (sender->generation < 0 && g->state == CLASSIC_EMPTY) {
        return CLASSIC_OK;
    }
    enum classic_result result = find_current(g, sender, now_ns, &m);
    /* While joining, members still hold their partitions, and commit before they release them. */
    return result == CLASSIC_OK && g->state == CLASSIC_SYNCING ? CLASSIC_REBALANCING : result;
}

enum classic_result classic_leave(struct classic_group *g, const struct classic_sender *sender,
                                  uint64_t now_ns)
{
    struct classic_member *m = NULL;
    enum classic_result result = find_joiner(g, sender, &m);
    if (result != CLASSIC_OK) {
        return result;
    }
    if (m == NULL) {
        return CLASSIC_UNKNOWN_MEMBER;
    }
    bool was_member = !m->is_candidate;
    refuse_waiters(g, m, CLASSIC_UNKNOWN_MEMBER);
    classic_member_free(g, m);
    if (was_member) {
        classic_rebalance(g, now_ns);
    }
    return CLASSIC_OK;
}

void classic_abandon(struct classic_group *g, const struct classic_waiter *waiter, uint64_t now_ns)
{
    LIST_FOREACH(it, &g->members)
    {
        struct classic_member *m = classic_member_at(it);
        if (m->join_waiter != waiter && m->sync_waiter != waiter) {
            continue;
        }
        m->join_waiter = NULL;
        m->sync_waiter = NULL;
        classic_member_renew(m, now_ns);
        if (!m->knows_id && m->instance_id[0] == '\0') {
            classic_member_free(g, m);
            classic_rebalance(g, now_ns);
        }
        return;
    }
}

/* --- Timeouts --- */

static bool is_late(const struct classic_group *g, const struct classic_member *m, uint64_t now_ns)
{
    if (m->join_waiter != NULL || m->sync_waiter != NULL) {
        return false;
    }
    return now_ns >= m->deadline_ns ||
           (g->state != CLASSIC_JOINING && m->owes_sync && now_ns >= g->deadline_ns);
}

void classic_tick(struct classic_group *g, uint64_t now_ns)
{
    uint32_t n_before = g->n_members;
    LIST_FOREACH_SAFE(it, nx, &g->candidates)
    {
        if (now_ns >= classic_member_at(it)->deadline_ns) {
            classic_member_free(g, classic_member_at(it));
        }
    }
    LIST_FOREACH_SAFE(it, nx, &g->members)
    {
        if (is_late(g, classic_member_at(it), now_ns)) {
            drop_late_member(g, classic_member_at(it));
        }
    }
    if (g->n_members < n_before) {
        begin_rebalance(g, now_ns);
    }
    try_to_end_joining(g, now_ns);
}

/* --- The group --- */

struct classic_group *classic_new(struct classic_host *host, const char *name)
{
    struct classic_group *g = calloc(1, sizeof(*g));
    if (g != NULL) {
        g->host = host;
        (void)snprintf(g->name, sizeof(g->name), "%s", name);
        list_init(&g->members);
        list_init(&g->candidates);
    }
    return g;
}

void classic_free(struct classic_group *g)
{
    MAP_FOREACH(it, &g->by_id)
    {
        struct classic_member *m = container_of(it, struct classic_member, link);
        refuse_waiters(g, m, CLASSIC_NOT_COORDINATOR);
        classic_member_free(g, m);
    }
    assert(g->bytes == 0);
    free(g);
}

const char *classic_state_name(enum classic_state state)
{
    static const char *const names[] = {
        [CLASSIC_EMPTY] = "Empty",
        [CLASSIC_JOINING] = "PreparingRebalance",
        [CLASSIC_SYNCING] = "CompletingRebalance",
        [CLASSIC_STABLE] = "Stable",
    };
    return names[state];
}

bool classic_each_topic(const struct classic_group *g,
                        void (*visit)(void *data, const char *topic, size_t len), void *data)
{
    struct classic_data last = {0};
    size_t n_topics = 0;
    LIST_FOREACH(it, &g->members)
    {
        struct classic_data subscription = classic_member_at(it)->protocols[0].metadata;
        struct consumer_reader r;
        struct consumer_topic t;
        /* Most members have the same topics. */
        if (last.len > 0 && subscription.len >= last.len &&
            memcmp(subscription.data, last.data, last.len) == 0) {
            continue;
        }
        consumer_read_subscription(&r, subscription);
        n_topics += r.left;
        if (n_topics > CONSUMER_TOPICS_MAX) {
            return false;
        }
        while (consumer_next_topic(&r, &t)) {
            visit(data, t.name, t.name_len);
        }
        if (!cursor_ok(&r.cursor)) {
            return false;
        }
        last = (struct classic_data){subscription.data, r.cursor.pos};
    }
    return true;
}
