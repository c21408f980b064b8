/* States:
 *   GREETING   `hello` comes                           -> CHECKING
 *   CHECKING   the read barriers end, with the right   -> CLAIMING; a session owns it from here on
 *   CLAIMING   the session has the channel             -> LIVE
 *   LIVE       `end` comes, or the right ends          -> ENDING
 * A refusal closes the socket in any state. The next tick then ends the connection. */
#include "nodes/ingest/browser/connection.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/state/transitions.h"
#include "base/text/strbuf.h"
#include "nodes/ingest/browser/messages.h"
#include "nodes/ingest/browser/refusals.h"
#include "nodes/ingest/grace/presence.h"

#define TICK_US      200000
#define RIGHT_TICKS  5
#define SILENT_TICKS 50 /* before the session's own limit, which would store the open part */
#define ANSWER_MAX   1024
#define FRAME_HEAD   10
#define PEER_MAX     64
#define CLOSE_NORMAL 1000

enum state { GREETING, CHECKING, CLAIMING, LIVE, ENDING };

static const struct state_row browser_states[] = {
    [GREETING] = {"greeting", STATE(CHECKING)},
    [CHECKING] = {"checking", STATE(CLAIMING)},
    [CLAIMING] = {"claiming", STATE(LIVE)},
    [LIVE] = {"live", STATE(ENDING)},
    [ENDING] = {"ending", 0},
};

struct browser_connection {
    struct publisher base;
    const struct browser_owner *owner;
    struct ws_conn *socket; /* NULL: closed */
    enum state state;
    struct env_timer timer;
    unsigned ticks, silent_ticks;
    struct view_catch_up barriers[2]; /* for the user and the channel */
    unsigned n_barriers;              /* whose callbacks will come */
    bool is_freed;
    struct pass pass;
    char channel[NAME_LEN_MAX + 1], peer[PEER_MAX];
    struct browser_reader reader;
    int64_t received_bytes; /* of pieces */
};

static struct browser_connection *of(struct publisher *p)
{
    return container_of(p, struct browser_connection, base);
}

/* --- To the page --- */

/* Takes the reference. Nothing is queued for a page that does not read. */
static bool answer(struct browser_connection *c, json_t *json)
{
    char text[ANSWER_MAX];
    uint8_t frame[FRAME_HEAD + ANSWER_MAX];
    size_t n = json_dumpb(json, text, sizeof(text), JSON_COMPACT);
    json_decref(json);
    if (n == 0 || n > sizeof(text) || c->socket == NULL || ws_blocked(c->socket)) {
        return false;
    }
    size_t head = ws_frame_header(frame, n, true);
    memcpy(frame + head, text, n);
    return ws_send_raw(c->socket, frame, head + n);
}

static void hang_up(struct publisher *base)
{
    struct browser_connection *c = of(base);
    if (c->socket != NULL) {
        *(struct browser_connection **)ws_user(c->socket) = NULL;
        ws_close(c->socket, CLOSE_NORMAL, "");
        c->socket = NULL;
    }
}

static void refuse(struct browser_connection *c, const char *code, const char *text)
{
    (void)answer(c, json_pack("{s:s, s:s, s:s}", "type", "error", "error", code, "message", text));
    hang_up(&c->base);
}

static bool report(struct browser_connection *c, const struct session_progress *p)
{
    return answer(c,
                  json_pack("{s:s, s:I, s:I, s:I, s:I, s:I, s:I}", "type", "progress", "epoch",
                            (json_int_t)p->epoch, "start_ms", (json_int_t)p->start_ms,
                            "stored_epoch", (json_int_t)p->stored_epoch, "stored_ms",
                            (json_int_t)p->stored_ms, "published_ms", (json_int_t)p->published_ms,
                            "received_bytes", (json_int_t)c->received_bytes));
}

/* --- For the session --- */

/* A page never waits as a second encoder: its camera would go on air unannounced. */
static int accept_page(struct publisher *base, struct error *err)
{
    struct browser_connection *c = of(base);
    const struct session_progress progress = session_progress(base->session);
    (void)err;
    if (!progress.is_live) {
        refuse(c, "busy", "Another encoder is live on this channel.");
    } else if (report(c, &progress)) {
        STATE_CHANGE(browser_states, c->state, LIVE);
    } else {
        hang_up(base);
    }
    return 0;
}

static void confirm_if_complete(struct browser_connection *c)
{
    if (c->base.is_complete) {
        (void)answer(c, json_pack("{s:s}", "type", "ended"));
        hang_up(&c->base);
    }
}

static void dismiss(struct publisher *base, const char *text)
{
    confirm_if_complete(of(base));
    refuse(of(base), browser_code_of(text), text);
}

static const char *encoder(struct publisher *base)
{
    (void)base;
    return "Browser";
}

static const char *peer(struct publisher *base)
{
    return of(base)->peer;
}

static void hold(struct publisher *base, bool is_held)
{
    if (of(base)->socket != NULL) {
        ws_pause(of(base)->socket, is_held);
    }
}

static void connection_free(struct publisher *base)
{
    struct browser_connection *c = of(base);
    confirm_if_complete(c);
    hang_up(base);
    env_timer_close(&c->timer);
    browser_reader_close(&c->reader);
    explicit_bzero(&c->pass, sizeof(c->pass));
    c->is_freed = true;
    if (c->n_barriers == 0) {
        free(c);
    }
}

static const struct publisher_ops ops = {
    .protocol = "browser",
    .resends = true,
    .accept = accept_page,
    .refuse = dismiss,
    .abort = dismiss,
    .encoder = encoder,
    .peer = peer,
    .hang_up = hang_up,
    .free = connection_free,
    .hold = hold,
};

/* --- The log-in --- */

static void admit(struct browser_connection *c)
{
    const struct node *node = c->owner->node;
    const struct page_refusal refusal = page_login_check(node, &c->pass, c->channel);
    if (refusal.is_lasting) {
        (void)auth_failed(node->auth, ops.protocol, c->peer, refusal.code);
    }
    if (refusal.code != NULL) {
        refuse(c, refusal.code, refusal.text);
        return;
    }
    STATE_CHANGE(browser_states, c->state, CLAIMING);
    if (c->owner->seat(c->owner->data, &c->base) == 0) {
        session_publish_trusted(c->base.session, c->channel, RANK_PRIMARY);
        session_handled(c->base.session, NULL);
    }
}

static void refuse_unready(struct browser_connection *c)
{
    const struct node *node = c->owner->node;
    if (c->socket != NULL && page_login_check(node, &c->pass, c->channel).code == NULL) {
        presence_report(node, c->channel);
    }
    refuse(c, PAGE_UNAVAILABLE, "This server can't check log-ins now, try again.");
}

static void on_caught_up(struct view_catch_up *barrier, int status)
{
    struct browser_connection *c = barrier->data;
    assert(c->state == CHECKING && c->n_barriers > 0);
    if (status != 0) {
        refuse_unready(c);
    }
    if (--c->n_barriers > 0) {
        return;
    }
    if (c->is_freed) {
        free(c);
    } else if (c->socket != NULL) {
        admit(c);
    }
}

static void catch_up(struct browser_connection *c, const char *name)
{
    struct view_catch_up *barrier = &c->barriers[c->n_barriers];
    barrier->data = c;
    if (views_catch_up(c->owner->node->views, VIEW_ACCOUNTS, name, barrier, on_caught_up) == 0) {
        c->n_barriers++;
    } else {
        refuse_unready(c);
    }
}

static void on_hello(struct browser_connection *c, const struct browser_message *m)
{
    char text[PASS_TEXT_MAX];
    char user[NAME_LEN_MAX + 1];
    bool fits = str_copy_n(text, sizeof(text), (const char *)m->body, m->len);
    if (fits && m->len > 0) {
        c->pass = (struct pass){0};
        pass_parse(c->owner->node, text, &c->pass);
    }
    if (!fits || !account_token_user(c->pass.token, user)) {
        refuse(c, "unauthorized", "Log in on this site's page, or send a token.");
        return;
    }
    STATE_CHANGE(browser_states, c->state, CHECKING);
    catch_up(c, user);
    catch_up(c, c->channel);
}

/* --- From the page --- */

static void end_broadcast(struct browser_connection *c)
{
    STATE_CHANGE(browser_states, c->state, ENDING);
    session_unpublish(c->base.session);
    session_handled(c->base.session, NULL);
}

static void on_live_message(struct browser_connection *c, const struct browser_message *m)
{
    if (m->type == BROWSER_END) {
        end_broadcast(c);
        return;
    }
    enum rtmp_media type = m->type == BROWSER_VIDEO ? RTMP_VIDEO : RTMP_AUDIO;
    session_media(c->base.session, type, m->time_ms, m->body, m->len);
    session_throttle(c->base.session);
}

/* A session that has lost the channel would take it back at a time that the page does not know. */
static bool require_channel(struct browser_connection *c)
{
    bool is_live = session_progress(c->base.session).is_live;
    if (!is_live) {
        refuse(c, PAGE_UNAVAILABLE, "The connection has stalled. Connect again.");
    }
    return is_live;
}

void browser_connection_receive(struct browser_connection *c, const uint8_t *data, size_t n)
{
    struct browser_message m = {0};
    int rc = browser_read(&c->reader, data, n, &m);
    c->silent_ticks = 0;
    if (rc == WEIR_ENOMEM) {
        refuse(c, PAGE_UNAVAILABLE, "The server is out of memory.");
    } else if (rc < 0 || c->state != (m.type == BROWSER_HELLO ? GREETING : LIVE)) {
        refuse(c, "malformed", "This message is malformed, too large, or out of order.");
    } else if (c->state == GREETING) {
        on_hello(c, &m);
    } else if (require_channel(c) && session_received(c->base.session, n)) {
        c->received_bytes += (int64_t)n;
        if (rc > 0) {
            on_live_message(c, &m);
        }
    }
}

void browser_connection_closed(struct browser_connection *c)
{
    c->socket = NULL;
    if (c->state < CLAIMING) {
        connection_free(&c->base);
    } else if (c->state != ENDING) {
        session_abandon(c->base.session);
    }
}

/* --- Time --- */

/* Asked regularly, because a log-in also ends without a record: when it expires. */
static void check_right(struct browser_connection *c)
{
    const struct page_refusal refusal = page_login_check(c->owner->node, &c->pass, c->channel);
    if (refusal.code != NULL) {
        refuse(c, refusal.code, refusal.text);
    }
    if (refusal.is_lasting) {
        end_broadcast(c);
    }
}

static void on_tick(struct env_timer *timer)
{
    struct browser_connection *c = timer->data;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    if (c->socket == NULL) {
        browser_connection_closed(c);
        return;
    }
    if (c->base.is_held) {
        c->silent_ticks = 0;
    }
    if ((c->state == GREETING || c->state == LIVE) && ++c->silent_ticks > SILENT_TICKS) {
        refuse(c, PAGE_UNAVAILABLE, "Nothing has come for 10 seconds.");
        return;
    }
    if (c->state < LIVE || (c->state == LIVE && !require_channel(c))) {
        return;
    }
    const struct session_progress progress = session_progress(c->base.session);
    (void)report(c, &progress); /* the next one replaces it */
    if (c->state == LIVE && ++c->ticks % RIGHT_TICKS == 0) {
        check_right(c);
    }
}

int browser_connection_open(const struct browser_owner *owner, struct ws_conn *socket,
                            const struct pass *cookie)
{
    char channel[sizeof("channel=") + NAME_LEN_MAX + 1];
    char ending[sizeof(channel)];
    if (!ws_query(socket, "channel", channel, sizeof(channel)) || !name_valid(channel)) {
        return WEIR_EINVAL;
    }
    struct browser_connection *c = calloc(1, sizeof(*c));
    if (c == NULL || env_timer_init(owner->node->env, &c->timer) < 0) {
        free(c);
        return WEIR_ENOMEM;
    }
    c->base.ops = &ops;
    c->base.is_ending = ws_query(socket, "ending", ending, sizeof(ending));
    c->base.ending_epoch = c->base.is_ending ? strtoll(ending, NULL, 10) : 0;
    c->owner = owner;
    c->socket = socket;
    c->pass = *cookie;
    memcpy(c->channel, channel, strlen(channel) + 1);
    (void)str_shorten(c->peer, sizeof(c->peer), "%s", ws_peer(socket));
    browser_reader_init(&c->reader);
    c->timer.data = c;
    env_timer_start_aligned(&c->timer, TICK_US, on_tick);
    *(struct browser_connection **)ws_user(socket) = c;
    return 0;
}
