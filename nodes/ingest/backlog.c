#include "nodes/ingest/backlog.h"

#include <stdlib.h>
#include <string.h>

#define SCRATCH_KEEP_MAX (1u << 20)

int64_t backlog_us(int64_t ticks)
{
    return ticks * 100 / 9;
}

void backlog_init(struct backlog *b)
{
    *b = (struct backlog){.first_key_us = BACKLOG_NONE, .last_key_us = BACKLOG_NONE};
    list_init(&b->frames);
    bytes_init(&b->scratch, WIRE_PAYLOAD_MAX);
}

struct backlog_frame *backlog_ref(struct backlog_frame *f)
{
    f->refs++;
    return f;
}

void backlog_unref(struct backlog_frame *f)
{
    if (f == NULL || --f->refs > 0) {
        return;
    }
    if (f->pool != NULL) {
        pool_release(f->pool, f->picture.data, f->picture.len);
    }
    free(f);
}

void backlog_close(struct backlog *b)
{
    while (!list_empty(&b->frames)) {
        backlog_unref(list_entry(list_pop(&b->frames), struct backlog_frame, link));
    }
    for (unsigned i = 0; i < BACKLOG_CONFIGS; i++) {
        backlog_unref(b->configs[i]);
    }
    bytes_close(&b->scratch);
    backlog_init(b);
}

struct backlog_frame *backlog_frame_new(const struct bytes *frame)
{
    struct backlog_frame *f = bytes_error(frame) == 0 ? malloc(sizeof(*f) + frame->len) : NULL;
    if (f != NULL) {
        *f = (struct backlog_frame){.refs = 1, .key_us = BACKLOG_NONE, .len = frame->len};
        list_init(&f->link);
        memcpy(f->data, frame->data, frame->len);
    }
    return f;
}

/* Sets the configuration for the frames that follow. Takes ownership of the reference. */
static void set_config(struct backlog *b, struct backlog_frame *f)
{
    struct backlog_frame **slot = &b->configs[2 * f->track + (f->type == WIRE_AUDIO_CONFIG)];
    backlog_unref(*slot);
    *slot = f;
}

/* NULL: the pool has no room. */
static struct backlog_frame *frame_in_pool(struct pool *pool, const struct wire_video *picture)
{
    struct backlog_frame *f = malloc(sizeof(*f));
    const uint8_t *held = f != NULL ? pool_hold(pool, picture->data, picture->len) : NULL;
    if (held == NULL) {
        free(f);
        return NULL;
    }
    *f = (struct backlog_frame){.refs = 1,
                                .type = WIRE_VIDEO,
                                .key_us = BACKLOG_NONE,
                                .picture = *picture,
                                .pool = pool,
                                .len = sizeof(*f) + picture->len};
    f->picture.data = held;
    list_init(&f->link);
    return f;
}

static struct backlog_frame *frame_of(struct backlog *b, const struct wire_track *input)
{
    bool is_picture = input->type == WIRE_VIDEO && input->track == 0;
    struct backlog_frame *f = is_picture ? frame_in_pool(b->pool, &input->video) : NULL;
    if (f != NULL) {
        return f;
    }
    wire_put_track(&b->scratch, input);
    f = backlog_frame_new(&b->scratch);
    if (f != NULL && is_picture) {
        f->picture = input->video;
        f->picture.data = f->data + f->len - input->video.len;
    }
    if (f != NULL) {
        f->type = (uint8_t)input->type;
        f->track = input->track;
    }
    if (b->scratch.cap > SCRATCH_KEEP_MAX) {
        bytes_close(&b->scratch);
    }
    bytes_reset(&b->scratch);
    return f;
}

struct backlog_frame *backlog_add(struct backlog *b, const struct wire_track *input)
{
    bool config = input->type == WIRE_VIDEO_CONFIG || input->type == WIRE_AUDIO_CONFIG;
    bool key = input->type == WIRE_VIDEO && input->track == 0 && input->video.key;
    bool empty = list_empty(&b->frames);
    /* Only key frames make room, and further tracks may go on without them. */
    bool full = input->track != 0 && b->bytes > 2 * BACKLOG_BYTES_MAX;
    struct backlog_frame *f = full || (empty && !config && !key) ? NULL : frame_of(b, input);
    if (f != NULL && config && empty) {
        set_config(b, f);
    } else if (f != NULL) {
        list_push_back(&b->frames, &f->link);
        b->bytes += f->len;
    }
    if (f != NULL && key) {
        bool is_first = b->last_key_us == BACKLOG_NONE;
        f->gop_ticks = is_first ? 0 : (uint32_t)(input->video.dts - b->last_key_dts);
        b->last_key_dts = input->video.dts;
        b->last_key_us = f->key_us = backlog_us(input->video.dts);
        b->first_key_us = b->first_key_us == BACKLOG_NONE ? f->key_us : b->first_key_us;
    }
    return f;
}

/* Drops the first frame and its successors up to the next key frame. */
static void drop_front(struct backlog *b)
{
    bool first = true;
    while (!list_empty(&b->frames)) {
        struct backlog_frame *f = list_entry(b->frames.next, struct backlog_frame, link);
        if (!first && f->key_us != BACKLOG_NONE) {
            b->first_key_us = f->key_us;
            return;
        }
        first = false;
        list_remove(&f->link);
        b->bytes -= f->len;
        if (f->type == WIRE_VIDEO_CONFIG || f->type == WIRE_AUDIO_CONFIG) {
            set_config(b, f);
        } else {
            backlog_unref(f);
        }
    }
}

void backlog_trim(struct backlog *b, int64_t needed_us)
{
    while (b->first_key_us != BACKLOG_NONE && b->first_key_us < b->last_key_us) {
        struct backlog_frame *second = backlog_find_after(b, b->first_key_us + 1);
        bool unneeded = needed_us != BACKLOG_NONE && second->key_us <= needed_us;
        bool too_long = !b->awaits_worker && b->last_key_us - b->first_key_us > BACKLOG_US_MAX;
        if (!unneeded && !too_long && b->bytes <= BACKLOG_BYTES_MAX) {
            return;
        }
        drop_front(b);
    }
}

struct backlog_frame *backlog_find_after(const struct backlog *b, int64_t key_us)
{
    LIST_FOREACH(it, &b->frames)
    {
        struct backlog_frame *f = list_entry(it, struct backlog_frame, link);
        if (f->key_us != BACKLOG_NONE && f->key_us >= key_us) {
            return f;
        }
    }
    return NULL;
}

struct backlog_frame *backlog_find(const struct backlog *b, int64_t key_us)
{
    struct backlog_frame *f = backlog_find_after(b, key_us);
    return f != NULL && f->key_us == key_us ? f : NULL;
}
