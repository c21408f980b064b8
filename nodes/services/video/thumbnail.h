/* The thumbnail of a recording: one of its frames, or an uploaded image. The image is stored as
 * artwork of the channel, but served below /hls/, where the recording's audience applies. Only at a
 * home. Loop thread. */
#ifndef NODES_SERVICES_VIDEO_THUMBNAIL_H
#define NODES_SERVICES_VIDEO_THUMBNAIL_H

#include "views/accounts/pictures.h"
#include "views/recording/details.h"

#define THUMBNAIL_PATH_SIZE 96

/* The path changes with the owner's choice. False: it has no thumbnail. */
bool thumbnail_path(const struct recording *r, const Weir__RecordingDetails *details,
                    char ret_path[THUMBNAIL_PATH_SIZE]);
/* Of the image's record in `private`. */
void thumbnail_image_name(const char *channel, uint64_t broadcast,
                          char ret_name[PRIVATE_NAME_MAX + 1]);

struct thumbnail {
    char path[THUMBNAIL_PATH_SIZE];
    uint32_t width, height;
    bool is_image;
    struct picture_ref image;
    struct lifecycle_object frame;
};
/* The path of the same frame in a large size. */
void thumbnail_poster_path(const struct thumbnail *thumbnail, char ret_path[THUMBNAIL_PATH_SIZE]);
/* WEIR_ENOTFOUND, also in the trash; errors of the views. */
int thumbnail_find(struct views *views, const char *channel, uint64_t broadcast,
                   struct thumbnail *ret_thumbnail);

#endif
