#include "nodes/services/video/thumbnail.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "media/image/artwork.h"

bool thumbnail_path(const struct recording *r, const Weir__RecordingDetails *details,
                    char ret_path[THUMBNAIL_PATH_SIZE])
{
    struct strbuf path = strbuf_over(ret_path, THUMBNAIL_PATH_SIZE);
    strbuf_printf(&path, "/hls/%s/%016" PRIx64 "/thumb.jpg", r->channel, r->id);
    if (details->image != 0) {
        strbuf_printf(&path, "?v=%08" PRIx32, details->image);
    } else if (details->has_frame) {
        strbuf_printf(&path, "?v=%" PRId64, details->frame_ms);
    }
    return details->image != 0 || r->broadcast.thumbnail.object.size > 0;
}

void thumbnail_image_name(const char *channel, uint64_t broadcast,
                          char ret_name[PRIVATE_NAME_MAX + 1])
{
    (void)snprintf(ret_name, PRIVATE_NAME_MAX + 1, "%.*s.%016" PRIx64, NAME_LEN_MAX, channel,
                   broadcast);
}

static int find_image(struct views *views, const struct recording *r, struct thumbnail *ret)
{
    char name[PRIVATE_NAME_MAX + 1];
    thumbnail_image_name(r->channel, r->id, name);
    ret->is_image = true;
    ret->width = ARTWORK_SCREEN_WIDTH;
    ret->height = ARTWORK_SCREEN_HEIGHT;
    return picture_ref_get(views, PRIVATE_BODY(ARTWORK), name, &ret->image);
}

static int find_frame(struct recording *r, struct thumbnail *ret)
{
    struct lifecycle_thumbnail frame;
    int rc = recording_thumbnail(r, &frame);
    if (rc != 0) {
        return rc;
    }
    ret->is_image = false;
    ret->width = frame.width;
    ret->height = frame.height;
    ret->frame = frame.object;
    return 0;
}

/* An interrupted request or a restore can leave the details without their image. */
static int find_in(struct views *views, struct recording *r, struct thumbnail *ret)
{
    Weir__RecordingDetails *details = NULL;
    int rc = recording_details_get(r, &details);
    if (rc != 0) {
        return rc;
    }
    (void)thumbnail_path(r, details, ret->path);
    rc = details->image != 0 ? find_image(views, r, ret) : WEIR_ENOTFOUND;
    return rc == WEIR_ENOTFOUND ? find_frame(r, ret) : rc;
}

void thumbnail_poster_path(const struct thumbnail *t, char ret_path[THUMBNAIL_PATH_SIZE])
{
    struct strbuf path = strbuf_over(ret_path, THUMBNAIL_PATH_SIZE);
    const int folder_len = (int)(strrchr(t->path, '/') - t->path);
    strbuf_printf(&path, "%.*s/poster.jpg%s", folder_len, t->path, t->path + strcspn(t->path, "?"));
}

int thumbnail_find(struct views *views, const char *channel, uint64_t broadcast,
                   struct thumbnail *ret_thumbnail)
{
    struct recording r;
    int rc = recording_open_listed(views, channel, broadcast, &r);
    if (rc == 0) {
        rc = find_in(views, &r, ret_thumbnail);
    }
    recording_close(&r);
    return rc;
}
