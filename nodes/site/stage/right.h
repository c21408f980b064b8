/* Who may take part in a stage, by the present state of the views. Only a home of the channel can
 * tell. Loop thread. */
#ifndef NODES_SITE_STAGE_RIGHT_H
#define NODES_SITE_STAGE_RIGHT_H

#include "nodes/runtime/role.h"
#include "views/stage/stage.h"

/* For a person with a valid key or link. `user` "": one without an account, or a source.
 * WEIR_EAUTH: a ban, a time-out, a suspension or a deletion of the user or the channel forbids it.
 * WEIR_EUNAVAILABLE: this node can't tell now. */
int stage_right_check(const struct node *node, const char *channel, const char *user);

/* For the speaker's `broadcasts_to`. WEIR_EAUTH: it is empty, or no channel of theirs in good
 * standing. WEIR_ENOTFOUND: this node does not know it, which may be a lag. WEIR_EUNAVAILABLE. */
int stage_broadcast_check(const struct node *node, const struct speaker *speaker);

/* True if a channel that broadcasts the stage keeps recordings. */
bool stage_is_recorded(const struct node *node, const struct stage *stage);

#endif
