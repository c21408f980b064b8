#include "nodes/api/webhooks/event.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "nodes/site/gate/gate.h"
#include "nodes/site/schedule/on_air.h"
#include "views/accounts/audience.h"
#include "views/ledger/ledger.h"
#include "views/outbox.h"
#include "views/recording/recording.h"

#define TIME_DIGITS 11
#define TIME_MASK   ((UINT64_C(1) << (4 * TIME_DIGITS)) - 1)
#define NO_SOURCE   UINT16_MAX

const char *const webhook_type_names[WEBHOOK_TYPES] = {
    [WEBHOOK_STREAM_START] = "stream.started",
    [WEBHOOK_STREAM_END] = "stream.ended",
    [WEBHOOK_FOLLOW] = "follow.created",
    [WEBHOOK_SUBSCRIPTION] = "subscription.created",
    [WEBHOOK_TIP] = "tip.created",
    [WEBHOOK_CLIP] = "clip.created",
    [WEBHOOK_REPORT] = "report.created",
    [WEBHOOK_TEST] = "webhook.test",
};

static const char *const outbox_kinds[WEBHOOK_TYPES] = {
    [WEBHOOK_STREAM_START] = "stream_start",
    [WEBHOOK_STREAM_END] = "stream_end",
    [WEBHOOK_FOLLOW] = "follow",
    [WEBHOOK_CLIP] = OUTBOX_KIND_CLIP,
};

static enum webhook_type index_of(const char *const names[WEBHOOK_TYPES], const char *name)
{
    for (enum webhook_type type = 0; name != NULL && type < WEBHOOK_TYPES; type++) {
        if (names[type] != NULL && strcmp(names[type], name) == 0) {
            return type;
        }
    }
    return WEBHOOK_TYPES;
}

enum webhook_type webhook_type_of(const char *name)
{
    return index_of(webhook_type_names, name);
}

/* --- Finding events --- */

static void set_id(struct webhook_event *e, uint16_t source, uint32_t number)
{
    (void)snprintf(e->id, sizeof(e->id), "%011" PRIx64 "%04x%08" PRIx32,
                   (uint64_t)e->time_ms & TIME_MASK, source, number);
}

int64_t webhook_event_time_ms(const char *id)
{
    char digits[TIME_DIGITS + 1];
    (void)snprintf(digits, sizeof(digits), "%.*s", TIME_DIGITS, id);
    return strtoll(digits, NULL, 16);
}

static void set_channel(struct webhook_event *e, const char *channel)
{
    (void)snprintf(e->channel, sizeof(e->channel), "%s", channel);
}

static void take_entry(struct webhook_event *e, const struct ledger_entry *entry)
{
    e->type = WEBHOOK_TYPES;
    if (entry->kind == LEDGER_GRANT || entry->kind == LEDGER_PAYMENT) {
        e->type = WEBHOOK_SUBSCRIPTION;
    } else if (entry->kind == LEDGER_TIP) {
        e->type = WEBHOOK_TIP;
    }
    e->time_ms = entry->append_ms;
    e->number = entry->offset;
    set_channel(e, entry->after.channel);
}

static int find_in_ledger(struct views *views, struct webhook_event *e)
{
    struct ledger_entry entry;
    int rc = ledger_entry_from(views, e->partition, e->number, &entry);
    if (rc == 0) {
        take_entry(e, &entry);
    }
    return rc;
}

static int find_in_outbox(struct views *views, struct webhook_event *e)
{
    Weir__ChatRecord *r = NULL;
    int rc = outbox_from(views, e->topic, e->partition, e->number, &r);
    if (rc == 0) {
        e->type = index_of(outbox_kinds, r->copy->kind);
        e->time_ms = r->copy->posted_ms;
        e->number = r->copy->number;
        set_channel(e, r->room);
        weir__chat_record__free_unpacked(r, NULL);
    }
    return rc;
}

int webhook_event_from(struct views *views, enum view_topic topic, uint32_t partition,
                       int64_t number, struct webhook_event *ret_event)
{
    struct webhook_event e = {.topic = topic, .partition = partition, .number = number};
    int rc = topic == VIEW_LEDGER ? find_in_ledger(views, &e) : find_in_outbox(views, &e);
    if (rc == 0) {
        set_id(&e, (uint16_t)((topic * CONFIG_PARTITIONS_MAX) + partition), (uint32_t)e.number);
        *ret_event = e;
    }
    return rc;
}

static void take_lifecycle(struct webhook_event *e, const struct view_event *record)
{
    const Weir__LifecycleRecord *r = record->record;
    const struct lifecycle_outcome *outcome = record->outcome;
    if (outcome->began || (outcome->past_show != 0 && !outcome->ended)) {
        e->type = WEBHOOK_STREAM_START;
    } else if (outcome->ended) {
        e->type = WEBHOOK_STREAM_END;
    } else if (r->body_case == WEIR__LIFECYCLE_RECORD__BODY_CLIP_CREATE) {
        e->type = WEBHOOK_CLIP;
    } else if (r->body_case == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE &&
               r->follower_change->since_ms != 0) {
        e->type = WEBHOOK_FOLLOW;
    } else {
        return;
    }
    set_channel(e, r->channel);
}

static void take_accounts(struct webhook_event *e, const Weir__AccountsRecord *r)
{
    if (r->body_case == WEIR__ACCOUNTS_RECORD__BODY_FOLLOW_SET && r->follow_set->follow) {
        e->type = WEBHOOK_FOLLOW;
        set_channel(e, r->follow_set->channel);
    }
}

bool webhook_event_of_record(const struct view_event *record, struct webhook_event *ret_event)
{
    *ret_event = (struct webhook_event){.type = WEBHOOK_TYPES, .time_ms = record->append_ms};
    if (record->verdict != VERDICT_OK) {
        return false;
    }
    if (record->topic == VIEW_ACCOUNTS) {
        take_accounts(ret_event, record->record);
    } else if (record->topic == VIEW_LIFECYCLE && record->outcome != NULL) {
        take_lifecycle(ret_event, record);
    } else if (record->topic == VIEW_LEDGER && record->outcome != NULL) {
        take_entry(ret_event, &((const struct ledger_outcome *)record->outcome)->entry);
    }
    return ret_event->type != WEBHOOK_TYPES;
}

void webhook_event_now(struct env *env, enum webhook_type type, const char *channel,
                       struct webhook_event *ret_event)
{
    *ret_event = (struct webhook_event){.type = type, .time_ms = env_wall_ms(env)};
    set_channel(ret_event, channel);
    set_id(ret_event, NO_SOURCE, (uint32_t)env_random_u64(env));
}

/* --- Describing them --- */

static const char *unless_empty(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

json_t *webhook_event_json(const struct node *node, const struct webhook_event *event,
                           const char *path, json_t *data)
{
    char site[CONFIG_URL_MAX];
    char second[32];
    struct tm utc = {0};
    const time_t time_s = event->time_ms / 1000;
    site_url(node, site);
    (void)gmtime_r(&time_s, &utc);
    (void)strftime(second, sizeof(second), "%Y-%m-%dT%H:%M:%S", &utc);
    json_t *all = JSON_OBJECT(JSON_TEXT_OR_NULL("channel", unless_empty(event->channel)),
                              JSON_TAKE("url", json_sprintf("%s/%s", site, path)));
    if (json_object_update_new(all, data) != 0) {
        json_decref(all);
        return NULL;
    }
    return JSON_OBJECT(
        JSON_TEXT("type", webhook_type_names[event->type]),
        JSON_TAKE("timestamp", json_sprintf("%s.%03dZ", second, (int)(event->time_ms % 1000))),
        JSON_TAKE("data", all));
}

struct description {
    const struct node *node;
    struct zones *zones;
    const struct webhook_event *event;
    char path[NAME_LEN_MAX + 32];
    json_t *data;
    bool is_hidden, is_listed;
};

static bool passes(const struct description *d, const char *user, enum gate_kind kind,
                   const char *text)
{
    const struct gate_request request = {d->node->env, d->node->views, d->event->channel, user,
                                         NULL};
    struct gate_answer answer;
    return gate_check(&request, kind, text, &answer) == 0 && answer.verdict == VERDICT_OK;
}

/* NULL: nobody, or somebody whom the channel's room would not show. */
static const char *shown_user(const struct description *d, const char *user)
{
    return user[0] != '\0' && passes(d, user, GATE_NOTICE, user) ? user : NULL;
}

static bool is_test_payment(const Weir__LedgerRecord *r)
{
    for (size_t i = 0; i < r->n_postings; i++) {
        const char *account = r->postings[i]->account;
        if (strncmp(account, "test:", strlen("test:")) == 0 ||
            strcmp(account, "provider:test") == 0) {
            return true;
        }
    }
    return false;
}

static json_t *tip_json(const struct description *d, const Weir__LedgerRecord *r)
{
    const char *text = r->tip->text;
    bool has_text = text[0] != '\0' && passes(d, r->tip->user, GATE_MESSAGE, text);
    return JSON_OBJECT(JSON_TEXT_OR_NULL("user", shown_user(d, ledger_shown_payer(r))),
                       JSON_TEXT_OR_NULL("text", has_text ? text : NULL));
}

static json_t *subscription_json(const struct description *d, const struct ledger_entry *entry,
                                 const Weir__LedgerRecord *r)
{
    bool is_gift = ledger_is_gift(r);
    return JSON_OBJECT(
        JSON_TEXT_OR_NULL("user", shown_user(d, entry->after.user)), JSON_INT("tier", entry->tier),
        JSON_INT("months", entry->months), JSON_INT("months_total", entry->after.months_total),
        JSON_FLAG("gift", is_gift),
        JSON_TEXT_OR_NULL("by", is_gift ? shown_user(d, ledger_shown_payer(r)) : NULL));
}

static int describe_entry(struct description *d)
{
    const struct webhook_event *e = d->event;
    struct ledger_entry entry;
    Weir__LedgerRecord *r = NULL;
    int rc = ledger_entry_from(d->node->views, e->partition, e->number, &entry);
    rc = rc == 0 ? ledger_entry_record(d->node->views, e->partition, e->number, &r) : rc;
    if (rc != 0) {
        return rc;
    }
    d->data = e->type == WEBHOOK_TIP ? tip_json(d, r) : subscription_json(d, &entry, r);
    json_t *money =
        JSON_OBJECT(JSON_INT("minor", ledger_record_minor(r)),
                    JSON_TEXT("currency", r->currency[0] != '\0' ? r->currency : LEDGER_CURRENCY),
                    JSON_FLAG("test", is_test_payment(r)));
    weir__ledger_record__free_unpacked(r, NULL);
    return json_object_update_new(d->data, money) == 0 ? 0 : WEIR_ENOMEM;
}

static int describe_clip(struct description *d, uint64_t id)
{
    struct clip clip;
    int rc = clip_get(d->node->views, d->event->channel, id, &clip);
    if (rc != 0) {
        return rc;
    }
    d->is_listed =
        d->is_listed && watch_broadcast_is_open(d->node->views, d->event->channel, clip.broadcast);
    if (standing_hides_title(d->node->views, d->event->channel, clip.by, clip.created_ms)) {
        clip.title[0] = '\0';
    }
    (void)snprintf(d->path, sizeof(d->path), "%s/clip/%016" PRIx64, d->event->channel, id);
    d->data = JSON_OBJECT(JSON_TAKE("clip", json_sprintf("%016" PRIx64, id)),
                          JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, clip.broadcast)),
                          JSON_TEXT_OR_NULL("user", unless_empty(clip.by)),
                          JSON_TEXT("text", clip.title));
    return 0;
}

/* The channel gets a scheduled event's title just after the start, and loses it at the end. */
static void use_scheduled_title(const struct description *d, uint64_t show,
                                struct account_channel *channel)
{
    struct views *views = d->node->views;
    const struct lifecycle_channel *live = lifecycle_live(views, channel->name);
    struct event_link link;
    struct lifecycle_info info;
    if (live != NULL && live->show == show) {
        on_air_expect_title(d->node, d->zones, channel->name, channel->title);
    } else if (event_link_get(views, channel->name, show, &link) == 0 &&
               lifecycle_info(views, channel->name, show, &info) == 0) {
        (void)snprintf(channel->title, sizeof(channel->title), "%s", info.title);
    }
}

static int describe_stream(struct description *d, const char *broadcast)
{
    struct account_channel channel = {0};
    int rc = accounts_channel(d->node->views, d->event->channel, &channel);
    use_scheduled_title(d, node_id_parse(broadcast), &channel);
    d->is_listed = watch_broadcast_is_public(d->node->views, d->event->channel,
                                             node_id_parse(broadcast), d->event->time_ms);
    d->data = JSON_OBJECT(JSON_TEXT("broadcast", broadcast), JSON_TEXT("title", channel.title),
                          JSON_TEXT("category", channel.category));
    return rc;
}

static int describe_copy(struct description *d)
{
    const struct webhook_event *e = d->event;
    Weir__ChatRecord *r = NULL;
    int rc = outbox_from(d->node->views, e->topic, e->partition, e->number, &r);
    if (rc != 0) {
        return rc;
    }
    if (r->copy->number != e->number) {
        rc = WEIR_ENOTFOUND; /* it has just left the outbox */
    } else if (e->type == WEBHOOK_FOLLOW) {
        d->is_hidden = shown_user(d, r->copy->user) == NULL;
        d->data = JSON_OBJECT(JSON_TEXT("user", r->copy->user));
    } else if (e->type == WEBHOOK_CLIP) {
        rc = describe_clip(d, r->copy->clip);
    } else {
        rc = describe_stream(d, r->copy->broadcast);
    }
    if (rc == 0 && r->copy->rerun && json_object_set_new(d->data, "rerun", json_true()) != 0) {
        rc = WEIR_ENOMEM;
    }
    weir__chat_record__free_unpacked(r, NULL);
    return rc;
}

int webhook_event_describe(const struct node *node, struct zones *zones,
                           const struct webhook_event *event, json_t **ret_json)
{
    struct description d = {.node = node, .zones = zones, .event = event};
    d.is_listed = watch_channel_is_public(node->views, event->channel);
    (void)snprintf(d.path, sizeof(d.path), "%s", event->channel);
    int rc = event->topic == VIEW_LEDGER ? describe_entry(&d) : describe_copy(&d);
    if (rc != 0 || d.is_hidden ||
        accounts_channel_state_of(node->views, event->channel) == ACCOUNT_CLOSED) {
        json_decref(d.data);
        *ret_json = NULL;
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    d.data = json_with_field(d.data, "listed", json_boolean(d.is_listed));
    *ret_json = webhook_event_json(node, event, d.path, d.data);
    return *ret_json != NULL ? 0 : WEIR_ENOMEM;
}

bool webhook_event_is_listed(const json_t *json)
{
    return json_is_true(json_object_get(json_object_get(json, "data"), "listed"));
}

/* The member must exist. This allocates nothing, so it can't fail. */
static void blank(json_t *data, const char *member)
{
    (void)json_object_iter_set_new(data, json_object_iter_at(data, member), json_null());
}

static bool redact_user(struct views *views, int64_t time_ms, json_t *data, const char *member)
{
    const char *user = json_string_value(json_object_get(data, member));
    if (user == NULL || (accounts_user_state(views, user) == ACCOUNT_ACTIVE &&
                         !accounts_hides_author(views, user, time_ms))) {
        return false;
    }
    blank(data, member);
    return true;
}

void webhook_event_redact(struct views *views, const char *id, json_t *json)
{
    json_t *data = json_object_get(json, "data");
    int64_t time_ms = webhook_event_time_ms(id);
    (void)redact_user(views, time_ms, data, "by");
    if (redact_user(views, time_ms, data, "user") && json_object_get(data, "text") != NULL) {
        blank(data, "text");
    }
}
