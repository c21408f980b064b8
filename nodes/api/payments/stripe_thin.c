/* A thin event only names its object (docs.stripe.com/event-destinations). It is replaced by the
 * snapshot event of the same action, so both have the same keys in the ledger. Without one, the
 * object's present state counts. */
#include <string.h>

#include "nodes/api/payments/stripe_events.h"
#include "nodes/runtime/json/build.h"

#define API_ROOT "/v1/"

const char *stripe_snapshot_type(const char *type)
{
    static const char prefix[] = "v1.";
    return strncmp(type, prefix, strlen(prefix)) == 0 ? type + strlen(prefix) : type;
}

static bool use_present_object(struct api_request *req, bool is_test)
{
    const char *url = stripe_text(json_object_get(req->body, "related_object"), "url");
    if (strncmp(url, API_ROOT, strlen(API_ROOT)) != 0 ||
        url[strspn(url, STRIPE_ID_LETTERS "/")] != '\0') {
        api_error(req, 400, "malformed", "related_object.url: a path below /v1/ was expected");
        return false;
    }
    const int64_t created_s = api_now_ms(req) / 1000;
    json_t *object = stripe_get(req, "%s", url + strlen(API_ROOT));
    if (object == NULL) {
        return false;
    }
    const char *type = stripe_snapshot_type(stripe_text(req->body, "type"));
    json_t *event =
        JSON_OBJECT(JSON_TEXT("id", stripe_text(req->body, "id")), JSON_TEXT("type", type),
                    JSON_INT("created", created_s), JSON_FLAG("livemode", !is_test),
                    JSON_TAKE("data", JSON_OBJECT(JSON_SHARE("object", object))));
    req->body = api_own_json(req, event);
    return !req->answered;
}

bool stripe_expand_thin_event(struct api_request *req, bool is_test)
{
    const char *id = stripe_text(req->body, "snapshot_event");
    if (id[0] == '\0' || id[strspn(id, STRIPE_ID_LETTERS)] != '\0') {
        return use_present_object(req, is_test);
    }
    struct api_fetched snapshot;
    if (!api_fetch(req, stripe_transfer(req, "events", id), &snapshot)) {
        return false;
    }
    /* A restricted key may lack the right to read events. */
    if (snapshot.status == 403 || snapshot.status == 404) {
        return use_present_object(req, is_test);
    }
    if (!stripe_check_answer(req, &snapshot)) {
        return false;
    }
    req->body = snapshot.json;
    return true;
}
