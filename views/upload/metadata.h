/* Upload-Metadata of tus: pairs of a key and a value in base64, between commas. Pure. */
#ifndef VIEWS_UPLOAD_METADATA_H
#define VIEWS_UPLOAD_METADATA_H

#include "views/upload/upload.h"

/* The texts are shortened and printable. */
struct upload_metadata {
    char filename[LIFECYCLE_TITLE_MAX + 1];
    char title[LIFECYCLE_TITLE_MAX + 1]; /* else `filename` without its extension, else "" */
    bool has_title;
    bool asks_for_tag; /* it has the key `title_tag` */
};

/* False: the header is malformed or too long. */
bool upload_metadata_parse(const char *header, struct upload_metadata *ret);
/* True if a title tag of the file is to replace `title`. */
bool upload_metadata_prefers_tag(const struct upload_metadata *metadata);
/* "Concert (2)", so that the owner can tell the drafts of one file apart. */
void upload_title_of_track(const char *title, unsigned track,
                           char ret_title[LIFECYCLE_TITLE_MAX + 1]);

#endif
