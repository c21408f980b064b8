/* How a channel presents itself: its address, its pictures and its shown name. Loop thread. */
#ifndef NODES_SITE_CHANNEL_LOOK_H
#define NODES_SITE_CHANNEL_LOOK_H

#include "nodes/site/channel_settings.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/accounts.h"

/* Which of its addresses (views/accounts/addresses.h) a channel uses. It is no row of the table,
 * because only a claimed address may be stored. */
extern const struct channel_setting channel_address_setting;
/* Without another one, that is the channel's name. */
void channel_address(const struct node *node, const char *channel,
                     char ret_address[NAME_LEN_MAX + 1]);

/* The kinds of pictures; ends with NULL. */
extern const char *const channel_artwork_kinds[];
/* The name of a picture's record in the topic `private`. */
void channel_artwork_name(const char *channel, const char *kind,
                          char ret_name[PRIVATE_NAME_MAX + 1]);
/* An object with the URL of each picture that the channel has, by kind. */
json_t *channel_artwork_json(struct views *views, const char *channel);

/* A channel without its own name or avatar appears with its owner's. */
#define CHANNEL_NAME_SETTING "shown_name"
/* WEIR_ENOTFOUND: it has none. Any error leaves ret_text unchanged. */
int channel_shown_name(struct views *views, const char *channel,
                       char ret_text[SHOWN_NAME_BYTES_MAX + 1]);
/* Adds `channel_shown_name` and `channel_avatar`, if it has them. Takes `object`, and
 * returns it or NULL. */
json_t *channel_identity_add(struct views *views, const char *channel, json_t *object);
/* For a row of a list across channels: the same, and the owner's `shown_name`. */
json_t *channel_byline_add(struct views *views, const char *channel, json_t *object);
/* For listeners of VIEW_PRIVATE. True: the record changes this channel's name or avatar. */
bool channel_identity_changes(const struct view_event *event, char ret_channel[NAME_LEN_MAX + 1]);

/* Adds the identity, `address`, `artwork` and `owner_shown_name`, as far as the channel has them.
 * Takes `object`, and returns it or NULL. */
json_t *channel_look_add(const struct node *node, const struct account_channel *channel,
                         json_t *object);

#endif
