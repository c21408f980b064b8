#include "nodes/maintenance/recordings/tally.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/map.h"
#include "nodes/homes/homes.h"
#include "views/accounts/accounts.h"
#include "views/recording/stored.h"
#include "views/text.h"
#include "views/upload/upload.h"

#define PAGE 64

struct entry {
    struct map_link link;
    struct list in_queue; /* while it has changed */
    char channel[NAME_LEN_MAX + 1];
    uint64_t mark;
    bool is_ended_outdated;
    int64_t ended_offset; /* `ended` was measured before this record was folded */
    struct storage_use ended;
    struct storage_use use; /* includes that */
};

/* A search for channels, through the partitions of `lifecycle` that one of the homes covers. */
struct search {
    struct lifecycle_place place;
    bool has_begun;
};

/* Of one partition of the homes. */
struct part {
    struct tally *tally;
    uint32_t partition;
    uint64_t first_mark;
    struct map entries;
    struct list queue; /* by mark */
    struct storage_use sum;
    struct search uploads, recordings;
};

struct tally {
    const struct node *node;
    struct view_listener lifecycle;
    struct homes_listener homes;
    uint64_t marks, resets;
    uint32_t n_partitions;
    struct part *parts[CONFIG_PARTITIONS_MAX]; /* NULL: nobody has asked */
};

static void forget_part(struct tally *t, uint32_t partition)
{
    struct part *p = t->parts[partition];
    if (p == NULL) {
        return;
    }
    MAP_FOREACH(it, &p->entries)
    {
        map_remove(&p->entries, it);
        free(container_of(it, struct entry, link));
    }
    free(p);
    t->parts[partition] = NULL;
}

/* Drops what may have changed without an event. */
static void forget_outdated(void *data)
{
    struct tally *t = data;
    const uint64_t resets = views_resets(t->node->views, VIEW_LIFECYCLE);
    const uint32_t n = homes_partitions(t->node->homes);
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        if (resets != t->resets || n != t->n_partitions || !homes_serves(t->node->homes, i)) {
            forget_part(t, i);
        }
    }
    t->resets = resets;
    t->n_partitions = n;
}

/* --- Changes --- */

static struct entry *find_entry(const struct part *p, const char *channel)
{
    return MAP_GET(&p->entries, channel, struct entry, channel);
}

static void enqueue(struct part *p, struct entry *e)
{
    if (list_empty(&e->in_queue)) {
        e->mark = ++p->tally->marks;
        list_push_back(&p->queue, &e->in_queue);
    }
}

static int add_channel(void *data, const char *channel)
{
    struct part *p = data;
    if (homes_partition(p->tally->node->homes, channel) != p->partition ||
        find_entry(p, channel) != NULL) {
        return 0;
    }
    struct entry *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        return WEIR_ENOMEM;
    }
    text_copy(e->channel, sizeof(e->channel), channel);
    e->is_ended_outdated = true;
    list_init(&e->in_queue);
    map_add(&p->entries, &e->link, map_hash_text(e->channel));
    enqueue(p, e);
    return 0;
}

static bool changes_ended(const Weir__LifecycleRecord *record, const struct lifecycle_outcome *o)
{
    return o->ended || o->divided != 0 || o->removed || o->deleted ||
           record->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_END ||
           record->body_case == WEIR__LIFECYCLE_RECORD__BODY_RECORDING_RESTORE ||
           record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_MEDIA ||
           record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_END ||
           record->body_case == WEIR__LIFECYCLE_RECORD__BODY_LADDER_EVICT ||
           (record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP &&
            (record->task_step->kind == TASK_EXPORT || record->task_step->kind == TASK_BUCKET));
}

/* An import ends thousands of uploads, and none of them should read all recordings again. */
static void update_ended(struct views *views, struct entry *e, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    if (record->body_case != WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_END ||
        record->upload_end->how != UPLOAD_CONVERTED) {
        e->is_ended_outdated |= changes_ended(record, event->outcome);
    } else if (!e->is_ended_outdated && event->offset >= e->ended_offset) {
        e->is_ended_outdated =
            storage_use_add_ended(views, e->channel, record->upload_end->id, &e->ended) != 0;
    }
}

static void on_event(void *data, const struct view_event *event)
{
    struct tally *t = data;
    const Weir__LifecycleRecord *record = event->record;
    const struct lifecycle_outcome *outcome = event->outcome;
    if (event->verdict != VERDICT_OK || outcome == NULL) {
        return;
    }
    struct part *p = t->parts[homes_partition(t->node->homes, record->channel)];
    if (p == NULL) {
        return;
    }
    struct entry *e = find_entry(p, record->channel);
    if (e != NULL) {
        update_ended(t->node->views, e, event);
        enqueue(p, e);
        return;
    }
    const bool is_needed = record->body_case == WEIR__LIFECYCLE_RECORD__BODY_UPLOAD_CREATE ||
                           (p->recordings.has_begun && outcome->has_rendition);
    if (is_needed && add_channel(p, record->channel) != 0) {
        forget_part(t, p->partition);
    }
}

/* --- Reading --- */

static int add_uploader(void *part, const char *channel, uint64_t id)
{
    (void)id;
    return add_channel(part, channel);
}

static int add_recorder(void *part, const struct recording *r)
{
    return add_channel(part, r->channel);
}

/* 1: there may be more. */
static int continue_search(struct part *p, struct search *s)
{
    struct views *views = p->tally->node->views;
    const uint32_t n = views_partitions(views, VIEW_LIFECYCLE);
    if (!s->has_begun) {
        *s = (struct search){.place.partition = p->partition % MAX(n, 1), .has_begun = true};
    }
    if (s->place.partition >= n) {
        return 0;
    }
    int rc = s == &p->uploads ? uploads_unfinished(views, s->place.partition, add_uploader, p)
                              : recordings_stored_in(views, &s->place, PAGE, add_recorder, p);
    if (rc == 0) {
        const uint32_t next = s->place.partition + p->tally->n_partitions;
        s->place = (struct lifecycle_place){.partition = next};
    }
    return rc < 0 ? rc : 1;
}

static int measure(struct part *p, struct entry *e)
{
    struct views *views = p->tally->node->views;
    struct storage_use use;
    int rc = 0;
    if (e->is_ended_outdated) {
        e->ended_offset =
            views_offset(views, VIEW_LIFECYCLE, views_partition(views, VIEW_LIFECYCLE, e->channel));
        rc = storage_use_ended(views, e->channel, &e->ended);
    }
    if (rc == 0) {
        rc = storage_use_running(views, e->channel, &use);
    }
    if (rc != 0) {
        return rc;
    }
    storage_use_add(&use, &e->ended, 1);
    storage_use_add(&p->sum, &e->use, -1);
    storage_use_add(&p->sum, &use, 1);
    e->use = use;
    e->is_ended_outdated = false;
    list_remove(&e->in_queue);
    return 0;
}

struct own_sum {
    const struct part *part;
    struct storage_use use;
};

static int add_own(void *data, const char *channel)
{
    struct own_sum *sum = data;
    const struct entry *e = find_entry(sum->part, channel);
    if (e != NULL) {
        storage_use_add(&sum->use, &e->use, 1);
    }
    return 0;
}

static int read_part(struct part *p, struct tally_reading *reading)
{
    struct views *views = p->tally->node->views;
    int rc = continue_search(p, &p->uploads);
    if (rc == 0 && reading->wants_all) {
        rc = continue_search(p, &p->recordings);
    }
    if (rc == 0 && reading->mark < p->first_mark) {
        rc = accounts_channels_of(views, reading->owner, add_channel, p);
        reading->mark = p->tally->marks;
    }
    if (rc != 0) {
        return rc;
    }
    /* Later changes are left, or live channels would never let a reading end. */
    struct entry *next =
        list_empty(&p->queue) ? NULL : list_entry(p->queue.next, struct entry, in_queue);
    if (next != NULL && next->mark <= reading->mark) {
        rc = measure(p, next);
        return rc == 0 ? 1 : rc;
    }
    struct own_sum own = {.part = p};
    rc = accounts_channels_of(views, reading->owner, add_own, &own);
    reading->own = own.use;
    reading->all = p->sum;
    return rc;
}

int tally_read(struct tally *t, struct tally_reading *reading)
{
    const uint32_t partition = reading->partition;
    if (t->resets != views_resets(t->node->views, VIEW_LIFECYCLE) ||
        t->n_partitions != homes_partitions(t->node->homes)) {
        forget_outdated(t);
    }
    if (partition >= t->n_partitions || !homes_serves(t->node->homes, partition) ||
        views_partitions(t->node->views, VIEW_LIFECYCLE) == 0) {
        return WEIR_EUNAVAILABLE;
    }
    if (t->parts[partition] == NULL) {
        struct part *p = malloc(sizeof(*p));
        if (p == NULL) {
            return WEIR_ENOMEM;
        }
        *p = (struct part){.tally = t, .partition = partition, .first_mark = ++t->marks};
        list_init(&p->queue);
        t->parts[partition] = p;
    }
    return read_part(t->parts[partition], reading);
}

struct tally *tally_new(const struct node *node)
{
    struct tally *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return NULL;
    }
    t->node = node;
    t->lifecycle = (struct view_listener){.data = t, .event = on_event};
    views_listen(node->views, VIEW_LIFECYCLE, &t->lifecycle);
    t->homes = (struct homes_listener){.data = t, .changed = forget_outdated};
    homes_listen(node->homes, &t->homes);
    return t;
}

void tally_free(struct tally *t)
{
    if (t == NULL) {
        return;
    }
    views_unlisten(&t->lifecycle);
    homes_unlisten(&t->homes);
    for (uint32_t i = 0; i < t->n_partitions; i++) {
        forget_part(t, i);
    }
    free(t);
}
