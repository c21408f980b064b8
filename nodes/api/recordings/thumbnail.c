/* A recording's uploaded thumbnail. Its details name the image before that is stored, and until it
 * is erased. So the fold knows at a deletion whether a job must erase one. */
#include "nodes/services/video/thumbnail.h"

#include "nodes/api/channels/look.h"
#include "nodes/api/jobs.h"
#include "nodes/api/limits.h"
#include "nodes/api/pictures/conversion.h"
#include "nodes/api/recordings/details.h"

static uint64_t broadcast_of(const struct api_request *req)
{
    return req->task != NULL ? req->task->id : node_id_parse(req->id);
}

static bool erase_known_image(struct api_request *req)
{
    char name[PRIVATE_NAME_MAX + 1];
    thumbnail_image_name(req->name, broadcast_of(req), name);
    if (api_private(req, PRIVATE_BODY(ARTWORK), name) == NULL) {
        return !req->answered;
    }
    return api_erase_private(req, PRIVATE_BODY(ARTWORK), name);
}

/* Another node may just have stored it. */
bool thumbnail_erase_image(struct api_request *req)
{
    return api_catch_up(req, VIEW_PRIVATE, NULL) && erase_known_image(req);
}

/* 0: none. */
static bool name_image(struct api_request *req, uint32_t version)
{
    Weir__RecordingEdit *m = details_edit_new(req);
    if (m == NULL) {
        return false;
    }
    m->which = DETAIL_THUMBNAIL;
    m->details->image = version;
    return api_submit(req, "broadcast", VIEW_LIFECYCLE, req->name, &m->base, 0);
}

static bool store_image(struct api_request *req, ProtobufCBinaryData webp, uint32_t version)
{
    char name[PRIVATE_NAME_MAX + 1];
    Weir__PrivateArtwork m = WEIR__PRIVATE_ARTWORK__INIT;
    thumbnail_image_name(req->name, broadcast_of(req), name);
    m.webp = webp;
    m.version = version;
    return api_submit(req, "picture", VIEW_PRIVATE, name, &m.base, 0);
}

/* A deletion or another choice may have come between the two records. */
static bool erase_if_unnamed(struct api_request *req)
{
    Weir__RecordingDetails *details = NULL;
    struct recording r;
    if (!api_catch_up(req, VIEW_LIFECYCLE, req->name)) {
        return false;
    }
    int rc = recording_open(req->views, req->name, broadcast_of(req), &r);
    if (rc == 0) {
        rc = recording_details_get(&r, &details);
    }
    const bool is_unnamed = rc == WEIR_ENOTFOUND || (rc == 0 && details->image == 0);
    recording_close(&r);
    return !is_unnamed || erase_known_image(req);
}

/* False: the request was answered. */
static bool require_editable(struct api_request *req)
{
    struct lifecycle_broadcast b;
    int rc = lifecycle_broadcast(req->views, req->name, broadcast_of(req), &b);
    return api_check(req, rc, "broadcast") &&
           api_require_rules(req, VIEW_LIFECYCLE, req->name, DETAILS_RULES);
}

static void put_image(struct api_request *req)
{
    ProtobufCBinaryData webp;
    if (!require_editable(req) || !conversion_run(req, &artwork_screen_conversion, &webp)) {
        return;
    }
    const uint32_t version = (uint32_t)env_random_u64(req->node->env) | 1;
    if (name_image(req, version) && store_image(req, webp, version) && erase_if_unnamed(req)) {
        details_reply(req);
    }
}

static void delete_choice(struct api_request *req)
{
    if (require_editable(req) && thumbnail_erase_image(req) && name_image(req, 0)) {
        details_reply(req);
    }
}

static void erase_image_of_deleted(struct api_request *req)
{
    thumbnail_erase_image(req);
}

static uint64_t task_of_event(const struct view_event *event)
{
    const struct lifecycle_outcome *outcome = event->outcome;
    return outcome->deleted ? outcome->broadcast : 0;
}

const struct api_job job_erase_thumbnail = {
    .kind = TASK_ERASE_THUMBNAIL, .run = erase_image_of_deleted, .task_of_event = task_of_event};

const struct endpoint api_recording_thumbnail[] = {
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/thumbnail", API_EDITOR, AT_HOME, PURGES,
            put_image, TAKES(PICTURE_FILE), "Video", "sets an image as a recording's thumbnail",
            .pass = true, .limit = LIMIT_PICTURES, .is_import_step = true,
            .catch_up = WITH_LIFECYCLE, .reach = REACH_INTERNAL, .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/broadcasts/ID/thumbnail", API_EDITOR, AT_HOME, PURGES,
            delete_choice, NULL, "Video", "returns to the default thumbnail", .pass = true,
            .limit = LIMIT_PICTURE_REMOVALS, .catch_up = WITH_LIFECYCLE, .scopes = "videos"),
    {0},
};
