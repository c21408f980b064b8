/* The limits for recordings that apply on this node: the site's (views/accounts/site.h), unless its
 * own configuration allows more. So a raised limit protects recordings from the node's start on.
 * A quota that the operator has set on the page replaces both. */
#ifndef NODES_SITE_SITE_LIMITS_H
#define NODES_SITE_SITE_LIMITS_H

#include "nodes/runtime/role.h"
#include "views/accounts/site.h"

#define SITE_WEEK_MS INT64_C(604800000)

Weir__SiteLimits site_limits(const struct node *node);
/* How long something that is deleted now stays in the trash; 0: the site has none. */
uint32_t site_trash_ms(const struct node *node);

/* The limits of one configuration. */
Weir__SiteLimits site_limits_configured(const struct config *config);
/* Widens `limits` until they delete and move nothing that `other` would keep. */
void site_limits_widen(Weir__SiteLimits *limits, const Weir__SiteLimits *other);

#endif
