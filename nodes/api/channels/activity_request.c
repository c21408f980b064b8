#include "nodes/api/channels/activity_request.h"

#include <stdlib.h>
#include <string.h>

#include "proto/accounts.pb-c.h"

/* Newest records of each partition of `accounts` that are searched: about a megabyte. Log-ins are
 * among them. */
#define RECORDS_SEARCHED 4096
#define PATIENCE_US      3000000u

struct request {
    struct api *api;
    struct http_exchange *ex; /* NULL once the client has disconnected */
    struct account_channel channel;
    struct activity activity;
    struct env_timer timer;
    struct weir_consumer *consumer; /* of `partition`; NULL: none */
    uint32_t partition;
    int64_t end; /* offset at which it is done */
    char title[ACCOUNT_TITLE_MAX + 1];
};

static void on_abort(void *data, struct http_exchange *ex)
{
    struct request *req = data;
    (void)ex;
    req->ex = NULL;
}

/* --- The answer --- */

/* The log also has follows that did not count, or are over. */
static bool is_current(const struct request *req, const struct activity_event *e)
{
    int64_t since_ms = 0;
    return e->kind != ACTIVITY_FOLLOW ||
           (accounts_follow(req->api->node->views, e->user, req->channel.name, &since_ms) == 0 &&
            since_ms == e->at_ms);
}

static json_t *event_json(const struct request *req, const struct activity_event *e)
{
    struct account_user user;
    bool known = accounts_user(req->api->node->views, e->user, &user) == 0;
    return json_pack("{s:s, s:s, s:s, s:s, s:I}", "kind", activity_kind_name(e->kind), "user",
                     e->user, "display_name", known ? user.display_name : e->user, "text", e->text,
                     "at_ms", (json_int_t)e->at_ms);
}

static void reply(const struct request *req)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < req->activity.n && json_array_size(list) < ACTIVITY_MAX; i++) {
        const struct activity_event *e = &req->activity.events[i];
        if (is_current(req, e)) {
            (void)json_array_append_new(list, event_json(req, e));
        }
    }
    api_reply(req->ex, 200, json_pack("{s:o}", "activity", list));
}

static void finish(struct request *req, int status)
{
    struct api *api = req->api;
    if (req->consumer != NULL) {
        weir_consumer_close(req->consumer);
    }
    env_timer_close(&req->timer);
    if (status != 0) {
        api_failed(req->ex, status, "activity");
    } else if (req->ex != NULL) {
        reply(req);
    }
    free(req);
    api->n_pending--;
    api_maybe_stopped(api);
}

static void on_timer(struct env_timer *timer)
{
    finish(timer->data, WEIR_EUNAVAILABLE);
}

/* --- The log --- */

/* Older records count as well: they have the title before the first change of the day. */
static void add_record(struct request *req, const Weir__AccountsRecord *m, int64_t at_ms)
{
    const char *channel = req->channel.name;
    if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_FOLLOW_SET && m->follow_set->follow &&
        strcmp(m->follow_set->channel, channel) == 0) {
        activity_add(&req->activity, ACTIVITY_FOLLOW, at_ms, m->follow_set->user, "");
    } else if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE &&
               strcmp(m->channel_create->name, channel) == 0) {
        (void)snprintf(req->title, sizeof(req->title), "%s", m->channel_create->title);
    } else if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE &&
               strcmp(m->channel_update->name, channel) == 0 &&
               strcmp(m->channel_update->title, req->title) != 0) {
        (void)snprintf(req->title, sizeof(req->title), "%s", m->channel_update->title);
        activity_add(&req->activity, ACTIVITY_TITLE, at_ms, "", req->title);
    }
}

static void next_partition(struct request *req);

static void partition_done(struct request *req)
{
    weir_consumer_close(req->consumer);
    req->consumer = NULL;
    req->partition++;
    next_partition(req);
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct request *req = data;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++) {
        const struct batch_record *r = &records[i];
        /* Most records are about other channels: only those that name this one are unpacked. */
        bool named = r->value != NULL && r->value_len > 0 &&
                     memmem(r->value, (size_t)r->value_len, req->channel.name,
                            strlen(req->channel.name)) != NULL;
        Weir__AccountsRecord *m =
            named ? weir__accounts_record__unpack(NULL, (size_t)r->value_len, r->value) : NULL;
        if (m != NULL) {
            add_record(req, m, r->timestamp_ms);
            weir__accounts_record__free_unpacked(m, NULL);
        }
    }
    if (n > 0 && records[n - 1].offset.v + 1 >= req->end) {
        partition_done(req);
    }
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    (void)c;
    (void)high_watermark;
    partition_done(data);
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    (void)c;
    (void)text;
    finish(data, status);
}

/* The last one answers the request. */
static void next_partition(struct request *req)
{
    static const char *const topic = "accounts";
    const struct node *node = req->api->node;
    const struct weir_consumer_events events = {
        .data = req, .records = on_records, .failed = on_failed, .caught_up = on_caught_up};
    if (req->partition == views_partitions(node->views, VIEW_ACCOUNTS)) {
        finish(req, 0);
        return;
    }
    req->end = views_offset(node->views, VIEW_ACCOUNTS, req->partition);
    int64_t from = req->end - RECORDS_SEARCHED;
    int rc = weir_consume(node->client, topic, req->partition, from > 0 ? from : WEIR_OFFSET_BEGIN,
                          &events, &req->consumer, NULL);
    if (rc != 0) {
        req->consumer = NULL;
        finish(req, rc);
    }
}

void activity_get(const struct api_call *call)
{
    struct api *api = call->api;
    struct request *req = calloc(1, sizeof(*req));
    if (req == NULL || env_timer_init(api->node->env, &req->timer) != 0) {
        free(req);
        api_failed(call->ex, WEIR_ENOMEM, "activity");
        return;
    }
    req->api = api;
    req->ex = call->ex;
    req->timer.data = req;
    req->activity.since_ms = env_wall_ms(api->node->env) - ACTIVITY_DAY_MS;
    api->n_pending++;
    int rc = accounts_channel(api->node->views, call->name, &req->channel);
    rc = rc == 0 ? activity_from_views(api->node->views, &req->channel, &req->activity) : rc;
    if (rc != 0) {
        finish(req, rc);
        return;
    }
    http_on_abort(call->ex, on_abort, req);
    env_timer_start(&req->timer, PATIENCE_US, on_timer);
    next_partition(req);
}
