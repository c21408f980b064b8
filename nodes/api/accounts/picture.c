/* Pictures of users. Each is converted by a process of its own, and stored with the user's personal
 * data. */
#include "media/image/picture.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/pictures/picture_reply.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/forwarding/forward.h"

static void reply_user(struct api_request *req, const char *name)
{
    api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", name)));
}

static void put_picture(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_PICTURE, PICTURE_RESULT_MAX,
        "this picture is too large or too narrow: up to 50 megapixels, and at most four times as "
        "long as wide",
        "this is no JPEG, PNG, WebP or GIF picture, or it is damaged"};
    Weir__PrivatePicture m = WEIR__PRIVATE_PICTURE__INIT;
    if (api_find_self(req) && conversion_run(req, &kind, &m.jpeg) &&
        api_put_personal(req, &m.base)) {
        reply_user(req, req->who.user);
    }
}

static void delete_picture(struct api_request *req)
{
    if (api_find_self(req) && api_clear_personal(req, PRIVATE_BODY(PICTURE))) {
        reply_user(req, req->who.user);
    }
}

static void delete_any_picture(struct api_request *req)
{
    if (!api_find_user(req, req->name)) {
        return;
    }
    staff_start_record(req, "remove_picture", req->name, "", "");
    if (api_clear_personal(req, PRIVATE_BODY(PICTURE))) {
        reply_user(req, req->name);
    }
}

/* Browsers log a 404 as an error. The lifetime lets a relay answer a crowd. */
static void reply_no_picture(struct api_request *req)
{
    struct http_exchange *ex = api_take_exchange(req);
    if (ex != NULL) {
        http_respond(ex, 204, "", "Cache-Control: max-age=1\r\n" HTTP_OPEN, NULL);
    }
}

/* Without a running home, this node reads the log. */
static void serve_picture(struct api_request *req)
{
    char name[ACCOUNT_PRIVATE_NAME];
    if (req->ex != NULL && !node_serves_channel(req->node, req->name) &&
        home_is_running(req->node, homes_partition(req->node->homes, req->name))) {
        (void)home_forward_channel(req->node, api_take_exchange(req), req->name);
        return;
    }
    account_private_name(req->user.name, req->user.credential, name);
    picture_reply(req, "image/jpeg", PRIVATE_BODY(PICTURE), name);
}

/* Each node has all references, so it reports a missing picture without forwarding. */
static void get_picture(struct api_request *req)
{
    const Weir__PrivateRecord *r = NULL;
    bool is_optional = api_query(req, "optional") != NULL;
    if (!picture_require_view(req)) {
        return;
    }
    if (is_optional && accounts_user(req->views, req->name, &req->user) == WEIR_ENOTFOUND) {
        reply_no_picture(req);
        return;
    }
    if (api_find_user(req, req->name) && !req->user.suspended) {
        r = api_personal(req, PRIVATE_BODY(PICTURE));
    }
    if (r != NULL) {
        serve_picture(req);
    } else if (is_optional) {
        reply_no_picture(req);
    } else {
        (void)api_check(req, WEIR_ENOTFOUND, "picture");
    }
}

const struct endpoint api_picture[] = {
    API_ROW("GET", "/api/users/NAME/picture", API_ANYONE, AT_CHOSEN, CACHED_FILE, get_picture,
            TAKES(OPTIONAL("optional", STRING)), "image/jpeg; 204",
            "a square JPEG; with `optional`, 204 instead of 404 if there is none",
            .cache_by = "optional v"),
    API_ROW("PUT", "/api/me/picture", API_USER, AT_ANY, NO_PURGE, put_picture, TAKES(PICTURE_FILE),
            "{user}", "sets the profile picture: JPEG, PNG, WebP or GIF, up to 8 MiB", .pass = true,
            .limit = LIMIT_PICTURES),
    API_ROW("DELETE", "/api/me/picture", API_USER, AT_ANY, NO_PURGE, delete_picture, NULL, "{user}",
            "removes the profile picture", .pass = true, .limit = LIMIT_PICTURE_REMOVALS),
    API_ROW("DELETE", "/api/admin/users/NAME/picture", API_STAFF, AT_ANY, NO_PURGE,
            delete_any_picture, TAKES(REASON_FIELD), "{user}", "removes a user's profile picture",
            .pass = true, .catch_up = WITH_PRIVATE),
    {0},
};
