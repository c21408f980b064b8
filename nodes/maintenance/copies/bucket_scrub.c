/* The scrub of recordings in the bucket. Buckets charge for requests and bytes, so a node reads one
 * object after each s3.scrub_ms. One home of each share does it.
 *
 *     read --wrong--> catch up --> read again --wrong--> fetch a copy --> upload --> catch up
 *                        '--> it was deleted                '--> none        deleted meanwhile <-'
 *
 * Each step finds its object in the view again, and gives up if it is gone. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/text/strbuf.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "nodes/services/health/condition.h"
#include "nodes/services/video/reading.h"
#include "store/bucket.h"
#include "views/accounts/restored.h"
#include "views/lifecycle/walk.h"
#include "views/recording/recording.h"
#include "views/store/notes.h"

#define SLICE_KEYS  32
#define SLICE_US    20000u
#define PASS_PAUSES 1440 /* between two passes: a day, by default */
/* A pass can take months, so a restart skips as many objects as this note counts. */
#define NOTE "bucket_scrub.objects"

struct bucket_scrub {
    struct copies *copies; /* NULL: closed; the request in flight frees it */
    const struct node *node;
    struct env_timer timer;
    bool is_waiting; /* for a request */
    struct view_catch_up catch_up;
    /* The pass */
    int64_t n_passed, n_to_skip; /* objects; -1: the note is not read yet */
    unsigned share;
    struct lifecycle_place place; /* before the object's key */
    unsigned nth;                 /* of that key's objects */
    /* The object */
    char channel[NAME_LEN_MAX + 1];
    char name[LIFECYCLE_OBJECT_MAX + 1];
    uint64_t size;
    bool was_wrong;
    struct metric *checked, *lost;
};

static void on_search(struct env_timer *timer);

static void pause_before(struct bucket_scrub *s, uint64_t n_pauses, env_timer_cb cb)
{
    env_timer_start(&s->timer, n_pauses * s->node->config->s3_scrub_ms * 1000, cb);
}

/* At the start of each request's callback. False: it is closed, and now freed. */
static bool resume(struct bucket_scrub *s)
{
    s->is_waiting = false;
    if (s->copies == NULL) {
        free(s);
        return false;
    }
    return true;
}

static void next_object(struct bucket_scrub *s)
{
    s->nth++;
    views_set_note(s->node->views, NOTE, ++s->n_passed);
    pause_before(s, 1, on_search);
}

/* --- Objects in the view --- */

struct visit {
    struct bucket_scrub *s;
    char channel[NAME_LEN_MAX + 1];
    /* Gets the key's object number `nth`. Its result is kept. */
    int (*cb)(struct visit *v, const struct lifecycle_stored *stored, const char *name);
    const struct http_body *body;
    int result; /* WEIR_ENOTFOUND: there is no such object */
};

/* A segment has several objects if a worker took over in its middle. NULL: not so many. */
static const char *object_name(const struct lifecycle_stored *stored, unsigned nth)
{
    const struct lifecycle_segment *segment = stored->segment;
    if (segment == NULL) {
        return nth == 0 ? stored->object->name : NULL;
    }
    for (unsigned i = 0; i < segment->n_extents; i++) {
        const char *name = segment->extents[i].object;
        if ((i == 0 || strcmp(name, segment->extents[i - 1].object) != 0) && nth-- == 0) {
            return name;
        }
    }
    return NULL;
}

static bool is_in_share(void *data, const char *channel)
{
    struct visit *v = data;
    str_print(v->channel, sizeof(v->channel), "%s", channel);
    return homes_partition(v->s->node->homes, channel) ==
           v->s->copies->shares[v->s->share].partition;
}

static int on_stored(void *data, const struct lifecycle_stored *stored)
{
    struct visit *v = data;
    const char *name = object_name(stored, v->s->nth);
    if (name != NULL &&
        (stored->segment == NULL || !lifecycle_segment_is_pending(stored->segment))) {
        v->result = v->cb(v, stored, name);
    }
    return 0;
}

/* Visits the key behind `place`. Returns as lifecycle_walk_selected. */
static int visit_key(struct visit *v, struct lifecycle_place *place)
{
    const struct lifecycle_selection selection = {.wants = is_in_share, .in_bucket = true};
    v->result = WEIR_ENOTFOUND;
    return lifecycle_walk_selected(v->s->node->views, &selection, place, 1, on_stored, v);
}

static int revisit(struct visit *v)
{
    struct lifecycle_place place = v->s->place;
    const int rc = visit_key(v, &place);
    return rc < 0 ? rc : v->result;
}

static bool range_is_good(const struct lifecycle_object *range, const struct http_body *body)
{
    return body != NULL && range->position + range->size <= body->len &&
           (!range->has_crc ||
            crc32c(0, body->data + range->position, range->size) == range->crc32c);
}

/* WEIR_ECORRUPT: the body is wrong, or absent. */
static int check_body(struct visit *v, const struct lifecycle_stored *stored, const char *name)
{
    if (strcmp(name, v->s->name) != 0) {
        return WEIR_ENOTFOUND;
    }
    if (stored->segment == NULL) {
        return range_is_good(stored->object, v->body) ? 0 : WEIR_ECORRUPT;
    }
    for (unsigned i = 0; i < stored->segment->n_parts;) {
        struct lifecycle_object range;
        i = reading_range(stored->segment, i, &range);
        if (strcmp(range.name, name) == 0 && !range_is_good(&range, v->body)) {
            return WEIR_ECORRUPT;
        }
    }
    return 0;
}

/* As recording_discards. */
static int is_discarded(const struct bucket_scrub *s)
{
    struct recording r = {0};
    const char *slash = strchr(s->name, '/');
    int rc = recording_open(s->node->views, s->channel, strtoull(s->name, NULL, 16), &r);
    if (rc == 0 && slash != NULL) {
        rc = recording_discards(&r, NULL, slash + 1, true);
    }
    recording_close(&r);
    return rc == WEIR_ENOTFOUND ? 1 : rc;
}

static bool catch_up(struct bucket_scrub *s, view_catch_up_cb cb)
{
    s->catch_up = (struct view_catch_up){.data = s};
    s->is_waiting =
        views_catch_up(s->node->views, VIEW_LIFECYCLE, s->channel, &s->catch_up, cb) == 0;
    return s->is_waiting;
}

/* --- Repair --- */

static void give_up(struct bucket_scrub *s, const char *reason)
{
    metric_add(s->lost, 1);
    log_error("bucket_object_lost", "channel=%s object=%s reason=" LOG_Q, s->channel, s->name,
              reason);
    next_object(s);
}

static void check_upload(struct env_timer *timer);

static void on_withdrawn(void *data, int status, struct http_body *body)
{
    struct bucket_scrub *s = data;
    (void)body;
    if (!resume(s)) {
        return;
    }
    if (status == 0 || status == WEIR_ENOTFOUND) {
        next_object(s);
    } else {
        pause_before(s, 1, check_upload);
    }
}

/* An erasure may have overtaken the upload. */
static void on_upload_known(struct view_catch_up *req, int status)
{
    struct bucket_scrub *s = req->data;
    if (!resume(s)) {
        return;
    }
    const struct s3_call call = {.verb = S3_DELETE, .name = s->name};
    const int discarded = status == 0 ? is_discarded(s) : status;
    const bool is_held = views_hold_key(s->node->views, VIEW_LIFECYCLE, s->channel);
    if (discarded == 0 || !is_held) {
        next_object(s);
        return;
    }
    s->is_waiting = discarded == 1 && bucket_ask(s->node->bucket, &call, on_withdrawn, s) == 0;
    if (!s->is_waiting) {
        pause_before(s, 1, check_upload);
    }
}

static void check_upload(struct env_timer *timer)
{
    struct bucket_scrub *s = timer->data;
    if (!catch_up(s, on_upload_known)) {
        on_upload_known(&s->catch_up, WEIR_EUNAVAILABLE);
    }
}

static void on_uploaded(void *data, int status, struct http_body *body)
{
    struct bucket_scrub *s = data;
    (void)body;
    if (!resume(s)) {
        return;
    }
    if (status == 0) {
        log_warn("bucket_object_repaired", "channel=%s object=%s", s->channel, s->name);
    } else {
        log_error("bucket_object_not_repaired", "channel=%s object=%s reason=" LOG_Q, s->channel,
                  s->name, error_name(status));
    }
    check_upload(&s->timer); /* a failed request may have stored it too */
}

static void on_copy(void *data, int status, struct http_body *body)
{
    struct bucket_scrub *s = data;
    if (!resume(s)) {
        return;
    }
    struct visit v = {.s = s, .cb = check_body, .body = body};
    const int rc = status == 0 ? revisit(&v) : WEIR_ECORRUPT;
    if (rc == WEIR_ECORRUPT) {
        give_up(s, "no node has a good copy");
        return;
    }
    const struct s3_call call = {.verb = S3_PUT, .name = s->name, .body = body};
    s->is_waiting = rc == 0 && bucket_ask(s->node->bucket, &call, on_uploaded, s) == 0;
    if (!s->is_waiting) {
        next_object(s);
    }
}

static int fetch_copy(struct visit *v, const struct lifecycle_stored *stored, const char *name)
{
    const struct reader reader = {.node = v->s->node,
                                  .once = true,
                                  .cb = on_copy,
                                  .data = v->s,
                                  .channel = v->s->channel,
                                  .is_unrecorded = true}; /* from anywhere but the bucket */
    return stored->segment != NULL ? reading_segment(&reader, stored->segment, name)
                                   : reading_object(&reader, stored->object);
}

static void repair(struct bucket_scrub *s, bool is_missing)
{
    struct visit v = {.s = s, .cb = fetch_copy};
    damage_count(DAMAGED_BUCKET);
    log_warn("bucket_object_damaged", "channel=%s object=%s what=%s", s->channel, s->name,
             is_missing ? "missing" : "wrong");
    const int rc = revisit(&v);
    s->is_waiting = rc == 0;
    if (rc != 0) {
        give_up(s, error_name(rc));
    }
}

/* --- Reading --- */

static void read_object(struct bucket_scrub *s);

static void on_caught_up(struct view_catch_up *req, int status)
{
    struct bucket_scrub *s = req->data;
    if (!resume(s)) {
        return;
    }
    if (status == 0 && is_discarded(s) == 0) {
        s->was_wrong = true;
        read_object(s);
    } else {
        next_object(s);
    }
}

/* A bucket that fails or refuses proves nothing about the object. */
static void on_read(void *data, int status, struct http_body *body)
{
    struct bucket_scrub *s = data;
    if (!resume(s)) {
        return;
    }
    struct visit v = {.s = s, .cb = check_body, .body = body};
    const bool has_answered = status == 0 || status == WEIR_ENOTFOUND;
    const bool is_wrong = has_answered && revisit(&v) == WEIR_ECORRUPT;
    metric_add(s->checked, has_answered && !s->was_wrong);
    if (is_wrong && s->was_wrong) {
        repair(s, status != 0);
    } else if (!is_wrong || !catch_up(s, on_caught_up)) {
        next_object(s);
    }
}

static void read_object(struct bucket_scrub *s)
{
    const struct s3_call call = {.verb = S3_GET, .name = s->name, .size_max = s->size};
    s->is_waiting = bucket_ask(s->node->bucket, &call, on_read, s) == 0;
    if (!s->is_waiting) {
        next_object(s);
    }
}

/* --- Passes --- */

static int choose(struct visit *v, const struct lifecycle_stored *stored, const char *name)
{
    struct bucket_scrub *s = v->s;
    str_print(s->channel, sizeof(s->channel), "%s", v->channel);
    str_print(s->name, sizeof(s->name), "%s", name);
    s->size = stored->segment != NULL ? stored->segment->size : stored->object->size;
    s->was_wrong = false;
    return 0;
}

static void begin_share(struct bucket_scrub *s, unsigned share)
{
    s->share = share;
    s->nth = 0;
    s->place = (struct lifecycle_place){0};
}

/* Moves on by one key, object or share. True: it has chosen an object to read. */
static bool search(struct bucket_scrub *s)
{
    const struct share *share = &s->copies->shares[s->share];
    if (share->duty != SHARE_OWN || homes_rank(s->node->homes, share->partition, s->share) != 0) {
        begin_share(s, s->share + 1);
        return false;
    }
    s->place.partition = share->view;
    struct visit v = {.s = s, .cb = choose};
    struct lifecycle_place behind = s->place;
    const int rc = visit_key(&v, &behind);
    if (v.result == 0 && s->n_passed >= s->n_to_skip) {
        return true;
    }
    if (v.result == 0) {
        s->n_passed++;
        s->nth++;
    } else if (rc == 1) {
        s->place = behind;
        s->nth = 0;
    } else {
        begin_share(s, s->share + 1);
    }
    return false;
}

static void on_search(struct env_timer *timer)
{
    struct bucket_scrub *s = timer->data;
    struct views *views = s->node->views;
    /* The bucket of a restored cluster may still belong to the original. */
    if (!views_current(views) || accounts_restore_holds(views) || s->copies->n_shares == 0) {
        pause_before(s, 1, on_search);
        return;
    }
    if (s->n_to_skip < 0) {
        s->n_to_skip = views_note(views, NOTE);
    }
    for (unsigned i = 0; i < SLICE_KEYS && s->share < s->copies->n_shares; i++) {
        if (search(s)) {
            read_object(s);
            return;
        }
    }
    if (s->share < s->copies->n_shares) {
        env_timer_start(timer, SLICE_US, on_search);
        return;
    }
    views_set_note(views, NOTE, 0);
    s->n_passed = s->n_to_skip = 0;
    begin_share(s, 0);
    pause_before(s, PASS_PAUSES, on_search);
}

int bucket_scrub_open(struct copies *c)
{
    struct bucket_scrub *s = calloc(1, sizeof(*s));
    if (s == NULL || env_timer_init(c->node->env, &s->timer) != 0) {
        free(s);
        return WEIR_ENOMEM;
    }
    s->copies = c;
    s->node = c->node;
    s->timer.data = s;
    s->n_to_skip = -1;
    s->checked = metric_counter("weir_bucket_scrub_objects_total", "",
                                "Objects in the bucket that this node has checked.");
    s->lost = condition_bucket_losses();
    c->bucket_scrub = s;
    if (c->node->bucket != NULL && c->config->s3_scrub_ms > 0) {
        pause_before(s, 1, on_search);
    }
    return 0;
}

void bucket_scrub_close(struct copies *c)
{
    struct bucket_scrub *s = c->bucket_scrub;
    if (s == NULL) {
        return;
    }
    c->bucket_scrub = NULL;
    s->copies = NULL;
    env_timer_close(&s->timer);
    if (!s->is_waiting) {
        free(s);
    }
}
