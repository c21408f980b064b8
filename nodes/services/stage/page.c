/* States:
 *   GREETING   `hello` comes             -> CHECKING
 *   CHECKING   the read barriers end     -> ENTERED
 * A refusal closes the socket in any state. The page then ignores all input. */
#include "nodes/services/stage/page.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits/token_bucket.h"
#include "base/metrics.h"
#include "base/state/transitions.h"
#include "base/text/strbuf.h"
#include "base/timing/timing.h"
#include "nodes/runtime/json/build.h"

/* Costs and capacities of the token buckets. */
#define SECOND_NS        UINT64_C(1000000000)
#define MESSAGE_NS       (SECOND_NS / 30)
#define MESSAGE_BYTES    4096 /* so many cost as much as a further message */
#define MESSAGE_BURST_NS (3 * SECOND_NS)
#define RESTART_NS       (2 * SECOND_NS)
#define RESTART_BURST_NS (6 * RESTART_NS) /* a speaker has up to five pairs */

#define BARRIERS_MAX 3

METRIC_STATIC(counter, limited, "weir_stage_rate_limited_total",
              "Pages of a stage that were disconnected because they sent too much, or because "
              "their address sent too many wrong keys.");

enum state { GREETING, CHECKING, ENTERED };

static const struct state_row page_states[] = {
    [GREETING] = {"greeting", STATE(CHECKING)},
    [CHECKING] = {"checking", STATE(ENTERED)},
    [ENTERED] = {"entered", 0},
};

struct stage_page {
    struct stage_participant base;
    struct stage_rooms *rooms; /* NULL: the socket has closed */
    char channel[NAME_LEN_MAX + 1];
    enum state state;
    struct env_timer deadline; /* of the hello */
    struct token_bucket messages, restarts;
    struct view_catch_up barriers[BARRIERS_MAX];
    unsigned n_barriers; /* whose callbacks will come */
};

static bool is_connected(const struct stage_page *page)
{
    return page->base.outlet.socket != NULL;
}

static void refuse(struct stage_page *page, const char *code, const char *text)
{
    stage_room_leave(&page->base);
    stage_outlet_refuse(&page->base.outlet, code, text);
}

static void refuse_malformed(struct stage_page *page)
{
    refuse(page, "malformed", "This message is malformed, or out of order.");
}

/* --- The hello --- */

static void on_deadline(struct env_timer *timer)
{
    refuse(timer->data, PAGE_UNAVAILABLE, "No hello has come in time.");
}

static void enter(struct stage_page *page)
{
    STATE_CHANGE(page_states, page->state, ENTERED);
    const struct page_refusal refusal = stage_room_enter(page->rooms, page->channel, &page->base);
    if (refusal.code == NULL) {
        return;
    }
    if (strcmp(refusal.code, "unauthorized") == 0) {
        (void)auth_failed(page->rooms->node->auth, "stage", page->base.member.origin.peer,
                          refusal.code);
    }
    refuse(page, refusal.code, refusal.text);
}

static void refuse_unready(struct stage_page *page)
{
    refuse(page, PAGE_UNAVAILABLE, "This server can't check rights now. Connect again.");
}

static void on_caught_up(struct view_catch_up *barrier, int status)
{
    struct stage_page *page = barrier->data;
    assert(page->state == CHECKING && page->n_barriers > 0);
    if (status != 0) {
        refuse_unready(page);
    }
    if (--page->n_barriers > 0) {
        return;
    }
    if (page->rooms == NULL) {
        free(page);
    } else if (is_connected(page)) {
        enter(page);
    }
}

static void catch_up(struct stage_page *page, enum view_topic topic, const char *name)
{
    assert(page->n_barriers < BARRIERS_MAX);
    struct view_catch_up *barrier = &page->barriers[page->n_barriers];
    barrier->data = page;
    if (views_catch_up(page->rooms->node->views, topic, name, barrier, on_caught_up) == 0) {
        page->n_barriers++;
    } else {
        refuse_unready(page);
    }
}

static bool take_login(struct stage_page *page, const char *token, char ret_user[NAME_LEN_MAX + 1])
{
    struct pass *pass = &page->base.credential.pass;
    if (token[0] != '\0') {
        *pass = (struct pass){0};
        if (strlen(token) < PASS_TEXT_MAX) {
            pass_parse(page->rooms->node, token, pass);
        }
    }
    return account_token_user(pass->token, ret_user);
}

static void on_hello(struct stage_page *page, const struct stage_message *hello)
{
    struct stage_credential *credential = &page->base.credential;
    char user[NAME_LEN_MAX + 1];
    const bool is_host = hello->role == STAGE_AS_HOST;
    env_timer_stop(&page->deadline);
    credential->role = hello->role;
    credential->seat = hello->seat;
    if (is_host && !take_login(page, hello->secret, user)) {
        refuse(page, "unauthorized", "Log in on this site's page, or send a token.");
        return;
    }
    if (!is_host && !str_copy(credential->key, sizeof(credential->key), hello->secret)) {
        refuse(page, "unauthorized", "This key is too long.");
        return;
    }
    if (!stage_hello_limit_take(&page->rooms->hello_limit, page->rooms->node, page->channel,
                                credential, page->base.member.origin.peer)) {
        metric_add(limited, 1);
        refuse(page, PAGE_UNAVAILABLE, "This address has sent too many wrong keys. Connect again.");
        return;
    }
    STATE_CHANGE(page_states, page->state, CHECKING);
    catch_up(page, VIEW_LIFECYCLE, page->channel);
    catch_up(page, VIEW_ACCOUNTS, page->channel);
    if (is_host) {
        catch_up(page, VIEW_ACCOUNTS, user);
    }
}

/* --- Messages --- */

static bool is_excess_restart(struct stage_page *page, const struct stage_message *m,
                              uint64_t now_ns)
{
    return m->type == STAGE_MESSAGE_RESTART &&
           !token_bucket_take(&page->restarts, RESTART_NS, RESTART_BURST_NS, now_ns);
}

static void dispatch(struct stage_page *page, const struct stage_message *m, uint64_t now_ns)
{
    if (m->type == STAGE_MESSAGE_PING) {
        stage_outlet_send(&page->base.outlet, JSON_OBJECT(JSON_TEXT("type", "pong")));
    } else if (page->state == GREETING && m->type == STAGE_MESSAGE_HELLO) {
        on_hello(page, m);
    } else if (page->state == CHECKING && m->type == STAGE_MESSAGE_STATUS) {
        page->base.member.status = m->status;
    } else if (page->state != ENTERED || m->type == STAGE_MESSAGE_HELLO) {
        refuse_malformed(page);
    } else if (!is_excess_restart(page, m, now_ns)) {
        stage_room_receive(&page->base, m);
    }
}

void stage_page_receive(struct stage_page *page, const uint8_t *text, size_t n, bool is_binary)
{
    const uint64_t now_ns = env_now_ns(page->rooms->node->env);
    const uint64_t cost_ns = MESSAGE_NS * (1 + n / MESSAGE_BYTES);
    struct stage_message message;
    if (!is_connected(page)) {
        return;
    }
    if (!token_bucket_take(&page->messages, cost_ns, MESSAGE_BURST_NS, now_ns)) {
        metric_add(limited, 1);
        refuse(page, PAGE_UNAVAILABLE, "This page has sent too much.");
        return;
    }
    if (is_binary || stage_message_read(text, n, &message) != 0) {
        refuse_malformed(page);
        return;
    }
    page->base.member.heard_ns = now_ns;
    dispatch(page, &message, now_ns);
    stage_message_close(&message);
}

/* --- The socket --- */

struct stage_page *stage_page_open(struct stage_rooms *rooms, struct ws_conn *socket,
                                   const char *channel, const struct pass *cookie,
                                   const struct roster_origin *origin)
{
    struct stage_page *page = calloc(1, sizeof(*page));
    if (page == NULL || env_timer_init(rooms->node->env, &page->deadline) != 0) {
        free(page);
        return NULL;
    }
    stage_outlet_init(&page->base.outlet, socket);
    page->base.credential.pass = *cookie;
    page->base.member.origin = *origin;
    page->rooms = rooms;
    (void)snprintf(page->channel, sizeof(page->channel), "%s", channel);
    page->deadline.data = page;
    env_timer_start(&page->deadline, timing_us(TIMING_STAGE_HELLO), on_deadline);
    return page;
}

void stage_page_writable(struct stage_page *page)
{
    stage_outlet_flush(&page->base.outlet);
}

void stage_page_closed(struct stage_page *page)
{
    stage_outlet_close(&page->base.outlet);
    stage_room_leave(&page->base);
    env_timer_close(&page->deadline);
    explicit_bzero(&page->base.credential, sizeof(page->base.credential));
    page->rooms = NULL;
    if (page->n_barriers == 0) {
        free(page);
    }
}
