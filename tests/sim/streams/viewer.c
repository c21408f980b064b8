/* LL-HLS viewers. Each stays at one node, where it makes blocking reloads and fetches every new
 * part.
 *
 * A viewer plays in real time from a small buffer, and counts the time in which that is empty. So a
 * stream that only crawls loses time, too. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "shown.h"
#include "streams.h"

#define BUFFER_FIRST_NS SIM_S
#define BUFFER_MAX_NS   (3 * SIM_S)
#define QUEUE_MAX       7 /* parts that fill the buffer; older ones are skipped */
#define TIMEOUT_MS      3000
#define RETRY_US        250000
#define PATH_SIZE       128
#define PART_TAG        "#EXT-X-PART:DURATION="

struct viewer {
    unsigned stream, node;
    struct http_client *http;
    struct env_timer retry;
    struct part played; /* the last one; broadcast 0: none yet */
    struct part listed; /* the newest one of the last playlist */
    uint64_t media_sequence;
    bool has_ended; /* its broadcast */
    struct part queue[QUEUE_MAX];
    unsigned n_queued;
    uint64_t buffered_until_ns, lost_ns;
};

static struct viewer viewers[STREAMS_MAX];
static unsigned n_viewers;
static bool may_end;

/* --- Playing --- */

static void count_loss(struct viewer *v)
{
    if (v->buffered_until_ns < sim.now_ns) {
        sim_say("viewer of " CHANNEL_FORMAT " at n%u: stood for %" PRIu64 " ms", v->stream, v->node,
                (uint64_t)((sim.now_ns - v->buffered_until_ns) / SIM_MS));
        v->lost_ns += sim.now_ns - v->buffered_until_ns;
        v->buffered_until_ns = sim.now_ns;
    }
}

static void play(struct viewer *v, const struct part *part)
{
    count_loss(v);
    uint64_t added_ns = v->played.broadcast == 0 ? BUFFER_FIRST_NS : part->duration_ns;
    v->buffered_until_ns = MIN(v->buffered_until_ns + added_ns, sim.now_ns + BUFFER_MAX_NS);
    v->played = *part;
    sim.count.parts++;
}

void viewers_reset_losses(void)
{
    for (unsigned i = 0; i < n_viewers; i++) {
        count_loss(&viewers[i]);
        viewers[i].lost_ns = 0;
    }
}

static uint64_t loss_ns(const struct viewer *v)
{
    return v->lost_ns + sim.now_ns - MIN(v->buffered_until_ns, sim.now_ns);
}

uint64_t viewers_total_loss_ns(void)
{
    uint64_t total_ns = 0;
    for (unsigned i = 0; i < n_viewers; i++) {
        total_ns += loss_ns(&viewers[i]);
    }
    return total_ns;
}

struct viewer_loss viewers_worst_loss(unsigned ignored_node)
{
    struct viewer_loss worst = {0};
    for (const struct viewer *v = viewers; v < viewers + n_viewers; v++) {
        uint64_t ns = loss_ns(v);
        if (v->node != ignored_node && ns >= worst.ns) {
            worst = (struct viewer_loss){ns, v->stream, v->node};
        }
    }
    return worst;
}

/* --- Playlists --- */

static char *behind(const char *text, const char *mark)
{
    char *found = strstr(text, mark);
    require(found != NULL, "parsing a playlist");
    return found + strlen(mark);
}

static struct part parse_part(const char *line)
{
    char *at = NULL;
    struct part part = {.duration_ns = (uint64_t)(strtod(behind(line, PART_TAG), &at) * 1e9)};
    part.broadcast = strtoull(behind(at, "URI=\""), &at, 16);
    part.msn = strtoull(behind(at, "part-"), &at, 10);
    part.index = strtoull(behind(at, "."), &at, 10);
    return part;
}

static bool is_after(const struct part *a, const struct part *b)
{
    return a->msn > b->msn || (a->msn == b->msn && a->index > b->index);
}

static void check_progress(struct viewer *v, const char *text, const struct part *newest)
{
    uint64_t media_sequence = strtoull(behind(text, "#EXT-X-MEDIA-SEQUENCE:"), NULL, 10);
    if (media_sequence < v->media_sequence || is_after(&v->listed, newest)) {
        sim_violate(SIM_BACK, CHANNEL_FORMAT " at n%u, after part %" PRIu64 ".%" PRIu64 ":\n%s",
                    v->stream, v->node, v->listed.msn, v->listed.index, text);
    }
    v->media_sequence = media_sequence;
    v->listed = *newest;
}

static void drop_first(struct viewer *v)
{
    v->n_queued--;
    memmove(v->queue, v->queue + 1, v->n_queued * sizeof(v->queue[0]));
}

static void read_playlist(struct viewer *v, const char *text)
{
    bool has_played = v->played.broadcast != 0;
    struct part newest = {0};
    v->has_ended = strstr(text, "#EXT-X-ENDLIST") != NULL;
    for (const char *line = text; (line = strstr(line, PART_TAG)) != NULL; line++) {
        const struct part part = parse_part(line);
        if (has_played && part.broadcast != v->played.broadcast) {
            v->has_ended = true;
            break;
        }
        shown_listed(v->stream, &newest, &part);
        newest = part;
        if (has_played && !is_after(&part, &v->played)) {
            continue;
        }
        if (v->n_queued == (has_played ? QUEUE_MAX : 1)) {
            drop_first(v);
        }
        v->queue[v->n_queued++] = part;
    }
    if (!v->has_ended) {
        check_progress(v, text, &newest);
    } else if (!may_end) {
        sim_violate(SIM_ENDED, "the broadcast of " CHANNEL_FORMAT, v->stream);
    }
}

void viewers_allow_end(void)
{
    may_end = true;
}

/* --- Requests --- */

static void request_next(struct viewer *v);
static void on_playlist(void *data, int status, struct http_body *body);

static void get(struct viewer *v, const char *file, http_call_cb cb)
{
    char path[2 * PATH_SIZE];
    struct http_call *call = NULL;
    (void)snprintf(path, sizeof(path), "/hls/" CHANNEL_FORMAT "/%s", v->stream, file);
    const struct http_call_options options = {.method = "GET",
                                              .host = sim.machines[v->node].host,
                                              .port = PORT_HTTP,
                                              .path = path,
                                              .timeout_ms = TIMEOUT_MS,
                                              .response_max = 1 << 20};
    require(http_call(v->http, &options, cb, v, &call, NULL) == 0, "a viewer's request");
}

static void on_retry(struct env_timer *timer)
{
    /* A blocking reload would hide a playlist that has gone back. */
    get(timer->data, "source.m3u8", on_playlist);
}

static void retry_later(struct viewer *v, const char *what, int status)
{
    if (v->played.broadcast != 0) {
        sim_say("viewer of " CHANNEL_FORMAT " at n%u: no %s behind %" PRIu64 ".%" PRIu64
                ", status %d",
                v->stream, v->node, what, v->played.msn, v->played.index, status);
    }
    v->n_queued = 0;
    env_timer_start(&v->retry, RETRY_US, on_retry);
}

static void on_part(void *data, int status, struct http_body *body)
{
    struct viewer *v = data;
    if (status != 200 || body->len == 0) {
        retry_later(v, "part", status);
        return;
    }
    shown_fetched(v->stream, &v->queue[0], body);
    play(v, &v->queue[0]);
    drop_first(v);
    request_next(v);
}

static void on_playlist(void *data, int status, struct http_body *body)
{
    struct viewer *v = data;
    if (status == 200) {
        char *text = memcpy(sim_alloc(body->len + 1), body->data, body->len);
        read_playlist(v, text);
        free(text);
    }
    if (v->n_queued == 0 && v->has_ended) {
        return;
    }
    if (v->n_queued == 0) {
        retry_later(v, "playlist", status);
        return;
    }
    request_next(v);
}

static void request_next(struct viewer *v)
{
    char file[PATH_SIZE];
    if (v->n_queued > 0) {
        const struct part *part = &v->queue[0];
        (void)snprintf(file, sizeof(file), "%016" PRIx64 "/source/part-%" PRIu64 ".%" PRIu64 ".m4s",
                       part->broadcast, part->msn, part->index);
        get(v, file, on_part);
    } else if (v->played.broadcast != 0) {
        (void)snprintf(file, sizeof(file), "source.m3u8?_HLS_msn=%" PRIu64 "&_HLS_part=%" PRIu64,
                       v->played.msn, v->played.index + 1);
        get(v, file, on_playlist);
    } else {
        get(v, "source.m3u8", on_playlist);
    }
}

void viewer_start(struct env *env, unsigned stream, unsigned node)
{
    require(n_viewers < STREAMS_MAX, "adding a viewer");
    struct viewer *v = &viewers[n_viewers++];
    *v = (struct viewer){.stream = stream, .node = node, .buffered_until_ns = sim.now_ns};
    require(http_client_new(env, &v->http, NULL) == 0 && env_timer_init(env, &v->retry) == 0,
            "starting a viewer");
    v->retry.data = v;
    request_next(v);
}
