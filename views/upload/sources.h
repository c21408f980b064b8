/* The sources of uploads, such as "youtube:ID". A source names at most one broadcast of a channel,
 * from the upload's creation until the broadcast is deleted. So the trash keeps it, and an upload
 * that is refused, cancelled or expired frees it.
 *
 * Queries return as those of views/recording/recording.h. Loop thread of the views. */
#ifndef VIEWS_UPLOAD_SOURCES_H
#define VIEWS_UPLOAD_SOURCES_H

#include "views/recording/recording.h"

#define UPLOAD_SOURCE_MAX   200
#define IMPORT_PROGRESS_MAX 200 /* recordings of one record */

/* What an import does after the conversion. Stored, as the numbers of bits. */
enum import_step {
    IMPORT_THUMBNAIL,
    IMPORT_CAPTIONS,
    IMPORT_COLLECTIONS,
    IMPORT_AUDIENCE,
    IMPORT_STEPS,
};

struct upload_source {
    char text[UPLOAD_SOURCE_MAX + 1];
    uint32_t pending; /* a bit for each step */
    struct lifecycle_broadcast broadcast;
    uint64_t length, offset; /* of an unfinished upload; else 0 */
};

/* 1 to UPLOAD_SOURCE_MAX bytes of printable ASCII, without blanks. */
bool upload_source_valid(const char *text);
int upload_source_find(struct views *views, const char *channel, const char *text,
                       struct upload_source *ret_source);
typedef int (*upload_source_cb)(void *data, const struct upload_source *source);
/* By the ids of their broadcasts, from behind `after`. */
int upload_sources_each(struct views *views, const char *channel, uint64_t after,
                        upload_source_cb cb, void *data);
/* The result belongs to `r`. "": it has none. */
int upload_source_of_recording(const struct recording *r, const char **ret_text);
/* True if that broadcast has a source. */
bool upload_source_is_known(struct views *views, const char *channel, uint64_t broadcast);

#endif
