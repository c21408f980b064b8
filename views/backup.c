#include "views/backup.h"

#include <string.h>
#include <sys/param.h>

#include "views/accounts/restored.h"

struct filter {
    uint64_t cluster_id;
    int64_t restored_ms;
    private_cb cb;
    void *data;
};

/* Older versions know no id of their cluster. */
static int pass_own(void *data, const Weir__PrivateRecord *record)
{
    const struct filter *f = data;
    const Weir__PrivateBackup *backup = record->backup;
    bool is_own = backup->reported_ms > f->restored_ms;
    if (backup->cluster_id != 0 && f->cluster_id != 0) {
        is_own = backup->cluster_id == f->cluster_id;
    }
    return is_own ? f->cb(f->data, record) : 0;
}

static int each_in_views(struct views *views, uint64_t cluster_id, private_cb cb, void *data)
{
    struct filter f = {.cluster_id = cluster_id, .cb = cb, .data = data};
    Weir__RestoreState state = WEIR__RESTORE_STATE__INIT;
    if (accounts_restore_state(views, &state) == 0) {
        f.restored_ms = state.restored_ms;
    }
    return private_each(views, PRIVATE_BODY(BACKUP), pass_own, &f);
}

int backup_each(const struct backup_reports *reports, private_cb cb, void *data)
{
    if (reports->views != NULL) {
        return each_in_views(reports->views, reports->cluster_id, cb, data);
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < reports->n; i++) {
        rc = cb(data, reports->list[i]);
    }
    return rc;
}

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

int64_t backup_held_from(struct views *views, uint64_t cluster_id, const char *topic,
                         uint32_t partition, int64_t now_ms)
{
    struct hold hold = {topic, partition, now_ms, INT64_MAX};
    int rc = each_in_views(views, cluster_id, add_hold, &hold);
    return rc == 0 ? hold.from : 0;
}

bool backup_is_in_use(const Weir__PrivateBackup *backup, const struct backup_summary *summary,
                      int64_t now_ms)
{
    if (backup->complete_ms != 0 && backup->complete_ms == summary->newest_ms) {
        return true;
    }
    return backup->interval_ms != 0 &&
           backup->reported_ms > MAX(summary->started_ms, now_ms - BACKUP_HOLD_MS);
}

struct summing {
    struct backup_summary summary;
    int64_t now_ms;
};

static int keep_newest(void *data, const Weir__PrivateRecord *record)
{
    struct backup_summary *summary = data;
    if (record->backup->complete_ms != 0) {
        summary->newest_ms = MAX(summary->newest_ms, record->backup->complete_ms);
        summary->started_ms = MAX(summary->started_ms, record->backup->started_ms);
    }
    return 0;
}

static int add_if_in_use(void *data, const Weir__PrivateRecord *record)
{
    struct summing *s = data;
    const Weir__PrivateBackup *backup = record->backup;
    if (!backup_is_in_use(backup, &s->summary, s->now_ms)) {
        return 0;
    }
    s->summary.missing_files += backup->missing_files;
    s->summary.n_failing += backup->failing != 0;
    if (backup->media) {
        int64_t media_ms = backup->media_ms != 0 ? backup->media_ms : backup->started_ms;
        s->summary.media_ms = MAX(s->summary.media_ms, media_ms);
    }
    return 0;
}

int backup_summarize(const struct backup_reports *reports, int64_t now_ms,
                     struct backup_summary *ret_summary)
{
    struct summing s = {.now_ms = now_ms};
    int rc = backup_each(reports, keep_newest, &s.summary);
    if (rc == 0) {
        rc = backup_each(reports, add_if_in_use, &s);
    }
    if (rc == 0) {
        *ret_summary = s.summary;
    }
    return rc;
}
