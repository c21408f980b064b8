#include "nodes/api/webhooks/announce.h"

#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/notify/notices.h"
#include "nodes/api/webhooks/attempt.h"
#include "nodes/runtime/channel_owner.h"

_Static_assert(WEBHOOK_HOST_MAX <= NOTICE_NAME_MAX, "a notice names the host");

void webhook_start_submit_health(struct api_request *req, const struct webhook *hook,
                                 const struct webhook_health *health)
{
    struct webhook_delivery record;
    if (api_check(req, webhook_health_record(&req->api->seal, hook, health, &record), "webhook")) {
        api_start_submit(req, "webhook", VIEW_PRIVATE, record.name, &record.m.base, 0);
    }
    webhook_delivery_close(&record);
}

/* False also if the owner has enabled it meanwhile. */
static bool is_unannounced(struct api_request *req, const struct webhook *hook,
                           struct webhook_health *ret_health)
{
    return api_check(req, webhook_health_get(req->views, hook->id, ret_health), "webhook") &&
           ret_health->stage == WEBHOOK_DISABLED;
}

static bool tell(struct api_request *req, const struct webhook *hook)
{
    struct webhook_health health;
    char path[NAME_LEN_MAX + 32] = "/-/admin/webhooks";
    if (!is_unannounced(req, hook, &health)) {
        return !req->answered;
    }
    const struct webhook_receiver receiver = webhook_receiver_of(req->api, hook);
    const struct problem_notice notice = {
        .key = webhook_is_gone(&health) ? "hookGone" : "hookFailing",
        .name = receiver.host[0] != '\0' ? receiver.host : hook->id,
        .path = path,
        .full_in_s = -1};
    log_warn("webhook_disabled", "scope=%s id=%s status=%u problem=%s", hook->scope, hook->id,
             health.status, health.problem);
    if (strcmp(hook->scope, WEBHOOK_SITE) == 0) {
        return problem_notices_queue(req, &notice, NULL);
    }
    const struct channel_owner owner = channel_owner_of(req->node, hook->scope);
    (void)snprintf(path, sizeof(path), "/-/go-live/%s/webhooks", hook->scope);
    return problem_notices_queue(req, &notice, owner.name);
}

bool webhook_announce(struct api_request *req, const struct webhook *hook)
{
    const struct webhook own = *hook; /* the caller's may change at a wait */
    struct webhook_health health;
    if (!tell(req, &own) || !is_unannounced(req, &own, &health)) {
        return !req->answered;
    }
    health.stage = WEBHOOK_ANNOUNCED;
    webhook_start_submit_health(req, &own, &health);
    return api_await(req, "record");
}
