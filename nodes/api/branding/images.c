/* The site's logo and cover image. Each is converted by a process of its own. */
#include <string.h>

#include "media/image/artwork.h"
#include "media/image/logo.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/pictures/picture_reply.h"
#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/branding.h"

#define UNREADABLE "this is no JPEG, PNG, WebP or GIF picture, or it is damaged"

/* The operator's routes end with the same word as the public ones. */
static enum site_image image_of(const struct api_request *req)
{
    const char *word = strrchr(req->endpoint->path, '/');
    if (strcmp(word, "/cover") == 0) {
        return SITE_COVER;
    }
    return strcmp(word, "/wide") == 0 ? SITE_WIDE_LOGO : SITE_LOGO;
}

/* --- Changing --- */

static void reply_path(struct api_request *req)
{
    char path[SITE_IMAGE_PATH_SIZE];
    enum site_image image = image_of(req);
    bool exists = site_image_path(req->node, image, path);
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT_OR_NULL(site_images[image].field, exists ? path : NULL)));
}

/* An empty image erases the stored one. */
static void start_store(struct api_request *req, enum site_image image, ProtobufCBinaryData webp)
{
    Weir__PrivateSiteLogo m = WEIR__PRIVATE_SITE_LOGO__INIT;
    m.webp = webp;
    api_start_submit(req, "image", VIEW_PRIVATE, site_images[image].record, &m.base, 0);
}

/* `both` is the square logo, and then the wide one. */
static bool store_logo(struct api_request *req, ProtobufCBinaryData both)
{
    size_t square = logo_square_size(both.data, both.len);
    start_store(req, SITE_LOGO, (ProtobufCBinaryData){square, both.data});
    if (private_at_level(req->views, VIEW_RULES_15)) {
        start_store(req, SITE_WIDE_LOGO,
                    (ProtobufCBinaryData){both.len - square, both.data + square});
    }
    return api_await(req, "record");
}

static void put_logo(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_LOGO, (size_t)2 * LOGO_RESULT_MAX,
        "this picture is too large or too narrow: up to 50 megapixels, and 10 to 1", UNREADABLE};
    ProtobufCBinaryData both;
    if (api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10) &&
        conversion_run(req, &kind, &both) && store_logo(req, both)) {
        reply_path(req);
    }
}

static void put_cover(struct api_request *req)
{
    static const struct conversion_kind kind = {
        CHILD_OFFLINE, ARTWORK_RESULT_MAX,
        "this picture is too large or too narrow: up to 50 megapixels, and 12 to 1", UNREADABLE};
    ProtobufCBinaryData webp;
    if (!api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_15) ||
        !conversion_run(req, &kind, &webp)) {
        return;
    }
    start_store(req, SITE_COVER, webp);
    if (api_await(req, "record")) {
        reply_path(req);
    }
}

static void start_erase(struct api_request *req, enum site_image image)
{
    if (api_private(req, PRIVATE_BODY(SITE_LOGO), site_images[image].record) != NULL) {
        api_start_erase_private(req, PRIVATE_BODY(SITE_LOGO), site_images[image].record);
    }
}

static void delete_image(struct api_request *req)
{
    if (!api_require_rules(req, VIEW_PRIVATE, "", VIEW_RULES_10)) {
        return;
    }
    start_erase(req, image_of(req));
    if (image_of(req) == SITE_LOGO) {
        start_erase(req, SITE_WIDE_LOGO);
    }
    if (api_await(req, "record")) {
        reply_path(req);
    }
}

/* --- Reading --- */

/* Another node may have named an image that this one has not folded yet. Browsers would keep the
 * old image under the new URL. */
static void get_image(struct api_request *req)
{
    char path[SITE_IMAGE_PATH_SIZE], key[PRIVATE_KEY_MAX];
    enum site_image image = image_of(req);
    const char *version = api_query(req, "v");
    if (version != NULL &&
        !(site_image_path(req->node, image, path) && strstr(path, version) != NULL)) {
        private_key(PRIVATE_BODY(SITE_LOGO), site_images[image].record, key);
        if (!api_catch_up(req, VIEW_PRIVATE, key)) {
            return;
        }
    }
    const Weir__PrivateRecord *r =
        api_private(req, PRIVATE_BODY(SITE_LOGO), site_images[image].record);
    picture_reply_bytes(req, "image/webp", r != NULL ? &r->site_logo->webp : NULL);
}

const struct endpoint api_site_images[] = {
    API_ROW("GET", "/api/site/logo", API_ANYONE, AT_ANY, CACHED_FILE, get_image,
            TAKES(OPTIONAL("v", STRING)), "image/webp", "the site's logo, a square WebP",
            .cache_by = "v", .guard = GUARD_NONE),
    API_ROW("GET", "/api/site/logo/wide", API_ANYONE, AT_ANY, CACHED_FILE, get_image,
            TAKES(OPTIONAL("v", STRING)), "image/webp", "a wide logo in its own proportions",
            .cache_by = "v", .guard = GUARD_NONE),
    API_ROW("GET", "/api/site/cover", API_ANYONE, AT_ANY, CACHED_FILE, get_image,
            TAKES(OPTIONAL("v", STRING)), "image/webp", "the site's cover image", .cache_by = "v",
            .guard = GUARD_NONE),
    API_ROW("PUT", "/api/admin/site/logo", API_OPERATOR, AT_ANY, NO_PURGE, put_logo,
            TAKES(PICTURE_FILE), "Logo", "sets the logo: JPEG, PNG, WebP or GIF, up to 8 MiB"),
    API_ROW("DELETE", "/api/admin/site/logo", API_OPERATOR, AT_ANY, NO_PURGE, delete_image, NULL,
            "Logo", "removes the logo", .catch_up = WITH_PRIVATE),
    API_ROW("PUT", "/api/admin/site/cover", API_OPERATOR, AT_ANY, NO_PURGE, put_cover,
            TAKES(PICTURE_FILE), "Cover", "sets the cover image"),
    API_ROW("DELETE", "/api/admin/site/cover", API_OPERATOR, AT_ANY, NO_PURGE, delete_image, NULL,
            "Cover", "removes the cover image", .catch_up = WITH_PRIVATE),
    {0},
};
