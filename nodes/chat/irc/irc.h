/* IRC in Twitch's dialect (docs/reference/irc.md), as a translation to and from the JSON protocol.
 *
 * The gateway repeats a request that came too soon or got no result, because IRC clients don't. */
#ifndef NODES_CHAT_IRC_IRC_H
#define NODES_CHAT_IRC_IRC_H

#include "nodes/chat/irc/events.h"
#include "nodes/chat/irc/slash.h"

#define IRC_PROTOCOL  "irc"
#define IRC_ROOMS_MAX 100
/* A request that would wait longer for its pace is refused. */
#define IRC_PACE_MS_MAX 2000

enum irc_state {
    IRC_QUEUED,
    IRC_SENT,
    IRC_PACED,  /* it came too soon */
    IRC_FAILED, /* it got no result */
};

struct irc_request {
    struct list link;
    json_t *json;
    const char *type, *room, *nonce; /* in `json` */
    const struct slash *slash;       /* its command; NULL: it is none */
    enum irc_state state;
    uint64_t due_ns; /* of the next attempt; once it is sent, the end of CHAT_HOLD_MS */
    uint64_t queued_ns;
    uint32_t room_hash;
    uint8_t subject; /* these two: order.h */
    bool overtakes;
    uint8_t failures;
    bool has_failed, was_paced;
    bool is_promised;    /* a PONG has followed it, so the client may close without its answer */
    bool is_rejoin;      /* the gateway's own join of a missing room */
    struct bytes person; /* of a join: the members of person_put, if the next hop has sent them */
};

/* The requests of PRIVMSG lines that have started in one second. */
struct irc_starts {
    uint64_t second;
    unsigned n_overtaking, n_others;
};

struct irc {
    struct conn *conn;
    struct list link;
    struct env_timer timer; /* for the next line or attempt; before log-in also the deadline */
    uint64_t opened_ns;
    struct bytes in;
    struct list requests; /* without an answer, oldest first */
    size_t request_bytes;
    struct irc_starts started;
    json_t *missing;   /* its keys are the rooms to join again; may be NULL */
    uint64_t check_ns; /* when they are checked next */
    bool registered;
    char nick[NAME_LEN_MAX + 1], password[ACCOUNT_SECRET_MAX];
};

/* --- server.c */
int irc_start(struct chat *chat, struct error *err);
/* Also after a failed start. */
void irc_stop(struct chat *chat);
void irc_reconnect_all(struct chat *chat);

/* --- session.c */
int irc_open(struct conn *conn, bool raw);
void irc_close(struct conn *conn);
void irc_receive(struct conn *conn, const uint8_t *data, size_t n);
/* Sends the lines of `fmt`, and a line end. */
void irc_say(struct irc *irc, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void irc_notice(struct irc *irc, const char *room, const char *id, const char *text);
/* `command`: "JOIN" or "PART". */
void irc_say_membership(struct irc *irc, const char *command, const char *room);
/* Sends RECONNECT, and closes the connection. */
void irc_send_away(struct irc *irc);
/* Further requests and lines run soon. */
void irc_continue(struct irc *irc);
/* True when its author's client has shown the message itself. */
bool irc_has_local_echo(const Weir__ChatMessage *message);
/* Call it before the message reaches the rings: its own connection does not get it. */
void irc_skip_echo(struct chat *chat, const Weir__ChatRecord *message, int64_t offset);
/* The same for this connection and the event at `offset`. */
void irc_skip_event(struct conn *conn, const char *room, int64_t offset);

/* --- requests.c */
/* Queues the request, and owns `json`. `nonce` "": a random one. NULL: the connection closes. */
struct irc_request *irc_request_add(struct irc *irc, json_t *json, const struct slash *slash,
                                    const char *nonce);
void irc_request_free(struct irc *irc, struct irc_request *request);
/* The sent request with this nonce. With `nonce` NULL: the sent log-in, join or leave for this
 * room. NULL: there is none. */
struct irc_request *irc_request_find(struct irc *irc, const char *nonce, const char *room);
/* `state`: IRC_PACED or IRC_FAILED. False: it has failed too often. */
bool irc_request_repeat(struct irc *irc, struct irc_request *request, enum irc_state state,
                        int64_t wait_ms);
struct irc_turn {
    bool is_held;     /* no further line may run */
    uint64_t next_ns; /* of the next call, unless an answer comes first; UINT64_MAX: none */
};
/* Sends the requests whose turn it is. */
struct irc_turn irc_requests_run(struct irc *irc);
/* A PONG tells the client that its earlier lines will run, even if it closes now. */
void irc_requests_promise(struct irc *irc);
/* False: the paced ones could not outlive the connection, so the PONG must wait for them. */
bool irc_requests_can_promise(struct irc *irc);
/* The connection closes. Promised requests go on without it. */
void irc_requests_end(struct irc *irc);
/* Keeps the members of person_put for the USERSTATE of the join that waits for this room. */
void irc_describe(struct conn *conn, const char *room, const void *person, size_t len);

/* --- rooms.c */
/* The connection is not in the room, which can't be served now. It joins again later. */
void irc_room_failed(struct conn *conn, const char *room);
/* Tells the client that its JOIN has failed for good. */
void irc_room_refuse(struct irc *irc, const char *room, const char *id, const char *text);
void irc_room_forget(struct irc *irc, const char *room);
/* Before a request's first attempt. False: it is a join or leave that has nothing left to do. */
bool irc_rooms_need(struct irc *irc, const struct irc_request *request);
/* Queues a join for each missing room that is back, if that check is due. */
void irc_rooms_check(struct irc *irc);
/* UINT64_MAX: no room is missing. */
uint64_t irc_rooms_due_ns(const struct irc *irc);

/* --- commands.c */
void irc_run_line(struct irc *irc, char *text);
enum irc_line_turn {
    IRC_LINE_RUNS,
    IRC_LINE_QUEUES, /* a message, which counts towards a rate only when its request starts */
    IRC_LINE_WAITS,  /* it must not overtake the requests that wait */
};
/* Changes `text`. */
enum irc_line_turn irc_line_turn(struct irc *irc, char *text);

/* --- answers.c */
void irc_answer(struct conn *conn, const struct bytes *json);
void irc_welcome(struct irc *irc);
void irc_names(struct irc *irc, const char *room);

#endif
