/* Creates an upload in the channel NAME: for tus, for an import, or from a kept original. */
#ifndef NODES_API_UPLOADS_CREATION_H
#define NODES_API_UPLOADS_CREATION_H

#include "nodes/api/request.h"
#include "nodes/site/stream_settings.h"
#include "views/upload/metadata.h"

#define CREATION_METADATA_RULE "expected keys with values in base64, up to %d bytes"

/* The caller sets what the record says about the file. Its texts may lie in the other members. */
struct creation {
    Weir__UploadCreate record;
    bool is_repeat; /* nothing was created, because another upload has the record's source */
    uint64_t originals_bytes;
    struct stream_settings settings;
    struct upload_metadata parsed;
    char metadata[UPLOAD_METADATA_MAX + 1];
};

/* Of the largest file that the site takes. */
uint64_t creation_length_max(const struct node *node);
/* False: the request was answered. */
bool creation_check_length(struct api_request *req, const struct creation *c);
/* Sets the metadata of tus, and the title that follows from it. False: it is malformed. */
bool creation_take_metadata(const struct api_request *req, struct creation *c,
                            const char *metadata);
/* Checks the storage limits, writes the records, and sets req->id. False: the request was
 * answered. */
bool creation_submit(struct api_request *req, struct creation *c);

#endif
