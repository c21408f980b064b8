/* Requests of clients as tables. A row declares the right that it needs, and one function checks
 * it. */
#ifndef NODES_CHAT_COMMAND_H
#define NODES_CHAT_COMMAND_H

#include <string.h>

#include "nodes/chat/chat_priv.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"

enum {
    NEEDS_ROOM = 1,
    NEEDS_USER = 2,
    NEEDS_MEMBER = NEEDS_ROOM | NEEDS_USER,
    NEEDS_MODERATOR = NEEDS_MEMBER | 4,
    NEEDS_OWNER = NEEDS_MEMBER | 8,
    NEEDS_PACE = 16, /* one per chat.rate_ms and user, for moderators only in their own requests */
    NEEDS_TIME = 32, /* its time is charged to the client's address */
    /* A relay forwards NEEDS_USER and these two to a node (link/forward.h). */
    RUNS_ON_NODE = 64,
    RUNS_ON_NODE_FOR_USERS = 128,
    WRITES_NOTHING = 256, /* a relay may repeat it */
    GIVES_ACCESS = 512,   /* which would outlast a pass */
};

/* What is known about this node's view (request_delay). */
enum request_view { VIEW_AS_IT_IS, VIEW_CAUGHT_UP, VIEW_UNCONFIRMED };

struct request_channel {
    char name[NAME_LEN_MAX + 1], owner[NAME_LEN_MAX + 1];
    bool is_open;
};

struct request {
    const struct command *command;
    const json_t *json;
    enum request_view view;
    const char *room, *nonce;
    struct account_identity identity; /* with NEEDS_USER */
    struct request_channel channel;   /* with NEEDS_ROOM */
    enum account_role role;           /* with NEEDS_MEMBER */
    int64_t follows_ms;               /* with NEEDS_MEMBER: since when; 0: no follower */
    struct chat_draft draft;          /* with a body */
    char *list[MEMBERS_LIST_MAX];
};

struct command {
    const char *name;
    unsigned needs;
    /* NULL: submits the draft. */
    void (*run)(struct conn *c, struct request *r);
    uint32_t level; /* of fold rules */
    /* The draft gets these members, and the requesting user as `by`, or else as `user`. */
    Weir__ChatRecord__BodyCase body;
    const char *members;
    /* Error texts for a wrong request, and for the verdicts of these names. */
    const char *usage, *exists, *not_found, *limit, *fenced;
};
/* One table per file, each ended by an empty row. */
extern const struct command commands_room[], commands_send[], commands_moderation[],
    commands_lists[], commands_community[], commands_person[], commands_trial[];
/* All of them, then NULL. */
extern const struct command *const command_tables[];

static inline bool command_is_forwarded(const struct command *command)
{
    return (command->needs & (NEEDS_USER | RUNS_ON_NODE | RUNS_ON_NODE_FOR_USERS)) != 0;
}

/* --- command.c. Where they return false, the client got an error. */
void request_wrong(struct conn *c, const struct request *r);
/* For the result of a query. */
bool request_read(struct conn *c, const struct request *r, int rc);
bool request_level(struct conn *c, const struct request *r, uint32_t level);
/* True when the requester's role is above this user's. */
bool request_outranks(struct conn *c, const struct request *r, const char *user);
/* Runs the request again once this node has everything that was acknowledged under the key. Until
 * then nothing more is read from the connection. False: it can't wait, and has no answer yet. */
bool request_delay(struct conn *c, const struct request *r, enum view_topic topic, const char *key);
/* Sends the answer, or an error if `rc` is negative. */
void request_answer(struct conn *c, const struct request *r, struct bytes *json, int rc);

/* --- join.c */
void request_state(struct conn *c, struct request *r);

/* --- moderation.c */
struct filter;
/* Compiles the draft's filter. False: the client got an error. */
bool request_filter(struct conn *c, const struct request *r, struct filter **ret_filter);

/* --- submit.c. The answer follows when this node's view has folded the record. */
bool request_submit_to(struct conn *c, const struct request *r, enum view_topic topic,
                       const char *key, const ProtobufCMessage *record);
/* False: too many requests of the connection are in flight, and the client got an error. */
bool request_may_submit(struct conn *c, const struct request *r);
void request_submit(struct conn *c, struct request *r);
/* Answers as if the fold had rejected the request. */
void request_refuse(struct conn *c, const struct request *r, enum verdict verdict, int64_t detail);

#endif
