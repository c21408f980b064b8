/* Requests of clients as tables. A row declares the right that it needs, and one function checks
 * it. */
#ifndef NODES_CHAT_COMMAND_H
#define NODES_CHAT_COMMAND_H

#include <string.h>

#include "nodes/chat/chat_priv.h"
#include "nodes/runtime/field.h"
#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"

enum {
    NEEDS_ROOM = 1,
    NEEDS_USER = 2,
    NEEDS_MEMBER = NEEDS_ROOM | NEEDS_USER,
    NEEDS_MODERATOR = NEEDS_MEMBER | 4,
    NEEDS_OWNER = NEEDS_MEMBER | 8,
    NEEDS_PACE = 16, /* one per chat.rate_ms and room; for moderators only in their own requests */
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
    struct chat_draft draft;          /* with a body */
    char *list[MEMBERS_LIST_MAX];
};

struct command {
    const char *name;
    unsigned needs;
    /* NULL: submits the draft. */
    void (*run)(struct conn *c, struct request *r);
    uint32_t level; /* of fold rules */
    /* The draft gets those fields of `takes` that this body has and that are not DEFERRED, and the
     * requesting user as `by`, or else as `user`. Only their types are checked before `run`. */
    Weir__ChatRecord__BodyCase body;
    /* These three also make /api/asyncapi.json. schema/fields.txt describes the fields. */
    const struct field *takes;
    const char *returns; /* a name from schema/messages.shapes; NULL: `Ack` */
    const char *about;
    /* Error texts for a wrong request, and for the verdicts of these names. */
    const char *usage, *exists, *not_found, *limit, *fenced;
};
#define ROOM_FIELDS  REQUIRED("room", STRING), OPTIONAL("ticket", STRING)
#define IN_ROOM(...) TAKES(ROOM_FIELDS, __VA_ARGS__)
#define ONLY_ROOM    TAKES(ROOM_FIELDS)
#define USER_FIELD   REQUIRED("user", STRING)
#define LONG_INTEGER .max = (INT64_MAX - 1)
#define PAGE_FIELDS                                                                                \
    OPTIONAL("before", INTEGER, .max = INT64_MAX),                                                 \
        OPTIONAL("limit", INTEGER, .min = 1, .max = CHAT_HISTORY_MAX)
#define FILTER_FIELDS                                                                              \
    REQUIRED("pattern", STRING, .min = 1, .max = CHAT_PATTERN_MAX), OPTIONAL("regex", FLAG),       \
        OPTIONAL("exceptions", STRINGS, .max = CHAT_PATTERN_MAX, .items_max = CHAT_EXCEPTIONS_MAX)

/* One table per file, each ended by an empty row. */
extern const struct command commands_room[], commands_send[], commands_moderation[],
    commands_lists[], commands_community[], commands_person[], commands_trial[];
/* All of them, then NULL. */
extern const struct command *const command_tables[];

static inline bool command_is_forwarded(const struct command *command)
{
    return (command->needs & (NEEDS_USER | RUNS_ON_NODE | RUNS_ON_NODE_FOR_USERS)) != 0;
}

/* --- schema/fields.c. The request's row must declare the field. Null counts as absent. */
/* True when the field is absent, or has the type and the limits of its row. */
bool request_fits(const struct request *r, const char *name);
bool request_has(const struct request *r, const char *name);
/* False: it does not fit. */
bool request_number(const struct request *r, const char *name, int64_t absent, int64_t *ret_value);
/* "" when absent. NULL: it does not fit. */
const char *request_text(const struct request *r, const char *name);
/* A value of another type counts as absent. */
bool request_flag(const struct request *r, const char *name, bool absent);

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

/* --- conn.c. The error `banned`. `wait_ms` is the rest of a timeout; 0: the ban is permanent. */
void request_refuse_banned(struct conn *c, const struct request *r, const char *reason,
                           int64_t wait_ms);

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
struct ack {
    enum view_topic topic;
    const char *key, *nonce;
    int64_t offset;
    bool is_repeated; /* an earlier request has acted for it */
};
void conn_acknowledge(struct conn *c, const struct ack *ack);
/* Answers as if the fold had rejected the request. */
void request_refuse(struct conn *c, const struct request *r, enum verdict verdict, int64_t detail);

#endif
