#include "nodes/api/stage/shown.h"

#include <string.h>

#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "views/recording/recording.h"

#define SHOWN_MAX 100 /* speakers of one broadcast; the newest ones count */
/* Appearances are ordered by their start. One that lasts longer than this may be missed. */
#define ON_AIR_MAX_MS 86400000

enum { WALK_IS_FULL = 1, WALK_IS_OVER };

struct shown {
    int64_t from_ms;
    struct appearance_key last; /* that the walk has read */
    unsigned n;                 /* each is the newest one that shows its speaker */
    unsigned n_unchecked;       /* they follow those */
    struct appearance appearances[SHOWN_MAX];
};

/* NULL: the broadcast does not show that speaker. */
static const struct appearance *newest_of(const struct shown *shown, uint32_t speaker)
{
    for (unsigned i = 0; i < shown->n; i++) {
        if (shown->appearances[i].key.speaker == speaker) {
            return &shown->appearances[i];
        }
    }
    return NULL;
}

static int note_overlap(void *data, const struct appearance *a)
{
    struct shown *shown = data;
    shown->last = a->key;
    if (a->end_ms != 0 && a->end_ms <= shown->from_ms) {
        return a->end_ms < shown->from_ms - ON_AIR_MAX_MS ? WALK_IS_OVER : 0;
    }
    if (newest_of(shown, a->key.speaker) == NULL) {
        shown->appearances[shown->n + shown->n_unchecked++] = *a;
    }
    return shown->n + shown->n_unchecked == SHOWN_MAX ? WALK_IS_FULL : 0;
}

/* A speaker who was cut out is no longer named. */
static bool is_shown(struct recording *r, const struct appearance *a)
{
    struct recording_row first;
    struct recording_row last;
    const int64_t end_ms = a->end_ms != 0 ? a->end_ms : INT64_MAX;
    if (a->end_ms == 0 && r->broadcast.ended_ms == 0) {
        return true;
    }
    if (recording_seek(r, RECORDING_APPEND_MS, a->key.start_ms, &first) != 0 ||
        recording_seek(r, RECORDING_APPEND_MS, end_ms, &last) != 0) {
        return false;
    }
    const struct recording_span span = {first.span.from, last.span.to};
    return recording_kept(r, span).position_us > 0;
}

static int keep_shown(struct api_request *req, uint64_t broadcast, struct shown *shown)
{
    struct recording r;
    const unsigned end = shown->n + shown->n_unchecked;
    int rc = recording_open_listed(req->views, req->name, broadcast, &r);
    for (unsigned i = shown->n; rc == 0 && i < end; i++) {
        const struct appearance a = shown->appearances[i];
        if (newest_of(shown, a.key.speaker) == NULL && is_shown(&r, &a)) {
            shown->appearances[shown->n++] = a;
        }
    }
    recording_close(&r);
    shown->n_unchecked = 0;
    return rc;
}

static int gather(struct api_request *req, uint64_t broadcast, struct shown *shown)
{
    int walked = WALK_IS_FULL;
    int rc = 0;
    while (rc == 0 && walked == WALK_IS_FULL && shown->n < SHOWN_MAX) {
        walked = appearances_before(req->views, req->name, shown->last, api_now_ms(req),
                                    note_overlap, shown);
        rc = walked < 0 ? walked : keep_shown(req, broadcast, shown);
    }
    return rc;
}

/* NULL: the request is answered. */
static const struct shown *find_shown(struct api_request *req, uint64_t broadcast)
{
    struct lifecycle_broadcast b;
    struct shown *shown = api_within_budget(req) ? api_alloc(req, sizeof(*shown)) : NULL;
    if (shown == NULL ||
        !api_check(req, lifecycle_broadcast(req->views, req->name, broadcast, &b), "broadcast")) {
        return NULL;
    }
    if (lifecycle_is_upload(&b) || lifecycle_is_rerun(&b)) {
        return shown;
    }
    const uint64_t began_ns = env_now_ns(req->node->env);
    shown->last.start_ms = b.ended_ms != 0 ? b.ended_ms : INT64_MAX;
    shown->from_ms = b.started_ms;
    int rc = gather(req, broadcast, shown);
    api_charge(req, began_ns);
    return api_check(req, rc, "broadcast") ? shown : NULL;
}

/* --- For reports --- */

static bool is_moderator(const struct api_request *req)
{
    enum account_role role = ACCOUNT_NONE;
    if (req->who.user[0] != '\0') {
        (void)standing_role(req->views, req->name, req->who.user, api_now_ms(req), &role);
    }
    return role >= ACCOUNT_MODERATOR || req->who.role >= ACCOUNT_STAFF;
}

static bool find_for_moderator(struct api_request *req, uint32_t id,
                               struct appearance *ret_appearance)
{
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL) {
        return false;
    }
    const struct speaker *speaker = stage_speaker(stage, id);
    if (speaker == NULL) {
        return api_check(
            req, appearance_of_speaker(req->views, req->name, id, api_now_ms(req), ret_appearance),
            "speaker");
    }
    *ret_appearance = (struct appearance){.key.speaker = id};
    memcpy(ret_appearance->name, speaker->name, sizeof(ret_appearance->name));
    memcpy(ret_appearance->user, speaker->user, sizeof(ret_appearance->user));
    return true;
}

bool stage_find_reported(struct api_request *req, uint64_t broadcast, uint32_t speaker,
                         const char *ticket, struct appearance *ret_appearance)
{
    if (!stage_require(req) || !api_catch_up(req, VIEW_LIFECYCLE, req->name)) {
        return false;
    }
    if (is_moderator(req)) {
        return find_for_moderator(req, speaker, ret_appearance);
    }
    if (broadcast == 0) {
        API_MALFORMED(req, "broadcast", "expected the broadcast that shows the speaker");
        return false;
    }
    if (!watch_admits_broadcast(req->node, req->name, broadcast, req->who.user, ticket)) {
        api_error(req, 403, "forbidden", "only those who may watch this video can report from it");
        return false;
    }
    const struct shown *shown = find_shown(req, broadcast);
    const struct appearance *found = shown != NULL ? newest_of(shown, speaker) : NULL;
    if (found == NULL) {
        return api_check(req, WEIR_ENOTFOUND, "speaker");
    }
    *ret_appearance = *found;
    return true;
}

/* --- For viewers --- */

static void get_speakers(struct api_request *req)
{
    const struct shown *shown = find_shown(req, node_id_parse(req->id));
    if (shown == NULL) {
        return;
    }
    json_t *speakers = json_array();
    for (unsigned i = 0; i < shown->n; i++) {
        const struct appearance *a = &shown->appearances[i];
        const bool is_hidden =
            a->user[0] != '\0' && accounts_hides_author(req->views, a->user, a->key.start_ms);
        if (!is_hidden) {
            speakers = json_with_element(
                speakers, JSON_OBJECT(JSON_INT("id", a->key.speaker), JSON_TEXT("name", a->name)));
        }
    }
    api_reply(req, 200, JSON_OBJECT(JSON_TAKE("speakers", speakers)));
}

const struct endpoint api_stage_shown[] = {
    API_ROW("GET", "/api/channels/NAME/broadcasts/ID/speakers", API_ANYONE, AT_HOME, UNCACHED,
            get_speakers, NULL, "ShownSpeakers",
            "the speakers whom a broadcast shows, newest first"),
    {0},
};
