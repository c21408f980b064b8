/* Input and output of an IRC connection. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/scheduler.h"
#include "base/text/strbuf.h"
#include "nodes/chat/feed/mirror.h"
#include "nodes/chat/irc/irc.h"
#include "nodes/chat/link/forward.h"
#include "views/text.h"

#define LINE_BYTES_MAX 4096
#define IN_MAX         (4 * CHAT_COMMAND_MAX)
#define LOGIN_US       30000000
#define NEXT_TURN_US   1000 /* a timer of 0 may fire in the same turn */
#define TOO_FAST_US    250000

static void on_timer(struct env_timer *timer);

int irc_open(struct conn *c, bool raw)
{
    struct irc *irc = calloc(1, sizeof(*irc));
    if (irc == NULL || env_timer_init(c->chat->env, &irc->timer) != 0) {
        free(irc);
        return WEIR_ENOMEM;
    }
    c->irc = irc->timer.data = irc;
    c->format = raw ? FORMAT_IRC | FORMAT_RAW : FORMAT_IRC;
    irc->conn = c;
    irc->opened_ns = env_now_ns(c->chat->env);
    bytes_init(&irc->in, IN_MAX);
    list_init(&irc->requests);
    list_push_back(&c->chat->ircs, &irc->link);
    env_timer_start(&irc->timer, LOGIN_US, on_timer);
    return 0;
}

void irc_close(struct conn *c)
{
    if (c->irc != NULL) {
        list_remove(&c->irc->link);
        env_timer_close(&c->irc->timer);
        bytes_close(&c->irc->in);
        irc_requests_end(c->irc);
        json_decref(c->irc->missing);
        free(c->irc);
    }
}

/* --- Output --- */

void irc_say(struct irc *irc, const char *fmt, ...)
{
    char text[2 * LINE_BYTES_MAX];
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(text, sizeof(text) - 2, fmt, args);
    va_end(args);
    size_t n = strlen(text);
    memcpy(text + n, "\r\n", 3);
    conn_send_text(irc->conn, &(struct bytes){.data = (uint8_t *)text, .len = n + 2});
}

void irc_notice(struct irc *irc, const char *room, const char *id, const char *text)
{
    struct bytes line;
    bytes_init(&line, CHAT_EVENT_MAX);
    irc_notice_put(&line, irc->conn->format, text_is_word(room, 1, 64) ? room : "", id, text);
    conn_send_text(irc->conn, &line);
    bytes_close(&line);
}

void irc_say_membership(struct irc *irc, const char *command, const char *room)
{
    const char *n = irc->nick;
    irc_say(irc, ":%s!%s@%s." IRC_SERVER " %s #%s", n, n, n, command, room);
}

void irc_send_away(struct irc *irc)
{
    irc_say(irc, ":" IRC_SERVER " RECONNECT");
    ws_close(irc->conn->ws, 1013, "try again");
}

bool irc_has_local_echo(const Weir__ChatMessage *m)
{
    return strncmp(m->nonce, IRC_NONCE, strlen(IRC_NONCE)) == 0 &&
           strcmp(m->style, "announcement") != 0;
}

/* A client that is not reading gets its message after all. */
void irc_skip_event(struct conn *c, const char *room, int64_t offset)
{
    struct sub *sub = conn_sub(c, room);
    if (sub != NULL) {
        sub_push(sub);
        sub_push(sub); /* the frames may wrap around the ring's end */
        sub->after = !sub->catching && sub->cursor == sub->room->ring.head ? offset : sub->after;
    }
}

void irc_skip_echo(struct chat *chat, const Weir__ChatRecord *r, int64_t offset)
{
    const Weir__ChatMessage *m = r->message;
    struct conn *c = irc_has_local_echo(m) ? chat_submitter(chat, m->user, m->nonce) : NULL;
    if (c != NULL && c->irc != NULL) {
        irc_skip_event(c, r->room, offset);
    } else if (chat->echoes.n > 0 && mirror_find(chat, r->room) == NULL) {
        forward_skip_echo(chat, r->room, m->user, m->nonce, offset);
    }
}

/* --- Input --- */

static void fail(struct irc *irc, const char *reason)
{
    irc_say(irc, "ERROR :%s", reason);
    bytes_close(&irc->in);
    ws_close(irc->conn->ws, 1008, reason);
}

static void run_text(struct irc *irc, char *text, size_t n)
{
    n -= n > 0 && text[n - 1] == '\r';
    text[n] = '\0';
    json_t *valid = strcspn(text, "\r") == n ? json_string(text) : NULL;
    if (valid != NULL) {
        irc_run_line(irc, text);
    } else {
        irc_notice(irc, "", "msg_rejected", "lines must be UTF-8 without NUL and CR");
    }
    json_decref(valid);
}

/* No rate limits a message that is refused without a request, so its address pays for the time.
 * That includes the walk through the queue, which can take far longer than the line. */
static struct irc_turn run_line(struct irc *irc, char *text, size_t n, enum irc_line_turn turn)
{
    const uint64_t began_ns = env_now_ns(irc->conn->chat->env);
    const size_t bytes_before = irc->request_bytes;
    run_text(irc, text, n);
    const bool is_refused = turn == IRC_LINE_QUEUES && irc->request_bytes == bytes_before;
    const struct irc_turn next = irc_requests_run(irc);
    if (is_refused) {
        conn_charge(irc->conn, began_ns);
    }
    return next;
}

static enum irc_line_turn turn_of_line(struct irc *irc, size_t n)
{
    char text[LINE_BYTES_MAX];
    if (list_empty(&irc->requests) && irc->conn->user[0] == '\0') {
        return IRC_LINE_RUNS;
    }
    memcpy(text, irc->in.data, n);
    text[n - (n > 0 && text[n - 1] == '\r')] = '\0';
    return irc_line_turn(irc, text);
}

static void start_timer(struct irc *irc, uint64_t due_ns)
{
    const uint64_t now_ns = env_now_ns(irc->conn->chat->env);
    if (!irc->registered) {
        due_ns = MIN(due_ns, irc->opened_ns + (uint64_t)LOGIN_US * 1000);
    }
    if (due_ns == UINT64_MAX) {
        env_timer_stop(&irc->timer);
    } else {
        env_timer_start(&irc->timer, (MAX(due_ns, now_ns) - now_ns) / 1000 + 1, on_timer);
    }
}

static void hold_lines(const struct irc *irc, struct irc_turn *turn, uint64_t rest_us)
{
    turn->is_held = true;
    turn->next_ns = MIN(turn->next_ns, env_now_ns(irc->conn->chat->env) + rest_us * 1000);
}

static void run_lines(struct irc *irc)
{
    struct env *env = irc->conn->chat->env;
    irc_rooms_check(irc);
    struct irc_turn turn = irc_requests_run(irc);
    const uint64_t began_ns = env_now_ns(env);
    while (!turn.is_held && irc->in.len > 0) {
        char text[LINE_BYTES_MAX];
        const uint8_t *end = memchr(irc->in.data, '\n', irc->in.len);
        size_t n = end != NULL ? (size_t)(end - irc->in.data) : irc->in.len;
        if (n >= sizeof(text)) {
            fail(irc, "a line has more than 4096 bytes");
        }
        if (end == NULL || n >= sizeof(text)) {
            break;
        }
        const enum irc_line_turn line_turn = turn_of_line(irc, n);
        if (line_turn == IRC_LINE_WAITS) {
            turn.is_held = true;
        } else if (env_now_ns(env) - began_ns >= SCHEDULER_TURN_NS) {
            hold_lines(irc, &turn, NEXT_TURN_US);
        } else if (line_turn == IRC_LINE_RUNS && conn_count(irc->conn) > CHAT_COMMANDS_PER_S_MAX) {
            hold_lines(irc, &turn, TOO_FAST_US);
        } else {
            memcpy(text, irc->in.data, n);
            bytes_consume(&irc->in, n + 1);
            turn = run_line(irc, text, n, line_turn);
        }
    }
    if (irc->in.len == 0) {
        bytes_close(&irc->in);
    }
    start_timer(irc, MIN(turn.next_ns, irc_rooms_due_ns(irc)));
    ws_pause(irc->conn->ws, turn.is_held);
}

static void on_timer(struct env_timer *timer)
{
    struct irc *irc = timer->data;
    uint64_t age_us = (env_now_ns(timer->env) - irc->opened_ns) / 1000;
    if (irc->conn->chat->stopping) {
        return;
    }
    if (!irc->registered && age_us >= LOGIN_US) {
        fail(irc, "no log-in within 30 seconds");
        return;
    }
    run_lines(irc);
}

void irc_continue(struct irc *irc)
{
    env_timer_start(&irc->timer, 0, on_timer);
}

void irc_receive(struct conn *c, const uint8_t *data, size_t n)
{
    struct irc *irc = c->irc;
    bytes_put(&irc->in, data, n);
    if ((c->format & FORMAT_RAW) == 0 && (n == 0 || data[n - 1] != '\n')) {
        bytes_put_u8(&irc->in, '\n');
    }
    if (bytes_error(&irc->in) != 0) {
        fail(irc, "too many lines at once");
    }
    run_lines(irc);
}
