#include "views/backup.h"

#include <string.h>
#include <sys/param.h>

struct hold {
    const char *topic;
    uint32_t partition;
    int64_t now_ms, from;
};

/* A topic that the backup has not seen yet is needed from its start. */
static int64_t next_offset(const Weir__PrivateBackup *backup, const char *topic, uint32_t partition)
{
    for (size_t i = 0; i < backup->n_copied; i++) {
        const Weir__BackupOffsets *copied = backup->copied[i];
        if (strcmp(copied->topic, topic) == 0 && partition < copied->n_next) {
            return copied->next[partition];
        }
    }
    return 0;
}

static int add_hold(void *data, const Weir__PrivateRecord *record)
{
    struct hold *hold = data;
    const Weir__PrivateBackup *backup = record->backup;
    if (MAX(backup->complete_ms, backup->started_ms) > hold->now_ms - BACKUP_HOLD_MS) {
        hold->from = MIN(hold->from, next_offset(backup, hold->topic, hold->partition));
    }
    return 0;
}

int64_t backup_held_from(struct views *views, const char *topic, uint32_t partition, int64_t now_ms)
{
    struct hold hold = {topic, partition, now_ms, INT64_MAX};
    int rc = private_each(views, PRIVATE_BODY(BACKUP), add_hold, &hold);
    return rc == 0 ? hold.from : 0;
}

static int keep_newest(void *data, const Weir__PrivateRecord *record)
{
    int64_t *newest_ms = data;
    *newest_ms = MAX(*newest_ms, record->backup->complete_ms);
    return 0;
}

int backup_newest_ms(struct views *views, int64_t *ret_ms)
{
    int64_t newest_ms = 0;
    int rc = private_each(views, PRIVATE_BODY(BACKUP), keep_newest, &newest_ms);
    if (rc == 0) {
        *ret_ms = newest_ms;
    }
    return rc;
}
