/* Lists all objects that the view names in the segment store, in pages. */
#include "views/lifecycle/walk.h"

#include <string.h>

#include "views/ladder/priv.h"
#include "views/lifecycle/pending.h"
#include "views/recording/priv.h"

struct walk {
    struct lifecycle_selection selection;
    const char *only_channel; /* with only_broadcast: for the bucket; NULL: for the disks */
    uint64_t only_broadcast;
    bool anywhere; /* with only_channel: its objects on the disks and in the bucket */
    char channel[NAME_LEN_MAX + 1]; /* of `recording`, the last one read; "": none */
    struct recording recording;
    lifecycle_stored_cb cb;
    void *data;
};

/* Pictures are stored like the source. */
static uint32_t rendition_of_entry(const struct stored_key *kv)
{
    const struct view_table *table = kv->parts->table;
    const bool has_one = table == &broadcast_segments || table == &broadcast_inits;
    return has_one ? (uint32_t)stored_number(kv, "rendition") : 0;
}

static int visit_segment(const struct walk *w, const struct stored_key *kv)
{
    struct lifecycle_segment *s = NULL;
    int rc = lifecycle_stored_segment(kv, &s);
    if (rc != 0) {
        return rc;
    }
    rc = recording_apply(&w->recording, (uint32_t)stored_number(kv, "rendition"), s);
    if (rc == 0 && lifecycle_segment_is_recorded(s)) {
        rc = w->cb(w->data, &(struct lifecycle_stored){.segment = s});
    }
    lifecycle_segment_free(s);
    return rc;
}

static int visit_object(const struct walk *w, const struct stored_key *kv)
{
    const struct table_media *media = &kv->parts->table->media;
    const struct lifecycle_thumbnail *newest = &w->recording.broadcast.thumbnail;
    struct lifecycle_thumbnail t = *newest;
    struct lifecycle_stored stored = {.object = &t.object};
    int rc = 0;
    if (media->format == FILES_PICTURE) {
        rc = recording_decode_picture(kv->value, kv->value_len, &t, &stored.optional);
    } else if (media->format == FILES_OBJECT) {
        rc = lifecycle_decode_object(kv->value, kv->value_len, &t.object);
    }
    if (recording_has_moved(&w->recording, rendition_of_entry(kv)) &&
        media->storage == FILES_MOVABLE) {
        t.object.n_nodes = 0;
    }
    bool skipped = t.object.size == 0 || (media->format == FILES_PICTURE && t.msn == newest->msn) ||
                   (stored.optional && w->only_channel == NULL && !w->selection.with_optional);
    return rc != 0 || skipped ? rc : w->cb(w->data, &stored);
}

static int visit_init(const struct walk *w, const struct stored_key *kv)
{
    int rc = view_find(kv->txn, KEY(recording_unstored_inits, w->channel, w->recording.id,
                                    stored_number(kv, "rendition"), stored_number(kv, "init")));
    /* All but repair take pending parts, and so need their init segments. */
    const bool is_pending =
        rc == 0 && w->selection.wants == NULL && pending_in_recording(&w->recording);
    return rc == WEIR_ENOTFOUND || is_pending ? visit_object(w, kv) : rc;
}

/* While a long broadcast is deleted, some of its entries remain. */
static bool is_wanted(const struct walk *w, const struct table_media *media)
{
    const struct recording *r = &w->recording;
    if (w->selection.wants != NULL && !w->selection.wants(w->data, w->channel)) {
        return false;
    }
    if (w->selection.in_bucket) {
        return media->storage == FILES_MOVABLE && r->moved && (!r->deleted || r->n_clips > 0);
    }
    if (media->storage == FILES_TEMPORARY) {
        return w->only_channel == NULL || (w->anywhere && r->broadcast.ended_ms != 0);
    }
    if (media->storage == FILES_ON_DISKS) {
        return w->only_channel == NULL || w->anywhere;
    }
    return (!r->moved || r->ladder.on_disks != 0 || w->anywhere) && (!r->deleted || r->n_clips > 0);
}

/* An added rendition goes to the bucket by itself, once it is published. */
static bool is_elsewhere(const struct walk *w, uint32_t rendition)
{
    if (w->anywhere) {
        return false;
    }
    if (w->selection.in_bucket) {
        return !recording_has_moved(&w->recording, rendition);
    }
    return recording_has_moved(&w->recording, rendition) ||
           (w->only_channel != NULL && ladder_is_unfinished(&w->recording, rendition));
}

static int visit(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    const struct table_media *media = &kv->parts->table->media;
    const char *channel = stored_text(kv, "channel");
    const uint64_t id = (uint64_t)stored_number(kv, "broadcast");
    if (strcmp(w->channel, channel) != 0 || w->recording.id != id) {
        text_copy(w->channel, sizeof(w->channel), channel);
        int rc = recording_load(kv->txn, w->channel, id, &w->recording);
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    if (!is_wanted(w, media)) {
        return PAGE_NEXT_BROADCAST;
    }
    if (media->storage == FILES_MOVABLE && is_elsewhere(w, rendition_of_entry(kv))) {
        return 0;
    }
    if (kv->parts->table == &broadcast_inits && w->recording.has_gaps) {
        return visit_init(w, kv);
    }
    return media->format == FILES_SEGMENT ? visit_segment(w, kv) : visit_object(w, kv);
}

/* NULL: the place is behind the last one. */
static const struct view_table *table_at(const struct lifecycle_place *place)
{
    for (const struct view_table *const *table = lifecycle_tables; *table != NULL; table++) {
        if ((*table)->media.format != FILES_NONE && (*table)->media.walk_order == place->kind) {
            return *table;
        }
    }
    return NULL;
}

/* The rest of the place's partition. Counts `left` down. */
static int walk_partition(struct views *views, struct walk *w, struct lifecycle_place *place,
                          unsigned *left)
{
    struct lifecycle_page page = {place, *left, visit, w};
    for (const struct view_table *table = table_at(place); table != NULL; table = table_at(place)) {
        const struct table_key *prefix =
            w->only_channel != NULL ? KEY(*table, w->only_channel, w->only_broadcast) : KEY(*table);
        w->channel[0] = '\0'; /* the recording was in the memory of the last scan */
        int rc = lifecycle_page_scan(views, prefix, &page);
        if (rc != 0) {
            return rc;
        }
        place->key_len = 0;
        place->kind++;
    }
    *left = page.left;
    return 0;
}

struct lifecycle_place lifecycle_place_from(uint32_t partition, char letter)
{
    struct lifecycle_place place = {.partition = partition,
                                    .kind = broadcast_segments.media.walk_order};
    const char name[] = {letter, '\0'}; /* shorter than any channel's */
    place.key_len =
        (unsigned)key_position(KEY(broadcast_segments, name), place.key, sizeof(place.key));
    return place;
}

int lifecycle_walk(struct views *views, struct lifecycle_place *place, unsigned max,
                   lifecycle_stored_cb cb, void *data)
{
    struct walk w = {.cb = cb, .data = data};
    while (place->partition < views_partitions(views, VIEW_LIFECYCLE)) {
        int rc = walk_partition(views, &w, place, &max);
        if (rc != 0) {
            return rc;
        }
        place->kind = 0;
        place->partition++;
    }
    return 0;
}

int lifecycle_walk_selected(struct views *views, const struct lifecycle_selection *selection,
                            struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                            void *data)
{
    struct walk w = {.selection = *selection, .cb = cb, .data = data};
    return walk_partition(views, &w, place, &max);
}

int lifecycle_walk_one(struct views *views, const char *channel, uint64_t broadcast,
                       struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                       void *data)
{
    struct walk w = {.only_channel = channel, .only_broadcast = broadcast, .cb = cb, .data = data};
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return walk_partition(views, &w, place, &max);
}

int lifecycle_walk_whole(struct views *views, const char *channel, uint64_t broadcast,
                         struct lifecycle_place *place, unsigned max, lifecycle_stored_cb cb,
                         void *data)
{
    struct walk w = {.only_channel = channel,
                     .only_broadcast = broadcast,
                     .anywhere = true,
                     .cb = cb,
                     .data = data};
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return walk_partition(views, &w, place, &max);
}
