#include "nodes/edge/hls/derived.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "media/package/cmaf.h"
#include "media/package/rendition.h"
#include "media/package/repack.h"
#include "media/text/webvtt.h"
#include "nodes/edge/hls/reload.h"
#include "nodes/edge/listings/kept.h"
#include "nodes/services/video/reading.h"

#define BYTES_MAX (1u << 30)
#define NAME_SIZE 224

struct edge_derived {
    unsigned refs;
    struct lru kept;
};

enum input_kind { INPUT_INIT, INPUT_SEGMENT, INPUT_PREVIOUS, INPUT_KINDS };

/* A response whose inputs are being read. */
struct derivation {
    struct http_exchange *ex;
    struct edge_path path;
    struct edge_derived *derived;
    char name[NAME_SIZE], state[EDGE_STATE_MAX]; /* among the kept ones */
    struct reader reader;                        /* for all inputs */
    unsigned n_waiting;                          /* readings, and one until all have been started */
    int status;                                  /* the first failure */
    bool is_removed, is_unrecorded;
    struct input {
        struct derivation *owner;
        struct http_body *body;
    } inputs[INPUT_KINDS];
};

struct edge_derived *edge_derived_new(void)
{
    struct edge_derived *derived = calloc(1, sizeof(*derived));
    if (derived != NULL) {
        derived->refs = 1;
        edge_kept_init_segments(&derived->kept);
    }
    return derived;
}

void edge_derived_unref(struct edge_derived *derived)
{
    if (derived != NULL && --derived->refs == 0) {
        lru_clear(&derived->kept);
        free(derived);
    }
}

bool edge_is_derived(const struct edge_path *path)
{
    return path->form != EDGE_FORM_STORED || edge_move_exists(&path->move);
}

static bool is_text(const struct edge_path *path)
{
    return rendition_of(path->rendition).kind == RENDITION_CAPTIONS;
}

static enum repack_tracks tracks_of(const struct edge_path *path)
{
    switch (path->form) {
    case EDGE_FORM_VIDEO:
        return REPACK_VIDEO;
    case EDGE_FORM_AUDIO:
        return REPACK_AUDIO;
    case EDGE_FORM_IFRAMES:
        return REPACK_FIRST_FRAME;
    default:
        return REPACK_ALL;
    }
}

/* --- The response --- */

static struct box_contents contents_of(const struct derivation *d, enum input_kind kind)
{
    const struct http_body *body = d->inputs[kind].body;
    return body != NULL ? (struct box_contents){body->data, body->len} : (struct box_contents){0};
}

static int make_bytes(const struct derivation *d, struct bytes *out)
{
    const struct edge_move *move = &d->path.move;
    const struct repack what = {.tracks = tracks_of(&d->path),
                                .sequence = (uint32_t)d->path.msn + 1,
                                .init = contents_of(d, INPUT_INIT),
                                .segment = contents_of(d, INPUT_SEGMENT),
                                .back_ticks = (int64_t)move->back_ticks,
                                .previous = contents_of(d, INPUT_PREVIOUS),
                                .previous_back_ticks = (int64_t)move->previous_back_ticks};
    if (d->path.target == EDGE_INIT) {
        return repack_init(&what, out);
    }
    if (is_text(&d->path)) {
        webvtt_put_earlier(out, (const char *)what.segment.data, what.segment.len,
                           edge_move_back_ms(move));
        return 0;
    }
    const int rc = repack_segment(&what, out);
    if (rc == 0 && edge_path_is_split(http_path(d->ex))) {
        cmaf_hide_sound(out->data, out->len);
    }
    return rc;
}

static const char *content_type_of(const struct edge_path *path)
{
    if (is_text(path)) {
        return WEBVTT_TYPE;
    }
    return path->form == EDGE_FORM_AUDIO ? "audio/mp4" : "video/mp4";
}

/* Takes the reference. */
static void send_body(struct http_exchange *ex, const struct edge_path *path,
                      struct http_body *body)
{
    const struct http_entity entity = {
        .body = body, .content_type = content_type_of(path), .headers = EDGE_IMMUTABLE EDGE_CORS};
    http_respond_entity(ex, &entity);
}

static void respond(const struct derivation *d)
{
    if (d->is_removed) {
        edge_error(d->ex, 410, "this video has been removed\n");
        return;
    }
    if (d->status != 0 && d->is_unrecorded) {
        edge_error(d->ex, 404, "this video was not recorded\n");
        return;
    }
    struct bytes out;
    bytes_init(&out, BYTES_MAX);
    const uint64_t began_ns = env_now_ns(d->reader.node->env);
    const int rc = d->status != 0 ? d->status : make_bytes(d, &out);
    http_charge(d->ex, env_now_ns(d->reader.node->env) - began_ns);
    struct http_body *body = edge_rendered(d->ex, rc, "media", &out);
    if (body != NULL) {
        edge_kept_add(&d->derived->kept, d->name, d->state, body);
        send_body(d->ex, &d->path, body);
    }
}

/* --- The inputs --- */

static void note_status(struct derivation *d, int status)
{
    if (d->status == 0) {
        d->status = status;
    }
}

static void end_one_wait(struct derivation *d)
{
    if (--d->n_waiting > 0) {
        return;
    }
    respond(d);
    for (unsigned i = 0; i < INPUT_KINDS; i++) {
        http_body_unref(d->inputs[i].body);
    }
    edge_derived_unref(d->derived);
    free(d);
}

static void on_read(void *data, int status, struct http_body *body)
{
    struct input *input = data;
    if (status == 0) {
        input->body = http_body_ref(body);
    }
    note_status(input->owner, status);
    end_one_wait(input->owner);
}

static struct reader reader_for(struct derivation *d, enum input_kind kind)
{
    struct reader reader = d->reader;
    d->inputs[kind].owner = d;
    reader.data = &d->inputs[kind];
    return reader;
}

static void note_started(struct derivation *d, int rc)
{
    d->n_waiting += rc == 0;
    note_status(d, rc);
}

static void read_object(struct derivation *d, enum input_kind kind,
                        const struct lifecycle_object *object)
{
    const struct reader reader = reader_for(d, kind);
    note_started(d, reading_object(&reader, object));
}

static void read_segment(struct derivation *d, enum input_kind kind,
                         const struct lifecycle_segment *s)
{
    struct reader reader = reader_for(d, kind);
    reader.is_unrecorded = s->unrecorded != GAP_NONE;
    d->is_unrecorded |= reader.is_unrecorded;
    if (d->path.form != EDGE_FORM_IFRAMES) {
        note_started(d, reading_segment(&reader, s, NULL));
        return;
    }
    struct lifecycle_object first_part;
    lifecycle_part_object(s, 0, &first_part);
    note_started(d, reading_object(&reader, &first_part));
}

static int read_previous(void *data, const struct lifecycle_segment *s)
{
    struct derivation *d = data;
    d->is_removed = s->removed;
    if (!s->complete || !lifecycle_segment_is_playable(s)) {
        return WEIR_ENOTFOUND;
    }
    read_segment(d, INPUT_PREVIOUS, s);
    return 0;
}

static void name_result(const struct edge *e, struct derivation *d)
{
    const struct edge_path *path = &d->path;
    char folder[EDGE_MOVE_FOLDER_SIZE];
    edge_move_folder(&path->move, folder);
    (void)snprintf(d->name, sizeof(d->name), "%s %" PRIx64 " %s %d %d %d %s%" PRIx64, path->channel,
                   path->broadcast, path->rendition, (int)path->target, (int)path->form,
                   edge_path_is_split(http_path(d->ex)), folder, path->msn);
    (void)snprintf(d->state, sizeof(d->state), "%" PRIx64, e->n_removals);
}

/* NULL: the request was answered. */
static struct derivation *derivation_new(struct edge *e, struct http_exchange *ex,
                                         const struct edge_path *path, bool is_live)
{
    struct derivation wanted = {.ex = ex, .path = *path, .derived = e->derived, .n_waiting = 1};
    name_result(e, &wanted);
    metric_add(e->media, 1);
    struct http_body *kept = edge_kept_find(&e->derived->kept, wanted.name, wanted.state);
    if (kept != NULL) {
        send_body(ex, path, kept);
        return NULL;
    }
    if (!http_within_budget(ex)) {
        return NULL;
    }
    struct derivation *d = malloc(sizeof(*d));
    if (d == NULL) {
        edge_fail(ex, WEIR_ENOMEM, "media");
        return NULL;
    }
    *d = wanted;
    d->derived->refs++;
    d->reader = (struct reader){
        .node = e->node, .cb = on_read, .channel = d->path.channel, .is_live = is_live};
    return d;
}

void edge_derived_init(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                       const struct lifecycle_object *init, bool is_live)
{
    struct derivation *d = derivation_new(e, ex, path, is_live);
    if (d != NULL) {
        read_object(d, INPUT_INIT, init);
        end_one_wait(d);
    }
}

static void read_init_of(struct derivation *d, uint32_t rendition,
                         const struct lifecycle_segment *s)
{
    struct lifecycle_object init;
    const struct edge_path *path = &d->path;
    const int rc =
        published_init(d->reader.node, path->channel, path->broadcast, rendition, s->init, &init);
    note_status(d, rc);
    if (rc == 0) {
        read_object(d, INPUT_INIT, &init);
    }
}

void edge_derived_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                          uint32_t rendition, const struct lifecycle_segment *segment, bool is_live)
{
    struct derivation *d = derivation_new(e, ex, path, is_live);
    if (d == NULL) {
        return;
    }
    read_segment(d, INPUT_SEGMENT, segment);
    if (!is_text(path)) {
        read_init_of(d, rendition, segment);
    }
    const bool has_audio = path->form == EDGE_FORM_STORED || path->form == EDGE_FORM_AUDIO;
    if (path->move.has_previous && has_audio && !is_text(path)) {
        note_status(d, edge_published_segment(e->node, path, rendition, path->move.previous_msn,
                                              read_previous, d));
    }
    end_one_wait(d);
}
