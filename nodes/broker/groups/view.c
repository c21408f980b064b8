#include "nodes/broker/groups/view.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "proto/allocator.h"
#include "proto/groups.pb-c.h"
#include "proto/messages.h"

#define OFFSET_KEY "offset/"
/* For a group with '/'. An earlier version would read its tombstones as those of another group. */
#define COMMIT_KEY   "commit/"
#define MEMBERS_KEY  "members/"
#define MEMBER_KEY   "member/"
#define PRODUCER_KEY "producer/"

bool group_name_valid(const char *name)
{
    size_t n = strlen(name);
    return n > 0 && n <= GROUP_NAME_MAX && utf8_valid(name, n);
}

bool group_name_is_plain(const char *name)
{
    size_t n = strlen(name);
    return n > 0 && n <= GROUP_PLAIN_NAME_MAX &&
           strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-") == n;
}

void group_view_init(struct group_view *v)
{
    memset(v, 0, sizeof(*v));
    list_init(&v->in_order);
    list_init(&v->stale);
    view_txns_init(&v->txns);
}

static void add_bytes(struct group_view *v, struct view_group *g, size_t n)
{
    v->bytes += n;
    g->bytes += n;
}

static void subtract_bytes(struct group_view *v, struct view_group *g, size_t n)
{
    v->bytes -= n;
    g->bytes -= n;
}

/* After each change of the group's offsets or members. */
static void charge(struct group_view *v, struct view_group *g, uint16_t user)
{
    group_usage_subtract(&v->users[g->user], &g->charged);
    g->user = g->n_offsets == 0 && g->members != NULL ? g->members->user : user;
    g->charged = (struct group_usage){.groups = g->n_offsets > 0 || g->members != NULL,
                                      .offsets = g->n_offsets,
                                      .bytes = g->bytes};
    group_usage_add(&v->users[g->user], &g->charged);
}

static void offset_clear(struct group_view *v, struct view_group *g, struct view_offset *o)
{
    subtract_bytes(v, g, o->metadata_len);
    free(unconst(o->metadata));
    *o = (struct view_offset){.offset = -1};
}

static void topic_free(struct group_view *v, struct view_group *g, struct view_topic *t)
{
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        offset_clear(v, g, &t->offsets[i]);
    }
    subtract_bytes(v, g, sizeof(*t) + t->n_partitions * sizeof(*t->offsets));
    list_remove(&t->link);
    map_remove(&g->topics_by_name, &t->name_link);
    free(t->offsets);
    free(t);
}

static void members_free(struct group_view *v, struct view_group *g)
{
    if (g->members != NULL) {
        subtract_bytes(v, g, sizeof(*g->members) + g->members->record_len);
        free(g->members);
        g->members = NULL;
    }
}

static void member_free(struct group_view *v, struct view_group *g, const char *id)
{
    struct view_member *m = MAP_GET(&g->managed_by_id, id, struct view_member, id);
    if (m != NULL) {
        subtract_bytes(v, g, sizeof(*m) + m->record_len);
        map_remove(&g->managed_by_id, &m->link);
        list_remove(&m->order);
        free(m);
    }
}

static void group_free(struct group_view *v, struct view_group *g)
{
    LIST_FOREACH_SAFE(it, nx, &g->managed)
    {
        member_free(v, g, list_entry(it, struct view_member, order)->id);
    }
    LIST_FOREACH_SAFE(it, nx, &g->topics)
    {
        topic_free(v, g, list_entry(it, struct view_topic, link));
    }
    members_free(v, g);
    map_remove(&v->groups, &g->link);
    list_remove(&g->order);
    list_remove(&g->stale_link);
    free(g);
}

void group_view_close(struct group_view *v)
{
    MAP_FOREACH(it, &v->groups)
    {
        group_free(v, container_of(it, struct view_group, link));
    }
    MAP_FOREACH(it, &v->producers)
    {
        map_remove(&v->producers, it);
        free(container_of(it, struct view_producer, link));
    }
    view_txns_close(v);
    view_pending_close(v);
    group_view_init(v);
}

/* --- Queries --- */

struct view_group *group_view_find(struct group_view *v, const char *group)
{
    return MAP_GET(&v->groups, group, struct view_group, name);
}

struct view_topic *view_group_topic(const struct view_group *g, const char *topic)
{
    return map_get(&g->topics_by_name, topic, offsetof(struct view_topic, name_link),
                   offsetof(struct view_topic, name));
}

const struct view_offset *view_group_offset(const struct view_group *g, const char *topic,
                                            uint32_t partition)
{
    const struct view_topic *t = g != NULL ? view_group_topic(g, topic) : NULL;
    if (t == NULL || partition >= t->n_partitions || t->offsets[partition].offset < 0) {
        return NULL;
    }
    return &t->offsets[partition];
}

int64_t group_view_offset(struct group_view *v, const char *group, const char *topic,
                          uint32_t partition)
{
    const struct view_offset *o = view_group_offset(group_view_find(v, group), topic, partition);
    return o != NULL ? o->offset : -1;
}

uint64_t group_view_generation(struct group_view *v, const char *group, const char *topic,
                               uint32_t partition)
{
    const struct view_offset *o = view_group_offset(group_view_find(v, group), topic, partition);
    return o != NULL ? o->generation : 0;
}

struct view_producer *group_view_producer(struct group_view *v, const char *name)
{
    return MAP_GET(&v->producers, name, struct view_producer, name);
}

bool view_producer_fences(const struct view_producer *p, int64_t id, int16_t epoch)
{
    if (p == NULL) {
        return false;
    }
    /* A name's ids grow, except with a coordinator of 0.3. None is left after a transaction. */
    return p->id == id ? (int32_t)p->epoch > epoch : p->serial > 0 && p->id > id;
}

int group_view_check_limits(struct group_view *v, uint16_t user, const Weir__BrokerGroupCommit *m,
                            struct error *why)
{
    size_t n = 0;
    for (size_t i = 0; i < m->n_offsets; i++) {
        const Weir__BrokerGroupTopic *t = m->offsets[i];
        for (size_t k = 0; k < t->n_partitions; k++) {
            n += t->offsets[k] >= 0 &&
                 group_view_offset(v, m->group, t->topic, t->partitions[k]) < 0;
        }
    }
    return group_view_check_room(v, user, m->group, n, 0, why);
}

int group_view_check_room(struct group_view *v, uint16_t user, const char *group, size_t n_new,
                          size_t bytes, struct error *why)
{
    const struct group_usage *own = &v->users[user];
    const struct view_group *g = group_view_find(v, group);
    if (!group_share_allows(own->offsets, v->n_offsets, n_new, GROUP_VIEW_OFFSETS_MAX) ||
        !group_share_allows(own->bytes, v->bytes, bytes + n_new * sizeof(struct view_offset),
                            GROUP_VIEW_BYTES_MAX)) {
        return error_set(why, WEIR_EBUSY, "too many offsets are committed, %zu by this user",
                         own->offsets);
    }
    if (n_new > 0 && (g == NULL || (g->n_offsets == 0 && g->user != user)) &&
        !group_share_allows(own->groups, v->groups.n, 1, GROUP_VIEW_GROUPS_MAX)) {
        return error_set(why, WEIR_EBUSY, "too many groups have offsets, %zu of this user",
                         own->groups);
    }
    return 0;
}

/* --- Folding --- */

static struct view_group *group_make(struct group_view *v, const char *name)
{
    struct view_group *g = group_view_find(v, name);
    if (g != NULL) {
        return g;
    }
    g = calloc(1, sizeof(*g));
    if (g != NULL) {
        (void)snprintf(g->name, sizeof(g->name), "%s", name);
        list_init(&g->topics);
        list_init(&g->managed);
        list_init(&g->stale_link);
        list_push_back(&v->in_order, &g->order);
        map_add(&v->groups, &g->link, map_hash_text(name));
    }
    return g;
}

static struct view_topic *topic_make(struct group_view *v, struct view_group *g, const char *name)
{
    struct view_topic *t = view_group_topic(g, name);
    if (t != NULL) {
        return t;
    }
    t = calloc(1, sizeof(*t));
    if (t != NULL) {
        (void)snprintf(t->name, sizeof(t->name), "%s", name);
        list_push_back(&g->topics, &t->link);
        map_add(&g->topics_by_name, &t->name_link, map_hash_text(name));
        add_bytes(v, g, sizeof(*t));
    }
    return t;
}

static struct view_offset *offset_make(struct group_view *v, struct view_group *g,
                                       struct view_topic *t, uint32_t partition)
{
    if (partition >= t->n_partitions) {
        uint32_t n = MAX(partition + 1, 2 * t->n_partitions);
        struct view_offset *offsets = realloc(t->offsets, n * sizeof(*offsets));
        if (offsets == NULL) {
            return NULL;
        }
        for (uint32_t i = t->n_partitions; i < n; i++) {
            offsets[i] = (struct view_offset){.offset = -1};
        }
        add_bytes(v, g, (n - t->n_partitions) * sizeof(*offsets));
        t->offsets = offsets;
        t->n_partitions = n;
    }
    return &t->offsets[partition];
}

/* Both may be NULL. */
static void drop_if_empty(struct group_view *v, struct view_group *g, struct view_topic *t)
{
    if (t != NULL && t->n_offsets == 0) {
        topic_free(v, g, t);
    }
    if (g != NULL) {
        charge(v, g, g->user);
    }
    if (g != NULL && g->n_offsets == 0 && g->members == NULL && list_empty(&g->managed)) {
        group_free(v, g);
    }
}

/* An offset that may have been the newest is gone. */
static void recount(struct view_group *g)
{
    int64_t committed_ms = 0;
    uint64_t generation = 0;
    LIST_FOREACH(it, &g->topics)
    {
        const struct view_topic *t = list_entry(it, struct view_topic, link);
        for (uint32_t i = 0; i < t->n_partitions; i++) {
            committed_ms = MAX(committed_ms, t->offsets[i].time_ms);
            generation = MAX(generation, t->offsets[i].generation);
        }
        if (committed_ms == g->committed_ms && generation == g->generation_max) {
            return;
        }
    }
    g->committed_ms = committed_ms;
    g->generation_max = generation;
}

static void recount_soon(struct group_view *v, struct view_group *g)
{
    if (!v->is_in_run) {
        recount(g);
    } else if (list_empty(&g->stale_link)) {
        list_push_back(&v->stale, &g->stale_link);
    }
}

void group_view_begin_run(struct group_view *v)
{
    v->is_in_run = true;
}

void group_view_end_run(struct group_view *v)
{
    v->is_in_run = false;
    for (struct list *el = list_pop(&v->stale); el != NULL; el = list_pop(&v->stale)) {
        recount(list_entry(el, struct view_group, stale_link));
    }
}

static bool was_newest(const struct view_group *g, const struct view_offset *o)
{
    return o->offset >= 0 && (o->time_ms == g->committed_ms || o->generation == g->generation_max);
}

static int put_offset(struct group_view *v, const Weir__GroupOffset *m,
                      const struct batch_record *r)
{
    int64_t time_ms = r->timestamp_ms;
    struct view_group *g = group_make(v, m->group);
    struct view_topic *t = g != NULL ? topic_make(v, g, m->topic) : NULL;
    struct view_offset *o = t != NULL ? offset_make(v, g, t, m->partition) : NULL;
    uint8_t *metadata = m->metadata.len > 0 ? malloc(m->metadata.len) : NULL;
    if (o == NULL || (m->metadata.len > 0 && metadata == NULL)) {
        free(metadata);
        drop_if_empty(v, g, t);
        return WEIR_ENOMEM;
    }
    if (metadata != NULL) {
        memcpy(metadata, m->metadata.data, m->metadata.len);
    }
    struct view_offset was = *o;
    t->n_offsets += o->offset < 0;
    g->n_offsets += o->offset < 0;
    v->n_offsets += o->offset < 0;
    offset_clear(v, g, o);
    *o = (struct view_offset){.offset = m->offset,
                              .generation = m->generation,
                              .time_ms = time_ms,
                              .position =
                                  m->position > 0 ? MIN(m->position, r->offset.v) : r->offset.v + 1,
                              .topic_number = m->topic_number,
                              .user = group_user_stored(m->user),
                              .by_kafka = m->by_kafka,
                              .leader_epoch = m->leader_epoch,
                              .cluster_id = m->cluster_id,
                              .metadata_len = (uint32_t)m->metadata.len,
                              .metadata = metadata};
    add_bytes(v, g, o->metadata_len);
    charge(v, g, o->user);
    g->committed_ms = MAX(g->committed_ms, time_ms);
    g->generation_max = MAX(g->generation_max, m->generation);
    if (was_newest(g, &was) && (time_ms < was.time_ms || m->generation < was.generation)) {
        recount_soon(v, g);
    }
    return 0;
}

/* Cuts off what follows the last '/'. NULL: there is none. */
static char *cut_last(char *key)
{
    char *slash = strrchr(key, '/');
    if (slash == NULL) {
        return NULL;
    }
    *slash = '\0';
    return slash + 1;
}

/* GROUP/TOPIC/PARTITION; splits `key` in place. */
static void remove_offset(struct group_view *v, char *key)
{
    const char *partition = cut_last(key);
    const char *topic = cut_last(key);
    if (partition == NULL || topic == NULL) {
        v->n_ignored++;
        return;
    }
    unsigned long k = strtoul(partition, NULL, 10);
    struct view_group *g = group_view_find(v, key);
    struct view_topic *t = g != NULL ? view_group_topic(g, topic) : NULL;
    if (t == NULL || k >= t->n_partitions || t->offsets[k].offset < 0) {
        return;
    }
    bool recounts = was_newest(g, &t->offsets[k]);
    offset_clear(v, g, &t->offsets[k]);
    t->n_offsets--;
    g->n_offsets--;
    v->n_offsets--;
    if (recounts) {
        recount_soon(v, g);
    }
    drop_if_empty(v, g, t);
}

static int put_members(struct group_view *v, const Weir__GroupMembers *m,
                       const struct batch_record *r)
{
    struct view_members *members = malloc(sizeof(*members) + (size_t)r->value_len);
    struct view_group *g = members != NULL ? group_make(v, m->group) : NULL;
    if (g == NULL) {
        free(members);
        return WEIR_ENOMEM;
    }
    members->time_ms = r->timestamp_ms;
    members->n_members = (uint32_t)m->n_members;
    members->generation = m->generation;
    members->user = group_user_stored(m->user);
    members->is_managed = m->is_managed;
    (void)snprintf(members->protocol_type, sizeof(members->protocol_type), "%s", m->protocol_type);
    members->record_len = (size_t)r->value_len;
    memcpy(members->record, r->value, members->record_len);
    members_free(v, g);
    g->members = members;
    add_bytes(v, g, sizeof(*members) + members->record_len);
    charge(v, g, g->user);
    return 0;
}

static void remove_members(struct group_view *v, const char *name)
{
    struct view_group *g = group_view_find(v, name);
    if (g != NULL) {
        members_free(v, g);
        drop_if_empty(v, g, NULL);
    }
}

static int put_member(struct group_view *v, const Weir__ManagedMember *m,
                      const struct batch_record *r)
{
    struct view_member *member = malloc(sizeof(*member) + (size_t)r->value_len);
    struct view_group *g = member != NULL ? group_make(v, m->group) : NULL;
    if (g == NULL) {
        free(member);
        return WEIR_ENOMEM;
    }
    (void)snprintf(member->id, sizeof(member->id), "%s", m->member->id);
    member->record_len = (size_t)r->value_len;
    memcpy(member->record, r->value, member->record_len);
    member_free(v, g, member->id);
    map_add(&g->managed_by_id, &member->link, map_hash_text(member->id));
    list_push_back(&g->managed, &member->order);
    add_bytes(v, g, sizeof(*member) + member->record_len);
    charge(v, g, g->user);
    return 0;
}

static void unescape_id(char *id)
{
    for (const char *in = id; *in != '\0'; id++) {
        if (strncmp(in, "%2F", 3) == 0 || strncmp(in, "%25", 3) == 0) {
            *id = in[2] == 'F' ? '/' : '%';
            in += 3;
        } else {
            *id = *in++;
        }
    }
    *id = '\0';
}

/* GROUP/ID; changes `key`. */
static void remove_member(struct group_view *v, char *key)
{
    char *id = cut_last(key);
    struct view_group *g = group_view_find(v, key);
    if (id != NULL && g != NULL) {
        unescape_id(id);
        member_free(v, g, id);
        drop_if_empty(v, g, NULL);
    }
}

static int put_producer(struct group_view *v, const Weir__NamedProducer *m)
{
    struct view_producer *p = group_view_producer(v, m->name);
    if (p == NULL) {
        p = calloc(1, sizeof(*p));
        if (p == NULL) {
            return WEIR_ENOMEM;
        }
        (void)snprintf(p->name, sizeof(p->name), "%s", m->name);
        map_add(&v->producers, &p->link, map_hash_text(m->name));
    }
    p->id = m->id;
    p->epoch = m->epoch;
    p->owner = m->owner;
    p->serial = m->serial;
    return 0;
}

static void remove_producer(struct group_view *v, const char *name)
{
    struct view_producer *p = group_view_producer(v, name);
    if (p != NULL) {
        map_remove(&v->producers, &p->link);
        free(p);
    }
}

static void apply_tombstone(struct group_view *v, const struct batch_record *r)
{
    char key[GROUP_KEY_MAX];
    if (r->key == NULL || r->key_len <= 0 || (size_t)r->key_len >= sizeof(key)) {
        v->n_ignored++;
        return;
    }
    memcpy(key, r->key, (size_t)r->key_len);
    key[r->key_len] = '\0';
    if (str_starts_with(key, OFFSET_KEY) || str_starts_with(key, COMMIT_KEY)) {
        remove_offset(v, strchr(key, '/') + 1);
    } else if (str_starts_with(key, MEMBERS_KEY)) {
        remove_members(v, key + strlen(MEMBERS_KEY));
    } else if (str_starts_with(key, MEMBER_KEY)) {
        remove_member(v, key + strlen(MEMBER_KEY));
    } else if (str_starts_with(key, PRODUCER_KEY)) {
        remove_producer(v, key + strlen(PRODUCER_KEY));
    } else if (str_starts_with(key, TXN_KEY)) {
        view_txn_remove(v, key + strlen(TXN_KEY));
    } else if (str_starts_with(key, PENDING_KEY)) {
        view_pending_remove(v, key + strlen(PENDING_KEY));
    } else {
        v->n_ignored++;
    }
}

static bool offset_good(const Weir__GroupOffset *m)
{
    return group_name_valid(m->group) && m->topic[0] != '\0' && strlen(m->topic) < TOPIC_NAME_MAX &&
           m->partition < GROUP_PARTITIONS_MAX && m->offset >= 0 &&
           m->metadata.len <= GROUP_METADATA_MAX;
}

int group_record_unpack(const void *data, size_t len, struct Weir__GroupsRecord **ret_record)
{
    bool has_failed = false;
    ProtobufCAllocator allocator = allocator_noting_failure(&has_failed);
    Weir__GroupsRecord *m = weir__groups_record__unpack(&allocator, len, data);
    if (m == NULL) {
        return has_failed ? WEIR_ENOMEM : WEIR_ECORRUPT;
    }
    *ret_record = m;
    return 0;
}

int group_view_apply(struct group_view *v, const struct batch_record *r)
{
    if (r->value == NULL) {
        apply_tombstone(v, r);
        return 0;
    }
    Weir__GroupsRecord *m = NULL;
    if (group_record_unpack(r->value, (size_t)r->value_len, &m) == WEIR_ENOMEM) {
        return WEIR_ENOMEM;
    }
    int rv = 0;
    if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_OFFSET && offset_good(m->offset)) {
        rv = put_offset(v, m->offset, r);
    } else if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_PRODUCER &&
               group_name_is_plain(m->producer->name)) {
        rv = put_producer(v, m->producer);
    } else if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_MEMBERS &&
               group_name_valid(m->members->group)) {
        rv = put_members(v, m->members, r);
    } else if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_MEMBER &&
               group_name_valid(m->member->group) && m->member->member != NULL &&
               group_name_valid(m->member->member->id)) {
        rv = put_member(v, m->member, r);
    } else if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_TRANSACTION) {
        rv = view_txn_put(v, m->transaction, r->timestamp_ms);
    } else if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_PENDING &&
               m->pending->producer_id >= 0 && m->pending->offset != NULL &&
               offset_good(m->pending->offset) && strchr(m->pending->offset->topic, '/') == NULL) {
        rv = view_pending_put(v, m, r);
        m = rv == 0 ? NULL : m;
    } else {
        rv = WEIR_ECORRUPT;
    }
    weir__groups_record__free_unpacked(m, NULL);
    v->n_ignored += rv == WEIR_ECORRUPT;
    return rv == WEIR_ECORRUPT ? 0 : rv;
}

/* --- Writing --- */

size_t group_offset_key(char ret_key[GROUP_KEY_MAX], const char *group, const char *topic,
                        uint32_t partition)
{
    const char *prefix = strchr(group, '/') != NULL ? COMMIT_KEY : OFFSET_KEY;
    return str_print(ret_key, GROUP_KEY_MAX, "%s%s/%s/%u", prefix, group, topic, partition);
}

int group_put_record(struct batch_builder *b, int64_t now_ms, const char *key,
                     const Weir__GroupsRecord *m)
{
    uint8_t *value = malloc(weir__groups_record__get_packed_size(m));
    if (value == NULL) {
        return WEIR_ENOMEM;
    }
    batch_add(b, now_ms, key, strlen(key), value, weir__groups_record__pack(m, value));
    free(value);
    return 0;
}

void group_put_commit(struct batch_builder *b, int64_t now_ms, const char *group, const char *topic,
                      uint32_t partition, const struct view_offset *o)
{
    char key[GROUP_KEY_MAX];
    uint8_t value[2 * GROUP_KEY_MAX + GROUP_METADATA_MAX];
    Weir__GroupOffset body = WEIR__GROUP_OFFSET__INIT;
    Weir__GroupsRecord m = WEIR__GROUPS_RECORD__INIT;
    size_t n = group_offset_key(key, group, topic, partition);
    assert(o->metadata_len <= GROUP_METADATA_MAX);
    if (o->offset < 0) {
        batch_add(b, now_ms, key, n, NULL, 0);
        return;
    }
    body.group = unconst(group);
    body.topic = unconst(topic);
    body.partition = partition;
    body.offset = o->offset;
    body.generation = o->generation;
    body.topic_number = o->topic_number;
    body.user = o->user;
    body.by_kafka = o->by_kafka;
    body.leader_epoch = o->leader_epoch;
    body.cluster_id = o->cluster_id;
    body.metadata.data = unconst(o->metadata);
    body.metadata.len = o->metadata_len;
    m.body_case = WEIR__GROUPS_RECORD__BODY_OFFSET;
    m.offset = &body;
    batch_add(b, now_ms, key, n, value, weir__groups_record__pack(&m, value));
}

void group_put_offset(struct batch_builder *b, int64_t now_ms, const char *group, const char *topic,
                      uint32_t partition, int64_t offset, uint64_t generation)
{
    struct view_offset o = {.offset = offset, .generation = generation};
    group_put_commit(b, now_ms, group, topic, partition, &o);
}

void group_put_members(struct batch_builder *b, int64_t now_ms, const char *group,
                       const struct bytes *record)
{
    char key[GROUP_KEY_MAX];
    size_t n = str_print(key, sizeof(key), MEMBERS_KEY "%s", group);
    if (record == NULL) {
        batch_add(b, now_ms, key, n, NULL, 0);
    } else {
        batch_add(b, now_ms, key, n, record->data, record->len);
    }
}

void group_put_member(struct batch_builder *b, int64_t now_ms, const char *group, const char *id,
                      const struct bytes *record)
{
    char key[GROUP_KEY_MAX];
    size_t n = str_print(key, sizeof(key), MEMBER_KEY "%s/", group);
    assert(strlen(id) <= GROUP_NAME_MAX);
    for (; *id != '\0'; id++) {
        if (*id == '/' || *id == '%') {
            n += str_print(key + n, sizeof(key) - n, "%%%02X", (unsigned)*id);
        } else {
            key[n++] = *id;
        }
    }
    if (record == NULL) {
        batch_add(b, now_ms, key, n, NULL, 0);
    } else {
        batch_add(b, now_ms, key, n, record->data, record->len);
    }
}

void group_drop_managed(struct batch_builder *b, int64_t now_ms, const struct view_group *known)
{
    if (known == NULL) {
        return;
    }
    LIST_FOREACH(it, &known->managed)
    {
        group_put_member(b, now_ms, known->name, list_entry(it, struct view_member, order)->id,
                         NULL);
    }
}

void group_put_producer(struct batch_builder *b, int64_t now_ms,
                        const struct view_producer *producer)
{
    char key[GROUP_KEY_MAX];
    uint8_t value[2 * GROUP_KEY_MAX];
    Weir__NamedProducer p = WEIR__NAMED_PRODUCER__INIT;
    Weir__GroupsRecord m = WEIR__GROUPS_RECORD__INIT;
    size_t n = str_print(key, sizeof(key), PRODUCER_KEY "%s", producer->name);
    p.name = unconst(producer->name);
    p.id = producer->id;
    p.epoch = producer->epoch;
    p.owner = producer->owner;
    p.serial = producer->serial;
    m.body_case = WEIR__GROUPS_RECORD__BODY_PRODUCER;
    m.producer = &p;
    batch_add(b, now_ms, key, n, value, weir__groups_record__pack(&m, value));
}
