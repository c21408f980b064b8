/* Reads batches from the log, and seals them into blocks and extents. */
#include <inttypes.h>
#include <string.h>

#include "clients/backup/writer_priv.h"
#include "log/keymap.h"
#include "log/records/pack.h"
#include "log/transactions/scan.h"
#include "views/snapshot/format.h"
#include "views/views.h"

/* Retention deletes whole blocks. So a block spans a short time, and a new one begins with a
 * snapshot's mark. */
#define BLOCK_BYTES      (1u << 20)
#define BLOCK_SPAN_MS    3600000
#define SHARED_BYTES_MAX (1u << 20) /* a larger extent gets a file of its own */
#define KEYMAP_BYTES_MAX ((size_t)1 << 31)

unsigned stream_view(const struct stream *s)
{
    return view_topic_named(s->p.topic);
}

/* Compaction joins batches without records, also across the end of a range. */
static void clip_to_range(const struct source_range *range, uint8_t *batch, struct entry_info *info)
{
    int64_t base = info->batch.base_offset.v;
    if (info->size == BATCH_HEADER_SIZE && base < range->end && entry_end(info) > range->end) {
        blank_clip(batch, base, range->end, batch);
        info->batch.last_offset_delta = (int32_t)(range->end - base - 1);
    }
}

/* Moves the start of the range behind each batch, and behind records that the log has lost. */
static int read_range(struct writer *w, struct source_range *range, backup_batch_cb cb, void *data,
                      struct error *err)
{
    struct bytes batches;
    int rc = 0;
    bytes_init(&batches, FILE_BYTES_MAX);
    while (rc == 0 && range->start < range->end) {
        rc = cut_renew(w, err);
        if (rc != 0) {
            break;
        }
        struct error why = {0};
        rc = w->o.source->ops->read(w->o.source, range, &batches, &why);
        if (losses_skip(w, range, rc, &why)) {
            rc = 0;
            continue;
        }
        if (rc != 0) {
            (void)error_set(err, rc, "%s", why.text);
        }
        for (size_t at = 0; rc == 0 && at < batches.len;) {
            struct entry_info info;
            if (entry_check(batches.data + at, batches.len - at, &info, NULL) != 0) {
                rc = error_set(err, WEIR_EPROTO, "%s-%u: a broker sent a damaged batch at %" PRId64,
                               range->topic, range->partition, range->start);
                break;
            }
            clip_to_range(range, batches.data + at, &info);
            rc = cb(data, batches.data + at, &info);
            at += info.size;
            range->start = entry_end(&info);
        }
        writer_show_progress(w);
    }
    bytes_close(&batches);
    return rc;
}

int copy_each_batch(struct writer *w, const struct stream *s, int64_t from, int64_t to,
                    backup_batch_cb cb, void *data, struct error *err)
{
    struct source_range range = {.topic = s->p.topic,
                                 .partition = s->p.partition,
                                 .start = from,
                                 .end = to,
                                 .reads_deleted = s->cut.has_start};
    return read_range(w, &range, cb, data, err);
}

/* --- Sealing --- */

struct sealer {
    struct writer *w;
    struct stream *s;
    struct error *err;
    struct bytes plain, blocks;
    int64_t extent_from, block_from, next;
    int64_t first_ms, last_ms; /* of the open block */
    bool has_client_times;     /* in the open block */
    bool has_view, has_channels;
    /* Stores `blocks`; NULL: the caller does, at the end. */
    int (*store)(struct sealer *z, struct extent *e);
    struct extents *out;
    struct keymap newest; /* of a fresh copy */
    struct transaction_scan transactions;
    struct bytes thinned, expanded;
};

static struct sealer sealer_begin(struct writer *w, struct stream *s, int64_t from,
                                  struct error *err)
{
    struct sealer z = {.w = w,
                       .s = s,
                       .err = err,
                       .extent_from = from,
                       .block_from = from,
                       .next = from,
                       .has_view = stream_view(s) != VIEW_TOPICS};
    bytes_init(&z.plain, FILE_BYTES_MAX);
    bytes_init(&z.blocks, FILE_BYTES_MAX);
    bytes_init(&z.thinned, FILE_BYTES_MAX);
    bytes_init(&z.expanded, BATCH_PLAIN_MAX);
    keymap_init(&z.newest, KEYMAP_BYTES_MAX, env_random_u64(w->o.env), env_random_u64(w->o.env));
    return z;
}

static void sealer_close(struct sealer *z)
{
    bytes_close(&z->plain);
    bytes_close(&z->blocks);
    bytes_close(&z->thinned);
    bytes_close(&z->expanded);
    keymap_close(&z->newest);
    transaction_scan_close(&z->transactions);
}

static int end_block(struct sealer *z, bool ends_extent)
{
    const struct block block = {.kind = BLOCK_BATCHES,
                                .backup_id = z->w->m.id,
                                .subject = block_subject(z->s->p.topic, z->s->p.partition),
                                .from = z->block_from,
                                .to = z->next,
                                .has_client_times = z->has_client_times};
    if (z->plain.len > 0) {
        block_seal(z->w->o.env, z->w->m.public_key, &block, z->plain.data, z->plain.len,
                   &z->blocks);
        z->block_from = z->next;
    }
    if (bytes_error(&z->plain) != 0 || bytes_error(&z->blocks) != 0) {
        return writer_no_memory(z->err);
    }
    bytes_reset(&z->plain);
    z->has_client_times = false;
    if (z->store == NULL || z->blocks.len == 0 ||
        (!ends_extent && z->blocks.len < WRITER_FILE_BYTES)) {
        return 0;
    }
    struct extent e = {.from = z->extent_from, .to = z->next};
    z->w->progress.record_bytes += z->blocks.len;
    int rc = z->store(z, &e);
    z->extent_from = z->next;
    bytes_reset(&z->blocks);
    return rc;
}

/* True if the batch has a rules record, which may be a snapshot's mark. */
static bool inspect_keys(struct sealer *z, const uint8_t *batch, const struct entry_info *info)
{
    const size_t rules_len = strlen(VIEW_RULES_KEY);
    struct batch_iter it;
    struct batch_record r;
    bool has_rules = false;
    if (!z->has_view || batch_iter_init(&it, batch, info->size, NULL) != 0) {
        return false;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (r.key_len == (int32_t)rules_len && memcmp(r.key, VIEW_RULES_KEY, rules_len) == 0) {
            has_rules = true;
        } else if (z->has_channels && r.key_len > 0) {
            media_note_channel(z->w, r.key, (size_t)r.key_len);
        }
    }
    return has_rules;
}

static int add_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct sealer *z = data;
    int64_t ms = info->append_ms;
    bool has_rules = inspect_keys(z, batch, info);
    if (z->plain.len >= BLOCK_BYTES ||
        (z->plain.len > 0 && (has_rules || ms - BLOCK_SPAN_MS > z->first_ms))) {
        int rc = end_block(z, false);
        if (rc != 0) {
            return rc;
        }
    }
    if (z->plain.len == 0) {
        z->first_ms = ms;
    }
    bytes_put(&z->plain, batch, info->size);
    z->has_client_times |= entry_has_client_times(batch, info->size);
    z->last_ms = ms;
    z->next = entry_end(info);
    return 0;
}

/* --- New records --- */

static int store_new(struct sealer *z, struct extent *e)
{
    struct writer *w = z->w;
    int rc = z->blocks.len < SHARED_BYTES_MAX ? writer_store_shared(w, &z->blocks, e, z->err)
                                              : writer_store(w, &z->blocks, e, z->err);
    if (rc != 0) {
        return rc;
    }
    if (extents_add(&z->s->extents, e) != 0) {
        return writer_no_memory(z->err);
    }
    z->s->copied = e->to;
    z->s->last_ms = z->last_ms > 0 ? z->last_ms : 0;
    if (writer_now_ms(w) - w->committed_ms < WRITER_COMMIT_MS) {
        return 0;
    }
    return writer_commit(w, z->err);
}

/* While the backup was away, compaction may have removed the tombstone of a copied value. Only a
 * fresh copy then drops that key. With transactions, the cut decides about those. */
static bool may_lack_tombstone(const struct sealer *z, const struct entry_info *info)
{
    const struct backup_partition *p = &z->s->p;
    return z->w->is_resumed && p->compacted && !p->has_transactions && p->end > 0 &&
           info->batch.record_count < batch_offsets(&info->batch);
}

/* 1: the pass ends before this batch. */
static int add_new(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct sealer *z = data;
    const bool follows_loss = info->batch.base_offset.v > z->next;
    if (ends_exclude(z->s, info)) {
        return 1;
    }
    if (may_lack_tombstone(z, info)) {
        retain_request_checkpoint(z->w);
    }
    int rc = losses_check_batch(z->s, batch, info, z->err);
    if (rc == 0) {
        rc = add_batch(z, batch, info);
    }
    if (rc == 0 && follows_loss) {
        losses_note_gap(z->w, z->s, info->batch.base_offset.v);
    }
    return rc;
}

int copy_new(struct writer *w, struct stream *s, struct error *err)
{
    struct sealer z = sealer_begin(w, s, s->copied, err);
    z.store = store_new;
    z.has_channels = stream_view(s) == VIEW_LIFECYCLE;
    int rc = copy_each_batch(w, s, s->copied, s->log_end, add_new, &z, err);
    if (rc >= 0) {
        rc = end_block(&z, true);
    }
    sealer_close(&z);
    return rc;
}

/* --- A fresh copy of a compacted partition --- */

static int note_transactions(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct sealer *z = data;
    return transaction_scan_add(&z->transactions, batch, info->size, z->err);
}

/* A full map keeps more records, but loses none. */
static int note_keys(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct sealer *z = data;
    struct batch_iter it;
    struct batch_record r;
    if (transaction_scan_judge(&z->transactions, batch, info->size) != SCANNED_COMMITTED) {
        return 0;
    }
    int rc = batch_iter_expand(&it, batch, info->size, &z->expanded, z->err);
    if (rc != 0) {
        return rc;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (r.key_len >= 0 &&
            keymap_put(&z->newest, r.key, (size_t)r.key_len, r.offset.v) == WEIR_ENOMEM) {
            return writer_no_memory(z->err);
        }
    }
    return 0;
}

static bool is_newest(void *data, const struct batch_record *r)
{
    const struct sealer *z = data;
    return r->key_len < 0 || keymap_get(&z->newest, r->key, (size_t)r->key_len) <= r->offset.v;
}

static int add_thinned(void *data, const uint8_t *batch, const struct entry_info *info)
{
    struct sealer *z = data;
    const struct entry_filter filter = {is_newest, z, &z->expanded, .keeps_codec = true};
    struct entry_info left;
    uint32_t removed = 0;
    enum scanned_entry kind = transaction_scan_judge(&z->transactions, batch, info->size);
    if (kind != SCANNED_COMMITTED) {
        return kind == SCANNED_ABORTED ? 0 : add_batch(z, batch, info);
    }
    bytes_reset(&z->thinned);
    int rc = entry_thin(batch, info->size, &filter, &z->thinned, &removed, NULL);
    if (rc != 0 || entry_parse(z->thinned.data, z->thinned.len, &left, NULL) != 0) {
        return writer_no_memory(z->err);
    }
    /* The last batch stays, because it shows where the partition ends. */
    if (left.batch.record_count == 0 && entry_end(info) < z->s->copied) {
        return 0;
    }
    return add_batch(z, z->thinned.data, &left);
}

static int store_fresh(struct sealer *z, struct extent *e)
{
    int rc = writer_store(z->w, &z->blocks, e, z->err);
    if (rc == 0 && extents_add(z->out, e) != 0) {
        return writer_no_memory(z->err);
    }
    return rc;
}

/* Leaves out what the log deletes meanwhile. */
static int read_remaining(struct sealer *z, backup_batch_cb cb)
{
    struct stream *s = z->s;
    struct source_range range = {
        .topic = s->p.topic, .partition = s->p.partition, .end = s->copied};
    while (s->served) {
        range.start = s->log_start;
        int rc = read_range(z->w, &range, cb, z, z->err);
        if (rc != WEIR_ERANGE) {
            return rc;
        }
        rc = stream_catch_up(z->w, s, range.start, z->err);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int copy_fresh(struct writer *w, struct stream *s, struct extents *out, struct error *err)
{
    struct sealer z = sealer_begin(w, s, s->log_start, err);
    z.store = store_fresh;
    z.out = out;
    z.transactions.lists_aborted = true;
    const uint64_t n_losses = w->losses.n_met;
    int rc = s->p.has_transactions ? read_remaining(&z, note_transactions) : 0;
    if (rc == 0 && s->p.compacted && !s->keeps_versions) {
        rc = read_remaining(&z, note_keys);
    }
    if (rc == 0) {
        rc = read_remaining(&z, add_thinned);
    }
    if (rc == 0) {
        rc = end_block(&z, true);
    }
    /* A part would lack keys whose newest records were not reached, or are only in the backup. */
    if (!s->served || (w->losses.n_met > n_losses && !s->needs_copy)) {
        extents_close(out);
    }
    sealer_close(&z);
    return rc;
}

/* --- Damage and history --- */

static void give_up(struct writer *w, struct extent *e)
{
    e->lost = true;
    writer_warn(w,
                "%s is damaged or missing, and the log no longer has its records; start a "
                "backup to an empty target",
                target_path(w->o.target, files_data_name(e->file).text));
}

int copy_again(struct writer *w, struct stream *s, struct extent *e, struct error *err)
{
    const struct file_name name = files_data_name(e->file);
    if (s->failure != 0 && !e->lost) {
        return stream_failure(s, err); /* the log may still have the records */
    }
    if (e->from < s->log_start) {
        give_up(w, e);
        return 0;
    }
    const bool was_compacted = s->p.compacted || s->cut.compaction.progress > (uint64_t)e->from;
    s->needs_copy |= was_compacted && s->p.has_transactions;
    struct sealer z = sealer_begin(w, s, e->from, err);
    const uint64_t n_losses = w->losses.n_met;
    int rc = copy_each_batch(w, s, e->from, e->to, add_batch, &z, err);
    if (rc == 0 && w->losses.n_met > n_losses) {
        give_up(w, e);
        sealer_close(&z);
        return 0;
    }
    if (rc == 0) {
        rc = end_block(&z, true);
    }
    if (rc == 0) {
        rc = writer_store(w, &z.blocks, e, err);
    }
    if (rc == 0) {
        writer_warn(w, "%s was damaged or missing; its records of %s-%u were copied again",
                    target_path(w->o.target, name.text), s->p.topic, s->p.partition);
    }
    sealer_close(&z);
    return rc;
}

enum { HISTORY_SAME, HISTORY_OTHER, HISTORY_PACKED };

static int compare_last_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct stream *s = data;
    (void)batch;
    if (info->batch.record_count == 0 && info->append_ms > s->last_ms) {
        return HISTORY_PACKED; /* joined batches have the time of the last one */
    }
    bool is_same = entry_end(info) == s->copied && info->append_ms == s->last_ms;
    return is_same ? HISTORY_SAME : HISTORY_OTHER;
}

/* Append times never decrease within a partition. */
static int compare_earlier_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct stream *s = data;
    (void)batch;
    bool is_newer = info->batch.record_count > 0 && info->append_ms > s->last_ms;
    return is_newer ? HISTORY_OTHER : HISTORY_SAME;
}

/* A cluster that was started from old copies of its folders uses offsets again. */
int copy_check_history(struct writer *w, const struct stream *s, struct error *err)
{
    struct stream last = *s;
    int rc = s->log_end < s->copied ? HISTORY_OTHER : HISTORY_SAME;
    if (rc == 0 && !s->checked && s->last_ms != 0 && s->copied > s->log_start) {
        rc = copy_each_batch(w, s, s->copied - 1, s->copied, compare_last_batch, &last, err);
    }
    if (rc == HISTORY_PACKED) {
        retain_request_checkpoint(w); /* compaction may have removed every sign of a difference */
        rc = copy_each_batch(w, s, s->log_start, s->copied, compare_earlier_batch, &last, err);
    }
    if (rc == WEIR_ERANGE && stream_is_created(s)) {
        return 0; /* the log has just deleted that batch */
    }
    if (rc != HISTORY_OTHER) {
        return rc;
    }
    return error_set(err, WEIR_ECONFIG,
                     "%s has records of %s-%u that the cluster has lost; keep it, and choose an "
                     "empty target",
                     target_path(w->o.target, ""), s->p.topic, s->p.partition);
}
