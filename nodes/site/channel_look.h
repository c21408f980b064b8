/* How a channel presents itself: its address, its pictures, and its owner's shown name. Loop
 * thread. */
#ifndef NODES_SITE_CHANNEL_LOOK_H
#define NODES_SITE_CHANNEL_LOOK_H

#include "nodes/site/channel_settings.h"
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

/* Adds the members `address`, `artwork` and `owner_shown_name`, as far as the channel has them.
 * `object` may be NULL. */
void channel_look_add(const struct node *node, const struct account_channel *channel,
                      json_t *object);

#endif
