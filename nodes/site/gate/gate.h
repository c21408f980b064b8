/* The gate for everything that a user puts before the others in a channel: messages, tips,
 * purchases, notices and titles of clips. It applies suspensions, and the room's bans, modes and
 * filters.
 *
 * For chat messages, the fold decides on bans and modes, and the gateway calls gate_screen.
 * Everything else calls gate_check. Loop thread. */
#ifndef NODES_SITE_GATE_GATE_H
#define NODES_SITE_GATE_GATE_H

#include "base/env.h"
#include "nodes/site/gate/filter.h"
#include "views/accounts/standing.h"
#include "views/chat/chat.h"

/* A room's filters, ban lists and emotes. Zeroed: not loaded. */
struct gate_policy {
    Weir__ChatPolicy *stored;
    struct filter **filters; /* for each entry; NULL until a text needs it */
};
int gate_policy_load(struct views *views, const char *room, struct gate_policy *policy);
void gate_policy_close(struct gate_policy *policy);

enum gate_kind {
    GATE_PURCHASE, /* no text; modes don't apply, because a subscription can lift one */
    GATE_NOTICE,   /* the user's name is the text; of the modes only the pause applies */
    GATE_TITLE,    /* all modes apply but those for emotes, pace and repetitions */
    GATE_MESSAGE,  /* of a tip: the same, and the mode for emotes */
    GATE_SPEAKER,  /* a name on the stage, also without a user; no mode applies */
};

struct gate_request {
    struct env *env;
    struct views *views;
    const char *channel, *user;
    const char *shared_ban; /* a ban list whose homes have said that it has the user; may be NULL */
};

struct gate_answer {
    enum verdict verdict;               /* its name is the error code */
    char reason[CHAT_REASON_MAX + 128]; /* for the user */
    char *held_by;      /* gate_screen: the pattern that asks for a review; NULL: none */
    bool used_patterns; /* it has cost time */
};

/* What a moderator would have to review is refused, because only messages can wait. An empty text
 * needs only what a purchase needs. Negative: an error of the views. */
int gate_check(const struct gate_request *request, enum gate_kind kind, const char *text,
               struct gate_answer *ret_answer);
/* Applies shared bans and filters to a normal text (words.h). */
void gate_screen(const struct gate_request *request, const struct gate_policy *policy,
                 enum account_role role, const char *text, const char *normal,
                 struct gate_answer *answer);
/* True if the channel `list` shares a permanent ban of the user. False if this node does not hold
 * that channel. */
bool gate_is_on_ban_list(const struct gate_request *request, const char *list);

#endif
