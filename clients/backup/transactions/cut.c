#include "clients/backup/transactions/cut.h"

#include <stdlib.h>
#include <string.h>

#include "clients/backup/writer_priv.h"
#include "proto/allocator.h"
#include "proto/groups.pb-c.h"

#define PAUSE_TRIES      3
#define RENEW_MS         10000 /* a third of the time for which a node holds and pauses */
#define HOLD_MS_MAX      3600000
#define PHASE_COMMITTING 2 /* Transaction.phase */
#define OVERTAKEN        "its records are deleted faster than they are copied"
#define VANISHED         "its topic was deleted during the copy"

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

/* Transactions may read it, but none has written to it. */
static bool is_plain_input(const struct stream *s)
{
    return !s->p.has_transactions && stream_is_outside(s);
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

bool cut_may_bind(const struct stream *s)
{
    return s->p.has_transactions || stream_may_have_positions(s);
}

bool cut_keeps_start(const struct writer *w, const struct stream *s)
{
    return w->cut.is_void && w->m.cut_ms != 0 && stream_is_outside(s);
}

bool cut_is_outdated(const struct manifest *m)
{
    return m->uncut_ms != 0 || (m->cut_ms != m->newest_ms && manifest_has_transactions(m));
}

bool cut_is_awaited(const struct manifest *m, const struct stream *s, const struct point *point)
{
    return m->uncut_ms != 0 && point->time_ms >= m->uncut_ms && cut_may_bind(s);
}

bool cut_drop_waiting_copies(const struct manifest *m, struct stream *s, int64_t before_ms)
{
    bool has_dropped = false;
    for (size_t i = 0; i < s->n_points && s->points[i].time_ms < before_ms; i++) {
        if (s->points[i].copy.n > 0 && cut_is_awaited(m, s, &s->points[i])) {
            extents_close(&s->points[i].copy);
            has_dropped = true;
        }
    }
    return has_dropped;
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
 * batch still tells the outcome. The topic's policy may have changed since. */
static void check_markers(struct stream *s, const struct source_range *range)
{
    s->needs_copy |= s->cut.last_ms != 0 && range->tombstones_ms > s->cut.last_ms &&
                     range->stamp.progress > (uint64_t)s->cut.copied;
}

static int on_compaction_paused(struct writer *w, struct stream *s,
                                const struct source_range *range, struct error *err)
{
    if (range->status == 0) {
        s->cut = (struct stream_cut){.has_start = true,
                                     .has_begun = true,
                                     .start = range->start,
                                     .copied = s->copied,
                                     .last_ms = s->last_ms,
                                     .compaction = range->stamp};
        check_markers(s, range);
    }
    return stream_take_bounds(w, s, range, err);
}

static int on_input_start(struct writer *w, struct stream *s, const struct source_range *range,
                          struct error *err)
{
    s->cut = (struct stream_cut){.has_start = range->status == 0, .start = range->start};
    return stream_take_bounds(w, s, range, err);
}

int cut_begin(struct writer *w, struct error *err)
{
    const struct bounds_round inputs = {is_plain_input, on_input_start, PAUSE_NONE, HOLD_BEGIN};
    const struct bounds_round round = {has_transactions, on_compaction_paused, PAUSE_COMPACTION,
                                       HOLD_BEGIN};
    serials_close(&w->cut.late);
    w->cut =
        (struct cut){.is_wanted = manifest_has_transactions(&w->m), .is_worth_repeating = true};
    for (size_t i = 0; i < w->m.n_streams; i++) {
        w->m.streams[i].cut = (struct stream_cut){0};
    }
    if (!w->cut.is_wanted) {
        return 0;
    }
    w->cut.begun_ms = w->cut.renewed_ms = writer_now_ms(w);
    int rc = streams_ask(w, &inputs, err);
    return rc == 0 ? streams_ask(w, &round, err) : rc;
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
    const struct bounds_round round = {is_compacted, on_compaction_resumed, RESUME_COMPACTION,
                                       HOLD_NONE};
    return w->cut.is_wanted ? streams_ask(w, &round, err) : 0;
}

static bool is_copied_as_plain(const struct stream *s)
{
    return s->cut.has_begun && !s->p.compacted && s->copied > s->cut.copied;
}

int cut_check_policies(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_copied_as_plain, on_compaction_resumed, RESUME_COMPACTION,
                                       HOLD_NONE};
    return streams_ask(w, &round, err);
}

/* --- Holds --- */

void cut_adopt_created(struct writer *w)
{
    for (size_t i = 0; w->cut.is_wanted && i < w->m.n_streams; i++) {
        struct stream *s = &w->m.streams[i];
        if (s->served && stream_is_outside(s) && !s->cut.has_start) {
            s->cut = (struct stream_cut){.has_start = true, .start = 0};
        }
    }
}

static bool is_held(const struct stream *s)
{
    return s->cut.has_start;
}

/* The copy and its checks notice a hold that has failed. */
static int on_renewed(struct writer *w, struct stream *s, const struct source_range *range,
                      struct error *err)
{
    (void)w;
    (void)s;
    (void)range;
    (void)err;
    return 0;
}

int cut_renew(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_held, on_renewed, PAUSE_NONE, HOLD_RENEW};
    if (w->cut.begun_ms == 0) {
        return 0;
    }
    const int64_t now_ms = writer_now_ms(w);
    if (llabs(now_ms - w->cut.renewed_ms) < RENEW_MS || now_ms - w->cut.begun_ms > HOLD_MS_MAX) {
        return 0;
    }
    int rc = streams_ask(w, &round, err);
    w->cut.renewed_ms = writer_now_ms(w);
    return rc;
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
        {is_of_groups, on_commits_paused, PAUSE_COMMITS, HOLD_NONE},
        {is_of_groups, stream_take_bounds, PAUSE_NONE, HOLD_NONE},
        {is_of_groups, on_commits_resumed, RESUME_COMMITS, HOLD_NONE},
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

/* --- Records of `groups` --- */

struct search {
    struct writer *w;
    int (*note)(struct writer *w, const Weir__GroupsRecord *m); /* 0 or WEIR_ENOMEM */
    struct error *err;
};

static int search_record(const struct search *search, const struct batch_record *r)
{
    bool has_failed = false;
    ProtobufCAllocator allocator = allocator_noting_failure(&has_failed);
    Weir__GroupsRecord *m = weir__groups_record__unpack(&allocator, (size_t)r->value_len, r->value);
    int rc = m != NULL ? search->note(search->w, m) : 0;
    weir__groups_record__free_unpacked(m, NULL);
    return has_failed || rc != 0 ? writer_no_memory(search->err) : 0;
}

static int search_batch(void *data, const uint8_t *batch, const struct entry_info *info)
{
    const struct search *search = data;
    struct batch_iter it;
    struct batch_record r;
    int rc = batch_iter_init(&it, batch, info->size, search->err);
    while (rc == 0 && batch_iter_next(&it, &r, NULL) == 1) {
        rc = r.value_len > 0 ? search_record(search, &r) : 0;
    }
    return rc;
}

/* --- Late commits --- */

static int note_late(struct writer *w, const Weir__GroupsRecord *m)
{
    if (m->body_case != WEIR__GROUPS_RECORD__BODY_TRANSACTION) {
        return 0;
    }
    const Weir__Transaction *t = m->transaction;
    bool is_first = t->phase == PHASE_COMMITTING && serials_get(&w->cut.late, t->marker_id) == 0;
    return is_first ? serials_put(&w->cut.late, t->marker_id, t->serial) : 0;
}

static int on_second_end(struct writer *w, struct stream *s, const struct source_range *range,
                         struct error *err)
{
    struct search search = {w, note_late, err};
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    return copy_each_batch(w, s, s->log_end, range->end, search_batch, &search, err);
}

int cut_find_late(struct writer *w, struct error *err)
{
    const struct bounds_round round = {is_of_groups, on_second_end, PAUSE_NONE, HOLD_NONE};
    return w->cut.is_wanted ? streams_ask(w, &round, err) : 0;
}

/* --- Deleted input --- */

static bool is_overtaken_input(const struct stream *s)
{
    return (s->cut.has_vanished || (s->served && s->gap_to > s->cut.start)) && is_plain_input(s);
}

/* NULL: it has no offset that a transaction has sent. */
static const Weir__GroupOffset *sent_offset(const Weir__GroupsRecord *m)
{
    if (m->body_case == WEIR__GROUPS_RECORD__BODY_PENDING) {
        return m->pending->offset;
    }
    bool is_offset = m->body_case == WEIR__GROUPS_RECORD__BODY_OFFSET;
    return is_offset && m->offset->position != 0 ? m->offset : NULL;
}

static int note_input(struct writer *w, const Weir__GroupsRecord *m)
{
    char topic[BACKUP_TOPIC_SIZE];
    const Weir__GroupOffset *sent = sent_offset(m);
    if (sent == NULL || w->cut.is_void || strlen(sent->topic) >= WEIR_TOPIC_NAME_SIZE) {
        return 0;
    }
    (void)backup_topic_join(sent->topic, sent->topic_number, topic);
    const struct stream *s = manifest_stream(&w->m, topic, sent->partition);
    if (s != NULL && is_overtaken_input(s) && sent->offset > s->cut.start) {
        make_void(w, s, s->cut.has_vanished ? VANISHED : OVERTAKEN);
    }
    return 0;
}

/* From the start: an offset may be pending since before the cut, and still lack its marker. */
static int on_search_begun(struct writer *w, struct stream *s, const struct source_range *range,
                           struct error *err)
{
    struct search search = {w, note_input, err};
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    s->cut.searched_to = range->end;
    return copy_each_batch(w, s, range->start, range->end, search_batch, &search, err);
}

static int on_search_ended(struct writer *w, struct stream *s, const struct source_range *range,
                           struct error *err)
{
    if (range->status != 0) {
        return stream_take_bounds(w, s, range, err);
    }
    if (range->stamp.progress > (uint64_t)s->cut.searched_to) {
        make_void(w, s, "it was compacted while its offsets were read");
    }
    return 0;
}

/* Retention and programs without transactions must not prevent cuts. So a gap counts only if a
 * transaction has read that far. */
int cut_check_inputs(struct writer *w, struct error *err)
{
    const struct bounds_round begin = {is_of_groups, on_search_begun, PAUSE_COMPACTION, HOLD_NONE};
    const struct bounds_round end = {is_of_groups, on_search_ended, RESUME_COMPACTION, HOLD_NONE};
    for (size_t i = 0; w->cut.is_wanted && !w->cut.is_void && i < w->m.n_streams; i++) {
        if (is_overtaken_input(&w->m.streams[i])) {
            int rc = streams_ask(w, &begin, err);
            return rc == 0 ? streams_ask(w, &end, err) : rc;
        }
    }
    return 0;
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
        make_void(w, s, OVERTAKEN);
    }
}

static void replace_cut(struct writer *w, int64_t time_ms)
{
    struct manifest *m = &w->m;
    for (size_t i = 0; i < m->n_streams; i++) {
        struct stream *s = &m->streams[i];
        s->p.is_behind_cut = s->p.has_transactions && !s->served;
        if (!s->served && cut_drop_waiting_copies(m, s, time_ms)) { /* they may pass its end */
            s->needs_copy = s->p.has_transactions;
        }
    }
    serials_close(&m->late);
    m->late = w->cut.late;
    w->cut.late = (struct serials){0};
    m->cut_ms = time_ms;
    m->uncut_ms = 0;
}

void cut_end(struct writer *w, int64_t time_ms)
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
        } else if (s->cut.has_vanished && cut_binds(w, s)) {
            make_void(w, s, VANISHED); /* a restore would have it, without its last records */
        }
    }
    if (!w->cut.is_void) {
        replace_cut(w, time_ms);
    }
}
