/* Answers the questions of trusted relays about their viewers' tickets
 * (nodes/upstream/rights.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "net/http/relayed.h"
#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/leases.h"
#include "nodes/services/relays/priv.h"
#include "nodes/site/audience/right.h"

static_assert(WATCH_TICKET_SIZE <= RIGHTS_TICKET_SIZE, "a relay can ask about each ticket");

#define KEYS_MAX (1U << 20) /* about 150 MB; beyond it, admissions get no lease */
#define HELD_MAX 1024
#define TICK_MS  125 /* of held questions */

struct held_question {
    struct list link;
    struct node_relays *relays;
    struct http_exchange *ex;
    int64_t arrived_us;
};

/* --- Verdicts --- */

struct line {
    const struct node *node;
    const char *channel;
    uint64_t broadcast;
    char text[RIGHTS_TICKET_SIZE];
    struct watch_ticket ticket;
};

static bool admits_at(void *data, int64_t wall_ms)
{
    const struct line *line = data;
    /* On a private site, a ticket with a user admits only while that user is logged in. */
    if (line->broadcast == RIGHTS_OF_SITE && line->ticket.user[0] == '\0') {
        return false;
    }
    bool is_of_video = line->broadcast != RIGHTS_OF_SITE && line->broadcast != RIGHTS_OF_CHANNEL;
    return watch_admits_at(line->node, line->channel, is_of_video ? &line->broadcast : NULL,
                           line->text, wall_ms);
}

/* `text` has no line end. `lease` may be NULL. */
static struct rights_grant decide_line(const struct node *node, const char *channel,
                                       struct lease *lease, const char *text, size_t len)
{
    char id[RIGHTS_ID_DIGITS + 1] = "";
    struct line line = {.node = node, .channel = channel};
    const int64_t wall_ms = env_wall_ms(node->env);
    if (len <= sizeof(id) || len - sizeof(id) >= sizeof(line.text)) {
        return (struct rights_grant){0};
    }
    memcpy(id, text, RIGHTS_ID_DIGITS);
    memcpy(line.text, text + sizeof(id), len - sizeof(id));
    line.broadcast = node_id_parse(id);
    if (!watch_ticket_read(node->config, channel, line.text, wall_ms, &line.ticket)) {
        line.ticket = (struct watch_ticket){0};
        lease = NULL;
    }
    if (lease == NULL) {
        return (struct rights_grant){.is_admitted = admits_at(&line, wall_ms)};
    }
    return lease_decide(lease, line.ticket.user, admits_at, &line);
}

/* False: the body is malformed. */
static bool decide_lines(const struct node *node, struct http_exchange *ex, struct lease *lease,
                         struct rights_answer *answer)
{
    size_t left = 0;
    const char *channel = http_query(ex, "channel");
    const char *line = (const char *)http_request_body(ex, &left);
    while (left > 0) {
        const char *end = memchr(line, '\n', left);
        if (end == NULL || answer->n_verdicts == RIGHTS_BATCH_MAX) {
            return false;
        }
        size_t len = (size_t)(end - line);
        answer->verdicts[answer->n_verdicts++] = decide_line(node, channel, lease, line, len);
        left -= len + 1;
        line = end + 1;
    }
    return true;
}

/* --- Answers --- */

/* 0: it is absent or malformed. */
static uint64_t parameter(struct http_exchange *ex, const char *name, uint64_t max)
{
    uint64_t value = 0;
    (void)http_query_number(ex, name, 10, max, &value);
    return value;
}

static struct rights_cursor cursor_of(struct http_exchange *ex)
{
    return (struct rights_cursor){parameter(ex, "lease", INT64_MAX),
                                  parameter(ex, "position", INT64_MAX)};
}

static uint32_t confirmation_age_ms(struct node_relays *r, const char *channel)
{
    const unsigned scope = rounds_scope_of_rights(r, channel);
    int64_t age_us = relays_now_us(r) - confirmation_of(&r->confirmation, scope);
    return (uint32_t)MIN((age_us + 999) / 1000, INT32_MAX);
}

static void respond(struct node_relays *r, struct http_exchange *ex, int64_t held_us)
{
    const char *channel = http_query(ex, "channel");
    struct lease *lease = http_query(ex, "lease") != NULL ? leases_use(r->leases, channel) : NULL;
    struct rights_answer answer = {.home = r->node->self->id,
                                   .held_ms = (uint32_t)(held_us / 1000),
                                   .age_ms = confirmation_age_ms(r, channel)};
    if (!decide_lines(r->node, ex, lease, &answer)) {
        http_respond_text(ex, 400, "expected at most %d complete lines", RIGHTS_BATCH_MAX);
        return;
    }
    if (lease != NULL) {
        lease_report(lease, cursor_of(ex), &answer);
    }
    struct http_body *body =
        lease != NULL ? rights_answer_encode(&answer) : rights_answer_encode_plain(&answer);
    http_respond(ex, body != NULL ? 200 : 503, lease != NULL ? "application/json" : "text/plain",
                 "Cache-Control: no-store\r\n", body);
}

/* A node that forwards the question has checked its sender. */
static bool may_ask(struct node_relays *r, const struct http_exchange *ex)
{
    struct relay_handle handle;
    return home_is_forwarded(r->node, ex) ||
           (relays_identify_link(r, ex, &handle) && relays_trusts(r, &handle));
}

static bool has_caught_up(const struct node *node, const char *channel)
{
    return views_caught_up(node->views, VIEW_ACCOUNTS, channel) &&
           views_caught_up(node->views, VIEW_ACCOUNTS, AUDIENCE_SITE_KEY) &&
           views_caught_up(node->views, VIEW_LIFECYCLE, channel) &&
           !watch_may_lack_live_right(node->views, channel);
}

/* --- Held questions --- */

static struct http_exchange *held_free(struct held_question *held)
{
    struct http_exchange *ex = held->ex;
    held->relays->n_held--;
    list_remove(&held->link);
    free(held);
    return ex;
}

static void on_abort(void *data, struct http_exchange *ex)
{
    (void)ex;
    (void)held_free(data);
}

static bool has_news(struct node_relays *r, struct http_exchange *ex, const char *channel)
{
    const struct lease *lease = leases_use(r->leases, channel);
    return lease == NULL || !lease_is_at(lease, cursor_of(ex)) ||
           !relays_rights_are_confirmed(r, channel) ||
           confirmation_age_ms(r, channel) > RIGHTS_CONFIRMED_MS;
}

static void tend(struct node_relays *r, struct held_question *held)
{
    const char *channel = http_query(held->ex, "channel");
    const int64_t held_us = relays_now_us(r) - held->arrived_us;
    if (held_us / 1000 < RIGHTS_HELD_MS - TICK_MS && !has_news(r, held->ex, channel)) {
        list_push_back(&r->held, &held->link);
        return;
    }
    struct http_exchange *ex = held_free(held);
    http_on_abort(ex, NULL, NULL);
    if (may_ask(r, ex) && node_serves_channel(r->node, channel) &&
        has_caught_up(r->node, channel)) {
        respond(r, ex, held_us);
    } else {
        http_continue(ex);
    }
}

static void on_tick(struct env_timer *timer)
{
    struct node_relays *r = timer->data;
    struct list due;
    list_init(&due);
    list_move_all(&due, &r->held);
    for (struct list *it = list_pop(&due); it != NULL; it = list_pop(&due)) {
        tend(r, list_entry(it, struct held_question, link));
    }
    if (r->n_held > 0) {
        env_timer_start_aligned(timer, TICK_MS * 1000ULL, on_tick);
    }
}

/* A question that another node has forwarded would take a viewer's place there. */
static bool hold(struct node_relays *r, struct http_exchange *ex)
{
    if (parameter(ex, "wait", 1) == 0 || http_header(ex, LINK_TOKEN_HEADER) == NULL ||
        r->n_held == HELD_MAX) {
        return false;
    }
    struct held_question *held = malloc(sizeof(*held));
    if (held == NULL) {
        return false;
    }
    *held = (struct held_question){.relays = r, .ex = ex, .arrived_us = relays_now_us(r)};
    list_push_back(&r->held, &held->link);
    http_on_abort(ex, on_abort, held);
    if (r->n_held++ == 0) {
        env_timer_start_aligned(&r->held_tick, TICK_MS * 1000ULL, on_tick);
    }
    return true;
}

/* --- Interface --- */

void questions_on_request(void *relays, struct http_exchange *ex)
{
    struct node_relays *r = relays;
    const char *channel = http_query(ex, "channel");
    if (!may_ask(r, ex)) {
        http_respond_text(ex, 403, "only a trusted relay may ask about tickets");
        return;
    }
    if (channel == NULL || !name_valid(channel)) {
        http_respond_text(ex, 400, "channel: expected a channel's name");
        return;
    }
    if (home_forward_preferring(r->node, ex, channel,
                                (uint32_t)parameter(ex, "home", UINT32_MAX))) {
        return;
    }
    if (!has_caught_up(r->node, channel)) {
        http_respond_text(ex, 503, "this node has not caught up with the log yet");
        return;
    }
    (void)relays_rights_are_confirmed(r, channel); /* renews it in time */
    const int64_t need_us = relays_now_us(r) - RIGHTS_CONFIRMED_MS * 1000LL;
    const unsigned scope = rounds_scope_of_rights(r, channel);
    if (confirmation_admit_scope(&r->confirmation, ex, scope, need_us) && !hold(r, ex)) {
        respond(r, ex, 0);
    }
}

int questions_start(struct node_relays *r)
{
    r->leases = leases_new(r->node->env, r->node->views, KEYS_MAX);
    if (r->leases == NULL || env_timer_init(r->node->env, &r->held_tick) != 0) {
        return WEIR_ENOMEM;
    }
    r->held_tick.data = r;
    return 0;
}

void questions_stop(struct node_relays *r)
{
    for (struct list *it = list_pop(&r->held); it != NULL; it = list_pop(&r->held)) {
        struct http_exchange *ex = held_free(list_entry(it, struct held_question, link));
        http_on_abort(ex, NULL, NULL);
        confirmation_refuse(ex);
    }
    env_timer_close(&r->held_tick);
    leases_free(r->leases);
}
