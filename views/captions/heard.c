/* The ranges of a recording that need no recognition (speech.h). */
#include <string.h>
#include <sys/param.h>

#include "views/captions/priv.h"

static int read_ranges(const struct caption_track *track, Weir__HeardRanges **ret_heard)
{
    const int rc = view_get(track->recording->txn, TRACK_KEY(caption_heard, track), ret_heard);
    return rc == 0 && (*ret_heard)->n_bounds_ms % 2 != 0 ? WEIR_ECORRUPT : rc;
}

/* Adds ranges in ascending order to `heard`, only in memory. */
static int merge(struct fold_txn *txn, Weir__HeardRanges *heard, const int64_t *added,
                 size_t n_added)
{
    const int64_t *old = heard->bounds_ms;
    const size_t n_old = heard->n_bounds_ms;
    int64_t *bounds = fold_alloc(txn, (n_old + n_added) * sizeof(*bounds));
    if (bounds == NULL) {
        return WEIR_ENOMEM;
    }
    size_t n = 0;
    for (size_t i = 0, j = 0; i < n_old || j < n_added;) {
        const bool is_old_next = j == n_added || (i < n_old && old[i] <= added[j]);
        const int64_t *next = is_old_next ? old + i : added + j;
        i += is_old_next ? 2 : 0;
        j += is_old_next ? 0 : 2;
        if (n > 0 && next[0] < bounds[n - 1] + SPEECH_HOLE_MS) {
            bounds[n - 1] = MAX(bounds[n - 1], next[1]);
        } else {
            bounds[n++] = next[0];
            bounds[n++] = next[1];
        }
    }
    heard->bounds_ms = bounds;
    heard->n_bounds_ms = n;
    return 0;
}

static int merge_if_of_token(struct recording *r, const char *language, Weir__HeardRanges *heard)
{
    struct caption_track track;
    Weir__HeardRanges *added = NULL;
    int rc = captions_track(r, language, &track);
    if (rc != 0 || !track.has_token_cues) {
        return rc;
    }
    rc = read_ranges(&track, &added);
    if (rc != 0 || added->n_bounds_ms == 0) {
        return rc;
    }
    return merge(r->txn, heard, added->bounds_ms, added->n_bounds_ms);
}

/* A token's track in "en" also counts for "en-gb". Its ranges are not stored there, because they
 * must go when that track is deleted. */
static int read_with_tokens(const struct caption_track *track, Weir__HeardRanges **ret_heard)
{
    struct caption_languages present;
    int rc = captions_languages(track->recording, &present);
    if (rc == 0) {
        rc = read_ranges(track, ret_heard);
    }
    for (unsigned i = 0; rc == 0 && i < present.n; i++) {
        const char *other = present.tags[i];
        if (strcmp(other, track->language) != 0 &&
            captions_languages_match(other, track->language)) {
            rc = merge_if_of_token(track->recording, other, *ret_heard);
        }
    }
    return rc;
}

bool speech_touches_cut(const struct recording *r, struct speech_range range)
{
    return captions_touch_cut(r, &(struct cue){range.from_ms, range.to_ms, ""});
}

int heard_covers(const struct caption_track *track, struct speech_range range)
{
    Weir__HeardRanges *heard = NULL;
    const int rc = read_with_tokens(track, &heard);
    for (size_t i = 0; rc == 0 && i < heard->n_bounds_ms; i += 2) {
        if (heard->bounds_ms[i] <= range.from_ms && range.to_ms <= heard->bounds_ms[i + 1]) {
            return 1;
        }
    }
    return rc;
}

int heard_contains(const struct caption_track *track, int64_t ms)
{
    return heard_covers(track, (struct speech_range){ms, ms + 1});
}

/* --- Adding --- */

static void close_smallest_hole(Weir__HeardRanges *heard)
{
    int64_t *bounds = heard->bounds_ms;
    size_t smallest = 1;
    for (size_t i = 3; i + 1 < heard->n_bounds_ms; i += 2) {
        if (bounds[i + 1] - bounds[i] < bounds[smallest + 1] - bounds[smallest]) {
            smallest = i;
        }
    }
    heard->n_bounds_ms -= 2;
    memmove(bounds + smallest, bounds + smallest + 2,
            (heard->n_bounds_ms - smallest) * sizeof(*bounds));
}

int heard_add(const struct caption_track *track, struct speech_range range)
{
    Weir__HeardRanges *heard = NULL;
    int rc = read_ranges(track, &heard);
    if (rc != 0 || range.to_ms <= range.from_ms) {
        return rc;
    }
    rc = merge(track->recording->txn, heard, (int64_t[]){range.from_ms, range.to_ms}, 2);
    if (rc != 0) {
        return rc;
    }
    if (heard->n_bounds_ms / 2 > SPEECH_RANGES_MAX) {
        close_smallest_hole(heard);
    }
    return view_put(track->recording->txn, TRACK_KEY(caption_heard, track), &heard->base);
}

/* --- The rest --- */

static void add_hole(struct speech_rest *rest, int64_t from_ms, int64_t to_ms)
{
    if (to_ms - from_ms < SPEECH_HOLE_MS) {
        return;
    }
    if (rest->left_ms == 0) {
        rest->next = (struct speech_range){from_ms, to_ms};
    }
    rest->left_ms += to_ms - from_ms;
}

int speech_rest(struct recording *r, const char *language, struct speech_rest *ret_rest)
{
    struct recording_span whole, kept;
    Weir__HeardRanges *heard = NULL;
    int rc = recording_whole(r, &whole);
    if (rc != 0) {
        return rc;
    }
    rc = read_with_tokens(&(struct caption_track){.recording = r, .language = language}, &heard);
    if (rc != 0) {
        return rc;
    }
    *ret_rest = (struct speech_rest){0};
    const int64_t *bounds = heard->bounds_ms;
    for (size_t i = 0; recording_next_kept(r, &whole, &kept);) {
        int64_t from_ms = kept.from.position_us / 1000;
        const int64_t to_ms = kept.to.position_us / 1000;
        ret_rest->all_ms += to_ms - from_ms;
        for (; i < heard->n_bounds_ms && bounds[i] < to_ms; i += 2) {
            add_hole(ret_rest, from_ms, bounds[i]);
            from_ms = MAX(from_ms, bounds[i + 1]);
            if (from_ms > to_ms) {
                break; /* it may also reach into the next stretch */
            }
        }
        add_hole(ret_rest, from_ms, to_ms);
    }
    return 0;
}
