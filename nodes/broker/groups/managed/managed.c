/* Heartbeats, and the steps of a member towards its target. */
#include "nodes/broker/groups/managed/member.h"

const char *const managed_assignor_names[ASSIGNOR_RANGE + 1] = {"", "uniform", "range"};

/* --- Queries --- */

enum managed_assignor managed_assignor_named(const char *name)
{
    for (enum managed_assignor a = ASSIGNOR_UNIFORM; a <= ASSIGNOR_RANGE; a++) {
        if (strcmp(name, managed_assignor_names[a]) == 0) {
            return a;
        }
    }
    return ASSIGNOR_ANY;
}

const char *managed_assignor_in_use(const struct managed_group *g)
{
    return managed_assignor_names[g->state->assigns_ranges ? ASSIGNOR_RANGE : ASSIGNOR_UNIFORM];
}

int32_t managed_epoch_of(uint64_t generation)
{
    return generation == 0 ? 0 : (int32_t)((generation - 1) % INT32_MAX) + 1;
}

int32_t managed_epoch(const struct managed_group *g)
{
    return managed_epoch_of(g->state->generation);
}

bool managed_is_stable(const struct managed_group *g)
{
    for (uint32_t i = 0; i < g->state->n_slots; i++) {
        const struct group_slot *s = &g->state->slots[i];
        if (s->holder != s->target || s->is_revoking) {
            return false;
        }
    }
    return !g->state->dirty;
}

const char *managed_state_name(const struct managed_group *g)
{
    if (g->state->n_members == 0) {
        return "Empty";
    }
    if (g->state->dirty) {
        return "Assigning";
    }
    return managed_is_stable(g) ? "Stable" : "Reconciling";
}

int16_t managed_may_commit(const struct managed_group *g, const struct classic_sender *sender,
                           bool knows_epochs)
{
    struct managed_member *m = NULL;
    if (sender->generation < 0) {
        return g->state->n_members == 0 ? KAFKA_NONE : KAFKA_UNKNOWN_MEMBER_ID;
    }
    int16_t error = managed_identify(g, sender, &m);
    if (error != KAFKA_NONE) {
        return error;
    }
    if (m->protocols != NULL) {
        return sender->generation == m->epoch ? KAFKA_NONE : KAFKA_ILLEGAL_GENERATION;
    }
    if (!knows_epochs) {
        return KAFKA_UNSUPPORTED_VERSION;
    }
    return sender->generation == m->epoch ? KAFKA_NONE : KAFKA_STALE_MEMBER_EPOCH;
}

bool managed_has_held(const struct managed_member *m, const struct group_topic *topic,
                      uint32_t partition, int32_t epoch)
{
    if (topic == NULL || partition >= topic->n_partitions || epoch > m->epoch) {
        return false;
    }
    const struct group_slot *s = &m->base.group->slots[topic->first_slot + partition];
    return s->holder == &m->base && epoch >= managed_epoch_of(s->since);
}

/* --- Reconciling --- */

int managed_assign(struct managed_group *g)
{
    uint32_t votes[ASSIGNOR_RANGE + 1] = {0};
    int rv = managed_follow_topics(g);
    if (rv != 0 || !g->state->dirty) {
        return rv;
    }
    LIST_FOREACH(it, &g->state->members)
    {
        votes[managed_member_at(it)->assignor]++;
    }
    g->state->assigns_ranges = votes[ASSIGNOR_RANGE] > votes[ASSIGNOR_UNIFORM];
    group_state_prune(g->state);
    return group_state_assign(g->state, g->state->assign_at_ns) ? 0 : WEIR_ENOMEM;
}

void managed_list_all(struct managed_group *g, bool is_listed)
{
    for (uint32_t i = 0; i < g->state->n_slots; i++) {
        g->state->slots[i].listed = is_listed;
    }
}

void managed_await_release(struct managed_member *m, uint64_t now_ns)
{
    if (m->release_by_ns == 0) {
        m->release_by_ns = now_ns + m->rebalance_ms * CLASSIC_NS_PER_MS;
    }
}

/* False: it still lists some. */
static bool release_revoked(struct managed_group *g, struct managed_member *m)
{
    bool is_done = true;
    for (uint32_t i = 0; i < g->state->n_slots; i++) {
        struct group_slot *s = &g->state->slots[i];
        if (s->holder != &m->base || !s->is_revoking) {
            continue;
        }
        if (s->listed) {
            is_done = false;
        } else {
            group_state_release(g->state, s);
        }
    }
    if (is_done) {
        m->release_by_ns = 0;
    }
    return is_done;
}

/* False: it holds nothing that has another target. */
static bool revoke_surplus(struct managed_group *g, const struct managed_member *m)
{
    bool has_surplus = false;
    for (uint32_t i = 0; i < g->state->n_slots; i++) {
        struct group_slot *s = &g->state->slots[i];
        if (s->holder == &m->base && s->target != &m->base) {
            s->is_revoking = true;
            has_surplus = true;
        }
    }
    return has_surplus;
}

bool managed_reconcile(struct managed_group *g, struct managed_member *m, uint64_t now_ns)
{
    uint32_t n_before = m->base.n_held;
    int32_t epoch_before = m->epoch;
    bool has_news = m->base.refused;
    m->base.refused = false;
    bool may_advance = release_revoked(g, m);
    if (may_advance && revoke_surplus(g, m)) {
        has_news = true;
        may_advance = release_revoked(g, m); /* it may never have received them */
    }
    uint32_t n_kept = m->base.n_held;
    if (may_advance) {
        membership_give(&m->base);
        has_news = has_news || m->base.n_held != n_kept;
        m->epoch = managed_epoch(g);
    } else {
        managed_await_release(m, now_ns);
    }
    if (n_kept != n_before) {
        group_state_prune(g->state);
    }
    if (has_news || n_kept != n_before || m->epoch != epoch_before) {
        managed_touch(g, m);
    }
    return has_news || !may_advance;
}

/* --- Heartbeats --- */

/* False: it claims a partition that it does not hold. Those of deleted topics don't count. */
static bool list_claims(struct managed_group *g, const struct managed_member *m,
                        const struct managed_beat *beat)
{
    bool holds_all = true;
    managed_list_all(g, beat->owned == NULL);
    for (size_t i = 0; beat->owned != NULL && i < beat->n_owned; i++) {
        const struct managed_claim *claim = &beat->owned[i];
        const struct group_topic *t = group_state_find_topic(g->state, claim->topic);
        if (t == NULL || memcmp(t->id, claim->topic_id, TOPIC_ID_SIZE) != 0) {
            continue;
        }
        for (size_t k = 0; k < claim->n_partitions; k++) {
            uint32_t partition = (uint32_t)claim->partitions[k];
            if (partition < t->n_partitions) {
                struct group_slot *s = &g->state->slots[t->first_slot + partition];
                s->listed = true;
                holds_all = holds_all && s->holder == &m->base;
            }
        }
    }
    return holds_all;
}

static int16_t join(struct managed_group *g, const struct managed_beat *beat,
                    struct managed_member **ret_member)
{
    const struct managed_member *known = managed_find(g, beat->sender.member_id);
    const struct managed_member *owner = managed_find_instance(g, beat->sender.instance_id);
    /* A classic static member ends without a request. */
    if (owner != NULL && owner != known && owner->epoch != MANAGED_AWAY &&
        owner->protocols == NULL) {
        return KAFKA_UNRELEASED_INSTANCE_ID;
    }
    if (known != NULL && strcmp(known->instance_id, beat->sender.instance_id) != 0) {
        return KAFKA_FENCED_INSTANCE_ID;
    }
    return managed_error(managed_admit(g, beat, NULL, 0, ret_member));
}

static int16_t resume(struct managed_group *g, const struct managed_beat *beat,
                      struct managed_member **ret_member)
{
    int16_t error = managed_identify(g, &beat->sender, ret_member);
    if (error != KAFKA_NONE) {
        return error;
    }
    struct managed_member *m = *ret_member;
    if (m->protocols != NULL) {
        return KAFKA_UNKNOWN_MEMBER_ID;
    }
    /* With the previous epoch, it has lost an answer. */
    int32_t epoch = beat->sender.generation;
    if (epoch != m->epoch &&
        (epoch != m->previous_epoch || beat->owned == NULL || !list_claims(g, m, beat))) {
        return KAFKA_FENCED_MEMBER_EPOCH;
    }
    return managed_error(managed_update(g, m, beat));
}

/* A changed timeout begins with a heartbeat, whose response has the interval that suits it. */
static void renew_session(struct managed_group *g, struct managed_member *m,
                          const struct managed_beat *beat, uint64_t now_ns)
{
    uint64_t session_ns = beat->session_ms * CLASSIC_NS_PER_MS;
    if (m->base.session_ns != session_ns) {
        m->base.session_ns = session_ns;
        managed_touch(g, m);
    }
    managed_renew(m, now_ns);
}

static int16_t leave(struct managed_group *g, const struct managed_beat *beat, uint64_t now_ns)
{
    const struct classic_sender *sender = &beat->sender;
    struct managed_member *m = NULL;
    int16_t error = managed_identify(g, sender, &m);
    if (error != KAFKA_NONE) {
        return error;
    }
    if (sender->generation == MANAGED_LEAVE) {
        return managed_error(managed_remove(g, m));
    }
    managed_list_all(g, false);
    (void)release_revoked(g, m);
    m->epoch = m->previous_epoch = MANAGED_AWAY;
    renew_session(g, m, beat, now_ns);
    managed_touch(g, m);
    return KAFKA_NONE;
}

int16_t managed_heartbeat(struct managed_group *g, const struct managed_beat *beat, uint64_t now_ns,
                          struct managed_answer *ret_answer)
{
    struct managed_member *m = NULL;
    int32_t epoch = beat->sender.generation;
    if (epoch < 0) {
        int16_t result = leave(g, beat, now_ns);
        *ret_answer = (struct managed_answer){.version = g->version};
        return result;
    }
    int16_t error = managed_error(managed_follow_topics(g));
    if (error != KAFKA_NONE) {
        return error;
    }
    if (epoch == MANAGED_JOIN) {
        error = join(g, beat, &m);
    } else {
        error = resume(g, beat, &m);
    }
    if (error != KAFKA_NONE) {
        return error;
    }
    renew_session(g, m, beat, now_ns);
    error = managed_error(managed_assign(g));
    if (error != KAFKA_NONE) {
        return error;
    }
    /* After any failure, a client sends all fields. */
    bool may_have_missed = epoch != m->epoch || (beat->rebalance_ms >= 0 && beat->owned != NULL);
    (void)list_claims(g, m, beat);
    bool has_news = managed_reconcile(g, m, now_ns);
    if (m->epoch != epoch) {
        m->previous_epoch = epoch;
    }
    *ret_answer = (struct managed_answer){
        .member = m, .has_assignment = has_news || may_have_missed, .version = m->version};
    return KAFKA_NONE;
}

void managed_tick(struct managed_group *g, uint64_t now_ns)
{
    LIST_FOREACH_SAFE(it, nx, &g->state->members)
    {
        struct managed_member *m = managed_member_at(it);
        if (now_ns < m->base.deadline_ns && (m->release_by_ns == 0 || now_ns < m->release_by_ns)) {
            continue;
        }
        if (g->host->lost != NULL) {
            g->host->lost(&m->base);
        }
        (void)managed_remove(g, m); /* or at the next tick */
    }
}
