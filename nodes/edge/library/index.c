#include "nodes/edge/library/index.h"

#include <assert.h>
#include <stdlib.h>

#include "proto/lifecycle.pb-c.h"
#include "views/text.h"

#define LISTED_PER_STEP 32

/* Nodes choose the ids, so this needs no key. */
static uint32_t hash_of_id(uint64_t id)
{
    return (uint32_t)(id * UINT64_C(0x9e3779b97f4a7c15) >> 32);
}

static struct video_entry *entry_find(const struct video_index *index, uint64_t id)
{
    MAP_FIND(it, &index->by_id, hash_of_id(id))
    {
        struct video_entry *entry = container_of(it, struct video_entry, link);
        if (entry->id == id) {
            return entry;
        }
    }
    return NULL;
}

static void entry_free(struct video_index *index, struct video_entry *entry)
{
    index->bytes -= sizeof(*entry) + (entry->video != NULL ? entry->video->bytes : 0);
    map_remove(&index->by_id, &entry->link);
    list_remove(&entry->in_all);
    list_remove(&entry->in_queue);
    free(entry->video);
    free(entry);
}

static void entry_expire(struct video_index *index, struct video_entry *entry)
{
    if (entry->video != NULL) {
        index->bytes -= entry->video->bytes;
        free(entry->video);
        entry->video = NULL;
        list_remove(&entry->in_queue);
        list_push_back(&index->stale, &entry->in_queue);
    }
}

/* Adds an entry if there is none. WEIR_ENOMEM. */
static int mark_stale(struct video_index *index, uint64_t id)
{
    struct video_entry *entry = entry_find(index, id);
    if (entry != NULL) {
        entry_expire(index, entry);
        return 0;
    }
    entry = calloc(1, sizeof(*entry));
    if (entry == NULL) {
        return WEIR_ENOMEM;
    }
    entry->id = id;
    index->bytes += sizeof(*entry);
    map_add(&index->by_id, &entry->link, hash_of_id(id));
    list_push_back(&index->all, &entry->in_all);
    list_push_back(&index->stale, &entry->in_queue);
    return 0;
}

void video_index_init(struct video_index *index, struct views *views, const char *channel)
{
    *index = (struct video_index){.views = views};
    text_copy(index->channel, sizeof(index->channel), channel);
    list_init(&index->all);
    list_init(&index->stale);
    list_init(&index->undescribed);
}

void video_index_clear(struct video_index *index)
{
    LIST_FOREACH_SAFE(it, next, &index->all)
    {
        entry_free(index, list_entry(it, struct video_entry, in_all));
    }
    assert(index->bytes == 0);
    index->is_listed = false;
    index->place = (struct lifecycle_place){0};
}

/* --- Records --- */

static void note_change(struct video_index *index, uint64_t id)
{
    if (id != 0 && mark_stale(index, id) != 0) {
        video_index_clear(index);
    }
}

void video_index_note_lifecycle(struct video_index *index, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_RECORDING_VIEWS) {
        for (size_t i = 0; i < record->recording_views->n_broadcasts; i++) {
            note_change(index, record->recording_views->broadcasts[i]);
        }
    }
    if (outcome->changes_no_video ||
        record->body_case == WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED) {
        return;
    }
    note_change(index, outcome->broadcast);
    note_change(index, outcome->divided);
    for (const struct lifecycle_copy *copy = outcome->copies; copy != NULL; copy = copy->next) {
        note_change(index, copy->broadcast);
    }
}

/* A rerun depends on the audiences of earlier videos, so it expires in any case. */
static void expire_since(struct video_index *index, int64_t started_ms)
{
    LIST_FOREACH(it, &index->all)
    {
        struct video_entry *entry = list_entry(it, struct video_entry, in_all);
        const struct library_video *v = entry->video;
        if (v != NULL && (v->is_rerun || v->started_ms >= started_ms)) {
            entry_expire(index, entry);
        }
    }
}

void video_index_note_account(struct video_index *index, const struct view_event *event)
{
    const Weir__AccountsRecord *record = event->record;
    const struct account_outcome *outcome = event->outcome;
    if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_SET) {
        const Weir__AudienceSet *m = record->audience_set;
        note_change(index, m->broadcast);
        expire_since(index, m->since_ms != 0 ? m->since_ms : INT64_MAX);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_AUDIENCE_KEEP ||
               outcome->standing_changed) {
        expire_since(index, 0);
    }
}

/* --- Reading --- */

static int add_listed(void *index, const char *channel, const struct lifecycle_broadcast *b)
{
    (void)channel;
    return mark_stale(index, b->id);
}

/* By id, as in all other tables. Videos in a row then share the store's blocks. */
static int list_more(struct video_index *index)
{
    int rc = lifecycle_listed_of(index->views, index->channel, &index->place, LISTED_PER_STEP,
                                 add_listed, index);
    index->is_listed = rc == 0;
    return rc < 0 ? rc : 0;
}

static int read_first(struct video_index *index, struct list *queue, enum video_depth depth)
{
    assert(!list_empty(queue));
    struct video_entry *entry = list_entry(list_next(queue), struct video_entry, in_queue);
    entry_expire(index, entry);
    int rc = library_video_read(index->views, index->channel, entry->id, depth, &entry->video);
    if (rc == WEIR_ENOTFOUND) {
        entry_free(index, entry);
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    index->bytes += entry->video->bytes;
    list_remove(&entry->in_queue);
    if (entry->video->lacks_description) {
        list_push_back(&index->undescribed, &entry->in_queue);
    }
    return 0;
}

bool video_index_is_current(const struct video_index *index, enum video_depth depth)
{
    return index->is_listed && list_empty(&index->stale) &&
           (depth == FOR_LISTS || list_empty(&index->undescribed));
}

int video_index_step(struct video_index *index)
{
    if (!list_empty(&index->stale)) {
        return read_first(index, &index->stale, FOR_LISTS);
    }
    if (!index->is_listed) {
        return list_more(index);
    }
    return read_first(index, &index->undescribed, FOR_SEARCH);
}

const struct library_video *video_index_find(const struct video_index *index, uint64_t id)
{
    const struct video_entry *entry = entry_find(index, id);
    return entry != NULL ? entry->video : NULL;
}
