/* Pictures of users. Each is converted by a process of its own (media/image/picture.h) and stored with the
 * user's personal data. */
#include <string.h>

#include "media/image/picture.h"
#include "nodes/api/channels/conversion.h"
#include "nodes/api/record.h"
#include "views/accounts/private.h"

static void on_stored(void *data, int status, enum verdict verdict)
{
    struct api_request *req = data;
    (void)verdict;
    if (status != 0) {
        api_failed(req->ex, status, "picture");
    } else {
        api_reply(req->ex, 200, api_take_answer(req));
    }
    api_request_free(req);
}

/* No bytes: erases it. */
static void store(struct api_request *req, const uint8_t *data, size_t n)
{
    struct account_user u;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivatePicture picture = WEIR__PRIVATE_PICTURE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    int rc = accounts_user(req->api->node->views, req->user, &u);
    if (rc == 0) {
        account_private_name(u.name, u.credential, name);
        picture.jpeg.data = (uint8_t *)(uintptr_t)data;
        picture.jpeg.len = n;
        r.name = name;
        r.body_case = WEIR__PRIVATE_RECORD__BODY_PICTURE;
        r.picture = &picture;
        rc = api_record_private(req->api, &r, on_stored, req);
    }
    if (rc != 0) {
        on_stored(req, rc, VERDICT_OK);
    }
}

static void put_picture(const struct api_call *call)
{
    static const struct conversion_kind kind = {
        "picture", PICTURE_RESULT_MAX,
        "this picture is too large or too narrow: up to 50 megapixels, and at most four times as "
        "long as wide",
        "this is no JPEG, PNG, WebP or GIF picture, or it is damaged", store};
    struct api_request *req = conversion_start(call, &kind);
    if (req != NULL) {
        memcpy(req->user, call->who.user, sizeof(req->user));
        req->answer = json_pack("{s:s}", "user", call->who.user);
    }
}

static void delete_picture(const struct api_call *call)
{
    struct api_request *req = api_request_new(call->api, call->ex);
    if (req != NULL) {
        memcpy(req->user, call->who.user, sizeof(req->user));
        req->answer = json_pack("{s:s}", "user", call->who.user);
        api_request_watch(req);
        store(req, NULL, 0);
    }
}

/* --- Showing --- */

static void get_picture(const struct api_call *call)
{
    struct account_user u;
    char name[ACCOUNT_PRIVATE_NAME];
    Weir__PrivateRecord *r = NULL;
    int rc = accounts_user(call->api->node->views, call->name, &u);
    if (rc == 0) {
        account_private_name(u.name, u.credential, name);
        rc = private_get(call->api->node->views, WEIR__PRIVATE_RECORD__BODY_PICTURE, name, &r);
    }
    conversion_serve(call->ex, rc, "image/jpeg", rc == 0 ? &r->picture->jpeg : NULL);
    weir__private_record__free_unpacked(r, NULL);
}

const struct api_endpoint api_picture[] = {
    {"GET", "/api/users/NAME/picture", API_ANYONE, get_picture, "", "a square JPEG"},
    {"PUT", "/api/me/picture", API_USER, put_picture, "(picture)",
     "JPEG, PNG, WebP or GIF, up to 8 MiB"},
    {"DELETE", "/api/me/picture", API_USER, delete_picture, "", "removes it"},
    {0},
};
