/* The link with which the first operator of a site signs up.
 *
 * Its code is derived from the key of personal data, so all nodes know it without a record. It ends
 * in the fold: accounts_founded is true from the site's first operator on. Loop thread. */
#ifndef NODES_API_ACCOUNTS_SETUP_H
#define NODES_API_ACCOUNTS_SETUP_H

#include "nodes/api/api.h"

/* `given` may have white space around it. */
bool setup_code_is_right(const struct api *api, const char *given);
/* True when this node knows that the site has had an operator. */
bool setup_is_used(const struct api *api);

/* Logs the link once, when the node is ready and the site has never had an operator. */
struct setup_announcer;
int setup_announcer_new(struct api *api, struct setup_announcer **ret_announcer, struct error *err);
/* May be NULL. */
void setup_announcer_free(struct setup_announcer *announcer);

#endif
