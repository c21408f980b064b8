#include "nodes/api/channels/activity_request.h"

#include <string.h>

#include "nodes/api/payments/payments.h"
#include "nodes/runtime/json/build.h"
#include "proto/accounts.pb-c.h"
#include "views/accounts/channels.h"
#include "views/accounts/standing.h"
#include "views/follows/follows.h"

/* Newest records of each partition of `accounts` that are searched: about a megabyte. Log-ins are
 * among them. */
#define RECORDS_SEARCHED 4096
#define TIMEOUT_US       3000000u

struct search {
    struct api_request *req;
    struct account_channel channel;
    struct activity activity;
    struct weir_consumer *consumer; /* of one partition; NULL: none */
    int64_t end;                    /* offset at which it is done */
    int status;                     /* of that partition */
    char title[ACCOUNT_TITLE_MAX + 1];
};

/* --- The answer --- */

/* The log also has follows that did not count, or are over. */
static bool is_current(const struct search *s, const struct activity_event *e)
{
    int64_t since_ms = 0;
    return e->kind != ACTIVITY_FOLLOW || (follows_since(s->req->views, FOLLOWS_OF_CHANNEL,
                                                        s->channel.name, e->user, &since_ms) == 0 &&
                                          since_ms == e->at_ms);
}

static json_t *purchase_json(const struct activity_event *e)
{
    const struct activity_purchase *p = &e->purchase;
    switch (e->kind) {
    case ACTIVITY_SUB:
        return JSON_OBJECT(JSON_INT("tier", p->tier), JSON_INT("months", p->months),
                           JSON_TEXT_IF_ANY("by", p->is_gift ? p->by : NULL));
    case ACTIVITY_GIFTS:
        return JSON_OBJECT(JSON_INT("tier", p->tier), JSON_INT("count", p->count));
    case ACTIVITY_TIP:
        return payments_amount_json(p->minor, p->currency);
    default:
        return json_object();
    }
}

static json_t *event_json(const struct search *s, const struct activity_event *e)
{
    struct account_user user;
    bool known = accounts_user(s->req->views, e->user, &user) == 0;
    json_t *json =
        JSON_OBJECT(JSON_TEXT("kind", activity_kind_name(e->kind)), JSON_TEXT("user", e->user),
                    JSON_TEXT("display_name", known ? user.display_name : e->user),
                    JSON_TEXT("text", e->text), JSON_INT("at_ms", e->at_ms));
    json = json_with_fields(json, purchase_json(e));
    return json;
}

/* As in the chat. A ban keeps its name, which moderators need to lift it. */
static struct activity_event without_hidden_names(struct views *views,
                                                  const struct activity_event *e)
{
    struct activity_event shown = *e;
    if (e->kind != ACTIVITY_BAN && accounts_hides_author(views, e->user, e->at_ms)) {
        shown.user[0] = '\0';
    }
    if (accounts_hides_author(views, e->purchase.by, e->at_ms)) {
        shown.purchase.by[0] = '\0';
    }
    return shown;
}

static void reply(const struct search *s)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < s->activity.n && json_array_size(list) < ACTIVITY_MAX; i++) {
        const struct activity_event *e = &s->activity.events[i];
        if (is_current(s, e)) {
            const struct activity_event shown = without_hidden_names(s->req->views, e);
            list = json_with_element(list, event_json(s, &shown));
        }
    }
    api_reply(s->req, 200, JSON_OBJECT(JSON_TAKE("activity", list)));
}

/* --- The log --- */

/* Older records count as well: they have the title before the first change of the day. */
static void add_record(struct search *s, const Weir__AccountsRecord *m, int64_t at_ms)
{
    const char *channel = s->channel.name;
    if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_FOLLOW_SET && m->follow_set->follow &&
        name_valid(m->follow_set->user) && strcmp(m->follow_set->channel, channel) == 0) {
        activity_add(&s->activity, ACTIVITY_FOLLOW, at_ms, m->follow_set->user, "");
    } else if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE &&
               strcmp(m->channel_create->name, channel) == 0 && at_ms == s->channel.created_ms &&
               strlen(m->channel_create->title) < sizeof(s->title)) {
        (void)snprintf(s->title, sizeof(s->title), "%s", m->channel_create->title);
    } else if (m->body_case == WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE &&
               strcmp(m->channel_update->name, channel) == 0 &&
               account_channel_update_is_valid(m->channel_update) &&
               strcmp(m->channel_update->title, s->title) != 0) {
        (void)snprintf(s->title, sizeof(s->title), "%s", m->channel_update->title);
        activity_add(&s->activity, ACTIVITY_TITLE, at_ms, "", s->title);
    }
}

static void stop_reading(void *search)
{
    struct search *s = search;
    if (s->consumer != NULL) {
        weir_consumer_close(s->consumer);
        s->consumer = NULL;
    }
}

static void partition_done(struct search *s, int status)
{
    stop_reading(s);
    s->status = status;
    api_wake(s->req);
}

static void on_records(void *data, struct weir_consumer *c, const struct batch_record *records,
                       unsigned n, int64_t high_watermark)
{
    struct search *s = data;
    (void)c;
    (void)high_watermark;
    for (unsigned i = 0; i < n; i++) {
        const struct batch_record *r = &records[i];
        /* Most records are about other channels: only those that name this one are unpacked. */
        bool named = r->value != NULL && r->value_len > 0 &&
                     memmem(r->value, (size_t)r->value_len, s->channel.name,
                            strlen(s->channel.name)) != NULL;
        Weir__AccountsRecord *m =
            named ? weir__accounts_record__unpack(NULL, (size_t)r->value_len, r->value) : NULL;
        if (m != NULL) {
            add_record(s, m, r->timestamp_ms);
            weir__accounts_record__free_unpacked(m, NULL);
        }
    }
    if (n > 0 && records[n - 1].offset.v + 1 >= s->end) {
        partition_done(s, 0);
    }
}

static void on_caught_up(void *data, struct weir_consumer *c, int64_t high_watermark)
{
    (void)c;
    (void)high_watermark;
    partition_done(data, 0);
}

static void on_failed(void *data, struct weir_consumer *c, int status, const char *text)
{
    (void)c;
    (void)text;
    partition_done(data, status);
}

/* Sets s->status. False: the request is answered. */
static bool read_records(struct search *s, uint32_t partition, bool from_start)
{
    struct api_request *req = s->req;
    const struct weir_consumer_events events = {
        .data = s, .records = on_records, .failed = on_failed, .caught_up = on_caught_up};
    s->end = views_offset(req->views, VIEW_ACCOUNTS, partition);
    s->status = WEIR_EUNAVAILABLE; /* unless it is read in time */
    int64_t from =
        s->end > RECORDS_SEARCHED && !from_start ? s->end - RECORDS_SEARCHED : WEIR_OFFSET_BEGIN;
    int rc = weir_consume(req->node->client, view_topic_names[VIEW_ACCOUNTS], partition, from,
                          &events, &s->consumer, NULL);
    return api_check(req, rc, "activity") && api_sleep(req, TIMEOUT_US);
}

static bool read_partition(struct search *s, uint32_t partition)
{
    if (!read_records(s, partition, false)) {
        return false;
    }
    const bool is_trimmed = s->status == WEIR_ERANGE; /* within the searched records */
    if (is_trimmed && !read_records(s, partition, true)) {
        return false;
    }
    return api_check(s->req, s->status, "activity");
}

void activity_get(struct api_request *req)
{
    struct search *s = api_own(req, api_alloc(req, sizeof(*s)), stop_reading);
    if (s == NULL ||
        !api_check(req, accounts_channel(req->views, req->name, &s->channel), "activity")) {
        return;
    }
    s->req = req;
    s->activity.since_ms = api_now_ms(req) - ACTIVITY_DAY_MS;
    if (!api_check(req, activity_from_views(req->views, &s->channel, &s->activity), "activity")) {
        return;
    }
    for (uint32_t i = 0; i < views_partitions(req->views, VIEW_ACCOUNTS); i++) {
        if (!read_partition(s, i)) {
            return;
        }
    }
    reply(s);
}
