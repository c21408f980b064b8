#include "nodes/broker/groups/managed/member.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/text/utf8.h"

#define UNSTORED_MAX 8192u /* changes; more than loading a full group makes */

int16_t managed_error(int status)
{
    if (status == WEIR_EBUSY || status == WEIR_ETOOBIG) {
        return KAFKA_GROUP_MAX_SIZE_REACHED;
    }
    return status == 0 ? KAFKA_NONE : KAFKA_COORDINATOR_NOT_AVAILABLE;
}

void managed_touch(struct managed_group *g, struct managed_member *m)
{
    m->version = ++g->version;
}

void managed_renew(struct managed_member *m, uint64_t now_ns)
{
    m->base.deadline_ns = now_ns + m->base.session_ns;
}

/* --- Ids --- */

struct managed_member *managed_find(const struct managed_group *g, const char *id)
{
    struct membership *m = group_state_member(g->state, id);
    return m != NULL ? managed_member_at(&m->link) : NULL;
}

struct managed_member *managed_find_instance(const struct managed_group *g, const char *instance_id)
{
    if (instance_id[0] == '\0') {
        return NULL;
    }
    LIST_FOREACH(it, &g->state->members)
    {
        if (strcmp(managed_member_at(it)->instance_id, instance_id) == 0) {
            return managed_member_at(it);
        }
    }
    return NULL;
}

int16_t managed_identify(const struct managed_group *g, const struct classic_sender *sender,
                         struct managed_member **ret_member)
{
    struct managed_member *m = sender->instance_id[0] != '\0'
                                   ? managed_find_instance(g, sender->instance_id)
                                   : managed_find(g, sender->member_id);
    if (m == NULL) {
        return KAFKA_UNKNOWN_MEMBER_ID;
    }
    if (strcmp(m->base.id, sender->member_id) != 0) {
        return KAFKA_FENCED_INSTANCE_ID;
    }
    *ret_member = m;
    return KAFKA_NONE;
}

int managed_add_departure(struct managed_group *g, const char *id)
{
    struct managed_departure *d = malloc(sizeof(*d) + strlen(id) + 1);
    if (d == NULL) {
        return WEIR_ENOMEM;
    }
    memcpy(d->id, id, strlen(id) + 1);
    d->version = ++g->version;
    list_push_back(&g->departures, &d->link);
    return 0;
}

/* --- Memory --- */

static size_t size_of(const struct managed_subscription *s,
                      const struct classic_protocol *protocols, size_t n_protocols)
{
    return sizeof(struct managed_member) + s->names.len + s->pattern.len + s->matches.len +
           classic_protocols_size(protocols, n_protocols);
}

static size_t member_size(const struct managed_member *m)
{
    return m != NULL ? size_of(&m->subscription, m->protocols, m->n_protocols) : 0;
}

bool managed_share_allows(const struct managed_group *g, size_t more_bytes)
{
    return group_share_allows(g->host->bytes_of_user[g->user], g->host->bytes, more_bytes,
                              CLASSIC_HOST_BYTES_MAX);
}

static bool has_room(const struct managed_group *g, size_t added, size_t removed)
{
    return added <= removed || (g->bytes + added - removed <= CLASSIC_GROUP_BYTES_MAX &&
                                (g->is_loading || managed_share_allows(g, added - removed)));
}

static void charge_share(const struct managed_group *g, size_t added, size_t removed)
{
    g->host->bytes = g->host->bytes + added - removed;
    g->host->bytes_of_user[g->user] = g->host->bytes_of_user[g->user] + added - removed;
}

static void account(struct managed_group *g, size_t added, size_t removed)
{
    g->bytes = g->bytes + added - removed;
    charge_share(g, added, removed);
}

void managed_charge_topics(struct managed_group *g)
{
    const struct group_state *s = g->state;
    size_t bytes = s->cap_topics * (sizeof(*s->topics) + sizeof(*s->by_name)) +
                   s->cap_slots * sizeof(*s->slots);
    charge_share(g, bytes, g->topic_bytes);
    g->topic_bytes = bytes;
}

void managed_report_full(const struct managed_group *g)
{
    if (g->host->full != NULL) {
        g->host->full(g->host, g->name);
    }
}

static char *move_texts(struct managed_texts *texts, char *to)
{
    if (texts->len > 0) {
        memcpy(to, texts->data, texts->len);
    }
    texts->data = to;
    return to + texts->len;
}

/* Makes it point to a copy of its texts, and returns that. */
static char *copy_subscription(struct managed_subscription *s)
{
    char *copy = malloc(s->names.len + s->pattern.len + s->matches.len + 1);
    if (copy != NULL) {
        char *at = move_texts(&s->names, copy);
        at = move_texts(&s->pattern, at);
        (void)move_texts(&s->matches, at);
    }
    return copy;
}

static void free_parts(struct managed_member *m)
{
    free(unconst(m->subscription.names.data));
    free(m->protocols);
}

/* --- Joining and leaving --- */

/* Ranges must not move when a static member or the coordinator restarts. */
static const char *sort_key(const struct managed_member *m)
{
    return m->instance_id[0] != '\0' ? m->instance_id : m->base.id;
}

static int add_member(struct managed_group *g, const struct classic_sender *sender,
                      struct managed_member **ret_member)
{
    struct membership *base = NULL;
    if (!g->is_loading && g->state->n_members >= g->host->limits.members_max) {
        return WEIR_EBUSY;
    }
    int rv = group_state_join(g->state, sender->member_id, sizeof(**ret_member), &base);
    if (rv != 0) {
        return rv;
    }
    struct managed_member *m = managed_member_at(&base->link);
    (void)snprintf(m->instance_id, sizeof(m->instance_id), "%s", sender->instance_id);
    list_remove(&base->link);
    struct list *next = g->state->members.next;
    while (next != &g->state->members &&
           strcmp(sort_key(managed_member_at(next)), sort_key(m)) < 0) {
        next = next->next;
    }
    list_push_back(next, &base->link);
    *ret_member = m;
    return 0;
}

static void set_assignor(struct managed_group *g, struct managed_member *m,
                         enum managed_assignor assignor)
{
    if (m->assignor != assignor) {
        m->assignor = assignor;
        group_state_changed(g->state);
        managed_touch(g, m);
    }
}

static void take_identity(struct managed_member *m, const struct managed_beat *beat)
{
    (void)snprintf(m->base.id, sizeof(m->base.id), "%s", beat->sender.member_id);
    (void)snprintf(m->rack, sizeof(m->rack), "%s", beat->rack != NULL ? beat->rack : "");
    utf8_printable(m->base.client, sizeof(m->base.client), beat->client_id,
                   strlen(beat->client_id));
    utf8_printable(m->base.peer, sizeof(m->base.peer), beat->host, strlen(beat->host));
    m->rebalance_ms = (uint32_t)beat->rebalance_ms;
    m->matched_at = beat->matched_at;
}

int managed_admit(struct managed_group *g, const struct managed_beat *beat,
                  const struct classic_protocol *protocols, size_t n_protocols,
                  struct managed_member **ret_member)
{
    struct managed_member *m = managed_find(g, beat->sender.member_id);
    if (m == NULL) {
        m = managed_find_instance(g, beat->sender.instance_id);
    }
    struct managed_subscription s = beat->subscription;
    size_t added = size_of(&s, protocols, n_protocols), removed = member_size(m);
    if (!has_room(g, added, removed)) {
        return WEIR_EBUSY;
    }
    /* Departures would pile up while nothing can be stored. */
    if (g->version - g->version_stored > UNSTORED_MAX) {
        return WEIR_ENOMEM;
    }
    char *texts = copy_subscription(&s);
    struct classic_protocol *copy =
        n_protocols > 0 ? classic_protocols_copy(protocols, n_protocols) : NULL;
    int rv = 0;
    if (texts == NULL || (n_protocols > 0 && copy == NULL)) {
        rv = WEIR_ENOMEM;
    } else if (m == NULL) {
        rv = add_member(g, &beat->sender, &m);
    } else if (strcmp(m->base.id, beat->sender.member_id) != 0) {
        rv = managed_add_departure(g, m->base.id);
    }
    if (rv != 0) {
        free(texts);
        free(copy);
        return rv;
    }
    free_parts(m);
    account(g, added, removed);
    m->subscription = s;
    m->protocols = copy;
    m->n_protocols = n_protocols;
    take_identity(m, beat);
    set_assignor(g, m, beat->assignor);
    managed_resolve(g, m);
    managed_touch(g, m);
    *ret_member = m;
    return 0;
}

int managed_remove(struct managed_group *g, struct managed_member *m)
{
    int rv = managed_add_departure(g, m->base.id);
    if (rv == 0) {
        uint64_t serial = m->protocols != NULL ? classic_id_serial(m->base.id) : 0;
        g->fresh_serial = MAX(g->fresh_serial, serial + 1);
        account(g, 0, member_size(m));
        free_parts(m);
        membership_leave(&m->base, 0);
    }
    return rv;
}

/* --- Changes --- */

/* Members with the same pattern will most likely find the same topics. Without this, the first one
 * would get all partitions of a new topic. Each matches for itself before its next answer. */
static void anticipate_matches(struct managed_group *g, const struct managed_member *m,
                               const struct topic_set *before)
{
    LIST_FOREACH(it, &g->state->members)
    {
        struct managed_member *other = managed_member_at(it);
        if (other->matched_at < m->matched_at && topic_set_equal(&other->base.topics, before) &&
            managed_same_texts(other->subscription.pattern, m->subscription.pattern) &&
            managed_same_texts(other->subscription.names, m->subscription.names)) {
            other->base.topics = m->base.topics;
        }
    }
}

/* True: it has changed. */
static bool take_texts(struct managed_texts *texts, struct managed_texts stated)
{
    if (stated.data == NULL || managed_same_texts(*texts, stated)) {
        return false;
    }
    *texts = stated;
    return true;
}

static int update_subscription(struct managed_group *g, struct managed_member *m,
                               const struct managed_beat *beat)
{
    struct managed_subscription s = m->subscription;
    struct topic_set before = m->base.topics;
    bool differs = take_texts(&s.names, beat->subscription.names);
    differs |= take_texts(&s.pattern, beat->subscription.pattern);
    bool has_other_matches = take_texts(&s.matches, beat->subscription.matches);
    bool takes_matches = differs || has_room(g, size_of(&s, NULL, 0), member_size(m));
    if (takes_matches) {
        differs |= has_other_matches;
    } else {
        managed_report_full(g); /* an error would end a client that has changed nothing */
    }
    if (differs) {
        size_t added = size_of(&s, NULL, 0);
        if (!has_room(g, added, member_size(m))) {
            return WEIR_EBUSY;
        }
        if (copy_subscription(&s) == NULL) {
            return WEIR_ENOMEM;
        }
        account(g, added, member_size(m));
        free(unconst(m->subscription.names.data));
        m->subscription = s;
        managed_touch(g, m);
    }
    bool has_matched =
        s.pattern.len > 0 && (beat->subscription.matches.data != NULL || beat->keeps_matches);
    if (differs || has_matched) {
        managed_resolve(g, m);
    }
    if (has_matched && takes_matches) {
        m->matched_at = beat->matched_at;
        anticipate_matches(g, m, &before);
    }
    return 0;
}

int managed_update(struct managed_group *g, struct managed_member *m,
                   const struct managed_beat *beat)
{
    if (beat->assignor != ASSIGNOR_ANY) {
        set_assignor(g, m, beat->assignor);
    }
    if (beat->rebalance_ms >= 0 && (uint32_t)beat->rebalance_ms != m->rebalance_ms) {
        m->rebalance_ms = (uint32_t)beat->rebalance_ms;
        managed_touch(g, m);
    }
    if (beat->rack != NULL && strcmp(beat->rack, m->rack) != 0) {
        (void)snprintf(m->rack, sizeof(m->rack), "%s", beat->rack);
        managed_touch(g, m);
    }
    return update_subscription(g, m, beat);
}

/* --- The group --- */

struct managed_group *managed_new(struct managed_host *host, const char *name,
                                  const struct view_group *known)
{
    /* A new holder need not wait for commits in flight: its OffsetFetch does. */
    static const struct group_commits no_commits;
    struct managed_group *g = calloc(1, sizeof(*g));
    if (g == NULL || group_state_new(name, &no_commits, 0, 0, 0, &g->state) != 0) {
        free(g);
        return NULL;
    }
    g->host = host;
    g->fresh_serial = UINT64_MAX;
    g->state->limits = (struct group_limits){TOPIC_SET_MAX, CLASSIC_MEMBERS_MAX, MANAGED_SLOTS_MAX};
    (void)snprintf(g->name, sizeof(g->name), "%s", name);
    list_init(&g->departures);
    list_init(&g->waiters);
    if (known == NULL) {
        return g;
    }
    if (known->members != NULL) {
        g->state->generation = (uint32_t)known->members->generation;
    }
    LIST_FOREACH(it, &known->managed)
    {
        if (managed_add_departure(g, list_entry(it, struct view_member, order)->id) != 0) {
            managed_free(g);
            return NULL;
        }
    }
    return g;
}

void managed_stored(struct managed_group *g, uint64_t version)
{
    g->version_stored = version;
    LIST_FOREACH_SAFE(it, nx, &g->departures)
    {
        struct managed_departure *d = list_entry(it, struct managed_departure, link);
        if (d->version <= version) {
            list_remove(it);
            free(d);
        }
    }
}

void managed_free(struct managed_group *g)
{
    LIST_FOREACH(it, &g->state->members)
    {
        free_parts(managed_member_at(it));
    }
    managed_stored(g, g->version);
    charge_share(g, 0, g->bytes + g->topic_bytes);
    group_state_free(g->state);
    free(g);
}
