#include "nodes/api/keys/reseal.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/site/secrets/keyring.h"

#define SLICE_RECORDS    32
#define RECORD_BYTES_MAX (128U << 10)

struct rewrite {
    struct resealer *resealer;
    char key[PRIVATE_KEY_MAX]; /* "": not in use */
    struct bytes written;
    struct bytes overtaken; /* another writer's record that precedes `written`; empty: none */
    bool folded;            /* `written` was */
    struct view_submit submit;
};

struct resealer {
    struct api *api;
    unsigned kind; /* index into keyring_sealed_kinds */
    struct private_place place;
    bool found; /* in this pass: a record with an earlier key */
    struct rewrite rewrites[SLICE_RECORDS];
    unsigned n_writing;
    struct view_listener listener;
    bool freed;
};

/* --- Writing --- */

static void on_written(struct view_submit *submit, int status, enum verdict verdict);

static int submit(struct rewrite *w)
{
    w->folded = false;
    w->submit.data = w;
    return views_submit(w->resealer->api->node->views, VIEW_PRIVATE, w->key, w->written.data,
                        w->written.len, &w->submit, on_written);
}

static void release(struct rewrite *w)
{
    bytes_close(&w->written);
    bytes_close(&w->overtaken);
    w->key[0] = '\0';
}

static void on_written(struct view_submit *done, int status, enum verdict verdict)
{
    struct rewrite *w = done->data;
    struct resealer *r = w->resealer;
    struct api *api = r->api;
    (void)status; /* the next pass finds a record that was not stored */
    (void)verdict;
    if (w->overtaken.len > 0) {
        bytes_close(&w->written);
        w->written = w->overtaken;
        bytes_init(&w->overtaken, RECORD_BYTES_MAX);
        int rc = submit(w);
        if (rc == 0) {
            return;
        }
        log_error("change_overwritten", "key=%s reason=\"%s\"", w->key, error_name(rc));
    }
    release(w);
    if (--r->n_writing == 0 && r->freed) {
        resealer_free(r);
    }
    api_release(api);
}

static void see(struct rewrite *w, const Weir__PrivateRecord *record)
{
    struct bytes seen;
    bytes_init(&seen, RECORD_BYTES_MAX);
    message_pack(&seen, &record->base);
    bool is_own = bytes_error(&seen) == 0 && seen.len == w->written.len &&
                  memcmp(seen.data, w->written.data, seen.len) == 0;
    if (!is_own) {
        bytes_reset(&w->overtaken); /* this one is newer */
    }
    if (!is_own && !w->folded && bytes_error(&seen) == 0) {
        bytes_put(&w->overtaken, seen.data, seen.len);
    }
    w->folded = w->folded || is_own;
    bytes_close(&seen);
}

static void on_event(void *data, const struct view_event *event)
{
    struct resealer *r = data;
    const Weir__PrivateRecord *record = event->record;
    char key[PRIVATE_KEY_MAX];
    if (r->n_writing == 0 || record == NULL || event->verdict != VERDICT_OK) {
        return;
    }
    private_key(record->body_case, record->name, key);
    for (unsigned i = 0; i < SLICE_RECORDS; i++) {
        if (strcmp(r->rewrites[i].key, key) == 0) {
            see(&r->rewrites[i], record);
        }
    }
}

/* --- Reading --- */

static bool has_earlier_key(const struct seal *seal, const ProtobufCBinaryData *field)
{
    const uint8_t *key = seal_key_of(seal, field->data, field->len);
    return key != NULL && key != seal->key;
}

/* The length stays the same, so the field is changed in place. */
static int reseal_field(const struct seal *seal, ProtobufCBinaryData *field)
{
    struct bytes text;
    struct bytes sealed;
    bytes_init(&text, field->len + 1);
    bytes_init(&sealed, field->len);
    if (seal_open(seal, field->data, field->len, &text)) {
        seal_put(seal, text.data, text.len, &sealed);
    }
    bool done = bytes_error(&sealed) == 0 && sealed.len == field->len;
    if (done) {
        memcpy(field->data, sealed.data, sealed.len);
    }
    bytes_close(&text);
    bytes_close(&sealed);
    return done ? 0 : WEIR_ENOMEM;
}

static int rewrite(struct resealer *r, const Weir__PrivateRecord *record)
{
    struct rewrite *w = &r->rewrites[r->n_writing];
    *w = (struct rewrite){.resealer = r};
    bytes_init(&w->written, RECORD_BYTES_MAX);
    bytes_init(&w->overtaken, RECORD_BYTES_MAX);
    private_key(record->body_case, record->name, w->key);
    message_pack(&w->written, &record->base);
    int rc = bytes_error(&w->written);
    rc = rc == 0 ? submit(w) : rc;
    if (rc != 0) {
        release(w);
        return rc;
    }
    r->n_writing++;
    api_hold(r->api);
    return 0;
}

/* The record is the walk's own copy. */
static int examine(void *data, const Weir__PrivateRecord *record)
{
    struct resealer *r = data;
    ProtobufCBinaryData *field = NULL;
    bool changed = false;
    int rc = 0;
    for (unsigned i = 0; rc == 0 && (field = keyring_sealed_field(record, i)) != NULL; i++) {
        if (has_earlier_key(&r->api->seal, field)) {
            changed = true;
            rc = reseal_field(&r->api->seal, field);
        }
    }
    r->found = r->found || changed;
    return rc == 0 && changed ? rewrite(r, record) : rc;
}

enum reseal_result resealer_step(struct resealer *r)
{
    if (r->n_writing > 0) {
        return RESEAL_WRITING;
    }
    if (keyring_sealed_kinds[r->kind] == 0) {
        bool found = r->found;
        resealer_rewind(r);
        return found ? RESEAL_MORE : RESEAL_COMPLETE;
    }
    int rc = private_slice(r->api->node->views, keyring_sealed_kinds[r->kind], &r->place,
                           SLICE_RECORDS, examine, r);
    if (rc == 0) {
        r->kind++;
        r->place = (struct private_place){0};
    }
    return rc < 0 ? RESEAL_FAILED : RESEAL_MORE;
}

void resealer_rewind(struct resealer *r)
{
    r->kind = 0;
    r->place = (struct private_place){0};
    r->found = false;
}

struct resealer *resealer_new(struct api *api)
{
    struct resealer *r = calloc(1, sizeof(*r));
    if (r != NULL) {
        r->api = api;
        r->listener = (struct view_listener){.data = r, .event = on_event};
        views_listen(api->node->views, VIEW_PRIVATE, &r->listener);
    }
    return r;
}

void resealer_free(struct resealer *r)
{
    if (r != NULL && r->n_writing > 0) {
        r->freed = true;
    } else if (r != NULL) {
        views_unlisten(&r->listener);
        free(r);
    }
}
