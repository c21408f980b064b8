/* Finds and removes the parts of a replay that no recording has. */
#include <string.h>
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
    bool is_pinned = (item.flags & CHAT_PINNED) != 0, stays = is_pinned || place.key.data[0] != 'a';
    item.flags &= (uint8_t)~CHAT_REPLAYED;
    rc = stays ? chat_item_rewrite(f, &item) : fold_delete(f->txn, place.key.data, place.key.len);
    if (rc != 0 || is_pinned || (stays && chat_needs_author_index(f, &item))) {
        return rc;
    }
    return chat_author_index(f, &item, false);
}

static int drop_entry(void *data, const struct stored_key *kv)
{
    const struct dropping *d = data;
    if ((int64_t)load_be64(kv->key + kv->key_len - 16) / CHAT_STEP_MS != d->step) {
        return 1;
    }
    int rc = chat_run_each(kv, false, drop_item, d->f);
    return rc == 0 ? fold_delete(d->f->txn, kv->key, kv->key_len) : rc;
}

static int drop_step(void *data, const struct stored_key *kv)
{
    struct dropping *d = data;
    struct fold_txn *txn = d->f->txn;
    struct view_key k;
    d->step = stored_key_number(kv);
    if (d->step < 0 || d->step >= d->end_step ||
        fold_writes(txn) - d->writes_before + WRITES_PER_STEP > CHAT_WRITES_MAX) {
        return 1;
    }
    chat_key_numbered(&k, 't', d->f->room, d->step * CHAT_STEP_MS);
    int rc = fold_scan_from(txn, k.data, k.len - 8, k.data, k.len, false, drop_entry, d);
    return rc >= 0 ? fold_delete(txn, kv->key, kv->key_len) : rc;
}

int chat_fold_drop_replay(struct chat_fold *f, const Weir__ChatDropReplay *m)
{
    struct dropping d = {f, fold_writes(f->txn), m->to_ms / CHAT_STEP_MS, 0};
    struct view_key k;
    if (m->from_ms < 0 || m->to_ms < m->from_ms) {
        return VERDICT_MALFORMED;
    }
    chat_key_numbered(&k, 'v', f->room, first_whole_step(m->from_ms));
    int rc = fold_scan_from(f->txn, k.data, k.len - 8, k.data, k.len, false, drop_step, &d);
    if (rc < 0) {
        return rc;
    }
    return fold_writes(f->txn) == d.writes_before ? VERDICT_NOT_FOUND : 0;
}

/* --- Queries --- */

static int take_room(void *room, const struct stored_key *kv)
{
    struct cursor c = stored_key_rest(kv);
    text_take(&c, room, NAME_LEN_MAX + 1);
    return cursor_ok(&c) ? 1 : WEIR_ECORRUPT;
}

int chat_replay_next_room(struct views *views, uint32_t partition, char room[NAME_LEN_MAX + 1])
{
    struct view_key from = view_key_of('v', room, strlen(room));
    view_key_u8(&from, 1); /* above the NUL that ends this name */
    int rc = views_scan(views, VIEW_CHAT, partition, &from, 1, false, take_room, room);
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
