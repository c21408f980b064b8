#include "clients/backup/transactions/cut.h"

#include <string.h>

#include "clients/backup/writer_priv.h"
#include "proto/allocator.h"
#include "proto/groups.pb-c.h"

#define PAUSE_TRIES      3
#define PHASE_COMMITTING 2 /* Transaction.phase */

static bool is_of_groups(const struct stream *s)
{
    return strcmp(s->p.topic, CONFIG_TOPIC_GROUPS) == 0;
}

static bool has_transactions(const struct stream *s)
{
    return s->p.has_transactions;
}

static bool is_compacted(const struct stream *s)
{
    return s->p.has_transactions && s->p.compacted;
}

void cut_note_transactions(struct manifest *m, struct stream *s)
{
    struct stream *groups = manifest_stream(m, CONFIG_TOPIC_GROUPS, 0);
    s->p.has_transactions = true;
    for (uint32_t i = 0; groups != NULL && i < groups->p.n_partitions; i++) {
        groups[i].p.has_transactions = true;
    }
}

bool cut_binds(const struct writer *w, const struct stream *s)
{
    return s->p.has_transactions ||
           ((w->cut.is_wanted || w->cut.is_void) && stream_may_have_positions(s));
}

static void make_void(struct writer *w, const struct stream *s, const char *reason)
{
    w->cut.is_void = true;
    (void)error_set(&w->cut.why, WEIR_EUNAVAILABLE,
                    "topics with transactions stay at an earlier pass; %.80s-%u: %s", s->p.topic,
                    s->p.partition, reason);
}

static bool is_same_stamp(struct pause_stamp a, struct pause_stamp b)
{
    return a.term == b.term && a.progress == b.progress;
}

static bool has_failure(const struct manifest *m)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        if (m->streams[i].failure != 0) {
            return true;
        }
    }
    return false;
}

/* --- Compaction --- */

/* The backup may have a batch whose marker the log has removed. Only the log's own version of that
 * batch still tells the outcome. */
static void check_markers(struct stream *s, const struct source_range *range)
{
    s->needs_copy |= s->p.compacted && s->cut.last_ms != 0 &&
                     range->tombstones_ms > s->cut.last_ms &&
                     range->stamp.progress > (uint64_t)s->cut.copied;
}

static int on_compaction_paused(struct writer *w, struct stream *s,
                                const struct source_range *range, struct error *err)
{
    if (range->status == 0) {
        s->cut = (struct stream_cut){.has_begun = true,
                                     .start = range->start,
                                     .copied = s->copied,
                                     .last_ms = s->last_ms,
                                     .compaction = range->stamp};
        check_markers(s, range);
    }
    return stream_take_bounds(w, s, range, err);
}

int cut_begin(struct writer *w, struct error *err)
{
    const struct bounds_round round = {has_transactions, on_compaction_paused, PAUSE_COMPACTION};
    serials_close(&w->cut.late);
    w->cut =
        (struct cut){.is_wanted = manifest_has_transactions(&w->m), .is_worth_repeating = true};
    for (size_t i = 0; i < w->m.n_streams; i++) {
        w->m.streams[i].cut = (struct stream_cut){0};
    }
    return w->cut.is_wanted ? streams_ask(w, &round, err) : 0;
}

bool cut_has_missed_stream(const struct manifest *m)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        if (s->served && s->p.has_transactions && !s->cut.has_begun) {
            return true;
        }
    }
    return false;
}

static int on_compaction_resumed(struct writer *w, struct stream *s,
                                 const struct source_range *range, struct error *err)
{
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    check_markers(s, range);
    if (range->stamp.progress != 0 && !is_same_stamp(range->stamp, s->cut.compaction)) {
        make_void(w, s, "it was compacted, or got a new leader, during the copy");
    }
    return 0;
}

int cut_check_compaction(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_compacted, on_compaction_resumed, RESUME_COMPACTION};
    return w->cut.is_wanted ? streams_ask(w, &round, err) : 0;
}

bool cut_needs_copies(const struct manifest *m)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        if (m->streams[i].served && m->streams[i].needs_copy) {
            return true;
        }
    }
    return false;
}

/* --- Commits --- */

static int on_commits_paused(struct writer *w, struct stream *s, const struct source_range *range,
                             struct error *err)
{
    s->cut.commits = range->stamp;
    return stream_take_bounds(w, s, range, err);
}

static int on_commits_resumed(struct writer *w, struct stream *s, const struct source_range *range,
                              struct error *err)
{
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    if (!is_same_stamp(range->stamp, s->cut.commits)) {
        make_void(w, s, "its pause of commits has ended too early; the nodes answer too slowly");
    }
    return 0;
}

int cut_take(struct writer *w, struct error *err)
{
    static const struct bounds_round rounds[] = {
        {is_of_groups, on_commits_paused, PAUSE_COMMITS},
        {is_of_groups, stream_take_bounds, PAUSE_NONE},
        {is_of_groups, on_commits_resumed, RESUME_COMMITS},
    };
    if (!w->cut.is_wanted) {
        return streams_ask(w, &rounds[1], err);
    }
    for (unsigned n = 0; n < PAUSE_TRIES; n++) {
        int rc = 0;
        w->cut.is_void = false;
        for (size_t i = 0; rc == 0 && i < sizeof(rounds) / sizeof(rounds[0]); i++) {
            rc = streams_ask(w, &rounds[i], err);
        }
        if (rc != 0 || !w->cut.is_void) {
            return rc;
        }
    }
    w->cut.is_worth_repeating = false; /* each try delays the producers */
    return 0;
}

/* --- Late commits --- */

static int note_late_record(struct serials *late, const struct batch_record *r)
{
    bool has_failed = false;
    ProtobufCAllocator allocator = allocator_noting_failure(&has_failed);
    Weir__GroupsRecord *m = weir__groups_record__unpack(&allocator, (size_t)r->value_len, r->value);
    int rc = has_failed ? WEIR_ENOMEM : 0;
    if (m != NULL && m->body_case == WEIR__GROUPS_RECORD__BODY_TRANSACTION) {
        const Weir__Transaction *t = m->transaction;
        if (t->phase == PHASE_COMMITTING && serials_get(late, t->marker_id) == 0) {
            rc = serials_put(late, t->marker_id, t->serial);
        }
    }
    weir__groups_record__free_unpacked(m, NULL);
    return rc;
}

struct search {
    struct serials *late;
    struct error *err;
};

static int note_late(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct search *search = data;
    struct batch_iter it;
    struct batch_record r;
    int rc = batch_iter_init(&it, batch, info->size, search->err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        if (r.value_len > 0 && note_late_record(search->late, &r) != 0) {
            return writer_no_memory(search->err);
        }
    }
    return rc;
}

static int on_second_end(struct writer *w, struct stream *s, const struct source_range *range,
                         struct error *err)
{
    struct search search = {&w->cut.late, err};
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    return copy_each_batch(w, s, s->log_end, range->end, note_late, &search, err);
}

int cut_find_late(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_of_groups, on_second_end, PAUSE_NONE};
    return w->cut.is_wanted ? streams_ask(w, &round, err) : 0;
}

/* --- The end of a pass --- */

static void check_stream(struct writer *w, const struct stream *s)
{
    if (!w->cut.is_wanted) {
        make_void(w, s, "its first transaction has come during the copy");
    } else if (s->needs_copy) {
        make_void(w, s, "compaction has removed markers before they were copied");
    } else if (s->gap_to > s->cut.start) {
        /* Programs delete the input that a late transaction has processed. */
        make_void(w, s, "its records are deleted faster than they are copied");
    }
}

void cut_end(struct writer *w)
{
    struct manifest *m = &w->m;
    const bool is_partial = has_failure(m) && manifest_has_transactions(m);
    if (is_partial) { /* any transaction may have records there */
        w->cut.is_void = true;
        w->cut.is_worth_repeating = false;
    }
    for (size_t i = 0; i < m->n_streams; i++) {
        struct stream *s = &m->streams[i];
        if (is_partial && cut_binds(w, s)) {
            s->served = false;
        }
        if (s->served && s->p.has_transactions) {
            check_stream(w, s);
        }
    }
    if (!w->cut.is_void) {
        serials_close(&m->late);
        m->late = w->cut.late;
        w->cut.late = (struct serials){0};
        m->uncut_ms = 0;
    }
}
