/* Chooses the channels for a user's own lists: the followed ones, and those of related.h. Only a
 * channel's homes know its subscribers, its bans, and whether it is live without being listed. So
 * they give a verdict on each channel that is not simply public. Loop thread. */
#ifndef NODES_API_PERSONAL_CHOICE_H
#define NODES_API_PERSONAL_CHOICE_H

#include "nodes/api/request.h"

struct choice_options {
    bool with_others;  /* also channels that admit the user without any tie */
    bool with_signals; /* signal.h */
    bool only_live;    /* verdicts on other channels may be missing */
};

struct chosen_channel {
    char name[NAME_LEN_MAX + 1];
    bool is_followed, is_owned;
    bool is_member;  /* watch_is_member, for a channel that the user may see */
    bool is_visible; /* false: only a follower may see even its name */
    /* Others have tied the user to it, who neither follows nor owns it. */
    bool is_tied, is_unanswered;
    bool shows_live; /* the user may know the live status and the title */
    /* Borrowed from the request; they may be NULL. `live` has the fields of a stream that the user
     * may watch, and that the site does not list. */
    json_t *live, *signal;
};

struct choice {
    size_t n;
    struct chosen_channel *channels; /* by name */
};

/* For req->user, with the result of follows_fetch. The choice belongs to the request. NULL: that is
 * answered, as it is if `follows` is NULL. Homes that don't answer set req->is_incomplete. */
const struct choice *choose_channels(struct api_request *req, const json_t *follows,
                                     struct choice_options options);

/* Adds the field `tie` to an object about the channel, if it has one. Returns it or NULL. */
json_t *choice_add_tie(const struct chosen_channel *channel, json_t *object);

#endif
