#include "nodes/api/notify/unsubscribe.h"

#include "nodes/api/notify/user.h"
#include "nodes/runtime/json/build.h"

#define PURPOSE "unsubscribe"
#define MINUTES (365 * 24 * 60)

void unsubscribe_url(struct api *api, const char *user, char ret_url[LINK_URL_MAX])
{
    link_make_at(api, "api", PURPOSE, user, "", MINUTES, ret_url);
}

static bool stop_mails(struct api_request *req)
{
    struct notify_settings settings = {0};
    Weir__PrivateNotify m = WEIR__PRIVATE_NOTIFY__INIT;
    if (!api_check(req, notify_settings(req->views, req->name, &settings), "notifications")) {
        return false;
    }
    m.no_push = !settings.push;
    return !settings.mail || api_submit(req, "notifications", VIEW_PRIVATE, req->name, &m.base, 0);
}

static void post_unsubscribe(struct api_request *req)
{
    const char *code = api_query(req, "code");
    if (code == NULL || !link_name(code, req->name) || !link_good(req->api, PURPOSE, "", code)) {
        api_error(req, 400, "link", "this link is wrong or has expired");
        return;
    }
    if (api_catch_up(req, VIEW_PRIVATE, NULL) && stop_mails(req)) {
        api_reply(req, 200, JSON_OBJECT(JSON_FLAG("live_email", false)));
    }
}

/* Mail filters open links, so this changes nothing. */
static void get_unsubscribe(struct api_request *req)
{
    api_redirect(req, "/-/account/notifications", "");
}

const struct endpoint api_unsubscribe[] = {
    API_ROW("POST", "/api/unsubscribe", API_ANYONE, AT_ANY, NO_PURGE, post_unsubscribe,
            TAKES(SMALL_FILE("ignored", "*/*"), REQUIRED("code", STRING)), "{live_email: bool}",
            "stops the e-mails about live channels; mail clients call it (RFC 8058)"),
    API_ROW("GET", "/api/unsubscribe", API_ANYONE, AT_ANY, UNCACHED, get_unsubscribe, NULL, "303",
            "redirects to the notification settings", .guard = GUARD_NONE),
    {0},
};
