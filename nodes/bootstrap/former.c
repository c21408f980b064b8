#include "nodes/bootstrap/former.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "config/release.h"
#include "nodes/broker/access/table.h"
#include "nodes/broker/cluster/cluster.h"

struct former {
    struct cluster cluster;
    bool has_later;
    uint32_t level_at_time; /* before the first later record */
    uint32_t kept_upto;     /* topics up to this number outlast later records */
};

struct former *former_new(const struct config *config)
{
    struct former *former = calloc(1, sizeof(*former));
    if (former != NULL && cluster_bootstrap(&former->cluster, config, NULL) != 0) {
        former_free(former);
        return NULL;
    }
    return former;
}

struct former *former_of(const struct cluster *c)
{
    struct former *former = calloc(1, sizeof(*former));
    if (former != NULL && cluster_copy(&former->cluster, c) != 0) {
        former_free(former);
        return NULL;
    }
    return former;
}

void former_free(struct former *former)
{
    if (former != NULL) {
        cluster_close(&former->cluster);
        free(former);
    }
}

/* --- Folding --- */

static bool key_starts_with(const struct batch_record *r, const char *prefix)
{
    return r->key_len >= (int32_t)strlen(prefix) && memcmp(r->key, prefix, strlen(prefix)) == 0;
}

static int fold(struct former *former, const struct batch_record *record)
{
    (void)cluster_fold(&former->cluster, record);
    if (!former->has_later) {
        former->level_at_time = former->cluster.level;
    }
    return former->cluster.lacked_memory ? WEIR_ENOMEM : 0;
}

static int fold_deletion(struct former *former, uint32_t number)
{
    struct cluster_record r;
    cluster_record_init(&r);
    created_put_deleted(&r, number, 0);
    int rc = bytes_error(&r.key) != 0 || bytes_error(&r.value) != 0 ? WEIR_ENOMEM : 0;
    if (rc == 0) {
        rc = fold(former, &(struct batch_record){.key = r.key.data,
                                                 .key_len = (int32_t)r.key.len,
                                                 .value = r.value.data,
                                                 .value_len = (int32_t)r.value.len});
    }
    cluster_record_close(&r);
    return rc;
}

static bool is_kept(const struct former *former, const struct created_slot *slot)
{
    return slot != NULL && slot->topic != NULL && slot->number <= former->kept_upto;
}

static int fold_later_topic(struct former *former, const struct batch_record *record,
                            const Weir__MetaCreatedTopic *m)
{
    const struct created *created = &former->cluster.created;
    uint32_t at = m->number % CREATED_SLOTS;
    const struct created_slot *slot = at < created->n_slots ? &created->slots[at] : NULL;
    if (is_kept(former, slot)) {
        return slot->number == m->number && m->name[0] != '\0' ? fold(former, record) : 0;
    }
    if (is_kept(former, created_named(created, m->name))) {
        return fold_deletion(former, m->number);
    }
    return fold(former, record);
}

int former_fold(struct former *former, const struct batch_record *record, bool is_later)
{
    if (is_later && !former->has_later) {
        former->has_later = true;
        former->kept_upto = former->cluster.created.last_number;
    }
    if (!former->has_later || !key_starts_with(record, CREATED_KEY) || record->value_len < 0) {
        return fold(former, record);
    }
    Weir__MetaCreatedTopic *m =
        weir__meta_created_topic__unpack(NULL, (size_t)record->value_len, record->value);
    int rc = m != NULL ? fold_later_topic(former, record, m) : fold(former, record);
    weir__meta_created_topic__free_unpacked(m, NULL);
    return rc;
}

enum release_id former_release(const struct former *former)
{
    return former != NULL ? release_of_log_level(former->level_at_time) : RELEASE_OLDEST;
}

void former_set_release(struct former *former, enum release_id release)
{
    if (former != NULL) {
        struct cluster *c = &former->cluster;
        const uint32_t level = releases[release].log_level;
        c->level = release == RELEASE_OLDEST ? MIN(c->level, level) : level;
        if (c->level < ACCESS_GROUPS_LEVEL && c->access != NULL) {
            access_groups_clear(&c->access->groups);
        }
    }
}

/* --- Queries --- */

static bool describe(const struct created_slot *slot, struct former_topic *ret_topic)
{
    if (slot == NULL || slot->topic == NULL) {
        return false;
    }
    *ret_topic = (struct former_topic){
        .name = slot->topic->name, .number = slot->number, .partitions = slot->topic->partitions};
    return true;
}

bool former_next_topic(const struct former *former, uint32_t *cursor,
                       struct former_topic *ret_topic)
{
    while (former != NULL && *cursor < former->cluster.created.n_slots) {
        if (describe(&former->cluster.created.slots[(*cursor)++], ret_topic)) {
            return true;
        }
    }
    return false;
}

bool former_topic(const struct former *former, const char *name, struct former_topic *ret_topic)
{
    return former != NULL && describe(created_named(&former->cluster.created, name), ret_topic);
}

const struct cluster *former_cluster(const struct former *former)
{
    return former != NULL ? &former->cluster : NULL;
}
