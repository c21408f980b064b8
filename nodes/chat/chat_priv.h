/* Internals of the chat gateway.
 *
 * A connection (struct conn, the WebSocket's user memory) is in some rooms; each is a `struct sub`:
 * a cursor into the room's ring. A room exists here while a connection of this node is in it. All
 * events of a room come from the chat view's listener, in partition order: nothing is echoed.
 * Answers and resumed events for one connection wait in its `out` while the socket is full. Ring
 * frames are pushed only when `out` is empty, which keeps the order. One thread: the front loop. */
#ifndef NODES_CHAT_PRIV_H
#define NODES_CHAT_PRIV_H

#include <jansson.h>

#include "base/metrics.h"
#include "net/http_budget.h"
#include "net/ring.h"
#include "net/ws.h"
#include "nodes/role.h"
#include "views/accounts.h"
#include "views/chat_settings.h"

#define CHAT_PROTOCOL           "weir.chat.v1"
#define CHAT_COMMAND_MAX        16384      /* bytes of one client message */
#define CHAT_OUT_MAX            (1u << 20) /* unread bytes of a connection, rings aside */
#define CHAT_ROOMS_PER_CONN_MAX 20
#define CHAT_SENDS_PER_CONN_MAX 16          /* not yet acknowledged */
#define CHAT_COMMANDS_PER_S_MAX 50          /* more are refused */
#define CHAT_ABUSE_PER_S_MAX    500         /* more end the connection */
#define CHAT_HISTORY_MAX        100         /* events of one answer */
#define CHAT_EVENT_MAX          (32u << 10) /* bytes of one event as JSON */
#define CHAT_BUCKETS            1024
#define CHAT_RATE_SLOTS         8192
#define CHAT_CLOCK_BEHIND_MS    1000 /* with more lag, only the fold decides */

struct conn;
struct room;

struct sub {
    struct conn *conn;
    struct room *room;
    uint64_t cursor; /* number of the next ring frame */
    int64_t after;   /* events at or below this offset are skipped */
    uint32_t index;  /* in room->subs */
    bool catching;   /* reading the view's history; not in the ring yet */
    struct sub *next;
};

struct room {
    struct chat *chat;
    char name[NAME_LEN_MAX + 1];
    char owner[NAME_LEN_MAX + 1];
    uint32_t partition;
    struct ring ring;
    struct sub **subs;
    uint32_t n_subs, cap_subs;
    /* The pass that pushes frames to everyone, some at a time. */
    uint32_t pass_at; /* next of subs; those below have been served */
    bool passing;
    uint64_t pass_goal;    /* ring.head when the pass started */
    uint64_t done;         /* ring.head up to which all were served */
    uint64_t next_pass_ns; /* earliest next pass */
    struct env_timer timer;
    struct env_defer defer;
    struct list link;
};

struct conn {
    struct chat *chat;
    struct ws_conn *ws;
    struct sub *subs;
    struct bytes out;
    struct list sends;           /* struct submission */
    struct login *login;         /* a token that is being checked */
    char user[NAME_LEN_MAX + 1]; /* "": not authenticated */
    char display_name[NAME_LEN_MAX + 1];
    char token[ACCOUNT_SECRET_MAX]; /* checked at each use: it may be revoked */
    uint8_t n_subs, n_sends;
    uint32_t window_s; /* second that n_commands counts */
    uint32_t n_commands;
};

/* A record that is being written to the log. */
struct submission {
    struct view_submit submit;
    struct chat *chat; /* NULL once the role has stopped */
    struct conn *conn; /* NULL once it has closed */
    struct list link, by_conn;
    const char *exists_code, *exists_text; /* the answer to VERDICT_EXISTS */
    const char *missing_text;              /* to VERDICT_NOT_FOUND */
    char room[NAME_LEN_MAX + 1];
    char user[NAME_LEN_MAX + 1];
    char nonce[CHAT_NONCE_MAX + 1];
};

struct rate_slot {
    uint64_t user; /* hash */
    uint64_t next_ns;
};

struct chat {
    struct node *node;
    struct env *env;
    struct views *views;
    struct ws_server *ws;
    struct view_listener listener, accounts;
    struct list rooms[CHAT_BUCKETS];
    struct list submissions;
    struct rate_slot rates[CHAT_RATE_SLOTS];
    struct http_budget history; /* loop time spent on pages of history */
    uint64_t hash_seed;
    int64_t log_ms;       /* newest append time seen */
    struct bytes scratch; /* one event, as JSON */
    char peer[64];        /* of the connection that is handed over */
    bool stopping;
    void (*stop_cb)(void *data);
    void *stop_data;
    struct metric *connections, *messages, *delivered, *lagged, *refused, *rested;
};

/* --- chat.c */
uint64_t chat_hash(const struct chat *chat, const char *text);

/* --- event.c: events as JSON */
struct chat_event {
    const void *record; /* Weir__ChatRecord */
    int64_t offset, append_ms;
    struct chat_badge badge;
    const char *deleted_by; /* NULL: not deleted */
    const char *owner;      /* of the room */
};
void chat_event_put(struct bytes *out, const struct chat_event *event);

/* --- conn.c */
int conn_opened(void *data, struct ws_conn *ws, const char *protocol);
void conn_closed(void *data, struct ws_conn *ws);
void conn_writable(void *data, struct ws_conn *ws);
/* Queues whole frames; too many unread ones end the connection. */
void conn_send_frames(struct conn *conn, const void *frames, size_t n);
/* One text frame of this JSON. */
void conn_send_json(struct conn *conn, const struct bytes *json);
void conn_error(struct conn *conn, const char *code, const char *nonce, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* The same with a waiting time; 0: without. */
void conn_error_wait(struct conn *conn, const char *code, const char *nonce, int64_t wait_ms,
                     const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* Writes what waits in `out`. True when nothing is left and more may be written. */
bool conn_flush(struct conn *conn);

/* --- command.c: client commands */
void conn_message(void *data, struct ws_conn *ws, const uint8_t *text, size_t n, bool binary);

/* --- login.c */
/* "authed" or an error follows; until then nothing more is read from the connection. */
void conn_log_in(struct conn *conn, const char *token, const char *nonce);
/* Looks up the token's user. False: it is invalid or revoked, and the client got an error. */
bool conn_check_token(struct conn *conn, const char *token, const char *nonce,
                      struct account_identity *ret_id);
/* The connection closes. */
void conn_forget_login(struct conn *conn);

/* --- revoke.c: logs out connections with a revoked token */
void chat_on_account(void *data, const struct view_event *event);

/* --- room.c */
struct room *room_find(struct chat *chat, const char *name);
/* WEIR_ENOTFOUND: no such channel. */
int room_get(struct chat *chat, const char *name, struct room **ret_room);
void room_append(struct room *room, int64_t offset, const struct bytes *json);
/* Sends waiting frames until the socket is full. */
void sub_push(struct sub *sub);
struct sub *conn_sub(struct conn *conn, const char *room);
/* Joins the room. Sends nothing before sub_begin or sub_resume. WEIR_ENOMEM. */
int sub_new(struct conn *conn, struct room *room, struct sub **ret_sub);
/* Leaves the room. The last sub frees the room. */
void sub_free(struct sub *sub);
/* Sends events from now on. */
void sub_begin(struct sub *sub);
/* Sends every event above `after`. *ret_after is higher when older events are no longer kept. */
int sub_resume(struct sub *sub, int64_t after, int64_t *ret_after);
/* Sends the next page of history; then the ring takes over. */
void sub_catch_up(struct sub *sub);
/* {"type":"history",...} */
void conn_send_history(struct conn *conn, const char *room, const char *owner, int64_t before,
                       unsigned limit);

/* --- bans.c */
/* {"type":"bans",...}: banned users by name, after `after`. */
void conn_send_bans(struct conn *conn, const char *room, const char *after, unsigned limit,
                    const char *nonce);
/* True when the current ban ends later than one of so many seconds (0: permanent) would. The client
 * then got an error. */
bool conn_refuse_shorter_ban(struct conn *conn, const char *room, const char *user,
                             uint32_t seconds, const char *nonce);

/* --- submit.c */
/* `exempt`: the room's settings do not apply. */
void conn_submit_message(struct conn *conn, const char *room, const char *text, bool exempt,
                         const char *nonce);
void conn_submit_ban(struct conn *conn, const char *room, const char *user, uint32_t seconds,
                     const char *reason, const char *nonce);
void conn_submit_unban(struct conn *conn, const char *room, const char *user, const char *nonce);
void conn_submit_setting(struct conn *conn, const char *room, enum chat_setting setting,
                         uint32_t value, const char *nonce);
void conn_submit_delete(struct conn *conn, const char *room, int64_t offset, const char *nonce);
/* Restores a deleted message. */
void conn_submit_restore(struct conn *conn, const char *room, int64_t offset, const char *nonce);
/* The connection closes: its submissions get no answer. */
void conn_forget_submissions(struct conn *conn);
void chat_forget_submissions(struct chat *chat);

#endif
