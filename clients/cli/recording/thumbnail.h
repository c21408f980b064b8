/* The option --thumbnail of `weir recording upload`. On failure the reason is on stderr. */
#ifndef CLIENTS_CLI_RECORDING_THUMBNAIL_H
#define CLIENTS_CLI_RECORDING_THUMBNAIL_H

#include "clients/cli/web.h"

#define THUMBNAIL_STEP "thumbnail" /* in an import's `pending` */

/* Unref the image. */
enum cli_exit cli_thumbnail_read(const char *path, struct http_body **ret_image);
bool cli_thumbnail_is_pending(const json_t *import);

struct cli_thumbnail {
    const char *channel, *recording, *path;
    struct http_body *image;
    bool is_step; /* of an import, which then has taken it */
};
enum cli_exit cli_thumbnail_send(const struct cli_cluster *cluster,
                                 const struct cli_thumbnail *thumbnail);

#endif
