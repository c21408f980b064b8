/* Decides which files of a broadcast are garbage. That includes files that no record names: a worker
 * that died may have stored cut video without committing it.
 *
 *   <rendition>-<epoch>-<msn>.m4s    thumb-<epoch>-<msn>.jpg    export-<epoch>-<piece>.idx
 *   upload-<nonce>-<offset>.bin      <added rendition>-<epoch>-<number>-init.mp4
 *
 * Files with other names stay until the whole folder goes. */
#include <stdlib.h>
#include <string.h>

#include "views/ladder/priv.h"
#include "views/lifecycle/journal.h"
#include "views/recording/priv.h"
#include "views/upload/priv.h"

#define FOLDER_LEN 17 /* "<broadcast>/" */

struct file {
    const char *name, *type;
    size_t word_len;
    int64_t epoch, number;
    uint32_t rendition;
};
enum standing { UNNAMED, NEEDED, REMOVED };

static bool parse(const char *name, struct file *f)
{
    char *end = NULL;
    *f = (struct file){.name = name, .word_len = strcspn(name, "-")};
    if (name[f->word_len] != '-') {
        return false;
    }
    f->epoch = strtoll(name + f->word_len + 1, &end, 10);
    if (*end != '-') {
        return false;
    }
    f->number = strtoll(end + 1, &end, 10);
    f->type = end;
    return f->epoch >= 0 && f->number >= 0;
}

static int find_rendition(void *data, const struct stored_key *kv)
{
    struct file *f = data;
    struct lifecycle_rendition r;
    int rc = lifecycle_decode_rendition(kv->value, kv->value_len, &r);
    f->rendition = (uint32_t)stored_number(kv, "rendition");
    return rc != 0 ? rc
                   : strlen(r.name) == f->word_len && memcmp(r.name, f->name, f->word_len) == 0;
}

/* Live viewers may still need the stored parts of a segment whose other parts were given up. */
static bool is_needed(const struct recording *r, const struct lifecycle_channel *live,
                      const struct lifecycle_segment *s)
{
    if (s->unrecorded == GAP_NONE || s->removed) {
        return !s->removed;
    }
    bool is_partly_stored = false;
    for (unsigned i = 0; i < s->n_extents; i++) {
        is_partly_stored |= s->extents[i].n_nodes > 0;
    }
    return is_partly_stored && live != NULL && live->broadcast.id == r->id &&
           lifecycle_highest_msn(live) <= s->msn + LIFECYCLE_RING_SEGMENTS;
}

static int segment_standing(const struct recording *r, const struct lifecycle_channel *live,
                            struct file *f)
{
    struct lifecycle_segment *s = NULL;
    int rc = view_scan(r->txn, KEY(broadcast_renditions, r->channel, r->id), find_rendition, f);
    if (rc != 1) {
        return rc < 0 ? rc : UNNAMED;
    }
    rc = recording_read_segment(r, f->rendition, f->number, &s);
    rc = rc == 0 ? recording_apply(r, f->rendition, s) : rc;
    int standing = rc == 0 && !is_needed(r, live, s) ? REMOVED : UNNAMED;
    for (unsigned i = 0; rc == 0 && standing != REMOVED && i < s->n_extents; i++) {
        standing = strcmp(s->extents[i].object + FOLDER_LEN, f->name) == 0 ? NEEDED : standing;
    }
    lifecycle_segment_free(s);
    return rc == 0 || rc == WEIR_ENOTFOUND ? standing : rc;
}

/* For a file with the number of the source's segment. */
static bool is_cut(const struct recording *r, const struct file *f)
{
    const struct recording_span at = {.from.msn = f->number,
                                      .to.msn = f->number + (f->number < INT64_MAX)};
    return recording_is_all_cut(r, at);
}

static int picture_standing(const struct recording *r, const struct file *f)
{
    struct lifecycle_thumbnail t;
    int rc = recording_last_picture(r, f->number, &t);
    if (rc != 0 || strcmp(t.object.name + FOLDER_LEN, f->name) == 0) {
        return rc != 0 ? rc : NEEDED;
    }
    return is_cut(r, f) ? REMOVED : UNNAMED;
}

static bool is_fenced(const struct lifecycle_channel *live, int64_t epoch)
{
    if (epoch == live->worker_epoch) {
        return !lifecycle_worker_is_current(live, epoch);
    }
    return epoch < live->worker_epoch || epoch < live->session_epoch;
}

/* Its files arrive after the broadcast's end, perhaps before this node has folded their claim. */
static int discards_added(const struct recording *r, struct file *f, bool in_bucket)
{
    int found = view_scan(r->txn, KEY(broadcast_renditions, r->channel, r->id), find_rendition, f);
    if (found < 0) {
        return found;
    }
    if ((r->deleted && r->n_clips == 0) ||
        (found == 1 && !in_bucket && recording_has_moved(r, f->rendition))) {
        return 1;
    }
    const bool is_late = r->deleted || f->epoch < r->ladder.fence;
    if (strcmp(f->type, ".m4s") != 0) {
        return found == 0 && is_late;
    }
    int standing = segment_standing(r, NULL, f);
    if (standing != UNNAMED) {
        return standing < 0 ? standing : standing == REMOVED;
    }
    return is_late || is_cut(r, f);
}

int recording_discards(struct recording *r, const struct lifecycle_channel *live, const char *file,
                       bool in_bucket)
{
    struct file f;
    bool known = parse(file, &f);
    if (known && strcmp(f.type, ".idx") == 0) {
        return r->deleted || f.epoch < r->export_epoch;
    }
    if (known && ladder_is_added(file)) {
        return discards_added(r, &f, in_bucket);
    }
    bool is_piece = known && strcmp(f.type, ".bin") == 0;
    if (lifecycle_is_unfinished_upload(&r->broadcast)) {
        return is_piece ? upload_piece_has_lost(r, file, f.number) : 0;
    }
    if (is_piece) {
        return upload_piece_is_unused(r, file, f.number);
    }
    if ((r->deleted && r->n_clips == 0) || (r->moved && !in_bucket)) {
        return 1;
    }
    int standing = known && strcmp(f.type, ".m4s") == 0   ? segment_standing(r, live, &f)
                   : known && strcmp(f.type, ".jpg") == 0 ? picture_standing(r, &f)
                                                          : NEEDED;
    if (standing != UNNAMED) {
        return standing < 0 ? standing : standing == REMOVED;
    }
    /* Only the present worker and later ones can still commit it. */
    return r->deleted || r->broadcast.ended_ms != 0 || (live != NULL && is_fenced(live, f.epoch));
}

struct edited {
    struct views *views;
    recording_name_cb cb;
    void *data;
};

static int visit_edited(void *data, const struct stored_key *kv)
{
    const struct edited *w = data;
    struct recording r;
    int rc = recording_open(w->views, stored_text(kv, "channel"),
                            (uint64_t)stored_number(kv, "broadcast"), &r);
    recording_close(&r);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    bool edited =
        r.deleted ? r.n_clips > 0 : r.version != 0 || r.moved || r.has_gaps || r.ladder.exists;
    return edited ? w->cb(w->data, r.channel, r.id) : 0;
}

int recordings_edited(struct views *views, uint32_t partition, recording_name_cb cb, void *data)
{
    const struct view_range all = {.prefix = KEY(recording_edits)};
    struct edited w = {views, cb, data};
    return views_scan_range(views, VIEW_LIFECYCLE, partition, all, visit_edited, &w);
}
