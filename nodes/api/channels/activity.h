/* What has happened in a channel lately: the newest events of the last day, newest first. Pure. */
#ifndef NODES_API_CHANNELS_ACTIVITY_H
#define NODES_API_CHANNELS_ACTIVITY_H

#include "views/accounts/accounts.h"

#define ACTIVITY_MAX    50
#define ACTIVITY_DAY_MS 86400000
/* More than are shown, as some follows turn out to be over. */
#define ACTIVITY_KEPT 100

enum activity_kind {
    ACTIVITY_FOLLOW,
    ACTIVITY_SUB,
    ACTIVITY_START,
    ACTIVITY_TITLE,
    ACTIVITY_BAN,
    ACTIVITY_GIFTS, /* to the room; the user is the giver */
    ACTIVITY_TIP,
};

struct activity_purchase {
    bool is_gift;
    char by[NAME_LEN_MAX + 1]; /* of a gift; "": anonymous */
    uint32_t tier, months, count;
    int64_t minor; /* of a tip */
    char currency[4];
};

struct activity_event {
    enum activity_kind kind;
    int64_t at_ms;
    char user[NAME_LEN_MAX + 1]; /* "": unknown */
    char text[ACCOUNT_TITLE_MAX + 1];
    struct activity_purchase purchase;
};

struct activity {
    int64_t since_ms; /* older events don't count */
    unsigned n;
    struct activity_event events[ACTIVITY_KEPT]; /* newest first */
};

/* Keeps the order, whatever the order of the calls. `text` has at most ACCOUNT_TITLE_MAX bytes. */
void activity_add(struct activity *a, enum activity_kind kind, int64_t at_ms, const char *user,
                  const char *text);
/* The same for a whole event. */
void activity_add_event(struct activity *a, const struct activity_event *event);
const char *activity_kind_name(enum activity_kind kind);

#endif
