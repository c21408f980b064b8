/* A channel exists from its first report until a period has passed without one.
 *
 *     collected --- the period ends, or the sums are full ---> unsent --- a node answers ---> gone
 *
 * Further reports are collected meanwhile. */
#include "nodes/edge/playback/collector.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/strbuf.h"
#include "nodes/edge/playback/request.h"
#include "nodes/edge/playback/sums.h"
#include "nodes/upstream/link.h"

#define CHANNELS_MAX 16384 /* the reports about further ones are forwarded */
#define TIMEOUT_MS   5000
#define TRIES_MAX    12 /* one in each period */

struct channel {
    struct map_link link;
    struct list by_due;
    struct playback_collector *collector;
    char name[NAME_LEN_MAX + 1];
    uint64_t due_us;
    struct playback_sums collected;
    struct http_body *unsent; /* NULL: none */
    struct outbound *request; /* with `unsent`; NULL: none */
    unsigned n_tries;
    bool is_outcome_unknown; /* by the answer to `request` */
};

struct playback_collector {
    const struct node *node;
    struct outbounds *outbounds;
    struct playback_quota quota;
    struct map channels;
    struct list by_due; /* the earliest first */
    struct env_timer timer;

    bool do_nodes_take_sums; /* nodes before 0.4 don't */
    struct outbound *probe;  /* NULL: none */
    uint64_t probe_due_us;
};

static uint64_t now_us(const struct playback_collector *c)
{
    return env_now_ns(c->node->env) / 1000;
}

/* --- Requests to the nodes --- */

static void ignore_head(void *data, const struct http_head *head)
{
    (void)data;
    (void)head;
}

static void ignore_body(void *data, const uint8_t *bytes, size_t n)
{
    (void)data;
    (void)bytes;
    (void)n;
}

/* NULL: it has failed. */
static struct outbound *post(struct playback_collector *c, const char *target,
                             struct http_body *body, const struct outbound_events *events,
                             void *data)
{
    char headers[UPSTREAM_HEADERS_MAX];
    if (!str_format(headers, sizeof(headers),
                    LINK_TOKEN_HEADER ": %s\r\n"
                                      "X-Forwarded-Proto: https\r\n", /* against a redirect */
                    c->node->config->relay_token)) {
        return NULL;
    }
    const struct outbound_request request = {.method = "POST",
                                             .target = target,
                                             .headers = headers,
                                             .body = body,
                                             .timeout_ms = TIMEOUT_MS};
    return outbound_start(c->outbounds, &request, events, data);
}

static void on_probed(void *data, int status)
{
    struct playback_collector *c = data;
    c->probe = NULL;
    c->do_nodes_take_sums = status == 200;
}

static void probe_if_due(struct playback_collector *c)
{
    static const struct outbound_events events = {ignore_head, ignore_body, .done = on_probed};
    if (c->probe == NULL && now_us(c) >= c->probe_due_us) {
        c->probe_due_us = now_us(c) + COLLECTOR_PERIOD_US;
        c->probe = post(c, PLAYBACK_SUMS_PATH, NULL, &events, c);
    }
}

static void drop_unsent(struct channel *ch)
{
    http_body_unref(ch->unsent);
    ch->unsent = NULL;
    ch->n_tries = 0;
}

static void read_answer(void *data, const uint8_t *bytes, size_t n)
{
    static const char code[] = "\"unknown_outcome\"";
    struct channel *ch = data;
    if (memmem(bytes, n, code, strlen(code)) != NULL) {
        ch->is_outcome_unknown = true;
    }
}

/* Stalls are most likely when nodes fail, so refused sums are sent again. Those that a home may
 * have counted are not. */
static void on_sent(void *data, int status)
{
    struct channel *ch = data;
    bool is_refused = status == WEIR_EUNAVAILABLE || (status == 503 && !ch->is_outcome_unknown);
    ch->request = NULL;
    if (status == 404) {
        ch->collector->do_nodes_take_sums = false;
    }
    if (!is_refused || ch->n_tries >= TRIES_MAX) {
        drop_unsent(ch);
    }
}

/* Without memory, the reports are lost. */
static void encode_collected(struct channel *ch)
{
    char *text = playback_sums_encode(&ch->collected);
    ch->unsent = text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
    playback_sums_clear(&ch->collected);
}

static void channel_send(struct channel *ch)
{
    static const struct outbound_events events = {ignore_head, read_answer, .done = on_sent};
    char target[sizeof(PLAYBACK_SUMS_PATH "?channel=") + NAME_LEN_MAX];
    if (ch->unsent == NULL) {
        encode_collected(ch);
    }
    if (ch->unsent == NULL || ch->request != NULL) {
        return;
    }
    (void)snprintf(target, sizeof(target), PLAYBACK_SUMS_PATH "?channel=%s", ch->name);
    ch->n_tries++;
    ch->is_outcome_unknown = false;
    ch->request = post(ch->collector, target, ch->unsent, &events, ch);
    if (ch->request == NULL) {
        drop_unsent(ch);
    }
}

/* --- Channels --- */

static void channel_free(struct channel *ch)
{
    if (ch->request != NULL) {
        outbound_cancel(ch->request);
    }
    drop_unsent(ch);
    playback_sums_clear(&ch->collected);
    map_remove(&ch->collector->channels, &ch->link);
    list_remove(&ch->by_due);
    free(ch);
}

static void begin_period(struct channel *ch)
{
    ch->due_us = now_us(ch->collector) + COLLECTOR_PERIOD_US;
    list_remove(&ch->by_due);
    list_push_back(&ch->collector->by_due, &ch->by_due);
}

static void on_due(struct env_timer *timer)
{
    struct playback_collector *c = timer->data;
    const uint64_t time_us = now_us(c);
    while (!list_empty(&c->by_due)) {
        struct channel *ch = list_entry(list_next(&c->by_due), struct channel, by_due);
        if (ch->due_us > time_us) {
            env_timer_start(timer, ch->due_us - time_us, on_due);
            return;
        }
        if (ch->unsent == NULL && ch->collected.n_rows == 0) {
            channel_free(ch);
        } else {
            channel_send(ch);
            begin_period(ch);
        }
    }
}

/* Without room or memory, the next report is forwarded too. */
static void channel_add(struct playback_collector *c, const struct playback_report *report)
{
    struct channel *ch = c->channels.n < CHANNELS_MAX ? calloc(1, sizeof(*ch)) : NULL;
    if (ch == NULL) {
        return;
    }
    if (list_empty(&c->by_due)) {
        env_timer_start(&c->timer, COLLECTOR_PERIOD_US, on_due);
    }
    ch->collector = c;
    memcpy(ch->name, report->channel, sizeof(ch->name));
    list_init(&ch->by_due);
    map_add(&c->channels, &ch->link, map_hash_text(ch->name));
    begin_period(ch);
}

/* False: a node must get the report itself. */
static bool collect(struct playback_collector *c, const struct playback_report *report,
                    const char *address)
{
    struct channel *ch = MAP_GET(&c->channels, report->channel, struct channel, name);
    if (ch == NULL) {
        channel_add(c, report);
        return false;
    }
    if (playback_sums_is_full(&ch->collected) && ch->unsent == NULL) {
        channel_send(ch);
    }
    return playback_sums_add(&ch->collected, report, address) == 0;
}

/* --- Interface --- */

bool playback_collector_take(struct playback_collector *c, struct http_exchange *ex)
{
    struct playback_report report;
    if (strcmp(http_method(ex), "POST") != 0 || strcmp(http_path(ex), PLAYBACK_PATH) != 0) {
        return false;
    }
    if (!upstream_is_confirmed(c->node->upstream)) {
        return false; /* after an error, the player keeps its report */
    }
    if (!c->do_nodes_take_sums) {
        probe_if_due(c);
        return false;
    }
    if (!playback_request_read(ex, &report) ||
        !playback_request_charge(ex, &c->quota, &report, now_us(c) / 1000)) {
        return true;
    }
    if (!collect(c, &report, http_peer(ex))) {
        return false;
    }
    playback_request_accept(ex);
    playback_count_result(PLAYBACK_SUMMED, 1);
    return true;
}

struct playback_collector *playback_collector_new(const struct node *node,
                                                  struct outbounds *outbounds)
{
    struct playback_collector *c = calloc(1, sizeof(*c));
    if (c == NULL || env_timer_init(node->env, &c->timer) != 0) {
        free(c);
        return NULL;
    }
    c->node = node;
    c->outbounds = outbounds;
    c->timer.data = c;
    list_init(&c->by_due);
    return c;
}

void playback_collector_free(struct playback_collector *c)
{
    if (c == NULL) {
        return;
    }
    if (c->probe != NULL) {
        outbound_cancel(c->probe);
    }
    MAP_FOREACH(it, &c->channels)
    {
        channel_free(container_of(it, struct channel, link));
    }
    env_timer_close(&c->timer);
    free(c);
}
