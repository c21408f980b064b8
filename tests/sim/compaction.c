/* A naive model of compaction (log/compact.c), beside the oracle of check.c: records that may be
 * deleted, and those that must be. It keeps all committed records of compacted groups, each with
 * the next one of its key. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/murmur2.h"
#include "consensus/group_impl.h"
#include "nodes/broker/broker_priv.h"
#include "rounds.h"
#include "sim.h"
#include "transactions.h"

struct kept_record {
    uint64_t key;    /* hash; 0: no key */
    int64_t next;    /* offset of the next one of its key; INT64_MAX: none */
    int64_t time_ms; /* of its batch */
    bool tombstone;
};

struct kept_entry {
    uint8_t *payload; /* uncompressed; NULL: not a batch */
    uint32_t len;
    enum batch_codec codec;
    struct entry_transaction trailer; /* serial 0: none */
};

struct kept {
    bool on;
    struct kept_record *records; /* [offset] */
    size_t n_records, records_room;
    struct kept_entry *entries; /* [index] */
    size_t n_entries, entries_room;
    int64_t upto, tombstones_ms; /* the newest committed decision */
    int64_t plain_upto;          /* batches below it may have lost their codec */
};

static struct kept *kept;
static struct bytes expanded;

static const struct config_topic *topic_of(unsigned group)
{
    const struct config *c = &sim.config[1];
    for (unsigned i = 0; i < c->n_topics; i++) {
        if (group < c->topics[i].partitions) {
            return &c->topics[i];
        }
        group -= c->topics[i].partitions;
    }
    abort();
}

void compaction_init(void)
{
    bytes_init(&expanded, BATCH_PLAIN_MAX);
    kept = sim_alloc(sim.n_groups * sizeof(*kept));
    for (unsigned g = 0; g < sim.n_groups; g++) {
        kept[g].on = topic_of(g)->compact != 0;
    }
}

bool group_compacted(unsigned group)
{
    return kept[group].on;
}

/* --- Committed entries --- */

static uint64_t key_of(const struct batch_record *r)
{
    if (r->key == NULL) {
        return 0;
    }
    size_t n = (size_t)r->key_len;
    uint64_t key = (uint64_t)crc32c(0, r->key, n) << 32 | murmur2(r->key, n);
    return key != 0 ? key : 1;
}

static void learn_record(struct kept *k, const struct batch_record *r, int64_t time_ms)
{
    struct kept_record *last = NULL, now = {key_of(r), INT64_MAX, time_ms, r->value == NULL};
    if (k->n_records == k->records_room) {
        k->records_room = k->records_room * 2 + 256;
        k->records = realloc(k->records, k->records_room * sizeof(*k->records));
        if (k->records == NULL) {
            abort();
        }
    }
    for (size_t i = k->n_records; now.key != 0 && i-- > 0 && last == NULL;) {
        last = k->records[i].key == now.key ? &k->records[i] : NULL;
    }
    if (last != NULL) {
        last->next = r->offset.v;
    }
    k->records[k->n_records++] = now;
}

static void learn_control(struct kept *k, const struct partition_entry *e)
{
    struct control control;
    if (control_decode(e->payload, e->len, &control, NULL) == 0 &&
        control.kind == CONTROL_COMPACT) {
        k->upto = control.offset.v > k->upto ? control.offset.v : k->upto;
        k->tombstones_ms = control.time_ms > k->tombstones_ms ? control.time_ms : k->tombstones_ms;
    }
}

/* Serial 0: the entry has none. */
static struct entry_transaction cut_trailer(struct partition_entry *e)
{
    struct entry_transaction trailer = {0};
    if (entry_transaction_of(e->payload, e->len, &trailer)) {
        e->len -= ENTRY_TRANSACTION_SIZE;
    }
    return trailer;
}

/* Decompresses the batch, into memory that is valid until the next call. Returns its codec. */
static enum batch_codec expand(struct partition_entry *e)
{
    struct batch_info info;
    const uint8_t *plain;
    size_t len;
    if (batch_check(e->payload, e->len, &info, NULL) != 0 ||
        batch_codec_of(&info) == BATCH_CODEC_NONE ||
        batch_expand(e->payload, e->len, &expanded, &plain, &len, NULL) != 0) {
        return BATCH_CODEC_NONE;
    }
    e->payload = plain;
    e->len = (uint32_t)len;
    return batch_codec_of(&info);
}

void compaction_learn(unsigned group, const struct partition_entry *e)
{
    struct kept *k = &kept[group];
    struct batch_iter it;
    struct batch_record r;
    if (!k->on) {
        return;
    }
    while (k->n_entries <= e->index.v) {
        if (k->n_entries == k->entries_room) {
            k->entries_room = k->entries_room * 2 + 256;
            k->entries = realloc(k->entries, k->entries_room * sizeof(*k->entries));
            if (k->entries == NULL) {
                abort();
            }
        }
        k->entries[k->n_entries++] = (struct kept_entry){0};
    }
    if (e->type == LOG_ENTRY_CONTROL) {
        learn_control(k, e);
    }
    if (e->type != LOG_ENTRY_BATCH) {
        return;
    }
    struct kept_entry *entry = &k->entries[e->index.v];
    struct partition_entry plain = *e;
    entry->trailer = cut_trailer(&plain);
    entry->codec = expand(&plain);
    entry->payload = sim_alloc(plain.len);
    entry->len = plain.len;
    memcpy(entry->payload, plain.payload, plain.len);
    if (batch_iter_init(&it, entry->payload, entry->len, NULL) == 0) {
        while (batch_iter_next(&it, &r, NULL) == 1) {
            learn_record(k, &r, batch_append_ms(e->payload));
        }
    }
}

/* --- Deleted records --- */

static bool goes(const struct kept *k, int64_t offset)
{
    const struct kept_record *r = &k->records[offset];
    if (offset >= k->upto || r->key == 0) {
        return false;
    }
    unsigned group = (unsigned)(k - kept);
    if (offset_is_marker(group, offset)) {
        return r->time_ms < k->tombstones_ms;
    }
    int64_t next = r->next;
    while (offset_is_aborted(group, next)) {
        next = k->records[next].next;
    }
    return offset_is_aborted(group, offset) || next < k->upto ||
           (r->tombstone && r->time_ms < k->tombstones_ms);
}

bool compaction_takes(unsigned group, int64_t from, int64_t end)
{
    const struct kept *k = &kept[group];
    for (int64_t o = from; o < end; o++) {
        if (!k->on || o >= (int64_t)k->n_records || !goes(k, o)) {
            return false;
        }
    }
    return true;
}

struct choice {
    const struct kept *k;
    const struct partition_entry *e; /* NULL: keep every record that may stay */
    int64_t wrong;                   /* a record that was deleted but had to stay; -1: none */
};

static bool holds(const struct partition_entry *e, int64_t offset)
{
    struct batch_iter it;
    struct batch_record r;
    if (batch_iter_init(&it, e->payload, e->len, NULL) != 0) {
        return false;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (r.offset.v == offset) {
            return true;
        }
    }
    return false;
}

static bool stays(void *data, const struct batch_record *r)
{
    struct choice *c = data;
    bool stays = c->e != NULL ? holds(c->e, r->offset.v) : !goes(c->k, r->offset.v);
    if (!stays && !goes(c->k, r->offset.v)) {
        c->wrong = r->offset.v;
    }
    return stays;
}

/* Its producer can no longer repeat the batch. */
static bool is_superseded(const struct kept *k, uint64_t index)
{
    struct batch_producer own = batch_producer_of(k->entries[index].payload);
    unsigned n_later = 0;
    unsigned n_needed = k->entries[index].trailer.kind == ENTRY_RECORDS ? PRODUCER_BATCHES : 1;
    for (uint64_t i = index + 1; own.id >= 0 && i < k->n_entries; i++) {
        if (k->entries[i].payload == NULL) {
            continue;
        }
        struct batch_producer later = batch_producer_of(k->entries[i].payload);
        if (later.id == own.id && (later.epoch != own.epoch || ++n_later == n_needed)) {
            return true;
        }
    }
    return own.id < 0;
}

/* The entry is what a pack may leave of this batch (log/records/pack.h). */
static bool is_blank_of(const struct kept *k, const struct partition_entry *e,
                        const struct bytes *batch)
{
    struct batch_info was, now;
    return batch_parse(batch->data, batch->len, &was, NULL) == 0 && was.record_count == 0 &&
           batch_check(e->payload, e->len, &now, NULL) == 0 && now.record_count == 0 &&
           now.producer_id == -1 && now.base_offset.v == was.base_offset.v &&
           now.last_offset_delta == was.last_offset_delta &&
           now.max_timestamp_ms >= was.max_timestamp_ms && is_superseded(k, e->index.v);
}

void compaction_allow_plain(const char *dir, int64_t upto)
{
    for (unsigned g = 0; kept != NULL && g < sim.n_groups; g++) {
        if (strstr(dir, topic_of(g)->name) != NULL && upto > kept[g].plain_upto) {
            kept[g].plain_upto = upto;
        }
    }
}

static bool may_be_plain(const struct kept *k, const struct partition_entry *e)
{
    struct batch_info info;
    return batch_parse(e->payload, e->len, &info, NULL) == 0 &&
           (info.record_count == 0 || info.base_offset.v < k->plain_upto);
}

/* Compaction turns a transaction's batch into an ordinary one, with only committed records. */
static bool is_settled_rightly(const struct choice *choice, const struct partition_entry *e,
                               bool is_settled)
{
    const struct kept *k = choice->k;
    unsigned group = (unsigned)(k - kept);
    int64_t offset = e->base_offset.v;
    bool is_hidden = offset_is_marker(group, offset) || offset_is_aborted(group, offset);
    bool is_due = is_hidden ? goes(k, offset) : offset < k->upto;
    if (!is_settled) {
        return !is_due || choice->e != NULL;
    }
    return is_due && (!is_hidden || entry_is_empty(e->payload));
}

static bool equal_trailers(struct entry_transaction a, struct entry_transaction b)
{
    return a.kind == b.kind && a.fences == b.fences && a.serial == b.serial && a.first == b.first &&
           a.stable == b.stable;
}

/* The entry equals the original without the records that the choice deletes. Decompresses it. */
static bool equals_thinned(const struct kept *k, struct partition_entry *e, struct choice *choice)
{
    struct bytes out;
    uint32_t removed;
    const struct kept_entry *was = e->index.v < k->n_entries ? &k->entries[e->index.v] : NULL;
    if (was == NULL || was->payload == NULL || e->type != LOG_ENTRY_BATCH) {
        return false;
    }
    bool has_same_trailer = equal_trailers(cut_trailer(e), was->trailer);
    bool is_settled = was->trailer.serial != 0 &&
                      (batch_attributes(e->payload) & BATCH_ATTRIBUTE_TRANSACTIONAL) == 0;
    if (was->trailer.serial != 0 && !is_settled_rightly(choice, e, is_settled)) {
        return false;
    }
    enum batch_codec codec = expand(e);
    if (codec != was->codec && (codec != BATCH_CODEC_NONE || !may_be_plain(k, e))) {
        return false;
    }
    bytes_init(&out, was->len + 1u);
    bool equal = batch_thin(was->payload, was->len, stays, choice, &out, &removed, NULL) == 0;
    if (equal && is_settled) {
        out.len = entry_settle(out.data, out.len, true);
    }
    equal = equal &&
            ((has_same_trailer && out.len == e->len && memcmp(out.data, e->payload, e->len) == 0) ||
             is_blank_of(k, e, &out)) &&
            choice->wrong < 0;
    bytes_close(&out);
    return equal;
}

bool compaction_explains(unsigned group, const struct partition_entry *e)
{
    struct partition_entry copy = *e;
    struct choice choice = {&kept[group], &copy, -1};
    return kept[group].on && equals_thinned(&kept[group], &copy, &choice);
}

/* --- Final state --- */

bool compaction_done(unsigned group, const struct group *g)
{
    struct partition_compaction c;
    const struct kept *k = &kept[group];
    if (!k->on) {
        return true;
    }
    partition_compaction(g->partition, &c);
    return !c.running && c.upto.v == k->upto && c.tombstones_ms == k->tombstones_ms;
}

struct end {
    unsigned node, group;
    uint64_t next;
};

static int on_entry(void *data, const struct partition_entry *e)
{
    struct end *end = data;
    struct choice choice = {&kept[end->group], NULL, -1};
    struct partition_entry copy = *e;
    end->next = e->index.v + 1;
    if (e->type == LOG_ENTRY_BATCH && !equals_thinned(choice.k, &copy, &choice)) {
        sim_violate(SIM_UNEQUAL,
                    "%s entry %" PRIu64 " on node %u is not what compaction up to offset %" PRId64
                    " leaves",
                    group_text(end->group), e->index.v, end->node, choice.k->upto);
    }
    return sim.violation != 0;
}

void compaction_check_end(unsigned node, unsigned group, struct partition *p)
{
    uint64_t last = partition_commit_index(p).v;
    struct end end = {node, group, partition_first_index(p).v};
    if (!kept[group].on) {
        return;
    }
    sim.inspecting = true;
    while (end.next <= last && sim.violation == 0 &&
           partition_read(p, LOG_INDEX(end.next), 1u << 20, on_entry, &end, NULL) >= 0) {}
    sim.inspecting = false;
}
