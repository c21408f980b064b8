/* The site's logo. It is converted by a process of its own. */
#include <string.h>

#include "media/image/logo.h"
#include "nodes/api/channels/conversion.h"
#include "nodes/api/channels/picture_reply.h"
#include "nodes/api/request.h"
#include "nodes/site/branding.h"

static void reply_path(struct api_request *req)
{
    char path[SITE_LOGO_PATH_SIZE];
    api_reply(req, 200, json_pack("{s:s?}", "logo", site_logo_path(req->node, path) ? path : NULL));
}

static void store_logo(struct api_request *req)
{
    const struct conversion *c = req->state;
    Weir__PrivateSiteLogo m = WEIR__PRIVATE_SITE_LOGO__INIT;
    m.webp = c->result;
    api_submit(req, "logo", VIEW_PRIVATE, SITE_LOGO_RECORD, &m.base, 0);
}

static void put_logo(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_LOGO, LOGO_RESULT_MAX,
        "this picture is too large or too narrow: up to 50 megapixels, and at most four times as "
        "long as wide",
        "this is no JPEG, PNG, WebP or GIF picture, or it is damaged"};
    if (api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10)) {
        API_STEPS(req, store_logo, reply_path);
        conversion_start(req, &kind);
    }
}

static void delete_logo(struct api_request *req)
{
    if (api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10)) {
        API_STEPS(req, reply_path);
        if (api_private(req, PRIVATE_BODY(SITE_LOGO), SITE_LOGO_RECORD) != NULL) {
            api_erase_private(req, PRIVATE_BODY(SITE_LOGO), SITE_LOGO_RECORD);
        }
    }
}

static void serve_logo(struct api_request *req)
{
    const Weir__PrivateRecord *r = api_private(req, PRIVATE_BODY(SITE_LOGO), SITE_LOGO_RECORD);
    picture_reply_bytes(req, "image/webp", r != NULL ? &r->site_logo->webp : NULL);
}

/* Another node may have named a logo that this one has not folded yet. Browsers would keep the old
 * picture under the new address. */
static void get_logo(struct api_request *req)
{
    char path[SITE_LOGO_PATH_SIZE], key[PRIVATE_KEY_MAX];
    const char *version = api_query(req, "v");
    API_STEPS(req, serve_logo);
    if (version != NULL && !(site_logo_path(req->node, path) && strstr(path, version) != NULL)) {
        private_key(PRIVATE_BODY(SITE_LOGO), SITE_LOGO_RECORD, key);
        api_catch_up(req, VIEW_PRIVATE, key);
    }
}

const struct endpoint api_site_logo[] = {
    API_ROW("GET", "/api/site/logo", API_ANYONE, AT_ANY, CACHED_FILE, get_logo,
            TAKES(OPTIONAL("v", STRING)), "image/webp", "the site's logo, a square WebP",
            .cache_by = "v", .guard = GUARD_NONE),
    API_ROW("PUT", "/api/admin/site/logo", API_OPERATOR, AT_ANY, NO_PURGE, put_logo,
            TAKES(PICTURE_FILE), "Logo", "JPEG, PNG, WebP or GIF, up to 8 MiB"),
    API_ROW("DELETE", "/api/admin/site/logo", API_OPERATOR, AT_ANY, NO_PURGE, delete_logo, NULL,
            "Logo", "removes it", .catch_up = WITH_PRIVATE),
    {0},
};
