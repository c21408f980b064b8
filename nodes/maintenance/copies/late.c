/* A part is stored before its record commits, and that can take any time. So a handover must not
 * erase the files of a live broadcast just because its walk has not met them. It is repeated until
 * each such file is handed over, or its worker has been replaced. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "store/await.h"
#include "views/recording/recording.h"

#define NAMES_MAX (64u << 20)

static int add_live(void *data, const struct lifecycle_channel *channel)
{
    const struct round *r = data;
    struct late *l = &r->copies->late;
    if (homes_partition(r->copies->node->homes, channel->name) != r->share->partition) {
        return 0;
    }
    struct late_broadcast *list = grow(l->broadcasts, l->n, &l->cap, sizeof(*list));
    if (list == NULL) {
        return WEIR_ENOMEM;
    }
    l->broadcasts = list;
    list[l->n].id = channel->broadcast.id;
    memcpy(list[l->n++].channel, channel->name, sizeof(channel->name));
    return 0;
}

int late_note_live(struct round *r)
{
    r->copies->late.n = 0;
    return lifecycle_live_each(r->copies->node->views, add_live, r);
}

/* A worker commits its thumbnails in order. So one that is older than the newest has had its turn,
 * and waiting for it would never end. */
static bool may_be_late(const struct recording *recording, const char *file)
{
    const char *type = strrchr(file, '.');
    const char *number = strrchr(file, '-');
    if (type == NULL) {
        return false;
    }
    if (strcmp(type, ".jpg") == 0 && number != NULL) {
        return strtoull(number + 1, NULL, 10) >= recording->broadcast.thumbnail.msn;
    }
    return strcmp(type, ".m4s") == 0 || strcmp(type, ".mp4") == 0;
}

/* True when a record names one of the listed files, or may still do so. */
static bool needs_files(struct views *views, const struct late_broadcast *b,
                        const struct bytes *names)
{
    struct recording recording;
    int rc = recording_open(views, b->channel, b->id, &recording);
    bool needs = rc != 0 && rc != WEIR_ENOTFOUND;
    for (size_t at = 0; rc == 0 && !needs && at < names->len;) {
        const char *file = (const char *)names->data + at;
        at += strlen(file) + 1;
        needs = may_be_late(&recording, file) &&
                recording_discards(&recording, lifecycle_live(views, b->channel), file, false) != 1;
    }
    recording_close(&recording);
    return needs;
}

static bool is_folder_needed(const struct node *node, const struct late_broadcast *b)
{
    char id[17];
    struct bytes names;
    (void)snprintf(id, sizeof(id), "%016" PRIx64, b->id);
    bytes_init(&names, NAMES_MAX);
    const int rc = store_await_list(node->store, id, STORE_LIST_ALL, &names);
    const bool is_needed = rc != WEIR_ENOTFOUND &&
                           (rc != 0 || fiber_is_cancelled() || needs_files(node->views, b, &names));
    bytes_close(&names);
    return is_needed;
}

bool late_files_are_needed(struct round *r)
{
    struct late *l = &r->copies->late;
    while (l->n > 0) {
        if (is_folder_needed(r->copies->node, &l->broadcasts[--l->n])) {
            return true;
        }
    }
    return false;
}
