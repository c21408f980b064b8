#include "nodes/ingest/homes/answers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/common/homes/call.h"
#include "nodes/homes/homes.h"
#include "nodes/ingest/homes/channel_copy.h"

#define WAIT_MS_MAX 10000
#define NO_EPOCH    UINT64_MAX

struct question {
    struct map_link link;
    struct answers *answers;
    struct http_exchange *ex;
    struct env_timer timer;
    char channel[NAME_LEN_MAX + 1];
    uint64_t from, epoch;
};

uint64_t answers_epoch(const struct lifecycle_channel *channel)
{
    return channel == NULL ? 0 : (uint64_t)MAX(channel->session_epoch, channel->worker_epoch) + 1;
}

static void question_free(struct question *q)
{
    map_remove(&q->answers->questions, &q->link);
    env_timer_close(&q->timer);
    free(q);
}

static int64_t offset_of(const struct question *q)
{
    const struct views *views = q->answers->node->views;
    return views_offset(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, q->channel));
}

static bool is_fit(const struct question *q)
{
    const struct answers *a = q->answers;
    return !a->reach->cut_off && views_caught_up(a->node->views, VIEW_LIFECYCLE, q->channel);
}

static bool is_due(const struct question *q)
{
    const struct lifecycle_channel *live = lifecycle_live(q->answers->node->views, q->channel);
    return !is_fit(q) || (offset_of(q) >= (int64_t)q->from && answers_epoch(live) != q->epoch);
}

/* NULL: out of memory. */
static struct http_body *copy_body(const struct question *q)
{
    struct views *views = q->answers->node->views;
    struct channel_copy copy = {.offset = offset_of(q), .live = lifecycle_live(views, q->channel)};
    if (copy.live == NULL) {
        channel_end_read(views, q->channel, &copy.end);
    }
    struct bytes out;
    bytes_init(&out, CHANNEL_COPY_BYTES_MAX);
    if (channel_copy_write(&copy, &out) != 0) {
        bytes_close(&out);
        return NULL;
    }
    return http_body_new(out.data, out.len);
}

static void answer(struct question *q)
{
    struct http_body *body = is_fit(q) && offset_of(q) >= (int64_t)q->from ? copy_body(q) : NULL;
    if (body != NULL) {
        http_respond(q->ex, 200, "application/octet-stream", "", body);
    } else {
        http_respond_text(q->ex, 503, "this node's view of the channel is behind\n");
    }
    question_free(q);
}

static void on_waited(struct env_timer *timer)
{
    answer(timer->data);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    question_free(data);
}

static void on_question(void *data, struct http_exchange *ex)
{
    struct answers *a = data;
    const char *channel = http_query(ex, "name");
    uint64_t from = 0, wait_ms = 0, epoch = NO_EPOCH;
    if (!home_admits(a->node, ex,
                     homes_partition(a->node->homes, channel != NULL ? channel : ""))) {
        return;
    }
    if (channel == NULL || !name_valid(channel) ||
        http_query_number(ex, "from", 10, INT64_MAX, &from) != 0 ||
        http_query_number(ex, "wait_ms", 10, WAIT_MS_MAX, &wait_ms) != 0 ||
        http_query_number(ex, "epoch", 10, INT64_MAX, &epoch) == WEIR_EINVAL) {
        http_respond_text(ex, 400, "name must be a channel; from, wait_ms and epoch numbers\n");
        return;
    }
    struct question *q = calloc(1, sizeof(*q));
    if (q == NULL || env_timer_init(a->node->env, &q->timer) != 0) {
        free(q);
        http_respond_text(ex, 503, "out of memory\n");
        return;
    }
    q->answers = a;
    q->ex = ex;
    q->timer.data = q;
    q->from = from;
    q->epoch = epoch;
    (void)snprintf(q->channel, sizeof(q->channel), "%s", channel);
    map_add(&a->questions, &q->link, map_hash_text(channel));
    if (is_due(q)) {
        answer(q);
        return;
    }
    http_on_abort(ex, on_gone, q);
    env_timer_start(&q->timer, wait_ms * 1000, on_waited);
}

/* The timer answers, because an answer would change the map during this walk. */
static void on_event(void *data, const struct view_event *event)
{
    const struct answers *a = data;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (a->questions.n == 0 || outcome == NULL) {
        return;
    }
    MAP_FIND(it, &a->questions, map_hash_text(outcome->channel))
    {
        struct question *q = container_of(it, struct question, link);
        if (is_due(q)) {
            env_timer_start(&q->timer, 0, on_waited);
        }
    }
}

int answers_start(struct answers *a, const struct node *node, const struct reach *reach,
                  struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = ANSWERS_PATH, .handler = on_question, .data = a};
    *a = (struct answers){.node = node, .reach = reach, .listener = {.data = a, .event = on_event}};
    views_listen(node->views, VIEW_LIFECYCLE, &a->listener);
    return node_routes(node, &route, 1, err);
}

void answers_stop(struct answers *a)
{
    views_unlisten(&a->listener);
    MAP_FOREACH(it, &a->questions)
    {
        answer(container_of(it, struct question, link));
    }
}
