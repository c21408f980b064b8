/* One group of Kafka's classic protocol: a state machine without input or output of its own. The
 * caller passes the time, sends the answers and stores the group.
 *
 *     EMPTY --join--> JOINING --all have joined, or timeout--> SYNCING --stored--> STABLE
 *       ^--no member----' ^-------------a member joins, changes or goes--'------------'
 *
 * Each completed join starts a generation. One member, the leader, then computes the assignments,
 * which are opaque here. No member receives its assignment before the generation is stored. So the
 * next coordinator continues with the same members and assignments (classic_decode).
 *
 * A static member has an instance id. A new process with that id takes its place without a
 * rebalance, and fences the old one. Loop thread only. */
#ifndef NODES_BROKER_GROUPS_CLASSIC_CLASSIC_H
#define NODES_BROKER_GROUPS_CLASSIC_CLASSIC_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/list.h"
#include "base/map.h"
#include "nodes/broker/groups/usage.h"

#define CLASSIC_NAME_MAX        255 /* bytes of a group, instance id, protocol type or protocol */
#define CLASSIC_CLIENT_MAX      127 /* bytes of a client id that are kept */
#define CLASSIC_MEMBER_ID_MAX   (CLASSIC_CLIENT_MAX + 37)
#define CLASSIC_MEMBERS_MAX     2000u       /* the highest classic_limits.members_max */
#define CLASSIC_PROTOCOLS_MAX   16u         /* of a member */
#define CLASSIC_GROUP_BYTES_MAX (4u << 20)  /* members with their metadata and assignments */
#define CLASSIC_HOST_BYTES_MAX  (64u << 20) /* of all groups of a host */
#define CLASSIC_SESSION_MS_MIN  500

/* The values are Kafka's error codes. */
enum classic_result {
    CLASSIC_OK = 0,
    CLASSIC_TOO_LARGE = 10,
    CLASSIC_UNAVAILABLE = 15,
    CLASSIC_NOT_COORDINATOR = 16,
    CLASSIC_ILLEGAL_GENERATION = 22,
    CLASSIC_INCONSISTENT_PROTOCOL = 23,
    CLASSIC_UNKNOWN_MEMBER = 25,
    CLASSIC_INVALID_SESSION = 26,
    CLASSIC_REBALANCING = 27,
    CLASSIC_MEMBER_ID_REQUIRED = 79,
    CLASSIC_GROUP_FULL = 81,
    CLASSIC_FENCED_INSTANCE = 82,
};

enum classic_state { CLASSIC_EMPTY, CLASSIC_JOINING, CLASSIC_SYNCING, CLASSIC_STABLE };

struct classic_data {
    const uint8_t *data;
    size_t len;
};

struct classic_protocol {
    const char *name;
    struct classic_data metadata;
};

struct classic_member {
    struct map_link link; /* classic_group.by_id */
    struct list order;    /* classic_group.members or .candidates */
    char id[CLASSIC_MEMBER_ID_MAX + 1];
    char instance_id[CLASSIC_NAME_MAX + 1]; /* "": a dynamic member */
    char client_id[CLASSIC_CLIENT_MAX + 1];
    char host[64];
    uint32_t session_ms, rebalance_ms;
    struct classic_protocol *protocols; /* by preference; one allocation with names and metadata */
    uint32_t n_protocols;
    size_t protocol_bytes;
    uint8_t *assignment;
    size_t assignment_len;
    bool is_candidate;    /* it was given an id, and has not joined with it yet */
    bool knows_id;        /* false: it could not return after a lost answer */
    bool has_joined;      /* in this rebalance, even if its connection broke since */
    bool owes_sync;       /* in this generation */
    uint64_t deadline_ns; /* of its session; suspended while it waits for an answer */
    struct classic_waiter *join_waiter, *sync_waiter;
};

struct classic_group;

struct classic_joined {
    enum classic_result result;
    const char *member_id;
    /* With CLASSIC_OK */
    const struct classic_group *group;
    const char *leader;
    bool leads;            /* it needs the list of members */
    bool skips_assignment; /* it leads, but the generation has its assignments */
};

/* A request that waits. It gets one callback, from inside the functions below. The callback must
 * not call those functions. */
struct classic_waiter {
    void (*joined)(struct classic_waiter *waiter, const struct classic_joined *answer);
    /* `m` is NULL unless the result is CLASSIC_OK. */
    void (*synced)(struct classic_waiter *waiter, enum classic_result result,
                   const struct classic_group *g, const struct classic_member *m);
};

/* For joins. Stored members stay when a limit is lowered. */
struct classic_limits {
    uint32_t members_max;
    int32_t session_ms_max;
};

/* What the groups of one coordinator share. */
struct classic_host {
    /* A member is removed because of a timeout. May be NULL. */
    void (*lost)(const struct classic_group *g, const struct classic_member *m);
    struct classic_limits limits;
    uint32_t delay_ms; /* the first rebalance waits this long for each further member */
    uint64_t serial;   /* of the newest member id; starts above those of earlier coordinators */
    size_t bytes, bytes_of_user[GROUP_USERS];
};

struct classic_group {
    struct map_link link; /* the caller's */
    struct classic_host *host;
    char name[CLASSIC_NAME_MAX + 1];
    char protocol_type[CLASSIC_NAME_MAX + 1];
    char protocol[CLASSIC_NAME_MAX + 1]; /* of this generation */
    enum classic_state state;
    int32_t generation;
    struct list members, candidates; /* oldest first */
    struct map by_id;                /* both */
    uint32_t n_members, n_candidates;
    struct classic_member *leader; /* NULL: gone */
    size_t bytes, peak_bytes;
    uint16_t user;           /* who has opened it; may change while `bytes` is 0 */
    uint64_t deadline_ns;    /* for all members to join, or to sync */
    uint64_t delay_until_ns; /* of the first rebalance; 0: this is a later one */
    bool assigned;           /* while syncing: the leader has sent the assignments */
    /* Counts the changes that must be stored. */
    uint64_t version, version_proposed, version_stored;
};

/* Who sends a request. No text is NULL. */
struct classic_sender {
    const char *member_id;   /* "": it has none yet */
    const char *instance_id; /* "": none */
    int32_t generation;
};

struct classic_join {
    struct classic_sender sender;
    const char *client_id, *host;
    int32_t session_ms, rebalance_ms;
    const char *protocol_type;
    const struct classic_protocol *protocols;
    size_t n_protocols;
    bool requires_id;         /* the client understands CLASSIC_MEMBER_ID_REQUIRED */
    bool may_skip_assignment; /* it understands classic_joined.skips_assignment */
    uint64_t random;          /* for a new member id */
};

struct classic_assignment {
    const char *member_id;
    struct classic_data data;
};

struct classic_sync {
    struct classic_sender sender;
    const char *protocol_type, *protocol; /* NULL: not stated */
    const struct classic_assignment *assignments;
    size_t n_assignments;
};

/* NULL: no memory. */
struct classic_group *classic_new(struct classic_host *host, const char *name);
/* Waiters get CLASSIC_NOT_COORDINATOR. */
void classic_free(struct classic_group *g);

/* The waiter is answered, at once or later. Names must be within the limits above. */
void classic_join(struct classic_group *g, const struct classic_join *join,
                  struct classic_waiter *waiter, uint64_t now_ns);
void classic_sync(struct classic_group *g, const struct classic_sync *sync,
                  struct classic_waiter *waiter, uint64_t now_ns);
/* The waiter's connection is gone. It gets no callback. */
void classic_abandon(struct classic_group *g, const struct classic_waiter *waiter, uint64_t now_ns);
enum classic_result classic_heartbeat(struct classic_group *g, const struct classic_sender *sender,
                                      uint64_t now_ns);
/* A static member may be named by its instance id alone. */
enum classic_result classic_leave(struct classic_group *g, const struct classic_sender *sender,
                                  uint64_t now_ns);
/* Members of this generation may commit offsets. Others may while the group is empty. */
enum classic_result classic_may_commit(struct classic_group *g, const struct classic_sender *sender,
                                       uint64_t now_ns);
/* Makes all members join again. */
void classic_rebalance(struct classic_group *g, uint64_t now_ns);
/* Applies the timeouts. */
void classic_tick(struct classic_group *g, uint64_t now_ns);

/* Check it after each call above. True: store classic_encode, and report the outcome with
 * *ret_version. */
bool classic_begin_store(struct classic_group *g, uint64_t *ret_version);
void classic_end_store(struct classic_group *g, uint64_t version, enum classic_result result,
                       uint64_t now_ns);
/* It has no members, and its stored form says everything about it. */
bool classic_is_idle(const struct classic_group *g);

/* Appends a GroupsRecord (proto/groups.proto). Errors stick in `out`. */
void classic_encode(const struct classic_group *g, struct bytes *out);
/* Fills a new group from such a record. All sessions start now. WEIR_ECORRUPT, WEIR_ENOMEM: free
 * the group. */
int classic_decode(struct classic_group *g, const void *record, size_t len, uint64_t now_ns);

/* Kafka's name of the state. */
const char *classic_state_name(enum classic_state state);
/* NULL: the member does not support it. */
const struct classic_protocol *classic_member_protocol(const struct classic_member *m,
                                                       const char *name);
/* Visits the topics in the subscriptions of all members. False: one is unreadable. */
bool classic_each_topic(const struct classic_group *g,
                        void (*visit)(void *data, const char *topic, size_t len), void *data);

#endif
