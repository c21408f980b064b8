/* A thin event only names its object (docs.stripe.com/event-destinations). It is replaced by the
 * snapshot event of the same action, so both have the same keys in the ledger. Without one, the
 * object's present state counts. */
#include <string.h>

#include "nodes/api/payments/stripe_events.h"

#define API_ROOT "/v1/"

const char *stripe_snapshot_type(const char *type)
{
    static const char prefix[] = "v1.";
    return strncmp(type, prefix, strlen(prefix)) == 0 ? type + strlen(prefix) : type;
}

static void wrap_object(struct api_request *req)
{
    const struct stripe_event *e = req->state;
    const char *type = stripe_snapshot_type(stripe_text(req->body, "type"));
    json_t *event = json_pack("{s:s, s:s, s:I, s:b, s:{s:O}}", "id", stripe_text(req->body, "id"),
                              "type", type, "created", (json_int_t)e->created_s, "livemode",
                              !e->is_test, "data", "object", req->remote);
    req->body = api_own_json(req, event);
}

static void get_object(struct api_request *req)
{
    struct stripe_event *e = req->state;
    const char *url = stripe_text(json_object_get(req->body, "related_object"), "url");
    if (strncmp(url, API_ROOT, strlen(API_ROOT)) != 0 ||
        url[strspn(url, STRIPE_ID_LETTERS "/")] != '\0') {
        api_error(req, 400, "malformed", "related_object.url: a path below /v1/ was expected");
        return;
    }
    e->created_s = (uint64_t)api_now_ms(req) / 1000;
    API_STEPS(req, wrap_object);
    stripe_get(req, "%s", url + strlen(API_ROOT));
}

/* A restricted key may lack the right to read events. */
static void take_snapshot(struct api_request *req)
{
    if (req->remote_status == 403 || req->remote_status == 404) {
        get_object(req);
        return;
    }
    stripe_check_answer(req);
    if (!req->answered) {
        req->body = req->remote;
    }
}

void stripe_expand_thin_event(struct api_request *req)
{
    const char *id = stripe_text(req->body, "snapshot_event");
    if (id[0] == '\0' || id[strspn(id, STRIPE_ID_LETTERS)] != '\0') {
        get_object(req);
        return;
    }
    API_STEPS(req, take_snapshot);
    api_old_fetch(req, stripe_transfer(req, "events", id));
}
