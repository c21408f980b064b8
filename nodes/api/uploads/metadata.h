/* Upload-Metadata of tus: pairs of a key and a value in base64, between commas. Pure. */
#ifndef NODES_API_UPLOADS_METADATA_H
#define NODES_API_UPLOADS_METADATA_H

#include "views/upload/upload.h"

/* Its `title`, else its `filename` without the ending, else "". The title is shortened and
 * printable. False: the header is malformed or too long. */
bool upload_metadata_title(const char *header, char ret_title[LIFECYCLE_TITLE_MAX + 1]);

#endif
