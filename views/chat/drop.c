/* Finds and removes the parts of a replay that no recording has. */
#include <sys/param.h>

#include "views/chat/fold.h"
#include "views/chat/replay.h"
#include "views/lifecycle/lifecycle.h"

#define WRITES_PER_STEP (3 * CHAT_REPLAY_PER_S * (CHAT_STEP_MS / 1000) + 1)

static int64_t first_whole_step(int64_t from_ms)
{
    return from_ms / CHAT_STEP_MS + (from_ms % CHAT_STEP_MS != 0);
}

/* --- The fold --- */

struct dropping {
    struct chat_fold *f;
    uint64_t writes_before;
    int64_t end_step, step;
};

static int drop_item(void *data, int64_t ms, int64_t offset)
{
    struct chat_fold *f = data;
    struct chat_place place;
    struct chat_item item;
    (void)ms;
    int rc = chat_item_read(f->txn, f->room, offset, &place);
    rc = rc == 0 ? chat_item_decode(f->txn, &place.entry, &item) : rc;
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    bool is_pinned = (item.flags & CHAT_PINNED) != 0;
    bool stays = is_pinned || place.table == &chat_items;
    item.flags &= (uint8_t)~CHAT_REPLAYED;
    rc = stays ? chat_item_rewrite(f, &item)
               : view_delete(f->txn, KEY(chat_old_items, f->room, offset));
    if (rc != 0 || is_pinned || (stays && chat_needs_author_index(f, &item))) {
        return rc;
    }
    return chat_author_index(f, &item, false);
}

static int drop_entry(void *data, const struct stored_key *kv)
{
    const struct dropping *d = data;
    if (stored_number(kv, "ms") / CHAT_STEP_MS != d->step) {
        return 1;
    }
    int rc = chat_run_each(kv, false, drop_item, d->f);
    return rc == 0 ? view_delete(d->f->txn, kv->parts) : rc;
}

static int drop_step(void *data, const struct stored_key *kv)
{
    struct dropping *d = data;
    struct fold_txn *txn = d->f->txn;
    d->step = stored_number(kv, "step");
    if (d->step < 0 || d->step >= d->end_step ||
        fold_writes(txn) - d->writes_before + WRITES_PER_STEP > CHAT_WRITES_MAX) {
        return 1;
    }
    int64_t from_ms = d->step * CHAT_STEP_MS;
    int rc = chat_scan_from(txn, KEY(chat_replay_times, d->f->room, from_ms), drop_entry, d);
    return rc >= 0 ? view_delete(txn, kv->parts) : rc;
}

int chat_fold_drop_replay(struct chat_fold *f, const Weir__ChatDropReplay *m)
{
    struct dropping d = {f, fold_writes(f->txn), m->to_ms / CHAT_STEP_MS, 0};
    if (m->from_ms < 0 || m->to_ms < m->from_ms) {
        return VERDICT_MALFORMED;
    }
    int64_t first = first_whole_step(m->from_ms);
    int rc = chat_scan_from(f->txn, KEY(chat_replay_steps, f->room, first), drop_step, &d);
    if (rc < 0) {
        return rc;
    }
    return fold_writes(f->txn) == d.writes_before ? VERDICT_NOT_FOUND : 0;
}

/* --- Queries --- */

static int take_room(void *room, const struct stored_key *kv)
{
    return stored_name(kv, "channel", room) ? 1 : WEIR_ECORRUPT;
}

int chat_replay_next_room(struct views *views, uint32_t partition, char room[NAME_LEN_MAX + 1])
{
    const struct view_range later = {.prefix = KEY(chat_replay_steps),
                                     .from = KEY(chat_replay_steps, room, UINT64_MAX),
                                     .skip_from = true};
    int rc = views_scan_range(views, VIEW_CHAT, partition, later, take_room, room);
    return rc == 0 ? WEIR_ENOTFOUND : MIN(rc, 0);
}

static int take_start(void *ms, int64_t start_ms, uint32_t messages)
{
    (void)messages;
    *(int64_t *)ms = start_ms;
    return 1;
}

int chat_replay_within(struct views *views, const char *room, struct chat_span *span)
{
    int64_t start_ms = 0;
    int rc = chat_steps(views, room, first_whole_step(span->from_ms) * CHAT_STEP_MS, take_start,
                        &start_ms);
    if (rc <= 0 || start_ms + CHAT_STEP_MS > span->to_ms) {
        return rc < 0 ? rc : WEIR_ENOTFOUND;
    }
    span->from_ms = start_ms;
    return 0;
}

struct search {
    struct views *views;
    const char *room;
    struct chat_span span; /* ends before the broadcasts that were visited */
};

static int check_after(void *data, const struct lifecycle_broadcast *b)
{
    struct search *s = data;
    int rc = WEIR_ENOTFOUND;
    if (lifecycle_is_upload(b)) { /* a broadcast that began before it may end after it */
        return 0;
    }
    s->span.from_ms = b->ended_ms + CHAT_REPLAY_MARGIN_MS;
    if (b->ended_ms != 0 && s->span.from_ms < s->span.to_ms) {
        rc = chat_replay_within(s->views, s->room, &s->span);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? 1 : rc;
    }
    s->span.to_ms = MIN(s->span.to_ms, b->started_ms - CHAT_REPLAY_MARGIN_MS);
    return 0;
}

int chat_replay_unused(struct views *views, const char *room, int64_t before_ms,
                       struct chat_span *ret_span)
{
    struct search s = {views, room, {0, before_ms}};
    int rc = lifecycle_broadcasts_with_trash(views, room, check_after, &s);
    if (rc == 0) {
        s.span.from_ms = 0;
        rc = chat_replay_within(views, room, &s.span);
    }
    if (rc >= 0) {
        *ret_span = s.span;
    }
    return MIN(rc, 0);
}
