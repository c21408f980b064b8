#include "nodes/api/idempotency/lookup.h"

#include <sodium.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/forwarding/forward.h"

#define BASE64 sodium_base64_VARIANT_ORIGINAL

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

/* --- At the home --- */

static void prepare_status(struct api_request *req, const struct attempt_status *status,
                           const struct bytes *sealed)
{
    const size_t size = sodium_base64_ENCODED_LEN(sealed->len, BASE64);
    char *response = api_alloc(req, size);
    if (response == NULL) {
        return;
    }
    if (sealed->len > 0) {
        sodium_bin2base64(response, size, sealed->data, sealed->len, BASE64);
    }
    api_prepare(req, 200,
                JSON_OBJECT(JSON_INT("state", status->state), JSON_INT("wait_ms", status->wait_ms),
                            JSON_TEXT("response", response)));
}

static void find_at_home(struct api_request *req)
{
    /* The time is taken first, so a lease that was renewed by then is never seen as ended. */
    const struct attempt_query query = {.user = req->name,
                                        .id = text_of(req->body, "id"),
                                        .fingerprint = text_of(req->body, "fingerprint"),
                                        .now_ms = api_now_ms(req)};
    if (json_is_true(json_object_get(req->body, "catches_up")) &&
        !api_catch_up(req, VIEW_LIFECYCLE, req->name)) {
        return;
    }
    struct attempt_status status;
    struct bytes sealed;
    bytes_init(&sealed, ATTEMPT_RESPONSE_MAX);
    if (api_check(req, attempt_find(req->views, &query, &sealed, &status), "Idempotency-Key")) {
        prepare_status(req, &status, &sealed);
    }
    bytes_close(&sealed);
}

static const struct api_home_step home_attempt = {.name = "attempt", .run = find_at_home};

const struct api_subject api_subject_idempotency = {.home_steps = API_HOME_STEPS(&home_attempt)};

/* --- The caller --- */

/* JSON's null: no home was reached. NULL: the request is answered. */
static const json_t *ask_home(struct api_request *req, const struct request_identity *identity,
                              bool catches_up)
{
    /* Homes that are down would be awaited for seconds. */
    if (homes_are_known(req->node->homes) &&
        !home_is_running(req->node, homes_partition(req->node->homes, identity->owner))) {
        return json_null();
    }
    json_t *question =
        api_own_json(req, JSON_OBJECT(JSON_TEXT("id", identity->id),
                                      JSON_TEXT("fingerprint", identity->fingerprint),
                                      JSON_FLAG("catches_up", catches_up)));
    if (!api_check(req, question != NULL ? 0 : WEIR_ENOMEM, "request")) {
        return NULL;
    }
    json_t *body = req->body;
    req->body = question;
    const json_t *reply = api_try_home(req, &home_attempt, identity->owner);
    req->body = body;
    return reply;
}

bool key_look_up(struct api_request *req, const struct request_identity *identity, bool catches_up,
                 struct key_lookup *ret_lookup)
{
    const json_t *reply = ask_home(req, identity, catches_up);
    if (json_is_null(reply)) {
        api_error(req, 503, "unavailable",
                  "Idempotency-Key: no home of this user's keys answers, so the request has not "
                  "run; try again");
    }
    if (req->answered) {
        return false;
    }
    const char *response = text_of(reply, "response");
    const size_t size = strlen(response);
    size_t len = 0;
    uint8_t *sealed = api_alloc(req, size);
    if (sealed == NULL) {
        return false;
    }
    if (sodium_base642bin(sealed, size, response, size, NULL, &len, NULL, BASE64) != 0) {
        return api_check(req, WEIR_EPROTO, "Idempotency-Key");
    }
    const struct attempt_status status = {
        .state = (enum attempt_state)json_integer_value(json_object_get(reply, "state")),
        .wait_ms = json_integer_value(json_object_get(reply, "wait_ms"))};
    *ret_lookup = (struct key_lookup){status, sealed, len};
    return true;
}
