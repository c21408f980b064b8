/* Damage that the writer can find without the private key. */
#include <errno.h>
#include <string.h>

#include "clients/backup/writer_priv.h"

#define READ_TRIES 2

/* WEIR_ENOTFOUND: it is absent or empty. */
static int probe_manifest(struct writer *w, struct error *err)
{
    const struct file_name name = files_manifest_name(w->m.numbered, w->m.sequence);
    struct bytes bytes;
    bytes_init(&bytes, FILE_BYTES_MAX);
    int rc = target_get(w->o.target, name.text, 0, 1, &bytes, err);
    bool is_empty = bytes.len == 0;
    bytes_close(&bytes);
    return rc == 0 && is_empty ? WEIR_ENOTFOUND : rc;
}

/* Damage can cost history. So the outage of a whole disk or share must not count as damage. */
static bool is_fault_of_file(struct writer *w, int code)
{
    return !w->o.target->remote && (code == WEIR_EIO || code == -EBADMSG || code == -EUCLEAN) &&
           probe_manifest(w, NULL) == 0;
}

int mend_load_extent(struct writer *w, const struct extent *e, struct bytes *out, struct error *err)
{
    for (unsigned i = 0; i < READ_TRIES; i++) {
        int rc = files_load_extent(w->o.target, e, out, err);
        if (!is_fault_of_file(w, rc)) {
            return rc;
        }
    }
    return WEIR_ECORRUPT;
}

int mend_load_list(struct writer *w, const struct manifest_recording *r, struct media_list *list,
                   struct error *err)
{
    for (unsigned i = 0; i < READ_TRIES; i++) {
        int rc = files_load_list(w->o.target, r, list, err);
        if (!is_fault_of_file(w, rc)) {
            return rc;
        }
        media_list_close(list);
    }
    return WEIR_ECORRUPT;
}

/* 1: it is damaged or missing. */
static int examine(struct writer *w, const struct extent *e, struct error *err)
{
    struct bytes bytes;
    if (!writer_has_file(w, e->file)) {
        return 1;
    }
    if (!w->o.repair && !e->lost && !audit_suspects(w, e->file)) {
        return 0;
    }
    bytes_init(&bytes, FILE_BYTES_MAX);
    int rc = mend_load_extent(w, e, &bytes, err);
    bytes_close(&bytes);
    writer_show_progress(w);
    return rc == WEIR_ECORRUPT || rc == WEIR_ENOTFOUND ? 1 : rc;
}

static int is_damaged(struct writer *w, const struct extent *e, struct error *err)
{
    int rc = e->file != 0 ? examine(w, e, err) : 0;
    w->has_mended |= (rc == 1) != e->lost;
    return rc;
}

static void warn_of(struct writer *w, const struct extent *e, const char *consequence)
{
    writer_warn(w, "%s is damaged or missing; %s",
                target_path(w->o.target, files_data_name(e->file).text), consequence);
}

/* An earlier copy and the records since replace a later one. The first one has no replacement. */
static int mend_point(struct writer *w, struct stream *s, size_t i, struct error *err)
{
    struct point *point = &s->points[i];
    for (size_t k = 0; k < point->copy.n; k++) {
        int rc = is_damaged(w, &point->copy.at[k], err);
        if (rc == 1 && i > 0) {
            warn_of(w, &point->copy.at[k], "other files replace it");
            extents_close(&point->copy);
            s->needs_copy = s->p.has_transactions;
        } else if (rc == 1) {
            warn_of(w, &point->copy.at[k], "only the newest state stays restorable");
            w->spoiled_ms = manifest_newest_point_ms(&w->m);
        } else if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

static int mend_stream(struct writer *w, struct stream *s, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->extents.n; i++) {
        struct extent *e = &s->extents.at[i];
        rc = is_damaged(w, e, err);
        if (rc == 0) {
            e->lost = false; /* the operator may have put it back */
        } else if (rc == 1) {
            rc = e->lost ? 0 : copy_again(w, s, e, err);
        }
    }
    for (size_t i = 0; rc == 0 && i < s->n_points; i++) {
        rc = mend_point(w, s, i, err);
    }
    return rc;
}

/* The pass stores the present configuration if that was among them. */
static int mend_settings(struct writer *w, struct error *err)
{
    struct extents *list = &w->m.settings;
    for (size_t i = list->n; i-- > 0;) {
        int rc = is_damaged(w, &list->at[i], err);
        if (rc < 0) {
            return rc;
        }
        if (rc == 1) {
            warn_of(w, &list->at[i], "another version of the configuration replaces it");
            memmove(list->at + i, list->at + i + 1, (--list->n - i) * sizeof(*list->at));
        }
    }
    return 0;
}

/* The next visit writes a list again. */
static int mend_lists(struct writer *w, struct error *err)
{
    for (size_t i = 0; i < w->m.n_recordings; i++) {
        struct manifest_recording *r = w->m.recordings[i];
        int rc = is_damaged(w, &r->list, err);
        if (rc == 0) {
            rc = is_damaged(w, &r->additions, err);
        }
        if (rc < 0) {
            return rc;
        }
        r->work.suspect |= rc == 1;
    }
    return 0;
}

/* A commit writes the manifest and its index from memory. */
static int mend_contents(struct writer *w, struct error *err)
{
    int rc = is_damaged(w, &w->m.index, err);
    if (rc == 1) {
        warn_of(w, &w->m.index, "it is written again");
        w->m.index = (struct extent){0};
        return 0;
    }
    if (rc != 0 || !w->checked) {
        return rc;
    }
    rc = probe_manifest(w, err);
    w->has_mended |= rc != 0;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int mend_all(struct writer *w, struct error *err)
{
    int rc = mend_settings(w, err);
    for (size_t i = 0; rc == 0 && i < w->m.n_streams; i++) {
        rc = mend_stream(w, &w->m.streams[i], err);
    }
    if (rc == 0) {
        rc = mend_lists(w, err);
    }
    return rc == 0 ? mend_contents(w, err) : rc;
}
