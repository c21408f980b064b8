#include "nodes/services/directory/findable.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/utf8.h"
#include "net/json/text.h"
#include "nodes/services/transcripts/rows.h"
#include "nodes/services/video/recording_json.h"
#include "nodes/services/video/thumbnail.h"
#include "nodes/site/audience/origins.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "proto/messages.h"
#include "views/accounts/draft.h"
#include "views/recording/details.h"
#include "views/recording/stored.h"
#include "views/text.h"

#define SLICE_ITEMS    32
#define WALKS_COMPARED 64 /* the newest ones, to find a repetition */

enum job_kind { JOB_BROADCAST, JOB_CLIP, JOB_CHANNEL, JOB_PARTITION };

/* A job reads the newest state, so their order does not matter. */
struct job {
    struct list link;
    struct findable *findable;
    enum job_kind kind;
    char channel[NAME_LEN_MAX + 1];
    uint64_t id; /* of the broadcast, the clip or the partition */
    /* A walk reads broadcasts, then clips. */
    bool is_at_clips, must_forget_clips;
    unsigned left;                /* of this slice */
    int64_t before;               /* in a channel */
    struct lifecycle_place place; /* in a partition */
};

/* --- Entries --- */

static Weir__DirectoryEntry past_entry(const char *channel, uint64_t id)
{
    Weir__DirectoryEntry entry = WEIR__DIRECTORY_ENTRY__INIT;
    entry.channel = message_text(channel);
    entry.broadcast = id;
    entry.is_past = true;
    return entry;
}

static Weir__DirectoryEntry gone_clip(const char *channel, uint64_t id)
{
    static uint8_t empty[] = {'{', '}'};
    Weir__DirectoryEntry entry = past_entry(channel, id);
    entry.is_gone = true;
    entry.json = (ProtobufCBinaryData){sizeof(empty), empty};
    return entry;
}

static bool admits_all_users(enum audience_level level)
{
    return level == AUDIENCE_PUBLIC || level == AUDIENCE_USERS;
}

enum findable_reach findable_reach_of(enum audience_level channel, enum audience_level video)
{
    if (channel == AUDIENCE_PUBLIC && video == AUDIENCE_PUBLIC) {
        return FINDABLE_BY_ALL;
    }
    return admits_all_users(channel) && admits_all_users(video) ? FINDABLE_BY_USERS
                                                                : FINDABLE_BY_MEMBERS;
}

static void hash_number(uint32_t *hash, uint64_t number)
{
    uint8_t bytes[8];
    store_le64(bytes, number);
    *hash = crc32c(*hash, bytes, sizeof(bytes));
}

static int hash_guest(void *data, const char *user)
{
    uint32_t *hash = data;
    *hash = crc32c(*hash, user, strlen(user) + 1);
    return 0;
}

static int stop_at_origin(void *data, const struct account_audience *origin)
{
    (void)data;
    (void)origin;
    return 1;
}

/* A rerun that also needs the audiences of its origins gets no hash. */
static uint32_t reach_of_members(struct views *views, const char *channel, uint64_t broadcast)
{
    struct account_audience own;
    uint32_t hash = 0;
    if (watch_broadcast_audience(views, channel, broadcast, &own) != 0 ||
        origin_audiences(views, channel, broadcast, &own, stop_at_origin, NULL) != 0 ||
        accounts_invited_names(views, &own, hash_guest, &hash) != 0) {
        return FINDABLE_BY_MEMBERS;
    }
    hash_number(&hash, own.level);
    hash_number(&hash, own.tier);
    for (uint32_t i = 0; i < own.groups.n; i++) {
        hash_number(&hash, own.groups.ids[i]);
    }
    return hash > FINDABLE_BY_MEMBERS ? hash : FINDABLE_BY_MEMBERS;
}

bool findable_video_reach(struct views *views, const char *channel, uint64_t broadcast,
                          uint32_t *ret_reach)
{
    struct account_audience of_channel, of_video;
    if (accounts_channel_state_of(views, channel) != ACCOUNT_ACTIVE ||
        accounts_audience(views, channel, &of_channel) != 0 ||
        watch_needed_audience(views, channel, broadcast, &of_video) != 0 ||
        accounts_is_draft(views, channel, broadcast, &of_video)) {
        return false;
    }
    *ret_reach = findable_reach_of(of_channel.level, of_video.level);
    if (!admits_all_users(of_video.level)) {
        *ret_reach = reach_of_members(views, channel, broadcast);
    }
    return true;
}

static int add_chapter(void *texts, int64_t position_ms, const char *title, const char *category)
{
    char *chapters = ((struct findable_texts *)texts)->chapters;
    const size_t len = strlen(chapters);
    (void)position_ms;
    (void)category;
    if (len + strlen(title) + 1 > FINDABLE_CHAPTERS_MAX) {
        return 1;
    }
    (void)stpcpy(stpcpy(chapters + len, title), "\n");
    return 0;
}

int findable_texts_read(struct recording *r, struct findable_texts *ret_texts)
{
    Weir__RecordingDetails *details = NULL;
    int rc = recording_details_get(r, &details);
    if (rc != 0) {
        return rc;
    }
    const char *description = details->description;
    const size_t len = utf8_whole(description, strnlen(description, FINDABLE_DESCRIPTION_MAX));
    memcpy(ret_texts->description, description, len);
    ret_texts->description[len] = ret_texts->chapters[0] = '\0';
    rc = transcript_chapters(r, add_chapter, ret_texts);
    return rc < 0 ? rc : 0;
}

/* The entry borrows `path` and `texts`. */
static int add_details(struct views *views, Weir__DirectoryEntry *entry,
                       char path[THUMBNAIL_PATH_SIZE], struct findable_texts *texts)
{
    struct recording r;
    Weir__RecordingDetails *details = NULL;
    int rc = recording_open(views, entry->channel, entry->broadcast, &r);
    if (rc == 0) {
        rc = recording_details_get(&r, &details);
    }
    if (rc == 0) {
        entry->date_ms = details->date_ms;
        entry->has_thumbnail = thumbnail_path(&r, details, path);
        entry->thumbnail_query = path + strcspn(path, "?");
        entry->description = texts->description;
        entry->chapters = texts->chapters;
        rc = findable_texts_read(&r, texts);
    }
    recording_close(&r);
    return rc;
}

/* `b` NULL, or no recording that anybody finds: it is gone. */
static int put_broadcast(const struct findable *f, const char *channel, uint64_t id,
                         const struct lifecycle_broadcast *b)
{
    Weir__DirectoryEntry entry = past_entry(channel, id);
    struct lifecycle_info info;
    struct findable_texts texts;
    char thumbnail[THUMBNAIL_PATH_SIZE];
    if (b == NULL || !lifecycle_is_recording(b) || b->trash.offset != 0 ||
        !findable_video_reach(f->views, channel, id, &entry.reach)) {
        entry.is_gone = true;
        return f->cb(f->data, &entry);
    }
    int rc = lifecycle_info(f->views, channel, id, &info);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    entry.started_ms = b->started_ms;
    entry.duration_ms = b->duration_us / 1000;
    entry.title = info.title;
    entry.category = info.category;
    rc = add_details(f->views, &entry, thumbnail, &texts);
    return rc == 0 ? f->cb(f->data, &entry) : rc;
}

/* For free(); NULL: it failed. It names the broadcast even after its deletion, so that a deletion
 * changes no entry of a clip. */
static char *clip_text(struct views *views, const char *channel, const struct clip *clip,
                       int64_t started_ms)
{
    json_t *json = clip_json(views, channel, clip);
    json_t *origin =
        json_pack("{s:o, s:I}", "broadcast", json_sprintf("%016" PRIx64, clip->broadcast),
                  "started_ms", (json_int_t)started_ms);
    char *text = json_object_update(json, origin) == 0 ? json_to_text(json, JSON_COMPACT) : NULL;
    json_decref(origin);
    json_decref(json);
    return text;
}

/* `clip` NULL, or one that nobody finds: it is gone. */
static int put_clip(const struct findable *f, const char *channel, uint64_t id,
                    const struct clip *clip)
{
    Weir__DirectoryEntry entry = gone_clip(channel, id);
    struct lifecycle_broadcast b = {0};
    int rc = clip != NULL ? lifecycle_broadcast(f->views, channel, clip->broadcast, &b) : 0;
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (clip == NULL || standing_hides_title(f->views, channel, clip->by, clip->created_ms) ||
        !findable_video_reach(f->views, channel, clip->broadcast, &entry.reach)) {
        return f->cb(f->data, &entry);
    }
    char *text = clip_text(f->views, channel, clip, b.started_ms);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    entry.is_gone = false;
    entry.started_ms = clip->created_ms;
    entry.title = message_text(clip->title);
    entry.json = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
    rc = f->cb(f->data, &entry);
    free(text);
    return rc;
}

static int read_broadcast(const struct findable *f, const char *channel, uint64_t id)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(f->views, channel, id, &b);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return put_broadcast(f, channel, id, rc == 0 ? &b : NULL);
}

static int read_clip(void *findable, const char *channel, uint64_t id)
{
    const struct findable *f = findable;
    struct clip clip;
    int rc = clip_get(f->views, channel, id, &clip);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return put_clip(f, channel, id, rc == 0 ? &clip : NULL);
}

/* --- Walks. 1: the slice has ended; 0: the broadcasts or the clips have --- */

static int on_channel_broadcast(void *data, const struct lifecycle_broadcast *b)
{
    struct job *job = data;
    if (job->left == 0) {
        return 1;
    }
    job->left--;
    job->before = b->start_offset;
    return put_broadcast(job->findable, job->channel, b->id, b);
}

static int on_channel_clip(void *data, const struct clip *clip)
{
    struct job *job = data;
    if (job->left == 0) {
        return 1;
    }
    job->left--;
    job->before = clip->offset;
    return put_clip(job->findable, job->channel, clip->id, clip);
}

static int walk_channel(struct job *job)
{
    const struct findable *f = job->findable;
    job->left = SLICE_ITEMS;
    if (!job->is_at_clips) {
        return lifecycle_broadcasts_before(f->views, job->channel, job->before,
                                           on_channel_broadcast, job);
    }
    if (job->must_forget_clips) { /* a cut removes clips without naming them */
        Weir__DirectoryEntry restart = gone_clip(job->channel, 0);
        restart.restarts_clips = true;
        job->must_forget_clips = false;
        int rc = f->cb(f->data, &restart);
        return rc != 0 ? rc : 1;
    }
    return clips_before(f->views, job->channel, job->before, on_channel_clip, job);
}

static int on_partition_broadcast(void *data, const char *channel,
                                  const struct lifecycle_broadcast *b)
{
    const struct job *job = data;
    return job->place.partition != job->id ? 1 : put_broadcast(job->findable, channel, b->id, b);
}

static int walk_partition(struct job *job)
{
    struct findable *f = job->findable;
    if (job->is_at_clips) {
        return clips_stored_in(f->views, &job->place, SLICE_ITEMS, read_clip, f);
    }
    int rc = lifecycle_listed(f->views, &job->place, SLICE_ITEMS, on_partition_broadcast, job);
    return job->place.partition != job->id ? 0 : rc;
}

static void walk_begin(struct job *job, bool is_at_clips)
{
    job->is_at_clips = is_at_clips;
    job->before = INT64_MAX;
    job->place = (struct lifecycle_place){.partition = (uint32_t)job->id};
}

/* --- Jobs --- */

void findable_init(struct findable *f, struct views *views)
{
    *f = (struct findable){.views = views};
    list_init(&f->singles);
    list_init(&f->walks);
}

static void job_free(struct job *job)
{
    job->findable->n_jobs--;
    free(job);
}

void findable_clear(struct findable *f)
{
    list_move_all(&f->singles, &f->walks);
    for (struct list *it = list_pop(&f->singles); it != NULL; it = list_pop(&f->singles)) {
        job_free(list_entry(it, struct job, link));
    }
}

static int job_add(struct findable *f, struct job wanted, const char *channel)
{
    if (f->n_jobs == FINDABLE_JOBS_MAX) {
        return WEIR_EBUSY;
    }
    struct job *job = malloc(sizeof(*job));
    if (job == NULL) {
        return WEIR_ENOMEM;
    }
    *job = wanted;
    job->findable = f;
    text_copy(job->channel, sizeof(job->channel), channel);
    walk_begin(job, false);
    bool is_walk = job->kind == JOB_CHANNEL || job->kind == JOB_PARTITION;
    list_push_back(is_walk ? &f->walks : &f->singles, &job->link);
    f->n_jobs++;
    return 1;
}

int findable_note_partition(struct findable *f, uint32_t lifecycle_partition)
{
    return job_add(f, (struct job){.kind = JOB_PARTITION, .id = lifecycle_partition}, "");
}

/* A channel that changes again and again has one walk, which begins anew. */
static int note_channel(struct findable *f, const char *channel, bool must_forget_clips)
{
    struct list *it = f->walks.prev;
    for (unsigned i = 0; i < WALKS_COMPARED && it != &f->walks; i++, it = it->prev) {
        struct job *job = list_entry(it, struct job, link);
        if (strcmp(job->channel, channel) == 0) {
            job->must_forget_clips = job->must_forget_clips || must_forget_clips;
            walk_begin(job, false);
            return 1;
        }
    }
    return job_add(f, (struct job){.kind = JOB_CHANNEL, .must_forget_clips = must_forget_clips},
                   channel);
}

int findable_note_change(struct findable *f, const struct changed_videos *change)
{
    assert(change->kind != CHANGED_MAKER && change->kind != CHANGED_USER);
    if (change->kind == CHANGED_CHANNEL || change->kind == CHANGED_CUT) {
        const int rc = note_channel(f, change->channel, change->kind == CHANGED_CUT);
        if (rc < 0 || change->id == 0) { /* a walk does not meet a deleted broadcast */
            return rc;
        }
    }
    const enum job_kind kind = change->kind == CHANGED_CLIP ? JOB_CLIP : JOB_BROADCAST;
    return job_add(f, (struct job){.kind = kind, .id = change->id}, change->channel);
}

static int read_singles(struct findable *f)
{
    int rc = 0;
    for (unsigned i = 0; i < SLICE_ITEMS && rc == 0 && !list_empty(&f->singles); i++) {
        struct job *job = list_entry(list_pop(&f->singles), struct job, link);
        rc = job->kind == JOB_CLIP ? read_clip(f, job->channel, job->id)
                                   : read_broadcast(f, job->channel, job->id);
        job_free(job);
    }
    return rc;
}

/* Walks take turns, so a large channel delays no other. */
static int read_walk(struct findable *f)
{
    struct job *job = list_entry(list_pop(&f->walks), struct job, link);
    int rc = job->kind == JOB_CHANNEL ? walk_channel(job) : walk_partition(job);
    if (rc < 0 || (rc == 0 && job->is_at_clips)) {
        job_free(job);
        return rc;
    }
    if (rc == 0) {
        walk_begin(job, true);
    }
    list_push_back(&f->walks, &job->link);
    return 0;
}

int findable_read(struct findable *f, findable_cb cb, void *data)
{
    f->cb = cb;
    f->data = data;
    int rc = read_singles(f);
    if (rc == 0 && !list_empty(&f->walks)) {
        rc = read_walk(f);
    }
    return rc != 0 ? rc : f->n_jobs > 0;
}
