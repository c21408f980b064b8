/* Where a user wants earnings to be paid. The details belong to the user and not to a channel, so
 * they never pass to its next owner. */
#include "nodes/api/payments/payee.h"

#include "nodes/api/accounts/password.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/channel_settings.h"

#define DETAILS_CHARACTERS_MAX 500

/* Only to read the text like that of a setting. */
static const struct channel_setting details_format = {
    .name = "details", .type = SETTING_TEXT, .characters_max = DETAILS_CHARACTERS_MAX};

json_t *payee_json(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_personal(req, PRIVATE_BODY(PAYEE));
    json_t *opened = NULL;
    if (r != NULL) {
        opened = seal_open_json(&req->api->seal, r->payee->content.data, r->payee->content.len);
    }
    const char *details = json_string_value(json_object_get(opened, "details"));
    json_t *json = JSON_OBJECT(
        JSON_TEXT("user", req->user.name), JSON_TEXT("details", details != NULL ? details : ""),
        JSON_INT("changed_ms", r != NULL && details != NULL ? r->payee->changed_ms : 0));
    json_decref(opened);
    return json;
}

static void reply_payee(struct api_request *req)
{
    api_reply_with(req, 200, payee_json(req), "");
}

static void get_own(struct api_request *req)
{
    if (api_find_self(req)) {
        reply_payee(req);
    }
}

/* Money follows this answer, so it must be the newest. With a reused name, the money may be owed to
 * somebody else. */
static void get_any(struct api_request *req)
{
    if (!api_find_user(req, req->name) || !api_catch_up(req, VIEW_PRIVATE, NULL)) {
        return;
    }
    json_t *json = payee_json(req);
    json = json_with_field(json, "reused", json_boolean(req->user.reused));
    api_reply_with(req, 200, json, "");
}

static bool store(struct api_request *req, const struct setting_value *value)
{
    Weir__PrivatePayee m = WEIR__PRIVATE_PAYEE__INIT;
    struct bytes sealed;
    if (value->text[0] == '\0') {
        return api_erase_personal(req, PRIVATE_BODY(PAYEE));
    }
    bytes_init(&sealed, SETTING_BYTES_MAX);
    seal_put_json(&req->api->seal, JSON_OBJECT(JSON_TEXT("details", value->text)), &sealed);
    if (api_check(req, bytes_error(&sealed), "details")) {
        m.content = (ProtobufCBinaryData){sealed.len, sealed.data};
        m.changed_ms = api_now_ms(req);
        api_put_personal(req, &m.base);
    }
    bytes_close(&sealed);
    return !req->answered;
}

/* A stolen log-in or a token must not redirect the money. */
static void put_own(struct api_request *req)
{
    struct setting_value *value = api_alloc(req, sizeof(*value));
    struct error err = {0};
    if (value == NULL) {
        return;
    }
    if (channel_setting_parse(req->node, &details_format, api_text(req, "details"), value, &err) !=
        0) {
        API_MALFORMED(req, "details", "%s", err.text);
    }
    (void)api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10);
    if (proof_require(req, PROOF_PASSWORD) && store(req, value)) {
        reply_payee(req);
    }
}

const struct endpoint api_payee[] = {
    API_ROW("GET", "/api/me/payout", API_USER, AT_ANY, UNCACHED, get_own, NULL, "Payee",
            "where the user wants earnings to be paid"),
    API_ROW("PUT", "/api/me/payout", API_USER, AT_ANY, NO_PURGE, put_own,
            TAKES(REQUIRED("details", TEXT, .max = DETAILS_CHARACTERS_MAX, DEFERRED),
                  OPTIONAL("password", STRING)),
            "Payee", "sets where the user wants earnings to be paid; an empty text erases it",
            .limit = LIMIT_CHANNEL_CHANGES),
    API_ROW("GET", "/api/admin/users/NAME/payout", API_OPERATOR, AT_ANY, UNCACHED, get_any, NULL,
            "AdminPayee", "where a user wants earnings to be paid"),
    {0},
};
