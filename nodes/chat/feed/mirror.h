/* A mirror is a relay's subscription to one room, with what it keeps of that room. It passes the
 * events to fan_out.c, and moves to another hop without losing or repeating one. */
#ifndef NODES_CHAT_FEED_MIRROR_H
#define NODES_CHAT_FEED_MIRROR_H

#include "nodes/chat/chat_priv.h"
#include "nodes/chat/feed/kept.h"
#include "nodes/chat/feed/parent.h"

#define MIRROR_QUESTIONS_MAX 6

enum mirror_state {
    MIRROR_CONNECTING, /* it lacks a hop, or the events that it has missed */
    MIRROR_LIVE,
    MIRROR_NOT_FOUND, /* only while its waits are told */
    MIRROR_ENDED,     /* the same, for any other reason */
};

struct mirror_question {
    enum feed_question kind;
    int64_t offset;
};

struct mirror {
    struct map_link link;
    struct mirrors *mirrors;
    char name[NAME_LEN_MAX + 1];
    enum mirror_state state;
    struct parent *parent; /* NULL: it is in mirrors->unlinked */
    struct list in_parent;
    struct list in_rounds, in_troubled;
    uint64_t subscription;
    uint64_t routes;       /* the version of the routes for which its hop was chosen */
    unsigned failures;     /* since it was live */
    bool has_position;     /* it has been live */
    bool is_protected;     /* its hop has said so. Its waits then also end at each tick. */
    bool has_no_home;      /* as FEED_NO_HOME. Nothing waits for it then. */
    bool was_told_no_home; /* by its present hop */
    uint64_t opened_ns;
    uint64_t used_ns;   /* by a reader */
    uint64_t broken_ns; /* when it was last live */
    struct kept kept;
    uint32_t slow;
    char *text;       /* the settings, or the reason of MIRROR_NOT_FOUND */
    int64_t clock_ms; /* the cluster's wall clock, less this process's monotonic one */
    struct mirror_question questions[MIRROR_QUESTIONS_MAX];
    unsigned n_questions;
    struct list waits;
};

int mirrors_start(struct chat *chat, struct error *err);
void mirrors_stop(struct chat *chat);

/* NULL: there is none. */
struct mirror *mirror_find(struct chat *chat, const char *name);
/* Subscribes if necessary. NULL: there are too many. */
struct mirror *mirror_get(struct chat *chat, const char *name);
/* A new mirror for rooms that have all events up to `position`. False: there are too many. */
bool mirror_continue(struct chat *chat, const char *name, int64_t position);
/* Frees the mirror; its rooms stay. The caller wakes its waits, which are moved to `ret_waits`. */
void mirror_give_up(struct mirror *mirror, struct list *ret_waits);
/* `cb` may give up the mirror that it gets. */
void mirrors_each(struct chat *chat, void (*cb)(struct chat *chat, struct mirror *mirror));
/* As rooms_publish, for an event that does not come from the fold. */
void mirror_publish(struct chat *chat, const char *name, const struct room_event *event);
/* The wait ends when the mirror has become live, has an answer, or ends. Returns SOURCE_WAITS, or
 * WEIR_EUNAVAILABLE after the deadline and while the room has no home. `wait` may be NULL. */
int mirror_wait(struct mirror *mirror, struct source_wait *wait);
/* What to tell a follower while the mirror can't be read. `mirror` may be NULL. */
enum feed_refusal mirror_refusal(const struct mirror *mirror);
/* Sends the question unless the same one, or too many, are open. */
void mirror_ask(struct mirror *mirror, enum feed_question kind, int64_t offset);

#endif
