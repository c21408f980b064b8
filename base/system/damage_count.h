/* Counts the damage that this process finds on its disks, repaired or not. Any thread. */
#ifndef BASE_SYSTEM_DAMAGE_COUNT_H
#define BASE_SYSTEM_DAMAGE_COUNT_H

#include <stdint.h>

enum damaged_files { DAMAGED_LOG, DAMAGED_VIEWS, DAMAGED_MEDIA, DAMAGED_FILES_KINDS };

void damage_count(enum damaged_files files);
int64_t damage_counted(enum damaged_files files);
/* "log", "views" or "media". */
const char *damaged_files_name(enum damaged_files files);

#endif
