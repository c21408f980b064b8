/* Tries a filter on the last week of a room. The view keeps too little, so this reads the log:
 * window by window from the end, within the loop's budget. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/fiber/routine.h"
#include "base/fiber/signal.h"
#include "base/grow.h"
#include "base/system/cpu_limit.h"
#include "nodes/chat/command.h"
#include "nodes/chat/link/remote.h"
#include "nodes/site/gate/filter.h"
#include "nodes/site/gate/words.h"
#include "views/accounts/standing.h"

#define WEEK_MS        (7 * 86400000ll)
#define WINDOW_RECORDS 20000
#define PATIENCE_US    8000000
#define TRIALS_MAX     2
#define EXAMPLES_MAX   50

/* A matching message. It is shown unless the rest of the log shows that its author deleted it. */
struct example {
    int64_t offset, ms;
    char user[NAME_LEN_MAX + 1], text[CHAT_TEXT_MAX + 1];
};

/* A user has deleted the own messages in this range of offsets. */
struct deletion {
    int64_t from, to;
    char by[NAME_LEN_MAX + 1];
};

struct trial {
    struct list link;
    struct conn *conn;
    uint32_t number; /* of its request */
    char room[NAME_LEN_MAX + 1];
    struct filter *filter;
    struct routine routine;
    struct env_timer deadline;
    bool is_overdue;
    struct fiber_signal news; /* of the consumer, or the deadline */
    int failure;              /* of the consumer */
    struct list unchecked;    /* of the room, from the last fetch */
    int64_t begin, next, end; /* the present window */
    int64_t window;           /* offsets of the next one; it doubles in a gap of offsets */
    int64_t first;            /* older records are from before the room was emptied */
    int64_t from_ms, oldest_ms;
    int64_t checked, matched;
    struct example examples[EXAMPLES_MAX];
    unsigned n_examples;
    struct deletion *deletions;
    size_t n_deletions, cap_deletions;
    bool lacks_deletions;
    struct bytes json;
};

struct unchecked {
    struct list link;
    struct batch_record record;
    uint8_t value[];
};

static void trial_free(void *trial)
{
    struct trial *t = trial;
    list_remove(&t->link);
    env_timer_close(&t->deadline);
    while (!list_empty(&t->unchecked)) {
        free(list_entry(list_pop(&t->unchecked), struct unchecked, link));
    }
    free(t->deletions);
    filter_free(t->filter);
    bytes_close(&t->json);
    free(t);
}

enum in_view { NOT_KEPT, READABLE, REMOVED };

static int judge_item(void *data, const struct chat_item *item)
{
    (void)data;
    bool is_removed = chat_withdrawn(item) || chat_field(item->record, "text")[0] == '\0';
    return is_removed ? REMOVED : READABLE;
}

static int in_view(const struct trial *t, int64_t offset)
{
    return chat_at(t->conn->chat->views, t->room, offset, judge_item, NULL);
}

static bool may_show(const struct trial *t, const struct example *e, bool complete)
{
    int kept = in_view(t, e->offset);
    if (kept != NOT_KEPT) {
        return kept == READABLE;
    }
    if (t->lacks_deletions || (!complete && e->offset < t->end)) {
        return false;
    }
    for (size_t i = 0; i < t->n_deletions; i++) {
        const struct deletion *d = &t->deletions[i];
        if (e->offset >= d->from && e->offset <= d->to && strcmp(d->by, e->user) == 0) {
            return false;
        }
    }
    return true;
}

static void answer(struct trial *t, bool complete)
{
    for (const struct example *e = t->examples; e < t->examples + t->n_examples; e++) {
        if (may_show(t, e, complete)) {
            json_put_comma(&t->json);
            bytes_printf(&t->json, "{\"time\":%lld", (long long)e->ms);
            json_put_member(&t->json, "user", e->user);
            json_put_member(&t->json, "text", e->text);
            bytes_put_u8(&t->json, '}');
        }
    }
    bytes_printf(&t->json, "],\"complete\":%s", complete ? "true" : "false");
    json_put_number(&t->json, "checked", t->checked);
    json_put_number(&t->json, "matched", t->matched);
    conn_set_request_number(t->conn, t->number);
    conn_answer(t->conn, &t->json);
}

static void note_deletion(struct trial *t, const Weir__ChatRecord *r, int64_t offset)
{
    struct deletion d = {.from = 0, .to = offset};
    if (r->body_case == CHAT_BODY(DELETE)) {
        d.from = d.to = r->delete_->offset;
    } else if (r->body_case != CHAT_BODY(PURGE) || strcmp(r->purge->user, r->purge->by) != 0) {
        return;
    }
    struct deletion *all = grow(t->deletions, t->n_deletions, &t->cap_deletions, sizeof(*all));
    if (all == NULL) {
        t->lacks_deletions = true;
        return;
    }
    (void)snprintf(d.by, sizeof(d.by), "%s", chat_field(r, "by"));
    t->deletions = all;
    all[t->n_deletions++] = d;
}

static void check(struct trial *t, const struct batch_record *record)
{
    Weir__ChatRecord *r = weir__chat_record__unpack(NULL, (size_t)record->value_len, record->value);
    bool valid = r != NULL && r->body_case == CHAT_BODY(MESSAGE) && name_valid(r->message->user) &&
                 chat_text_valid(r->message->text);
    char *normal = valid ? words_normal(r->message->text) : NULL;
    char *unmasked = normal != NULL ? words_as_read(r->message->text, normal) : NULL;
    const struct cpu_limit limit = cpu_limit_start(t->conn->chat->env, FILTERS_NS_MAX);
    bool matches =
        normal != NULL && filter_apply_both(t->filter, normal, unmasked, &limit) != FILTER_PASSES;
    free(unmasked);
    t->checked += normal != NULL;
    t->matched += matches;
    if (matches && t->n_examples < EXAMPLES_MAX &&
        !accounts_hides_author(t->conn->chat->views, r->message->user, record->timestamp_ms) &&
        in_view(t, record->offset.v) != REMOVED) {
        struct example *e = &t->examples[t->n_examples++];
        e->offset = record->offset.v;
        e->ms = record->timestamp_ms;
        (void)snprintf(e->user, sizeof(e->user), "%s", r->message->user);
        (void)snprintf(e->text, sizeof(e->text), "%s", r->message->text);
    }
    if (r != NULL) {
        note_deletion(t, r, record->offset.v);
    }
    free(normal);
    weir__chat_record__free_unpacked(r, NULL);
}

static void on_records(void *data, struct weir_consumer *consumer,
                       const struct batch_record *records, unsigned n, int64_t high_watermark)
{
    struct trial *t = data;
    size_t len = strlen(t->room);
    (void)high_watermark;
    for (const struct batch_record *r = records; r < records + n && t->next < t->end; r++) {
        t->next = r->offset.v + 1;
        t->window = r->offset.v < t->end ? WINDOW_RECORDS : 2 * t->window;
        t->oldest_ms = r->timestamp_ms < t->oldest_ms ? r->timestamp_ms : t->oldest_ms;
        if (r->offset.v < t->first || r->offset.v >= t->end || r->timestamp_ms < t->from_ms ||
            r->value_len <= 0 || r->key_len != (int32_t)len || memcmp(r->key, t->room, len) != 0) {
            continue;
        }
        struct unchecked *u = malloc(sizeof(*u) + (size_t)r->value_len);
        if (u == NULL) {
            t->failure = WEIR_ENOMEM;
            break;
        }
        u->record = *r;
        u->record.value = memcpy(u->value, r->value, (size_t)r->value_len);
        list_push_back(&t->unchecked, &u->link);
    }
    weir_consumer_pause(consumer);
    fiber_signal_raise(&t->news);
}

static void on_failed(void *data, struct weir_consumer *consumer, int status, const char *text)
{
    struct trial *t = data;
    (void)consumer;
    (void)text;
    t->failure = status;
    fiber_signal_raise(&t->news);
}

/* The log has no further record, so the window is read. */
static void on_caught_up(void *data, struct weir_consumer *consumer, int64_t high_watermark)
{
    struct trial *t = data;
    if (high_watermark >= t->end && t->next < t->end) {
        t->next = t->end;
        weir_consumer_pause(consumer);
        fiber_signal_raise(&t->news);
    }
}

static void on_deadline(struct env_timer *timer)
{
    struct trial *t = timer->data;
    t->is_overdue = true;
    fiber_signal_raise(&t->news);
}

/* `rc` is the result of a wait. */
static int status_after(const struct trial *t, int rc)
{
    if (rc != 0) {
        return rc;
    }
    return t->is_overdue ? WEIR_ETIMEOUT : t->failure;
}

static int check_next_fetch(struct trial *t)
{
    int rc = status_after(t, fiber_signal_await(&t->news, "records"));
    if (rc != 0) {
        return rc;
    }
    do {
        rc = status_after(t, fiber_sleep(0));
        if (rc != 0) {
            return rc;
        }
        const uint64_t began_ns = env_now_ns(t->conn->chat->env);
        while (!list_empty(&t->unchecked) && fiber_has_time()) {
            struct unchecked *u = list_entry(list_pop(&t->unchecked), struct unchecked, link);
            check(t, &u->record);
            free(u);
        }
        conn_charge(t->conn, began_ns);
    } while (!list_empty(&t->unchecked));
    return 0;
}

static int check_window(struct trial *t, int64_t from)
{
    const struct weir_consumer_events events = {
        .data = t, .records = on_records, .failed = on_failed, .caught_up = on_caught_up};
    const struct chat *chat = t->conn->chat;
    struct weir_consumer *consumer = NULL;
    t->failure = 0;
    t->news.is_raised = t->is_overdue;
    int rc = weir_consume(chat->node->client, view_topic_names[VIEW_CHAT],
                          chat_partition(chat->views, t->room), from, &events, &consumer, NULL);
    if (rc != 0) {
        return rc;
    }
    while ((rc = check_next_fetch(t)) == 0 && t->next < t->end) {
        weir_consumer_resume(consumer);
    }
    weir_consumer_close(consumer);
    return rc;
}

static int check_week(struct trial *t)
{
    while (t->begin > t->first && t->oldest_ms >= t->from_ms) {
        t->end = t->begin;
        t->window = MAX(t->window, WINDOW_RECORDS);
        t->next = t->begin = MAX(t->end - t->window, t->first);
        const int rc = check_window(t, t->begin);
        if (rc == WEIR_ERANGE && t->next == t->begin) {
            /* A trimmed log starts inside the window, which is then the last one. */
            return check_window(t, WEIR_OFFSET_BEGIN);
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

static void run(void *trial)
{
    struct trial *t = trial;
    const bool is_complete = check_week(t) == 0;
    if (!fiber_is_cancelled()) {
        answer(t, is_complete);
        routine_close(&t->routine, trial_free, t);
    }
}

static void take_erased(void *offset, const struct chat_state *state)
{
    *(int64_t *)offset = state->erased;
}

static void do_try_filter(struct conn *c, struct request *r)
{
    struct chat *chat = c->chat;
    struct filter *filter = NULL;
    unsigned running = 0;
    r->draft.filter.action = message_text("hold");
    int64_t erased = 0;
    if (!request_read(c, r, chat_state(chat->views, r->room, "", take_erased, &erased)) ||
        !request_filter(c, r, &filter)) {
        return;
    }
    LIST_FOREACH(it, &chat->trials)
    {
        running++;
    }
    struct trial *t = running < TRIALS_MAX ? calloc(1, sizeof(*t)) : NULL;
    if (t == NULL || routine_init(chat->env, &t->routine, "trial of a filter", run, t) != 0 ||
        env_timer_init(chat->env, &t->deadline) != 0) {
        if (t != NULL) {
            routine_close(&t->routine, NULL, NULL);
        }
        conn_error(c, "busy", r->nonce, "other filters are being tried on this node");
        filter_free(filter);
        free(t);
        return;
    }
    t->conn = c;
    t->number = conn_request_number(c);
    t->filter = filter;
    t->first = erased;
    memcpy(t->room, r->channel.name, sizeof(t->room));
    t->begin = views_offset(chat->views, VIEW_CHAT, chat_partition(chat->views, t->room));
    t->oldest_ms = env_wall_ms(chat->env);
    t->from_ms = t->oldest_ms - WEEK_MS;
    t->json = answer_begin(r->command->name, r->room, r->nonce);
    bytes_printf(&t->json, ",\"items\":[");
    t->deadline.data = t;
    list_init(&t->unchecked);
    env_timer_start(&t->deadline, PATIENCE_US, on_deadline);
    list_push_back(&chat->trials, &t->link);
    routine_start(&t->routine, 0);
}

void conn_forget_trials(struct conn *c)
{
    LIST_FOREACH_SAFE(it, next, &c->chat->trials)
    {
        struct trial *t = list_entry(it, struct trial, link);
        if (t->conn == c) {
            routine_close(&t->routine, trial_free, t);
        }
    }
}

const struct command commands_trial[] = {
    {"try_filter", NEEDS_MODERATOR | WRITES_NOTHING, do_try_filter, VIEW_RULES_1, CHAT_BODY(FILTER),
     .takes = IN_ROOM(FILTER_FIELDS), .returns = "FilterTrial",
     .about = "Shows which messages of the last 7 days a filter would match.",
     .usage = "expected a pattern and up to 10 exceptions of at most 200 bytes"},
    {0},
};
