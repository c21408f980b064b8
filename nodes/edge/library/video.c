#include "nodes/edge/library/video.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "nodes/edge/library/words.h"
#include "nodes/site/audience/origins.h"
#include "views/accounts/draft.h"
#include "views/recording/details.h"
#include "views/upload/sources.h"

struct guests {
    size_t n;
    uint64_t hashes[AUDIENCE_GUESTS_MAX];
};

/* Its key is random, so that nobody can choose a colliding name. */
static uint64_t hash_of(const void *data, size_t len)
{
    static uint8_t key[crypto_shorthash_KEYBYTES];
    static bool has_key;
    uint8_t hash[crypto_shorthash_BYTES];
    if (!has_key) {
        crypto_shorthash_keygen(key);
        has_key = true;
    }
    (void)crypto_shorthash(hash, data, len, key);
    return load_be64(hash);
}

uint64_t library_guest_hash(const char *user)
{
    return hash_of(user, strlen(user));
}

static int add_guest(void *data, const char *user)
{
    struct guests *guests = data;
    if (guests->n == AUDIENCE_GUESTS_MAX) {
        return WEIR_ECORRUPT;
    }
    guests->hashes[guests->n++] = library_guest_hash(user);
    return 0;
}

/* A rerun also needs the audiences of its origins. Their scopes stand for them. */
static int add_origin(void *data, const struct account_audience *audience)
{
    uint64_t *rule = data;
    const char *scope = audience != NULL ? audience->scope : "";
    const uint64_t parts[] = {*rule, hash_of(scope, strlen(scope))};
    *rule = hash_of(parts, sizeof(parts));
    return 0;
}

static int read_rights(struct views *views, const char *channel, struct library_video *v,
                       struct guests *ret_guests)
{
    struct account_audience a;
    ret_guests->n = 0;
    int rc = accounts_broadcast_audience(views, channel, v->id, v->started_ms, &a);
    if (rc == 0 && a.level != AUDIENCE_PUBLIC) {
        rc = accounts_invited_names(views, &a, add_guest, ret_guests);
    }
    if (rc != 0) {
        return rc;
    }
    v->is_draft = v->is_upload && accounts_is_draft(views, channel, v->id, &a);
    const uint64_t parts[] = {a.level, a.tier, v->is_draft,
                              hash_of(a.groups.ids, a.groups.n * sizeof(a.groups.ids[0]))};
    v->rule = hash_of(parts, sizeof(parts));
    if (v->is_rerun) {
        rc = origin_audiences(views, channel, v->id, &a, add_origin, &v->rule);
        rc = rc == 0 ? origins_narrow(views, channel, v->id, &a) : rc;
    }
    v->level = a.level;
    return rc;
}

/* NULL: out of memory. */
static struct library_video *pack(const struct library_video *facts, const struct guests *guests,
                                  const char *title, const char *description)
{
    char key[WORDS_KEY_SIZE];
    words_sort_key(title, key);
    const size_t guest_bytes = guests->n * sizeof(guests->hashes[0]);
    const size_t text_bytes = strlen(key) + 1 + strlen(title) + 1 + strlen(description) + 1;
    struct library_video *v = malloc(sizeof(*v) + guest_bytes + text_bytes);
    if (v == NULL) {
        return NULL;
    }
    *v = *facts;
    v->bytes = sizeof(*v) + guest_bytes + text_bytes;
    v->n_guests = guests->n;
    memcpy(v->guests, guests->hashes, guest_bytes);
    char *at = (char *)&v->guests[guests->n];
    v->sort_key = at;
    at = stpcpy(at, key) + 1;
    v->title = at;
    at = stpcpy(at, title) + 1;
    v->description = at;
    (void)stpcpy(at, description);
    return v;
}

static int read_open(struct views *views, const struct recording *r, enum video_depth depth,
                     struct library_video **ret)
{
    const struct lifecycle_broadcast *b = &r->broadcast;
    Weir__RecordingDetails *details = NULL;
    struct lifecycle_info info;
    struct guests guests;
    uint64_t n_views = 0;
    int rc = lifecycle_info(views, r->channel, r->id, &info);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc = recording_details_get(r, &details);
    }
    if (rc == 0) {
        rc = recording_views(r, &n_views);
    }
    if (rc != 0) {
        return rc;
    }
    struct library_video facts = {
        .id = r->id,
        .start_offset = b->start_offset,
        .started_ms = b->started_ms,
        .ended_ms = b->ended_ms,
        .date_ms = details->date_ms != 0 ? details->date_ms : b->started_ms,
        .duration_ms = b->duration_us / 1000,
        .views = (int64_t)(info.views + n_views),
        .is_upload = lifecycle_is_upload(b),
        .is_rerun = lifecycle_is_rerun(b),
        .is_imported = lifecycle_is_upload(b) && upload_source_is_known(views, r->channel, r->id),
        .lacks_description = depth == FOR_LISTS && details->description[0] != '\0',
    };
    rc = read_rights(views, r->channel, &facts, &guests);
    if (rc != 0) {
        return rc;
    }
    char *title = words_fold(info.title, LIFECYCLE_TITLE_MAX);
    char *description =
        words_fold(depth == FOR_SEARCH ? details->description : "", VIDEO_SEARCHED_MAX);
    *ret = title != NULL && description != NULL ? pack(&facts, &guests, title, description) : NULL;
    free(title);
    free(description);
    return *ret != NULL ? 0 : WEIR_ENOMEM;
}

int library_video_read(struct views *views, const char *channel, uint64_t id,
                       enum video_depth depth, struct library_video **ret_video)
{
    struct recording r;
    int rc = recording_open_listed(views, channel, id, &r);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_is_recording(&r.broadcast) ? read_open(views, &r, depth, ret_video)
                                              : WEIR_ENOTFOUND;
    recording_close(&r);
    return rc;
}

int library_running_read(struct views *views, const char *channel, struct library_video **ret_video)
{
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    struct recording r;
    if (live == NULL || live->broadcast.origin == ORIGIN_RERUN) {
        return WEIR_ENOTFOUND;
    }
    int rc = recording_open_listed(views, channel, live->broadcast.id, &r);
    if (rc == 0) {
        rc = read_open(views, &r, FOR_LISTS, ret_video);
    }
    recording_close(&r);
    return rc;
}
