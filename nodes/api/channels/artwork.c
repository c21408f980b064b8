/* A channel's avatar, banner and offline picture. They are in the topic `private`, so that they
 * can be erased. req->id is the kind. */
#include "media/image/artwork.h"

#include <string.h>

#include "nodes/api/channels/look.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/pictures/picture_reply.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/channel_look.h"

#define TOO_BIG    "this picture is too large or too narrow: up to 50 megapixels, and 12 to 1"
#define UNREADABLE "this is no JPEG, PNG, WebP or GIF picture, or it is damaged"

#define CONVERSION(child) {child, ARTWORK_RESULT_MAX, TOO_BIG, UNREADABLE}

const struct conversion_kind artwork_screen_conversion = CONVERSION(CHILD_OFFLINE);

static const struct artwork_kind {
    const char *name;
    const char *removal; /* in the staff's log */
    uint32_t rules;
    struct conversion_kind conversion;
} kinds[] = {
    {"avatar", "remove_avatar", VIEW_RULES_15, CONVERSION(CHILD_AVATAR)},
    {"banner", "remove_banner", VIEW_RULES_10, CONVERSION(CHILD_BANNER)},
    {"offline", "remove_offline_picture", VIEW_RULES_10, CONVERSION(CHILD_OFFLINE)},
};

/* NULL: the request was answered. */
static const struct artwork_kind *find_kind(struct api_request *req)
{
    if (!api_find_channel(req, NULL)) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(req->id, kinds[i].name) == 0) {
            return &kinds[i];
        }
    }
    api_error(req, 404, "not_found", "a channel has the pictures `avatar`, `banner` and `offline`");
    return NULL;
}

json_t *channel_export_artwork(struct api_request *req)
{
    return channel_artwork_json(req->views, req->name);
}

static void reply_artwork(struct api_request *req)
{
    api_reply(req, 200, JSON_OBJECT(JSON_TAKE("artwork", channel_export_artwork(req))));
}

static bool store_picture(struct api_request *req, ProtobufCBinaryData webp)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateArtwork m = WEIR__PRIVATE_ARTWORK__INIT;
    channel_artwork_name(req->name, req->id, name);
    m.webp = webp;
    m.version = (uint32_t)env_random_u64(req->node->env);
    return api_submit(req, "picture", VIEW_PRIVATE, name, &m.base, 0);
}

static void put_picture(struct api_request *req)
{
    const struct artwork_kind *kind = find_kind(req);
    ProtobufCBinaryData webp;
    if (kind != NULL && api_require_rules(req, VIEW_PRIVATE, "", kind->rules) &&
        conversion_run(req, &kind->conversion, &webp) && store_picture(req, webp)) {
        reply_artwork(req);
    }
}

static void start_erase(struct api_request *req, const char *kind)
{
    char name[PRIVATE_NAME_MAX + 1];
    channel_artwork_name(req->name, kind, name);
    if (api_private(req, PRIVATE_BODY(ARTWORK), name) != NULL) {
        api_start_erase_private(req, PRIVATE_BODY(ARTWORK), name);
    }
}

static void delete_picture(struct api_request *req)
{
    const struct artwork_kind *kind = find_kind(req);
    if (kind == NULL) {
        return;
    }
    staff_start_record(req, kind->removal, "", req->name, "");
    if (!api_catch_up(req, VIEW_PRIVATE, NULL)) { /* another node may just have stored it */
        return;
    }
    start_erase(req, req->id);
    if (api_await(req, "record")) {
        reply_artwork(req);
    }
}

bool channel_erase_artwork(struct api_request *req)
{
    for (const char *const *kind = channel_artwork_kinds; *kind != NULL; kind++) {
        start_erase(req, *kind);
    }
    return api_await(req, "record");
}

static void get_picture(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    if (find_kind(req) != NULL) {
        channel_artwork_name(req->name, req->id, name);
        picture_reply(req, "image/webp", PRIVATE_BODY(ARTWORK), name);
    }
}

const struct endpoint api_artwork[] = {
    API_ROW("GET", "/api/channels/NAME/artwork/ID", API_ANYONE, AT_HOME, CACHED_FILE, get_picture,
            NULL, "image/webp", "the image `avatar`, `banner` or `offline` as WebP",
            .cache_by = "v", .takes_video_link = true),
    API_ROW("PUT", "/api/channels/NAME/artwork/ID", API_EDITOR, AT_HOME, NO_PURGE, put_picture,
            TAKES(PICTURE_FILE), "ChannelArtwork",
            "sets the image `avatar`, `banner` or `offline`: JPEG, PNG, WebP or GIF, up to 8 MiB",
            .pass = true, .limit = LIMIT_PICTURES),
    API_ROW("DELETE", "/api/channels/NAME/artwork/ID", API_EDITOR, AT_HOME, NO_PURGE,
            delete_picture, NULL, "ChannelArtwork",
            "removes the image `avatar`, `banner` or `offline`", .pass = true,
            .limit = LIMIT_PICTURE_REMOVALS),
    API_ROW("DELETE", "/api/admin/channels/NAME/artwork/ID", API_STAFF, AT_HOME, NO_PURGE,
            delete_picture, TAKES(REASON_FIELD), "ChannelArtwork",
            "removes a channel's image `avatar`, `banner` or `offline`", .pass = true),
    {0},
};
