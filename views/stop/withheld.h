/* What stays public while the fold of `accounts` is stopped.
 *
 * Every channel depends on that topic, and a record that is not folded may be a suspension. So the
 * node reads on, and looks only at each record's key and type. If that type can end public access,
 * the user or channel of the key is withheld until the fold resumes. For all other channels, the
 * stored state still says correctly whether they are public. Front loop. */
#ifndef VIEWS_STOP_WITHHELD_H
#define VIEWS_STOP_WITHHELD_H

#include "views/stop/stop.h"

/* The stop because of which nothing of the channel may be served; "": of the site. NULL: none. */
const struct view_stop *views_withhold(struct views *views, const char *channel);
/* True if a token or a stream key of this name can't be checked. A listener of `accounts` always
 * can: it would otherwise miss the revocations among the records that have waited. */
bool views_withhold_secrets(const struct views *views, const char *name);
/* A relay may have lost its token or its trust. */
bool views_withhold_relays(const struct views *views);

/* As views_caught_up and views_catch_up_partition for `accounts`. A stopped partition counts as far
 * as it is screened. */
bool views_are_screened(const struct views *views, const char *key);
int views_catch_up_screened(struct views *views, uint32_t partition, struct view_catch_up *req,
                            view_catch_up_cb cb);

/* Caches must drop this user or channel; "": everything. There is one callback; NULL removes it. */
typedef void (*view_withheld_cb)(void *data, const char *name);
void views_on_withheld(struct views *views, view_withheld_cb cb, void *data);

#endif
