/* Copies the files that the restored view names from the backup into this node's store. The other
 * nodes fetch their replicas from there. Files of cuts and deletions are never written. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "clients/cli/restore/files.h"
#include "clients/cli/restore/restore.h"
#include "nodes/founding/folder.h"
#include "proto/messages.h"
#include "store/store.h"
#include "views/recording/recording.h"
#include "views/recording/stored.h"

#define PAGE_KEYS 1000
#define ID_DIGITS 16
#define PATH_SIZE (CONFIG_PATH_MAX + 128)
/* A backup has only finished files, and copies them after their records. */
#define TAIL_US 60000000
#define SAME_US 1000 /* renditions round their times */

struct copying {
    struct history *h;
    struct restore *restore;
    struct names recordings;   /* "ID CHANNEL" */
    struct names missing;      /* objects */
    struct names incomplete;   /* ids of their broadcasts */
    struct names lost_exports; /* ids */
    struct bytes content;
    char folder[PATH_SIZE];               /* that is being filled; "": none */
    char last[STORE_OBJECT_NAME_MAX + 1]; /* object */
    struct error *err;
    bool has_error; /* `err` has its text */
};

static const char *path_of(const struct copying *c, const char *object, char path[PATH_SIZE])
{
    (void)snprintf(path, PATH_SIZE, "%s/store/%.2s/%.81s", c->restore->config->data_dir, object,
                   object);
    return path;
}

static bool is_stored(const struct copying *c, const char *object)
{
    char path[PATH_SIZE];
    struct stat st;
    return stat(path_of(c, object, path), &st) == 0;
}

/* --- Recordings --- */

static int note_recording(void *data, const struct recording *r)
{
    struct copying *c = data;
    char text[NAMES_TEXT_MAX + 1];
    (void)snprintf(text, sizeof(text), "%016" PRIx64 " %s", r->id, r->channel);
    return names_put(&c->recordings, text, (int64_t)r->id);
}

/* Later partitions are still empty, so a walk from this one ends with it. */
static int list_recordings(struct copying *c)
{
    struct lifecycle_place place = {.partition = c->h->source->partition};
    int rc = 1;
    while (rc == 1) {
        rc = recordings_stored(c->restore->views, NULL, &place, PAGE_KEYS, note_recording, c);
    }
    return rc;
}

static const char *channel_of(const struct named *recording)
{
    return recording->text + ID_DIGITS + 1;
}

static bool has_id(const struct names *ids, const char *text)
{
    char id[ID_DIGITS + 1];
    (void)snprintf(id, sizeof(id), "%.16s", text);
    return names_have(ids, id);
}

static int append(struct copying *c, const struct named *recording, const ProtobufCMessage *m)
{
    int rc = history_append(c->h, channel_of(recording), m, c->err);
    c->has_error = rc != 0;
    return rc;
}

/* An exempt recording may have been in the trash at T. The original has erased it in the bucket,
 * too. */
static int bring_back(struct copying *c, const struct named *n)
{
    const struct restore *r = c->restore;
    Weir__BroadcastTrash untrash = WEIR__BROADCAST_TRASH__INIT;
    Weir__RecordingRestore m = WEIR__RECORDING_RESTORE__INIT;
    struct recording recording;
    char id[ID_DIGITS + 1];
    (void)snprintf(id, sizeof(id), "%.*s", ID_DIGITS, n->text);
    const struct named *exempt = names_get(&r->facts.undeleted_recordings, id);
    bool is_exempt = exempt != NULL;
    int rc = recording_open(r->views, channel_of(n), (uint64_t)n->number, &recording);
    recording_close(&recording);
    m.broadcast_id = untrash.broadcast_id = (uint64_t)n->number;
    m.from_bucket = recording.moved && (r->bucket_is_lost || is_exempt) && r->info->has_media;
    untrash.by = message_text("operator");
    untrash.restore = untrash.by_staff = true;
    if (rc == 0 && is_exempt && exempt->number == UNDELETED_WHOLE &&
        recording.broadcast.trash.offset != 0) {
        rc = append(c, n, &untrash.base);
    }
    return rc == 0 && m.from_bucket ? append(c, n, &m.base) : rc;
}

static int export_again(struct copying *c, const struct named *n)
{
    Weir__RecordingRestore m = WEIR__RECORDING_RESTORE__INIT;
    m.broadcast_id = (uint64_t)n->number;
    m.export_lost = true;
    return append(c, n, &m.base);
}

/* --- Files --- */

/* A broadcast's folder and the two above it. */
static int leave_folder(struct copying *c)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < 3 && c->folder[0] != '\0'; i++) {
        rc = env_dir_sync(c->restore->env, c->folder, c->err);
        *strrchr(c->folder, '/') = '\0';
    }
    c->folder[0] = '\0';
    return rc;
}

static int enter_folder(struct copying *c, const char *path)
{
    size_t len = (size_t)(strrchr(path, '/') - path);
    if (strlen(c->folder) == len && strncmp(c->folder, path, len) == 0) {
        return 0;
    }
    int rc = leave_folder(c);
    memcpy(c->folder, path, len);
    c->folder[len] = '\0';
    return rc == 0 ? env_dir_make(c->restore->env, c->folder, c->err) : rc;
}

static int note_missing(struct copying *c, const char *object)
{
    char id[ID_DIGITS + 1];
    bool is_export = strncmp(object + ID_DIGITS, "/export-", strlen("/export-")) == 0;
    bool has_media = c->restore->info->has_media;
    (void)snprintf(id, sizeof(id), "%.16s", object);
    c->restore->totals.media_missing += !is_export;
    int rc = has_media ? names_put(&c->missing, object, 0) : 0;
    if (rc == 0 && is_export) {
        rc = names_put(&c->lost_exports, id, 0);
    } else if (rc == 0 && has_media) {
        rc = names_put(&c->incomplete, id, 0);
    }
    return rc == 0 ? 0 : error_set(c->err, rc, "no memory for the missing files");
}

/* A file that the backup lists but lacks is damage. Reading it again names it. */
static int refuse_lost(void *data, const struct backup_media *media)
{
    struct copying *c = data;
    if (!names_have(&c->missing, media->object) || media->removed_ms != 0) {
        return 0;
    }
    int rc = backup_media_get(c->restore->backup, media->object, &c->content, c->err);
    return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
}

/* A file that is there is whole, from an interrupted run. */
static int copy_object(struct copying *c, const char *object)
{
    struct restore *r = c->restore;
    char path[PATH_SIZE];
    if (strcmp(object, c->last) == 0 || !store_object_valid(object)) {
        return 0;
    }
    (void)snprintf(c->last, sizeof(c->last), "%s", object);
    restore_progress(r, c->h->source);
    bool is_there = is_stored(c, object);
    if (!is_there && !r->info->has_media) {
        return note_missing(c, object);
    }
    int rc = is_there ? 0 : backup_media_get(r->backup, object, &c->content, c->err);
    if (rc == WEIR_ENOTFOUND) {
        return note_missing(c, object);
    }
    rc = rc == 0 ? enter_folder(c, path_of(c, object, path)) : rc;
    if (rc == 0 && !is_there) {
        rc = file_replace(r->env, path, c->content.data, c->content.len, c->err);
    }
    r->totals.media_files++;
    return rc;
}

static int copy_stored(void *data, const struct lifecycle_stored *stored)
{
    struct copying *c = data;
    int rc = stored->object != NULL ? copy_object(c, stored->object->name) : 0;
    for (unsigned i = 0; rc == 0 && stored->segment != NULL && i < stored->segment->n_extents;
         i++) {
        rc = copy_object(c, stored->segment->extents[i].object);
    }
    c->has_error = rc != 0;
    return rc;
}

static int copy_files(struct copying *c)
{
    struct lifecycle_place place = {.partition = c->h->source->partition};
    int rc = 1;
    while (rc == 1) {
        rc = lifecycle_walk(c->restore->views, &place, PAGE_KEYS, copy_stored, c);
    }
    if (rc != 0) {
        return rc;
    }
    rc = leave_folder(c);
    if (rc == 0 && c->missing.map.n > 0) {
        rc = backup_media_each(c->restore->backup, refuse_lost, c, c->err);
    }
    c->has_error = rc != 0;
    return rc;
}

/* --- The missing end of a recording --- */

struct tail {
    const struct copying *c;
    const struct named *recording;
    int64_t end_us;  /* of the rendition; 0: not seen yet */
    int64_t from_us; /* the earliest missing segment of all renditions; INT64_MAX: none */
};

static int note_segment(void *data, const struct lifecycle_segment *s)
{
    struct tail *t = data;
    t->end_us = MAX(t->end_us, s->start_us + (int64_t)s->duration_us);
    if (t->end_us - s->start_us > TAIL_US) {
        return 1;
    }
    bool is_missing = false;
    for (unsigned i = 0; i < s->n_extents; i++) {
        is_missing = is_missing || !is_stored(t->c, s->extents[i].object);
    }
    if (is_missing && !s->removed) {
        t->from_us = MIN(t->from_us, s->start_us);
    }
    return !is_missing;
}

static int note_rendition(void *data, const struct lifecycle_rendition *rendition)
{
    struct tail *t = data;
    t->end_us = 0;
    int rc =
        lifecycle_segments(t->c->restore->views, channel_of(t->recording),
                           (uint64_t)t->recording->number, rendition->id, true, note_segment, t);
    return MIN(rc, 0);
}

/* A player would stall at a segment without a file. */
static int cut_tail(struct copying *c, const struct named *n)
{
    struct tail t = {.c = c, .recording = n, .from_us = INT64_MAX};
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    struct recording recording;
    struct recording_row row;
    m.broadcast_id = (uint64_t)n->number;
    m.by = message_text("operator");
    int rc =
        lifecycle_renditions(c->restore->views, channel_of(n), m.broadcast_id, note_rendition, &t);
    if (rc != 0 || t.from_us == INT64_MAX) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    rc = recording_open_listed(c->restore->views, channel_of(n), m.broadcast_id, &recording);
    rc = rc == 0 ? recording_seek(&recording, RECORDING_US, t.from_us + SAME_US, &row) : rc;
    recording_close(&recording);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    m.from_ms = row.span.from.position_us / 1000;
    return append(c, n, &m.base);
}

static int restore_all(struct copying *c)
{
    int rc = list_recordings(c);
    for (const struct named *n = NULL; rc == 0 && (n = names_next(&c->recordings, n));) {
        rc = bring_back(c, n);
    }
    rc = rc == 0 ? copy_files(c) : rc;
    for (const struct named *n = NULL; rc == 0 && (n = names_next(&c->recordings, n));) {
        if (has_id(&c->incomplete, n->text)) {
            rc = cut_tail(c, n);
        }
        if (rc == 0 && has_id(&c->lost_exports, n->text)) {
            rc = export_again(c, n);
        }
    }
    return rc;
}

int media_restore(struct history *h, struct error *err)
{
    struct copying c = {.h = h, .restore = h->restore, .err = err};
    bytes_init(&c.content, STORE_OBJECT_MAX);
    int rc = restore_all(&c);
    if (rc != 0 && !c.has_error) {
        (void)error_set(err, rc, "recordings of lifecycle-%u: %s", h->source->partition,
                        error_name(rc));
    }
    bytes_close(&c.content);
    names_close(&c.recordings);
    names_close(&c.missing);
    names_close(&c.incomplete);
    names_close(&c.lost_exports);
    return rc;
}
