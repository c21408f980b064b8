#include "nodes/ingest/sender.h"

#include <stdlib.h>

#define BATCH_FRAMES_MAX 64
#define HEADS_MAX        4096

/* Each frame is a head, a body, or both. */
struct sender_batch {
    struct env_send send;
    struct bytes heads;
    unsigned n;
    struct batch_item {
        size_t head_len;
        struct backlog_frame *body; /* may be NULL */
    } items[BATCH_FRAMES_MAX];
};

static void batch_free(struct sender_batch *b)
{
    if (b == NULL) {
        return;
    }
    for (unsigned i = 0; i < b->n; i++) {
        backlog_unref(b->items[i].body);
    }
    bytes_close(&b->heads);
    free(b);
}

void sender_reset(struct sender *s)
{
    env_defer_cancel(&s->flush);
    batch_free(s->batch);
    loan_unref(s->loan);
    *s = (struct sender){.env = s->env};
}

static void on_sent(struct env_send *send, int status)
{
    (void)status; /* the reader detects a broken link */
    batch_free(send->data);
}

static struct iovec body_of(struct backlog_frame *f)
{
    if (f->pool != NULL) {
        return (struct iovec){(void *)(uintptr_t)f->picture.data, f->picture.len};
    }
    return (struct iovec){f->data, f->len};
}

void sender_flush(struct sender *s)
{
    struct sender_batch *b = s->batch;
    struct iovec iov[2 * BATCH_FRAMES_MAX];
    unsigned n = 0;
    size_t at = 0;
    if (b == NULL) {
        return;
    }
    for (unsigned i = 0; i < b->n; i++) {
        const struct batch_item *item = &b->items[i];
        if (item->head_len > 0) {
            iov[n++] = (struct iovec){b->heads.data + at, item->head_len};
            at += item->head_len;
        }
        if (item->body != NULL) {
            iov[n++] = body_of(item->body);
        }
    }
    s->batch = NULL;
    b->send.data = b;
    env_stream_send(s->link, &b->send, iov, n, on_sent);
}

static void on_flush(struct env_defer *defer)
{
    sender_flush(container_of(defer, struct sender, flush));
}

bool sender_add(struct sender *s, struct backlog_frame *frame)
{
    if (s->batch == NULL) {
        s->batch = calloc(1, sizeof(*s->batch));
        if (s->batch == NULL) {
            return false;
        }
        bytes_init(&s->batch->heads, HEADS_MAX);
    }
    struct sender_batch *b = s->batch;
    size_t at = b->heads.len;
    bool is_lent = frame->picture.data != NULL && loan_lend(s->loan, &frame->picture, &b->heads);
    if (!is_lent && frame->pool != NULL) {
        wire_put_video_head(&b->heads, &frame->picture);
    }
    if (bytes_error(&b->heads) != 0) {
        return false;
    }
    b->items[b->n++] = (struct batch_item){b->heads.len - at, is_lent ? NULL : backlog_ref(frame)};
    if (b->n == BATCH_FRAMES_MAX) {
        sender_flush(s);
    } else {
        env_defer(s->env, &s->flush, on_flush);
    }
    return true;
}
