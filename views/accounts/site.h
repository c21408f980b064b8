/* Limits that delete recordings of the whole site. They are in the log, so that no single node's
 * configuration decides (nodes/maintenance/settings.h). The newest record is valid. */
#ifndef VIEWS_ACCOUNTS_SITE_H
#define VIEWS_ACCOUNTS_SITE_H

#include "proto/accounts.pb-c.h"
#include "views/views.h"

#define SITE_LIMITS_KEY "*"

/* No limits before the first record, and after an error. */
int accounts_site_limits(struct views *views, Weir__SiteLimits *ret_limits);

#endif
