#include "nodes/api/webhooks/announce.h"

#include <stdio.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/notify/notices.h"
#include "nodes/api/webhooks/attempt.h"
#include "nodes/site/channel_owner.h"

_Static_assert(WEBHOOK_HOST_MAX <= NOTICE_NAME_MAX, "a notice names the host");

void webhook_submit_health(struct api_request *req, const struct webhook *hook,
                           const struct webhook_health *health)
{
    struct webhook_delivery record;
    if (api_check(req, webhook_health_record(&req->api->seal, hook, health, &record), "webhook")) {
        api_old_submit(req, "webhook", VIEW_PRIVATE, record.name, &record.m.base, 0);
    }
    webhook_delivery_close(&record);
}

/* False also if the owner has enabled it meanwhile. */
static bool is_unannounced(struct api_request *req, struct webhook_health *ret_health)
{
    const struct webhook *hook = req->state;
    return api_check(req, webhook_health_get(req->views, hook->id, ret_health), "webhook") &&
           ret_health->stage == WEBHOOK_DISABLED;
}

static void tell(struct api_request *req)
{
    const struct webhook *hook = req->state;
    struct webhook_health health;
    char path[NAME_LEN_MAX + 32] = "/-/admin/webhooks";
    if (!is_unannounced(req, &health)) {
        return;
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
        problem_notices_queue(req, &notice, NULL);
        return;
    }
    const struct channel_owner owner = channel_owner_of(req->node, hook->scope);
    (void)snprintf(path, sizeof(path), "/-/go-live/%s/webhooks", hook->scope);
    problem_notices_queue(req, &notice, owner.name);
}

static void note_told(struct api_request *req)
{
    struct webhook_health health;
    if (is_unannounced(req, &health)) {
        health.stage = WEBHOOK_ANNOUNCED;
        webhook_submit_health(req, req->state, &health);
    }
}

void webhook_announce(struct api_request *req, const struct webhook *hook)
{
    struct webhook *own = api_old_state(req, sizeof(*own));
    if (own != NULL) {
        *own = *hook;
        API_STEPS(req, tell, note_told);
    }
}
