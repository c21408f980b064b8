#include "nodes/services/video/chunk_link.h"

#include <inttypes.h>
#include <stdio.h>

#define DIAL_TIMEOUT_MS 2500 /* a detour has two TLS handshakes */

static int64_t now_ms(const struct chunk_link *l)
{
    return (int64_t)(env_now_ns(l->options.node->env) / 1000000);
}

void chunk_link_init(struct chunk_link *l, const struct chunk_link_options *options)
{
    *l = (struct chunk_link){.options = *options};
    bytes_init(&l->in, options->frame_bytes_max);
}

void chunk_link_hang_up(struct chunk_link *l)
{
    if (l->dial != NULL) {
        http_call_cancel(l->dial);
    }
    if (l->stream != NULL) {
        env_stream_close(l->stream, NULL, NULL);
    }
    l->dial = NULL;
    l->stream = NULL;
    bytes_reset(&l->in);
}

void chunk_link_close(struct chunk_link *l)
{
    chunk_link_hang_up(l);
    bytes_close(&l->in);
}

static void on_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct chunk_link *l = env_stream_data(stream);
    struct wire_frame frame;
    size_t at = 0;
    l->heard_ms = now_ms(l);
    bytes_put(&l->in, data, n);
    int rc = status < 0 ? status : bytes_error(&l->in);
    while (rc == 0 && at < l->in.len &&
           (rc = wire_next(l->in.data + at, l->in.len - at, &frame, NULL)) > 0) {
        rc = l->options.frame(l->options.data, &frame, l->in.data + at);
        at += frame.size;
    }
    bytes_consume(&l->in, at);
    if (rc < 0) {
        chunk_link_hang_up(l);
    }
    if (at > 0 && l->options.received != NULL) {
        l->options.received(l->options.data);
    }
}

static void on_dialled(void *data, int status, struct env_stream *stream, const uint8_t *early,
                       size_t n_early)
{
    struct chunk_link *l = data;
    (void)status;
    l->dial = NULL;
    l->stream = stream;
    if (stream != NULL) {
        env_stream_set_data(stream, l);
        env_stream_read_start(stream, on_read);
    }
    if (stream != NULL && n_early > 0) {
        on_read(stream, early, n_early, 0);
    }
}

static void dial(struct chunk_link *l, const char *channel, const struct config_node *worker)
{
    const struct node *node = l->options.node;
    char path[160];
    (void)snprintf(path, sizeof(path),
                   "/internal/transcode/chunks?channel=%s&epoch=%" PRId64 "&rendition=%u", channel,
                   l->epoch, l->options.rendition);
    const struct http_call_options options =
        node_request(node, worker, path, DIAL_TIMEOUT_MS, 1024);
    l->heard_ms = now_ms(l);
    (void)http_dial_upgrade(node->http_client, &options, "weir-chunks", on_dialled, l, &l->dial,
                            NULL);
}

bool chunk_link_poll(struct chunk_link *l, const struct lifecycle_channel *channel)
{
    if (l->epoch != channel->worker_epoch || now_ms(l) - l->heard_ms > CHUNK_LINK_SILENT_MS) {
        chunk_link_hang_up(l);
    }
    l->epoch = channel->worker_epoch;
    if (l->dial != NULL || l->stream != NULL) {
        return false;
    }
    const struct config_node *worker = node_named(l->options.node, channel->worker_node);
    if (worker != NULL) {
        dial(l, channel->name, worker);
    }
    return worker != NULL;
}
