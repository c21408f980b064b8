/* Broadcasts, sessions and playlists, as shown by edges.
 *
 *   :publish {:channel 1, :publisher 2, :expect :same} -> and :broadcast "63f5..";
 *     :expect :same: the last one must be resumed
 *   :playlist {:edge "n1", :channel 1, :rendition "source"} -> and :broadcast, :first 4 (media
 *     sequence), :parts [[msn part crc session size] ..] in order, oldest first (nil where not
 *     known), :offset and :hash of its position, :last (complete segment); or :malformed "why"
 *   :fetch {:edge "n1", :channel 1, :rendition "source", :broadcast "63f5..", :segment 7 or
 *     :init 0} -> and :crc
 *   :view {:node "n1", :topic "chat", :partition 2} -> and :offset, :hash
 *   :play: stalls.c; :broadcasts, :vod: archive.c; :probe: probes.c; :unpublish: endings.c
 *
 *   inconsistent-part         one part, two contents
 *   inconsistent-init         one init segment, two contents; of a media segment: wrong-segment
 *   nonmonotonic-playlist     the newest part or segment, or the media sequence, of a reader's next
 *                             playlist is lower
 *   forked-playlist           a segment ends before a part of it that was shown
 *   playlist-gap              the parts of a playlist do not follow one another
 *   inconsistent-playlist     one offset, two playlists, unless a cut has moved the start
 *   malformed-playlist        one that can't be read
 *   inconsistent-view         one offset, two states
 *   broadcast-changed         a returning publisher started another broadcast
 *   old-epoch                 a part of a replaced session follows one of its successor */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "jepsen/check/lifecycle_priv.h"

/* --- Playlists --- */

static bool follows(int64_t part, int64_t last)
{
    return part == last + 1 || (PART_OF(part) == 0 && MSN_OF(part) == MSN_OF(last) + 1);
}

/* Newest part of the playlist; -1: none. */
static int64_t judge_parts(struct lifecycle *l, const struct op *op)
{
    const struct edn *parts = edn_get(op->value, "parts");
    int64_t last = -1, session = -1, stream = lifecycle_stream(op);
    for (const struct edn *p = parts != NULL ? parts->first : NULL; p != NULL; p = p->next) {
        int64_t part = lifecycle_number(edn_int(edn_at(p, 0), 0), edn_int(edn_at(p, 1), 0));
        if (last >= 0 && !follows(part, last)) {
            report_anomaly(l->r, "playlist-gap",
                           "{:channel %lld :after [%lld %lld] :part [%lld %lld] :index %lld}",
                           (long long)lifecycle_field(op, "channel"), MSN_OF(last), PART_OF(last),
                           MSN_OF(part), PART_OF(part), (long long)op->index);
        } else if (last >= 0 && PART_OF(part) == 0) {
            int64_t *end = table_put(&l->last_of, stream, MSN_OF(last), PART_OF(last));
            *end = MIN(*end, PART_OF(last));
        }
        lifecycle_session(l, op, edn_at(p, 3), &session);
        lifecycle_content(l, op, part, edn_at(p, 2), edn_at(p, 4));
        l->parts++;
        last = part;
    }
    return last;
}

static void judge_back(struct lifecycle *l, struct table *t, const struct op *op, const char *what,
                       int64_t now)
{
    int64_t *last = table_put(t, op->process, lifecycle_stream(op), -1);
    if (now < *last) {
        report_anomaly(l->r, "nonmonotonic-playlist",
                       "{:process %lld :channel %lld :%s [%lld %lld] :index %lld}",
                       (long long)op->process, (long long)lifecycle_field(op, "channel"), what,
                       (long long)*last, (long long)now, (long long)op->index);
    }
    *last = now;
}

static void judge_playlist(struct lifecycle *l, const struct op *op)
{
    const struct edn *malformed = edn_get(op->value, "malformed");
    int64_t newest = judge_parts(l, op), first = lifecycle_field(op, "first");
    l->playlists++;
    if (malformed != NULL) {
        report_anomaly(l->r, "malformed-playlist", "{:why \"%.*s\" :index %lld}",
                       (int)malformed->len, malformed->text, (long long)op->index);
        return;
    }
    if (newest >= 0) {
        judge_back(l, &l->newest, op, "newest", newest);
        (void)table_put(&l->shown, lifecycle_field(op, "channel"),
                        lifecycle_name(edn_get(op->value, "broadcast"), 0), op - l->ops->at);
    }
    if (first >= 0) {
        judge_back(l, &l->first, op, "first", first);
    }
    if (lifecycle_field(op, "last") >= 0) {
        judge_back(l, &l->last, op, "last", lifecycle_field(op, "last"));
    }
    if (edn_get(op->value, "ended") != NULL) {
        (void)table_put(&l->ended, lifecycle_stream(op), 0, op->time_ns);
    }
}

/* A cut moves the window's start without changing the offset, and edges apply it at different
 * times. So a playlist that begins behind a cut is compared with those that begin there too. */
static void compare_playlists(struct lifecycle *l)
{
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (!op_is(op, HISTORY_OK, "playlist")) {
            continue;
        }
        int64_t where = lifecycle_stream(op), first = lifecycle_field(op, "first");
        if (first > 0 && removals_may_have_cut(l, op, first - 1)) {
            where ^= lifecycle_number(first, 0);
        }
        lifecycle_hash(l, op, where, lifecycle_field(op, "offset"), edn_get(op->value, "hash"),
                       "inconsistent-playlist");
    }
}

static void find_forks(struct lifecycle *l)
{
    for (size_t i = 0; l->last_of.n > 0 && i <= l->last_of.mask; i++) {
        const struct table_entry *e = &l->last_of.entries[i];
        if (e->used && table_get(&l->reached, e->a, e->b, 0) > e->value) {
            report_anomaly(l->r, "forked-playlist", "{:msn %lld :last-part %lld}", (long long)e->b,
                           (long long)e->value);
        }
    }
}

/* --- Other operations --- */

static void judge_fetch(struct lifecycle *l, const struct op *op)
{
    const struct edn *crc = edn_get(op->value, "crc");
    int64_t stream = lifecycle_stream(op);
    lifecycle_hash(l, op, stream ^ HASH_SEGMENT, lifecycle_field(op, "segment"), crc,
                   "wrong-segment");
    lifecycle_hash(l, op, stream ^ HASH_INIT, lifecycle_field(op, "init"), crc,
                   "inconsistent-init");
}

static void judge_publish(struct lifecycle *l, const struct op *op)
{
    const struct edn *broadcast = edn_get(op->value, "broadcast");
    if (broadcast == NULL || broadcast->type != EDN_STRING) {
        return;
    }
    int64_t now = lifecycle_name(broadcast, 0);
    int64_t *last = table_put(&l->broadcast, lifecycle_field(op, "channel"), 0, now);
    if (*last != now && edn_is(edn_get(op->value, "expect"), "same")) {
        report_anomaly(l->r, "broadcast-changed", "{:channel %lld :broadcast \"%.*s\" :index %lld}",
                       (long long)lifecycle_field(op, "channel"), (int)broadcast->len,
                       broadcast->text, (long long)op->index);
    }
    if (*last != now) {
        (void)table_put(&l->replaced, *last, 0, op->time_ns);
    }
    *last = now;
}

static void judge_view(struct lifecycle *l, const struct op *op)
{
    int64_t where = lifecycle_name(edn_get(op->value, "topic"), lifecycle_field(op, "partition"));
    l->views++;
    lifecycle_hash(l, op, where, lifecycle_field(op, "offset"), edn_get(op->value, "hash"),
                   "inconsistent-view");
}

static void judge(struct lifecycle *l)
{
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        if (op_is(op, HISTORY_OK, "playlist")) {
            judge_playlist(l, op);
        } else if (op_is(op, HISTORY_OK, "publish")) {
            judge_publish(l, op);
        } else if (op_is(op, HISTORY_OK, "view")) {
            judge_view(l, op);
        } else if (op_is(op, HISTORY_OK, "fetch")) {
            judge_fetch(l, op);
        }
    }
}

void check_lifecycle(const struct ops *ops, struct report *r)
{
    struct lifecycle l = {.ops = ops, .r = r};
    struct table *tables[] = {&l.crc,      &l.size,    &l.last_of,   &l.top,     &l.newest,
                              &l.first,    &l.hash,    &l.broadcast, &l.shown,   &l.listed,
                              &l.sessions, &l.played,  &l.removed,   &l.source,  &l.last,
                              &l.seen,     &l.reached, &l.ended,     &l.replaced};
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_open(tables[i]);
    }
    judge(&l);
    endings_check(&l);
    stalls_check(&l);
    probes_check(&l);
    find_forks(&l);
    losses_open(&l);
    archive_check(&l);
    compare_playlists(&l);
    frames_check(&l);
    losses_close(&l);
    if (l.playlists + l.plays + l.segments == 0) {
        r->unknown = "no broadcast was read";
    }
    report_figure(r,
                  ":playlists %llu, :parts %llu, :views %llu, :played %llu, :vods %llu, "
                  ":segments %llu",
                  (unsigned long long)l.playlists, (unsigned long long)l.parts,
                  (unsigned long long)l.views, (unsigned long long)l.plays,
                  (unsigned long long)l.vods, (unsigned long long)l.segments);
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        table_close(tables[i]);
    }
}
