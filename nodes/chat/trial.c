/* Tries a filter on the last week of a room. The view keeps too little, so this reads the log:
 * window by window from the end, in slices of the loop's time. */
#include <stdlib.h>

#include "base/scheduler.h"
#include "nodes/chat/command.h"
#include "nodes/common/gate/filter.h"
#include "nodes/common/gate/words.h"
#include "views/accounts/standing.h"

#define WEEK_MS        (7 * 86400000ll)
#define WINDOW_RECORDS 20000
#define PATIENCE_US    8000000
#define TRIALS_MAX     2
#define EXAMPLES_MAX   50

struct trial {
    struct list link;
    struct conn *conn;
    char room[NAME_LEN_MAX + 1];
    struct filter *filter;
    struct weir_consumer *consumer;
    struct env_timer deadline;
    struct work work;
    struct list unchecked;    /* of the room, from the last fetch */
    int64_t begin, next, end; /* the present window */
    int64_t from_ms, oldest_ms;
    int64_t checked, matched;
    unsigned n_examples;
    struct bytes json;
};

struct unchecked {
    struct list link;
    struct batch_record record;
    uint8_t value[];
};

static void stop_reading(struct trial *t)
{
    if (t->consumer != NULL) {
        weir_consumer_close(t->consumer);
        t->consumer = NULL;
    }
}

static void trial_free(struct trial *t)
{
    stop_reading(t);
    list_remove(&t->link);
    env_timer_close(&t->deadline);
    work_close(&t->work);
    while (!list_empty(&t->unchecked)) {
        free(list_entry(list_pop(&t->unchecked), struct unchecked, link));
    }
    filter_free(t->filter);
    bytes_close(&t->json);
    free(t);
}

static void finish(struct trial *t, bool complete)
{
    bytes_printf(&t->json, "],\"complete\":%s", complete ? "true" : "false");
    json_put_number(&t->json, "checked", t->checked);
    json_put_number(&t->json, "matched", t->matched);
    conn_answer(t->conn, &t->json);
    trial_free(t);
}

static int is_withdrawn(void *data, const struct chat_item *item)
{
    (void)data;
    return chat_withdrawn(item);
}

static void check(struct trial *t, const struct batch_record *record)
{
    Weir__ChatRecord *r = weir__chat_record__unpack(NULL, (size_t)record->value_len, record->value);
    bool valid = r != NULL && r->body_case == CHAT_BODY(MESSAGE) && name_valid(r->message->user) &&
                 chat_text_valid(r->message->text);
    char *normal = valid ? words_normal(r->message->text) : NULL;
    char *unmasked = normal != NULL ? words_unmasked(normal) : NULL;
    bool matches =
        normal != NULL && filter_apply_both(t->filter, normal, unmasked) != FILTER_PASSES;
    free(unmasked);
    t->checked += normal != NULL;
    t->matched += matches;
    if (matches && t->n_examples < EXAMPLES_MAX &&
        !accounts_hides_author(t->conn->chat->views, r->message->user, record->timestamp_ms) &&
        chat_at(t->conn->chat->views, t->room, record->offset.v, is_withdrawn, NULL) == 0) {
        t->n_examples++;
        json_put_comma(&t->json);
        bytes_printf(&t->json, "{\"time\":%lld", (long long)record->timestamp_ms);
        members_put(&t->json, "user text", chat_body(r));
        bytes_put_u8(&t->json, '}');
    }
    free(normal);
    weir__chat_record__free_unpacked(r, NULL);
}

static void read_on(struct trial *t);

static void check_slice(struct work *work)
{
    struct trial *t = work->data;
    uint64_t began_ns = env_now_ns(t->conn->chat->env);
    while (!list_empty(&t->unchecked) && work_has_time(work)) {
        struct unchecked *u = list_entry(list_pop(&t->unchecked), struct unchecked, link);
        check(t, &u->record);
        free(u);
    }
    conn_charge(t->conn, began_ns);
    if (!list_empty(&t->unchecked)) {
        work_start(work, 0, check_slice);
    } else if (t->next >= t->end) {
        read_on(t);
    } else {
        weir_consumer_resume(t->consumer);
    }
}

static void on_records(void *data, struct weir_consumer *consumer,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct trial *t = data;
    size_t len = strlen(t->room);
    (void)high_watermark;
    for (const struct batch_record *r = records; r < records + n && t->next < t->end; r++) {
        t->next = r->offset.v + 1;
        t->oldest_ms = r->timestamp_ms < t->oldest_ms ? r->timestamp_ms : t->oldest_ms;
        if (r->timestamp_ms < t->from_ms || r->value_len <= 0 || r->key_len != (int32_t)len ||
            memcmp(r->key, t->room, len) != 0) {
            continue;
        }
        struct unchecked *u = malloc(sizeof(*u) + (size_t)r->value_len);
        if (u == NULL) {
            finish(t, false);
            return;
        }
        u->record = *r;
        u->record.value = memcpy(u->value, r->value, (size_t)r->value_len);
        list_push_back(&t->unchecked, &u->link);
    }
    weir_consumer_pause(consumer);
    work_start(&t->work, 0, check_slice);
}

static void on_failed(void *data, struct weir_consumer *consumer, int status, const char *text)
{
    (void)consumer;
    (void)status;
    (void)text;
    finish(data, false);
}

static void on_deadline(struct env_timer *timer)
{
    finish(timer->data, false);
}

static void read_on(struct trial *t)
{
    const struct weir_consumer_events events = {
        .data = t, .records = on_records, .failed = on_failed};
    const struct chat *chat = t->conn->chat;
    stop_reading(t);
    if (t->next >= t->end) {
        if (t->begin == 0 || t->oldest_ms < t->from_ms) {
            finish(t, true);
            return;
        }
        t->end = t->begin;
        t->next = t->begin = t->end > WINDOW_RECORDS ? t->end - WINDOW_RECORDS : 0;
    }
    if (weir_consume(chat->node->client, view_topic_names[VIEW_CHAT],
                     chat_partition(chat->views, t->room), t->next, &events, &t->consumer,
                     NULL) != 0) {
        finish(t, false);
    }
}

static void do_try_filter(struct conn *c, struct request *r)
{
    struct chat *chat = c->chat;
    struct filter *filter = NULL;
    unsigned running = 0;
    r->draft.filter.action = message_text("hold");
    if (!request_filter(c, r, &filter)) {
        return;
    }
    LIST_FOREACH(it, &chat->trials)
    {
        running++;
    }
    struct trial *t = running < TRIALS_MAX ? calloc(1, sizeof(*t)) : NULL;
    if (t == NULL || work_init(chat->env, &t->work) != 0 ||
        env_timer_init(chat->env, &t->deadline) != 0) {
        if (t != NULL) {
            work_close(&t->work);
        }
        conn_error(c, "busy", r->nonce, "other filters are being tried on this node");
        filter_free(filter);
        free(t);
        return;
    }
    t->conn = c;
    t->filter = filter;
    memcpy(t->room, r->channel.name, sizeof(t->room));
    t->begin = views_offset(chat->views, VIEW_CHAT, chat_partition(chat->views, t->room));
    t->oldest_ms = env_wall_ms(chat->env);
    t->from_ms = t->oldest_ms - WEEK_MS;
    t->json = answer_begin(r->command->name, r->room, r->nonce);
    bytes_printf(&t->json, ",\"items\":[");
    t->deadline.data = t->work.data = t;
    list_init(&t->unchecked);
    env_timer_start(&t->deadline, PATIENCE_US, on_deadline);
    list_push_back(&chat->trials, &t->link);
    read_on(t);
}

void conn_forget_trials(struct conn *c)
{
    LIST_FOREACH_SAFE(it, next, &c->chat->trials)
    {
        struct trial *t = list_entry(it, struct trial, link);
        if (t->conn == c) {
            trial_free(t);
        }
    }
}

const struct command commands_trial[] = {
    {"try_filter", NEEDS_MODERATOR, do_try_filter, VIEW_RULES_1, CHAT_BODY(FILTER),
     "pattern regex? exceptions?",
     .usage = "expected a pattern and up to 10 exceptions of at most 200 bytes"},
    {0},
};
