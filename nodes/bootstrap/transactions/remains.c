/* The logs are read twice. The first reading finds the transactions that lack a marker somewhere.
 * The second one finds their outcomes, and the commits that a partition has missed entirely. */
#include "nodes/bootstrap/transactions/remains.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/map_key.h"
#include "base/text/strbuf.h"
#include "log/producers.h"
#include "log/transactions/serials.h"
#include "nodes/broker/groups/view.h"
#include "proto/groups.pb-c.h"

struct txn_key {
    int64_t producer_id;
    uint64_t serial;
};

struct finding {
    struct map_link link;
    struct txn_key key;
    bool commits, aborts, lacks_marker;
};

/* As its coordinator knows it. */
struct known_producer {
    struct map_link link;
    int64_t producer_id;
    uint64_t decided; /* the newest such serial */
    char id[TXN_ID_MAX + 1];
};

struct remaining_log {
    struct map_link link; /* of a topic's first partition */
    struct transaction_scan scan;
    struct serials reached; /* the newest markers; in `groups`, pending offsets */
};

struct remains {
    const struct survivors *survivors;
    struct coordinators *coordinators;
    int64_t coordinated_ms; /* every partition of `groups` is complete up to it */
    struct map findings, producers, topics;
    struct serials first_torn, last_torn;
    bool lacks_markers;
    size_t at; /* the partition that is being read */
    struct remaining_log logs[];
};

static int explain(int rc, struct error *err)
{
    return rc == 0 ? 0 : error_set(err, rc, "the transactions: %s", error_name(rc));
}

/* --- Tables --- */

static struct finding *find(const struct remains *r, struct txn_key key)
{
    MAP_FIND(it, &r->findings, map_hash(&key, sizeof(key)))
    {
        struct finding *f = container_of(it, struct finding, link);
        if (f->key.producer_id == key.producer_id && f->key.serial == key.serial) {
            return f;
        }
    }
    return NULL;
}

static int note(struct remains *r, struct finding news)
{
    struct finding *f = find(r, news.key);
    if (f == NULL) {
        f = calloc(1, sizeof(*f));
        if (f == NULL) {
            return WEIR_ENOMEM;
        }
        f->key = news.key;
        map_add(&r->findings, &f->link, map_hash(&f->key, sizeof(f->key)));
    }
    f->commits |= news.commits;
    f->aborts |= news.aborts;
    f->lacks_marker |= news.lacks_marker;
    r->lacks_markers |= news.lacks_marker;
    return 0;
}

static struct known_producer *find_producer(const struct remains *r, int64_t producer_id)
{
    return MAP_GET_KEY(&r->producers, producer_id, struct known_producer, producer_id);
}

static int note_producer(struct remains *r, int64_t producer_id, const Weir__Transaction *t)
{
    struct known_producer *p = find_producer(r, producer_id);
    if (p == NULL) {
        p = calloc(1, sizeof(*p));
        if (p == NULL) {
            return WEIR_ENOMEM;
        }
        p->producer_id = producer_id;
        (void)str_shorten(p->id, sizeof(p->id), "%s", t->id);
        map_add(&r->producers, &p->link, map_hash(&producer_id, sizeof(producer_id)));
    }
    p->decided = t->serial - (t->phase == TXN_OPEN);
    return 0;
}

static int note_torn(struct remains *r, struct txn_key key)
{
    uint64_t first = serials_get(&r->first_torn, key.producer_id);
    uint64_t last = serials_get(&r->last_torn, key.producer_id);
    if (first == 0 || key.serial < first) {
        first = key.serial;
    }
    int rc = serials_put(&r->first_torn, key.producer_id, first);
    return rc == 0 ? serials_put(&r->last_torn, key.producer_id, MAX(last, key.serial)) : rc;
}

/* If the coordinator has missed the decision, nothing says which partitions belong to it. An
 * unknown producer may also be one whose id has expired. */
static int note_commit(struct remains *r, struct txn_key key, int64_t time_ms)
{
    const struct known_producer *p = find_producer(r, key.producer_id);
    bool is_missed =
        p != NULL ? key.serial > p->decided : time_ms + PRODUCER_SLACK_MS >= r->coordinated_ms;
    return is_missed ? note_torn(r, key) : 0;
}

/* --- `groups` --- */

static bool is_of_groups(const struct survivor_partition *p)
{
    return p->number == 0 && strcmp(p->topic, CONFIG_TOPIC_GROUPS) == 0;
}

typedef int (*group_record_cb)(struct remains *r, const Weir__GroupsRecord *m,
                               const struct batch_record *record);

static int each_record(struct remains *r, const uint8_t *batch, size_t len, group_record_cb cb)
{
    static const Weir__GroupsRecord none = WEIR__GROUPS_RECORD__INIT;
    struct batch_iter it;
    struct batch_record record;
    int rc = batch_iter_init(&it, batch, len, NULL);
    while (rc == 0 && batch_iter_next(&it, &record, NULL) == 1) {
        Weir__GroupsRecord *m = NULL;
        if (record.value != NULL &&
            group_record_unpack(record.value, (size_t)record.value_len, &m) == WEIR_ENOMEM) {
            return WEIR_ENOMEM;
        }
        rc = cb(r, m != NULL ? m : &none, &record);
        weir__groups_record__free_unpacked(m, NULL);
    }
    return rc;
}

static int note_state(struct remains *r, const Weir__Transaction *t)
{
    const struct finding f = {.key = {t->marker_id, t->serial},
                              .commits = t->phase == TXN_COMMITTING || t->phase == TXN_COMMITTED,
                              .aborts = t->phase == TXN_ABORTING || t->phase == TXN_ABORTED};
    int rc = note_producer(r, t->producer_id, t);
    if (rc != 0 || (!f.commits && !f.aborts)) {
        return rc;
    }
    rc = note_producer(r, t->marker_id, t);
    return rc == 0 ? note(r, f) : rc;
}

/* An offset with the position of a pending one is the commit marker of its transaction. */
static int note_offset(struct remains *r, const struct group_view *v, const Weir__GroupOffset *o)
{
    struct pending_set *set = o->position != 0 ? pending_of_group(v, o->group) : NULL;
    if (set == NULL) {
        return 0;
    }
    LIST_FOREACH(it, &set->offsets)
    {
        const struct pending_offset *p = list_entry(it, struct pending_offset, of_group);
        if (p->position == o->position) {
            const struct txn_key key = {p->body->producer_id, p->body->serial};
            return note(r, (struct finding){.key = key, .commits = true});
        }
    }
    return 0;
}

static int fold_record(struct remains *r, const Weir__GroupsRecord *m,
                       const struct batch_record *record)
{
    const uint32_t partition = r->survivors->partitions[r->at].partition;
    int rc = 0;
    if (m->body_case == WEIR__GROUPS_RECORD__BODY_TRANSACTION) {
        rc = note_state(r, m->transaction);
    } else if (m->body_case == WEIR__GROUPS_RECORD__BODY_PENDING) {
        rc = serials_put(&r->logs[r->at].reached, m->pending->producer_id, m->pending->serial);
    } else if (m->body_case == WEIR__GROUPS_RECORD__BODY_OFFSET) {
        rc = note_offset(r, coordinators_view(r->coordinators, partition), m->offset);
    }
    return rc == 0 ? coordinators_fold(r->coordinators, partition, record, NULL) : rc;
}

static int fold_groups(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    return explain(each_record(data, batch, len, fold_record), err);
}

/* NULL: it is deleted. */
static const struct survivor_partition *find_topic(const struct remains *r,
                                                   const Weir__TransactionTopic *topic)
{
    MAP_FIND(it, &r->topics, map_hash(&topic->number, sizeof(topic->number)))
    {
        const struct survivor_partition *p =
            &r->survivors->partitions[container_of(it, struct remaining_log, link) - r->logs];
        if (p->number == topic->number && (p->number != 0 || strcmp(p->topic, topic->name) == 0)) {
            return p;
        }
    }
    return NULL;
}

/* Its marker may be compacted, so later records count, too. */
static bool has_its_part(const struct remains *r, const struct survivor_partition *p,
                         struct txn_key key, int64_t decided_ms)
{
    const struct serials *reached = &r->logs[p - r->survivors->partitions].reached;
    return p->missing == 0 && (serials_get(reached, key.producer_id) >= key.serial ||
                               p->newest_ms > decided_ms + PRODUCER_SLACK_MS);
}

static int check_record(struct remains *r, const Weir__GroupsRecord *m,
                        const struct batch_record *record)
{
    if (m->body_case != WEIR__GROUPS_RECORD__BODY_TRANSACTION ||
        m->transaction->phase != TXN_COMMITTING) {
        return 0;
    }
    const struct txn_key key = {m->transaction->marker_id, m->transaction->serial};
    for (size_t i = 0; i < m->transaction->n_topics; i++) {
        const Weir__TransactionTopic *topic = m->transaction->topics[i];
        const struct survivor_partition *first = find_topic(r, topic);
        for (size_t k = 0; first != NULL && k < topic->n_partitions; k++) {
            if (topic->partitions[k] >= first->partitions ||
                !has_its_part(r, first + topic->partitions[k], key, record->timestamp_ms)) {
                return note_torn(r, key);
            }
        }
    }
    return 0;
}

static int check_groups(void *data, const uint8_t *batch, size_t len, struct error *err)
{
    return explain(each_record(data, batch, len, check_record), err);
}

/* --- The other topics --- */

static int scan_entry(void *data, const uint8_t *entry, size_t len, struct error *err)
{
    struct remains *r = data;
    struct entry_transaction t;
    int rc = transaction_scan_add(&r->logs[r->at].scan, entry, len, err);
    if (rc != 0 || !entry_transaction_of(entry, len, &t) || t.kind == ENTRY_RECORDS) {
        return rc;
    }
    const struct txn_key key = {batch_producer_of(entry).id, t.serial};
    rc = serials_put(&r->logs[r->at].reached, key.producer_id, key.serial);
    if (rc == 0 && t.kind == ENTRY_COMMIT) {
        rc = note_commit(r, key, entry_append_ms(entry, len));
    }
    return explain(rc, err);
}

static int find_outcome(void *data, const uint8_t *entry, size_t len, struct error *err)
{
    struct entry_transaction t;
    (void)err;
    if (!entry_transaction_of(entry, len, &t)) {
        return 0;
    }
    struct finding *f = find(data, (struct txn_key){batch_producer_of(entry).id, t.serial});
    bool is_settled = (batch_attributes(entry) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0;
    /* It overrules a coordinator's record, which may never have reached a majority. */
    if (f != NULL && (t.kind != ENTRY_RECORDS || (is_settled && !entry_is_empty(entry)))) {
        f->aborts = t.kind == ENTRY_ABORT;
        f->commits = !f->aborts;
    }
    return 0;
}

/* --- Missing markers --- */

static int note_unmarked(struct remains *r, const struct open_transaction *all, size_t n)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < n; i++) {
        const struct txn_key key = {all[i].producer_id, all[i].serial};
        rc = note(r, (struct finding){.key = key, .lacks_marker = true});
    }
    return rc;
}

static int note_pending(struct remains *r, const struct group_view *v)
{
    MAP_FOREACH(it, &v->pending.by_key)
    {
        const Weir__PendingOffset *p = container_of(it, struct pending_offset, link)->body;
        if (note(r, (struct finding){.key = {p->producer_id, p->serial}, .lacks_marker = true}) !=
            0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static int note_missing_markers(struct remains *r)
{
    for (size_t i = 0; i < r->survivors->n_partitions; i++) {
        const struct survivor_partition *p = &r->survivors->partitions[i];
        const struct transaction_scan *scan = &r->logs[i].scan;
        if (note_unmarked(r, scan->open.all, scan->open.n) != 0 ||
            note_unmarked(r, scan->orphans, scan->n_orphans) != 0 ||
            (is_of_groups(p) &&
             note_pending(r, coordinators_view(r->coordinators, p->partition)) != 0)) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

/* A partition that lacks the marker may lack records, too. A transaction that nothing shows as
 * decided is aborted as a whole. */
static bool may_be_torn(const struct remains *r, const struct finding *f)
{
    const struct known_producer *p = find_producer(r, f->key.producer_id);
    bool is_decided = p != NULL && f->key.serial <= p->decided;
    if (f->commits) {
        return f->lacks_marker || !is_decided;
    }
    return f->lacks_marker && is_decided && !f->aborts;
}

static int list_torn(struct remains *r)
{
    MAP_FOREACH(it, &r->findings)
    {
        const struct finding *f = container_of(it, struct finding, link);
        if (may_be_torn(r, f) && note_torn(r, f->key) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

/* --- Reading --- */

static int read_logs(struct remains *r, bool of_groups, survivors_batch_cb cb, struct error *err)
{
    int rc = 0;
    for (r->at = 0; rc == 0 && r->at < r->survivors->n_partitions; r->at++) {
        const struct survivor_partition *p = &r->survivors->partitions[r->at];
        rc = is_of_groups(p) == of_groups ? survivors_read(r->survivors, p, cb, r, err) : 0;
    }
    return rc;
}

static int read_first(struct remains *r, struct error *err)
{
    uint32_t n_coordinators = 0;
    r->coordinated_ms = INT64_MAX;
    for (size_t i = 0; i < r->survivors->n_partitions; i++) {
        const struct survivor_partition *p = &r->survivors->partitions[i];
        if (p->partition == 0) {
            map_add(&r->topics, &r->logs[i].link, map_hash(&p->number, sizeof(p->number)));
        }
        if (is_of_groups(p)) {
            n_coordinators = p->partitions;
            r->coordinated_ms = MIN(r->coordinated_ms, p->newest_ms);
        }
    }
    int rc = coordinators_new(n_coordinators, &r->coordinators, err);
    if (rc == 0) {
        rc = read_logs(r, true, fold_groups, err);
    }
    if (rc == 0) {
        rc = read_logs(r, false, scan_entry, err);
    }
    return rc == 0 ? explain(note_missing_markers(r), err) : rc;
}

static int read_again(struct remains *r, struct error *err)
{
    int rc = r->lacks_markers ? read_logs(r, false, find_outcome, err) : 0;
    if (rc == 0) {
        rc = read_logs(r, true, check_groups, err);
    }
    return rc == 0 ? explain(list_torn(r), err) : rc;
}

int remains_read(const struct survivors *s, struct remains **ret_remains, struct error *err)
{
    struct remains *r = calloc(1, sizeof(*r) + s->n_partitions * sizeof(r->logs[0]));
    if (r == NULL) {
        return explain(WEIR_ENOMEM, err);
    }
    r->survivors = s;
    int rc = read_first(r, err);
    if (rc == 0) {
        rc = read_again(r, err);
    }
    if (rc != 0) {
        remains_free(r);
        return rc;
    }
    *ret_remains = r;
    return 0;
}

void remains_free(struct remains *r)
{
    if (r == NULL) {
        return;
    }
    MAP_FOREACH(it, &r->findings)
    {
        map_remove(&r->findings, it);
        free(container_of(it, struct finding, link));
    }
    MAP_FOREACH(it, &r->producers)
    {
        map_remove(&r->producers, it);
        free(container_of(it, struct known_producer, link));
    }
    for (size_t i = 0; i < r->survivors->n_partitions; i++) {
        transaction_scan_close(&r->logs[i].scan);
        serials_close(&r->logs[i].reached);
    }
    map_close(&r->topics);
    serials_close(&r->first_torn);
    serials_close(&r->last_torn);
    coordinators_free(r->coordinators);
    free(r);
}

/* --- Results --- */

static bool commits(const void *data, int64_t producer_id, uint64_t serial, bool has_commit_marker)
{
    const struct finding *f = find(data, (struct txn_key){producer_id, serial});
    return has_commit_marker || (f != NULL && f->commits);
}

struct txn_judge remains_judge(const struct remains *r)
{
    return (struct txn_judge){commits, r};
}

struct coordinators *remains_coordinators(const struct remains *r)
{
    return r->coordinators;
}

const struct transaction_scan *remains_scan(const struct remains *r,
                                            const struct survivor_partition *p)
{
    return &r->logs[p - r->survivors->partitions].scan;
}

bool remains_next_torn(const struct remains *r, size_t *cursor, struct torn_range *ret_range)
{
    if (*cursor == r->first_torn.n) {
        return false;
    }
    const struct producer_serial *first = &r->first_torn.at[(*cursor)++];
    const struct known_producer *p = find_producer(r, first->producer_id);
    *ret_range = (struct torn_range){.id = p != NULL ? p->id : "",
                                     .producer_id = first->producer_id,
                                     .first = first->serial,
                                     .last = serials_get(&r->last_torn, first->producer_id)};
    return true;
}
