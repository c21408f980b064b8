#include "views/stage/recorded.h"

#include <sys/param.h>

#include "views/recording/priv.h"
#include "views/stage/priv.h"

/* The host's page, the encoder and a segment all lie between a record and its video. */
#define MARGIN_MS 3000

#define CANDIDATES_MAX (APPEARANCES_MAX + STAGE_SEATS)

enum { WALK_IS_OVER = 1 };

/* An appearance without an account that has ended. */
struct candidate {
    struct appearance_key key;
    int64_t end_ms;
    bool is_recorded;
};

struct candidates {
    struct candidate *items; /* by their start */
    unsigned n;
};

int appearance_positions(struct recording *r, int64_t start_ms, int64_t end_ms,
                         int64_t *ret_from_ms, int64_t *ret_to_ms)
{
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int rc = recording_position_of(r, start_ms, &from_ms);
    if (rc == 0) {
        rc = recording_position_of(r, MIN(end_ms, INT64_MAX - MARGIN_MS) + MARGIN_MS, &to_ms);
    }
    if (rc != 0) {
        return rc;
    }
    if (to_ms <= from_ms) {
        return WEIR_ENOTFOUND;
    }
    *ret_from_ms = from_ms;
    *ret_to_ms = to_ms;
    return 0;
}

static bool can_show_stage(const struct lifecycle_broadcast *b)
{
    return !lifecycle_is_upload(b) && !lifecycle_is_rerun(b);
}

/* --- Erasing --- */

/* 1, 0 or an error. It rounds as a cut does, so a cut of exactly these positions leaves nothing. */
static int has_uncut_video(struct recording *r, const struct candidate *c)
{
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    struct recording_row first;
    struct recording_row last;
    int rc = appearance_positions(r, c->key.start_ms, c->end_ms, &from_ms, &to_ms);
    if (rc == 0) {
        rc = recording_seek(r, RECORDING_POSITION, (from_ms * 1000) + 999, &first);
    }
    if (rc == 0) {
        rc = recording_seek(r, RECORDING_POSITION, (to_ms * 1000) - 1, &last);
    }
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    const struct recording_span span = {first.span.from, last.span.to};
    return recording_kept(r, span).position_us > 0;
}

/* The same, but it also counts the video that is still on its way. */
static int may_show(struct recording *r, const struct candidate *c)
{
    const struct lifecycle_broadcast *b = &r->broadcast;
    if (c->end_ms < b->started_ms || (b->ended_ms != 0 && b->ended_ms < c->key.start_ms)) {
        return 0;
    }
    if (b->ended_ms == 0) {
        struct recording_row newest;
        int rc = recording_seek(r, RECORDING_APPEND_MS, INT64_MAX, &newest);
        if (rc != 0) {
            return rc == WEIR_ENOTFOUND ? 1 : rc;
        }
        if (newest.append_ms <= c->end_ms + MARGIN_MS) {
            return 1;
        }
    }
    return has_uncut_video(r, c);
}

static bool has_ended_after(const struct candidates *all, int64_t ms)
{
    for (unsigned i = 0; i < all->n; i++) {
        if (all->items[i].end_ms >= ms) {
            return true;
        }
    }
    return false;
}

/* Broadcasts come newest first. */
static int mark_recorded(void *data, const struct stored_key *kv)
{
    struct candidates *all = data;
    struct lifecycle_broadcast b;
    struct recording r;
    int rc = lifecycle_read_ordered(kv, &b);
    if (rc != 0 || !can_show_stage(&b) || !has_ended_after(all, b.started_ms)) {
        return rc;
    }
    if (b.ended_ms != 0 && b.ended_ms < all->items[0].key.start_ms) {
        return WALK_IS_OVER;
    }
    rc = recording_load(kv->txn, stored_text(kv, "channel"), b.id, &r);
    for (unsigned i = 0; rc >= 0 && i < all->n; i++) {
        if (!all->items[i].is_recorded) {
            rc = may_show(&r, &all->items[i]);
            all->items[i].is_recorded = rc == 1;
        }
    }
    return rc < 0 ? rc : 0;
}

/* An appearance can span several broadcasts. One walk serves all candidates, because a channel can
 * have thousands of newer videos. */
static int erase_unrecorded(struct fold_txn *txn, const char *channel, struct candidates *all)
{
    if (all->n == 0) {
        return 0;
    }
    const struct view_range broadcasts = {.prefix = KEY(broadcast_order, channel), .reverse = true};
    int rc = view_scan_range(txn, broadcasts, mark_recorded, all);
    for (unsigned i = 0; rc >= 0 && i < all->n; i++) {
        const struct appearance_key key = all->items[i].key;
        if (!all->items[i].is_recorded) {
            rc = view_delete(txn, KEY(stage_appearances, channel, key.start_ms, key.speaker, ""));
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- Removed video --- */

struct removal {
    int64_t from_ms, to_ms;
    struct candidates touched;
};

static int note_if_touched(void *data, const struct stored_key *kv)
{
    struct removal *removal = data;
    struct candidates *touched = &removal->touched;
    const Weir__StoredAppearance *m = NULL;
    const struct appearance_key key = {stored_number(kv, "start_ms"),
                                       (uint32_t)stored_number(kv, "speaker")};
    if (key.start_ms > removal->to_ms || touched->n == CANDIDATES_MAX) {
        return WALK_IS_OVER;
    }
    if (stored_text(kv, "user")[0] != '\0') {
        return 0;
    }
    int rc = stored_message(kv, &m);
    if (rc != 0 || m->end_ms == 0 || m->end_ms < removal->from_ms) {
        return rc;
    }
    if (touched->items == NULL) {
        touched->items = fold_alloc(kv->txn, CANDIDATES_MAX * sizeof(*touched->items));
    }
    if (touched->items == NULL) {
        return WEIR_ENOMEM;
    }
    touched->items[touched->n++] = (struct candidate){.key = key, .end_ms = m->end_ms};
    return 0;
}

static int erase_touched(const struct recording *r, struct removal removal)
{
    int rc = view_scan(r->txn, KEY(stage_appearances, r->channel), note_if_touched, &removal);
    return rc < 0 ? rc : erase_unrecorded(r->txn, r->channel, &removal.touched);
}

static bool may_have_appearances(const struct recording *r)
{
    return fold_rules(r->txn) >= STAGE_RULES && can_show_stage(&r->broadcast);
}

static struct removal removal_of_all(const struct lifecycle_broadcast *b)
{
    return (struct removal){.from_ms = b->started_ms,
                            .to_ms = b->ended_ms != 0 ? b->ended_ms : INT64_MAX};
}

int appearances_on_cut(const struct recording *r, const struct recording_span *cut)
{
    struct removal removal = removal_of_all(&r->broadcast);
    struct recording_row neighbour;
    if (!may_have_appearances(r)) {
        return 0;
    }
    int rc = recording_row_before(r, cut->from.msn, &neighbour);
    if (rc == 0) {
        removal.from_ms = MAX(removal.from_ms, neighbour.append_ms - MARGIN_MS);
    } else if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = recording_row_from(r, 0, cut->to.msn, &neighbour);
    if (rc == 0) {
        removal.to_ms = neighbour.append_ms;
    } else if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return erase_touched(r, removal);
}

int appearances_on_delete(const struct recording *r)
{
    return may_have_appearances(r) ? erase_touched(r, removal_of_all(&r->broadcast)) : 0;
}
