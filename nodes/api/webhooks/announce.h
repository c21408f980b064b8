/* Tells a channel's owner, or the site's operators, that a webhook is disabled. Loop thread. */
#ifndef NODES_API_WEBHOOKS_ANNOUNCE_H
#define NODES_API_WEBHOOKS_ANNOUNCE_H

#include "nodes/api/request.h"
#include "nodes/api/webhooks/health.h"

/* Stores the mails, and then notes that in the webhook's health. False: the request is answered. */
bool webhook_announce(struct api_request *req, const struct webhook *hook);
/* api_start_submit for the record of its health. */
void webhook_start_submit_health(struct api_request *req, const struct webhook *hook,
                                 const struct webhook_health *health);

#endif
