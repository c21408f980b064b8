/* IRC in Twitch's dialect (docs/reference/irc.md), as a translation to and from the JSON protocol.
 *
 * A connection runs one request at a time, and is not read in the meantime. The gateway repeats a request
 * that came too soon or got no result, because IRC clients don't. */
#ifndef NODES_CHAT_IRC_IRC_H
#define NODES_CHAT_IRC_IRC_H

#include "nodes/chat/irc/events.h"
#include "nodes/chat/irc/slash.h"

#define IRC_PROTOCOL  "irc"
#define IRC_ROOMS_MAX 100

struct irc {
    struct conn *conn;
    struct list link;
    struct env_timer timer; /* for the next line or attempt; before log-in also the deadline */
    uint64_t opened_ns;
    struct bytes in;
    json_t *request;           /* in progress */
    json_t *memberships;       /* further requests of one JOIN or PART */
    const struct slash *slash; /* its command; NULL: it is none */
    bool waiting;              /* for its answer */
    bool registered;
    uint8_t attempts;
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
/* Runs the request, and owns it. `nonce` "": a random one. */
void irc_request(struct irc *irc, json_t *request, const struct slash *slash, const char *nonce);
/* After its answer: repeats it in so many ms, or with 0 goes on to the next line. */
void irc_continue(struct irc *irc, int64_t repeat_ms);
/* True when its author's client has shown the message itself. */
bool irc_has_local_echo(const Weir__ChatMessage *message);
/* Call it before the message reaches the rings: its own connection does not get it. */
void irc_skip_echo(struct chat *chat, const Weir__ChatRecord *message, int64_t offset);
/* The same for this connection and the event at `offset`. */
void irc_skip_event(struct conn *conn, const char *room, int64_t offset);

/* --- commands.c */
void irc_run_line(struct irc *irc, char *text);
/* Runs the remaining requests of a JOIN or PART, until one has to wait. */
void irc_continue_memberships(struct irc *irc);

/* --- answers.c */
void irc_answer(struct conn *conn, const struct bytes *json);
void irc_welcome(struct irc *irc);
void irc_names(struct irc *irc, const char *room);

#endif
