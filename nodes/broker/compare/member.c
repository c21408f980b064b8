#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "log/damage.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/compare/compare.h"

/* Each leader has one question at a time, but repeats it if this disk hangs. */
#define HASHES_MAX (2 * CLUSTER_NODES_MAX)

/* --- Answers --- */

struct question {
    struct broker *broker;
    uint32_t peer_id;
    Weir__CompareAnswer answer;
};

bool compare_may_report(const struct replica *r)
{
    return r != NULL && r->group != NULL && r->failed[0] == '\0' && !group_recovering(r->group) &&
           !partition_damaged(group_partition(r->group));
}

void compare_describe(const struct replica *r, Weir__CompareAnswer *m)
{
    const struct partition *p = group_partition(r->group);
    m->term = group_term(r->group).v;
    m->first_index = partition_first_index(p).v;
    m->commit_index = partition_commit_index(p).v;
    m->start_offset = partition_start_offset(p).v;
}

void compare_add_hash(struct range_hash *result, Weir__CompareAnswer *m)
{
    m->hash = (ProtobufCBinaryData){sizeof(result->hash), result->hash};
    m->last_index = result->last.v;
    m->bytes = result->bytes;
    m->compacted_offset = result->compaction.upto.v;
    m->tombstones_ms = result->compaction.tombstones_ms;
    m->compacting = result->is_compacting;
}

static void on_hashed(void *data, const struct range_hash *result)
{
    struct question *q = data;
    struct range_hash copy;
    if (result != NULL) {
        copy = *result;
        compare_add_hash(&copy, &q->answer);
    }
    if (!q->broker->stopping) {
        report_send(q->broker, q->peer_id, REPORT_COMPARE_ANSWER, &q->answer.base);
    }
    free(q);
}

static void answer(struct broker *b, uint32_t peer_id, const Weir__CompareQuestion *m)
{
    const struct replica *r = broker_replica_of_group(b, m->group);
    struct question *q = malloc(sizeof(*q));
    if (q == NULL) {
        return;
    }
    *q = (struct question){b, peer_id, WEIR__COMPARE_ANSWER__INIT};
    q->answer.token = m->token;
    if (!compare_may_report(r)) {
        on_hashed(q, NULL);
        return;
    }
    compare_describe(r, &q->answer);
    const bool has_range = q->answer.first_index <= m->first_index &&
                           m->first_index <= m->last_index &&
                           m->last_index <= q->answer.commit_index;
    if (!has_range || b->n_hashes >= HASHES_MAX ||
        range_hash_start(r, LOG_INDEX(m->first_index), LOG_INDEX(m->last_index),
                         BROKER_HASH_BYTES_MAX, on_hashed, q) != 0) {
        on_hashed(q, NULL);
    }
}

bool compare_take_question(struct broker *b, uint32_t peer_id, const void *body, size_t len)
{
    Weir__CompareQuestion *m = weir__compare_question__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    answer(b, peer_id, m);
    weir__compare_question__free_unpacked(m, NULL);
    return true;
}

/* --- Verdicts --- */

bool replica_is_outvoted(const struct replica *r)
{
    return r->group != NULL && partition_rejection(group_partition(r->group)) == LOG_OUTVOTED;
}

void compare_accept_verdict(struct replica *r, const Weir__CompareVerdict *m)
{
    struct error err = {0};
    if (!compare_may_report(r) || group_term(r->group).v != m->term) {
        return;
    }
    char dir[CONFIG_PATH_MAX + 128], kept[sizeof(dir) + sizeof("/" DAMAGED_DIR)];
    replica_dir(r, dir, sizeof(dir));
    (void)snprintf(kept, sizeof(kept), "%s/" DAMAGED_DIR, dir);
    log_error("replica_outvoted",
              "topic=%s partition=%u differs=%s first=%" PRIu64 " last=%" PRIu64 " kept=" LOG_Q,
              r->topic->name, r->partition, m->is_about_start ? "start" : "entries", m->first_index,
              m->last_index, kept);
    damage_count(DAMAGED_LOG);
    partition_reject(group_partition(r->group), LOG_OUTVOTED);
    if (group_recover(r->group, &err) != 0) {
        log_error("replica_not_replaced", "topic=%s partition=%u reason=" LOG_Q, r->topic->name,
                  r->partition, err.text);
    }
    cluster_view_doubt(&r->broker->cluster_view, r);
    replica_stir(r);
}

bool compare_take_verdict(struct broker *b, uint32_t peer_id, const void *body, size_t len)
{
    Weir__CompareVerdict *m = weir__compare_verdict__unpack(NULL, len, body);
    if (m == NULL) {
        return false;
    }
    struct replica *r = broker_replica_of_group(b, m->group);
    if (r != NULL && replica_leader(r) == peer_id) {
        compare_accept_verdict(r, m);
    }
    weir__compare_verdict__free_unpacked(m, NULL);
    return true;
}
