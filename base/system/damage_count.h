/* Counts the damage that this process finds on its disks and in the bucket, repaired or not.
 * Any thread. */
#ifndef BASE_SYSTEM_DAMAGE_COUNT_H
#define BASE_SYSTEM_DAMAGE_COUNT_H

#include <stdint.h>

enum damaged_files {
    DAMAGED_LOG,
    DAMAGED_VIEWS,
    DAMAGED_MEDIA,
    DAMAGED_BUCKET,
    DAMAGED_FILES_KINDS
};

void damage_count(enum damaged_files files);
int64_t damage_counted(enum damaged_files files);
/* "log", "views", "media" or "bucket". */
const char *damaged_files_name(enum damaged_files files);

#endif
