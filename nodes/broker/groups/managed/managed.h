/* A managed group: one of Kafka's KIP-848, in which the broker assigns. It adds epochs,
 * subscriptions and a stored form to state.h. The caller passes the time, and does all I/O.
 *
 *     free --heartbeat of its target--> assigned --heartbeat, with another target--> revoking
 *       ^------------------a heartbeat no longer lists it, or the holder is gone--------'
 *
 * A member gets the group's epoch, and free partitions, only while it is revoking nothing.
 *
 * Each change of a member raises the group's version. One batch stores all changes since the stored
 * version, so the log never has two holders of a partition. An answer waits until its member is
 * stored. Targets are not stored: both assignors leave a settled group as it is.
 *
 * Results of the type int16_t are Kafka's errors. Loop thread only. */
#ifndef NODES_BROKER_GROUPS_MANAGED_MANAGED_H
#define NODES_BROKER_GROUPS_MANAGED_MANAGED_H

#include "nodes/broker/groups/classic/classic.h"
#include "nodes/broker/groups/state.h"
#include "nodes/broker/topics/names.h"

#define MANAGED_SLOTS_MAX 65536u

enum { MANAGED_JOIN = 0, MANAGED_LEAVE = -1, MANAGED_AWAY = -2 }; /* as a member's epoch */

enum managed_assignor { ASSIGNOR_ANY, ASSIGNOR_UNIFORM, ASSIGNOR_RANGE };

/* Texts in a row, each with its NUL. */
struct managed_texts {
    const char *data;
    size_t len;
};

struct managed_subscription {
    struct managed_texts names;
    struct managed_texts pattern; /* one regular expression, or none */
    struct managed_texts matches; /* the topics of that */
};

struct managed_member {
    struct membership base; /* `refused`: it has lost partitions, and was not told yet */
    char instance_id[GROUP_NAME_MAX + 1]; /* "": a dynamic member */
    char rack[GROUP_NAME_MAX + 1];
    int32_t epoch, previous_epoch;
    enum managed_assignor assignor;
    uint32_t rebalance_ms;
    uint64_t release_by_ns;                   /* 0: nothing is asked of it */
    struct managed_subscription subscription; /* one allocation, at names.data */
    uint64_t matched_at;                      /* see managed_beat; 0: at another coordinator */
    struct classic_protocol *protocols;       /* not NULL: it uses the classic protocol (mixed.h) */
    size_t n_protocols;
    bool owes_sync;
    uint64_t version;
};

struct managed_topic {
    const uint8_t *id;
    uint32_t number, n_partitions;
};

/* What the groups of one coordinator share. */
struct managed_host {
    bool (*find_topic)(struct managed_host *host, const char *name,
                       struct managed_topic *ret_topic);
    /* An earlier coordinator knew this topic, and this one does not yet. */
    bool (*lags)(struct managed_host *host, const char *name, uint32_t number);
    /* A member is removed because of a timeout. May be NULL. */
    void (*lost)(const struct membership *m);
    /* A running group does not get further topics or partitions. May be NULL. */
    void (*full)(struct managed_host *host, const char *group);
    struct classic_limits limits;
    const uint64_t *topics_version;
    enum topic_names names; /* the metadata of classic members has no aliases */
    size_t bytes, bytes_of_user[GROUP_USERS];
};

struct managed_waiter {
    struct list link;
    uint64_t version;
    void (*stored)(struct managed_waiter *waiter, int status);
};

struct managed_group {
    struct managed_host *host;
    char name[GROUP_NAME_MAX + 1];
    struct group_state *state; /* members are sorted by instance id, or else by id */
    uint64_t topics_version;
    bool follows_topics;    /* of that version, completely */
    bool lacks_room;        /* for some of those */
    bool is_loading;        /* stored members need no room in the user's share */
    uint16_t user;          /* who has opened it; set it before the first member */
    size_t bytes;           /* of its members */
    size_t topic_bytes;     /* of its topics and slots */
    uint64_t fresh_serial;  /* no classic member with this or a later id was removed */
    struct list departures; /* whose tombstones are not stored yet */
    uint64_t version, version_stored;
    /* The caller's */
    struct map_link link;
    struct list waiters;
    bool is_storing;
    int store_error; /* since the last sweep */
};

struct managed_claim {
    const char *topic;
    const uint8_t *topic_id;
    const int32_t *partitions;
    size_t n_partitions;
};

/* A heartbeat. NULL, ASSIGNOR_ANY and a negative time mean "unchanged". Ids and the rack have at
 * most GROUP_NAME_MAX bytes. */
struct managed_beat {
    struct classic_sender sender;
    const char *client_id, *host, *rack;
    int32_t rebalance_ms;
    uint32_t session_ms; /* that the group has now */
    enum managed_assignor assignor;
    struct managed_subscription subscription;
    uint64_t matched_at; /* with `matches`: the caller's version of topics and rights */
    bool keeps_matches;  /* instead of `matches`: matching has failed at that version */
    const struct managed_claim *owned;
    size_t n_owned;
};

struct managed_answer {
    const struct managed_member *member; /* NULL: it has left */
    bool has_assignment;                 /* send its SHARE_ASSIGNED */
    uint64_t version;                    /* must be stored first */
};

static inline struct managed_member *managed_member_at(struct list *link)
{
    return list_entry(link, struct managed_member, base.link);
}

/* A group without members, which replaces the stored ones. `known` may be NULL. NULL: no memory. */
struct managed_group *managed_new(struct managed_host *host, const char *name,
                                  const struct view_group *known);
/* With the stored members, except invalid ones. All sessions start now. NULL: no memory. */
struct managed_group *managed_load(struct managed_host *host, const struct view_group *known,
                                   uint64_t now_ns);
void managed_free(struct managed_group *g);

int16_t managed_heartbeat(struct managed_group *g, const struct managed_beat *beat, uint64_t now_ns,
                          struct managed_answer *ret_answer);
/* `knows_epochs`: the request's version has the error for a stale epoch. */
int16_t managed_may_commit(const struct managed_group *g, const struct classic_sender *sender,
                           bool knows_epochs);
/* After KAFKA_STALE_MEMBER_EPOCH: it may still commit a partition that it has held since that epoch
 * (KIP-1251). `topic` may be NULL. */
bool managed_has_held(const struct managed_member *m, const struct group_topic *topic,
                      uint32_t partition, int32_t epoch);
/* Applies the timeouts. */
void managed_tick(struct managed_group *g, uint64_t now_ns);

/* Adds the records that lead from version_stored to version. Errors stick in the batch. */
void managed_put_changes(const struct managed_group *g, struct batch_builder *b, int64_t now_ms);
void managed_stored(struct managed_group *g, uint64_t version);

struct managed_member *managed_find(const struct managed_group *g, const char *id); /* or NULL */
int32_t managed_epoch(const struct managed_group *g);
/* It has a topic for which managed_host.lags. */
bool managed_is_ahead_of_host(const struct managed_group *g);
/* Every partition is at its target. */
bool managed_is_stable(const struct managed_group *g);
/* Kafka's names. */
const char *managed_state_name(const struct managed_group *g);
const char *managed_assignor_in_use(const struct managed_group *g);
enum managed_assignor managed_assignor_named(const char *name); /* ASSIGNOR_ANY: unknown */

#endif
