#include "nodes/edge/instant/replies.h"

#include <assert.h>
#include <string.h>

#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "nodes/edge/instant/command.h"
#include "nodes/edge/instant/protocol.h"

METRIC_STATIC(counter, probe_bytes_total, "weir_edge_instant_probe_bytes_total",
              "Bytes sent so that players can measure their bandwidth.");

#define HEADER_MAX       10
#define FILLS_PER_WRITE  4u
#define PROBE_TIMEOUT_MS 5000

bool replies_flush(struct replies *r, struct ws_conn *conn)
{
    if (r->n_bytes > 0 && !ws_blocked(conn)) {
        (void)ws_send_raw(conn, r->frames, r->n_bytes);
        r->n_bytes = 0;
    }
    if (ws_blocked(conn)) {
        ws_want_write(conn);
        return false;
    }
    return true;
}

void replies_say(struct replies *r, struct ws_conn *conn, const char *word, const char *name)
{
    char text[INSTANT_NOTICE_MAX];
    size_t n = name != NULL ? str_print(text, sizeof(text), "%s %s", word, name)
                            : str_print(text, sizeof(text), "%s", word);
    if (r->n_bytes + HEADER_MAX + n > sizeof(r->frames)) {
        ws_close(conn, INSTANT_CLOSE_UNREAD, "too many answers are unread");
        return;
    }
    r->n_bytes += ws_frame_header(r->frames + r->n_bytes, n, true);
    memcpy(r->frames + r->n_bytes, text, n);
    r->n_bytes += n;
    (void)replies_flush(r, conn);
}

static void announce_probe(struct replies *r, struct ws_conn *conn)
{
    if (r->probe == PROBE_DUE) {
        r->probe = PROBE_FILLING;
        replies_say(r, conn, INSTANT_REPLY_PROBE, NULL);
    }
}

void replies_end_probe(struct replies *r, struct ws_conn *conn)
{
    announce_probe(r, conn);
    if (r->probe == PROBE_FILLING) {
        r->probe = PROBE_NONE;
        replies_say(r, conn, INSTANT_REPLY_PROBED, NULL);
    }
}

void replies_begin_probe(struct replies *r, struct ws_conn *conn, uint32_t n_fills, int64_t now_ms)
{
    replies_end_probe(r, conn);
    r->probe = PROBE_DUE;
    r->n_fills = n_fills;
    r->probe_asked_ms = now_ms;
}

void replies_expire_probe(struct replies *r, struct ws_conn *conn, int64_t now_ms)
{
    if (r->probe != PROBE_NONE && now_ms - r->probe_asked_ms > PROBE_TIMEOUT_MS) {
        replies_end_probe(r, conn);
    }
}

static size_t put_fill(uint8_t *out)
{
    static const char start[] = INSTANT_REPLY_FILL " ";
    size_t n_header = ws_frame_header(out, INSTANT_FILL_BYTES, true);
    memset(out + n_header, '.', INSTANT_FILL_BYTES);
    memcpy(out + n_header, start, sizeof(start) - 1);
    return n_header + INSTANT_FILL_BYTES;
}

size_t replies_fill(struct replies *r, struct ws_conn *conn, size_t room)
{
    uint8_t frames[FILLS_PER_WRITE * (HEADER_MAX + INSTANT_FILL_BYTES)];
    size_t n = 0;
    assert(r->probe != PROBE_NONE);
    announce_probe(r, conn);
    if (ws_blocked(conn)) {
        return 0;
    }
    for (unsigned i = 0; i < FILLS_PER_WRITE && r->n_fills > 0 && n < room; i++) {
        n += put_fill(frames + n);
        r->n_fills--;
    }
    (void)ws_send_raw(conn, frames, n);
    metric_add(probe_bytes_total, (int64_t)n);
    if (r->n_fills == 0) {
        replies_end_probe(r, conn);
    }
    return n;
}
