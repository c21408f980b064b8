/* What the cache knows of live renditions, from the playlists that pass through it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/upstream/cache/cache_priv.h"
#include "nodes/upstream/order.h"

#define SEGMENTS_KNOWN 32
/* Parts are fetched ahead for so long after a request for the rendition's media. */
#define READ_AHEAD_NS        10000000000u
#define READ_AHEAD_PARTS_MAX 16
/* A blocking answer also serves other reloads that it satisfies, while it is this young. */
#define REUSE_NS   500000000u
#define NEAR_PARTS 4
/* Complete segments whose parts `drops_old_parts` keeps. Playlists list no more. */
#define SEGMENTS_KEPT 3

struct rendition {
    struct list link;
    char name[EDGE_RENDITION_MAX + 1];
    unsigned form;                /* from form_of */
    uint64_t hash;                /* its name among the shared positions */
    struct cache_position newest; /* that this process has received */
    struct cache_position listed; /* the end of the last playlist, which may have no parts */
    /* Keys of the newest blocking answers, without and with _HLS_skip. */
    char newest_keys[2][CACHE_PATH_BYTES];
    uint64_t read_ahead_until_ns;
    struct list stored; /* entries, by `in_rendition` */
    struct {
        uint64_t broadcast, msn;
        unsigned n_parts;
    } segments[SEGMENTS_KNOWN]; /* by msn, modulo their number */
};

/* Tells apart what has the same rendition's name, but other bytes. */
static unsigned form_of(const char *text, const struct edge_path *path)
{
    return (unsigned)path->form << 2 | (unsigned)edge_move_exists(&path->move) << 1 |
           (unsigned)edge_path_is_split(text);
}

static struct rendition *rendition_find(const struct cache_channel *channel, const char *text,
                                        const struct cache_object *object)
{
    const unsigned form = form_of(text, &object->path);
    LIST_FOREACH(it, &channel->renditions)
    {
        struct rendition *r = list_entry(it, struct rendition, link);
        if (r->form == form && strcmp(r->name, object->path.rendition) == 0) {
            return r;
        }
    }
    return NULL;
}

static struct rendition *rendition_of_entry(const struct cache_entry *entry)
{
    return rendition_find(entry->channel, entry->text, &entry->object);
}

/* NULL: out of memory. */
static struct rendition *rendition_get(const struct cache_entry *entry)
{
    struct rendition *r = rendition_of_entry(entry);
    if (r != NULL) {
        return r;
    }
    r = calloc(1, sizeof(*r));
    if (r != NULL) {
        memcpy(r->name, entry->object.path.rendition, sizeof(r->name));
        list_init(&r->stored);
        r->form = form_of(entry->text, &entry->object.path);
        r->hash = order_hash(order_hash(r->form, entry->channel->name), r->name);
        list_push_back(&entry->channel->renditions, &r->link);
    }
    return r;
}

void cache_live_forget(struct cache_channel *channel)
{
    while (!list_empty(&channel->renditions)) {
        free(list_entry(list_pop(&channel->renditions), struct rendition, link));
    }
}

/* Broadcasts have no order: the one that was seen last counts as the newer. */
static bool is_before(const struct cache_position *a, const struct cache_position *b)
{
    if (a->broadcast != b->broadcast) {
        return true;
    }
    return a->msn != b->msn ? a->msn < b->msn : a->part < b->part;
}

/* The newest position of any process. It also outlasts a purge. */
static struct cache_position newest_of_relay(const struct cache *cache, const struct rendition *r,
                                             uint64_t now_ns)
{
    if (r->newest.broadcast == 0) {
        return r->newest;
    }
    struct cache_position shared =
        positions_find(cache->options.positions, r->hash, r->newest.broadcast, now_ns);
    return is_before(&r->newest, &shared) ? shared : r->newest;
}

static unsigned count_parts(const struct rendition *r, uint64_t broadcast, uint64_t msn)
{
    unsigned i = msn % SEGMENTS_KNOWN;
    bool is_known = r->segments[i].broadcast == broadcast && r->segments[i].msn == msn;
    return is_known ? r->segments[i].n_parts : 0;
}

/* --- Dropping old parts --- */

void cache_live_note_stored(const struct cache *cache, struct cache_entry *entry)
{
    bool is_live = cache_object_is(&entry->object, EDGE_PART) || entry->object.reload.has_msn;
    struct rendition *r =
        cache->options.drops_old_parts && is_live ? rendition_of_entry(entry) : NULL;
    if (r != NULL) {
        list_push_back(&r->stored, &entry->in_rendition);
    }
}

static bool is_old(const struct rendition *r, const struct cache_entry *entry)
{
    struct cache_position at = entry->response->position;
    if (cache_object_is(&entry->object, EDGE_PART)) {
        at = (struct cache_position){entry->object.path.broadcast, entry->object.path.msn, 0};
    }
    return at.broadcast != r->newest.broadcast || at.msn + SEGMENTS_KEPT < r->newest.msn;
}

/* `current` stays, and with it the channel and its renditions. Older segments are fetched whole. */
static void drop_old_parts(struct cache *cache, struct rendition *r,
                           const struct cache_entry *current)
{
    LIST_FOREACH_SAFE(it, next, &r->stored)
    {
        struct cache_entry *entry = list_entry(it, struct cache_entry, in_rendition);
        if (entry != current && is_old(r, entry)) {
            cache_entry_store(cache, entry, NULL);
            cache_entry_release(cache, entry);
        }
    }
    for (unsigned i = 0; i < SEGMENTS_KNOWN; i++) {
        if (r->segments[i].msn + SEGMENTS_KEPT < r->newest.msn) {
            r->segments[i].n_parts = 0;
        }
    }
}

/* --- Reading a playlist --- */

struct reader {
    struct cache *cache;
    struct rendition *rendition;
    const char *folder; /* of the playlist */
    int folder_len;
    bool reads_ahead;
    unsigned n_read_ahead;
    struct cache_position last_part, hint;
    struct cache_position after_segments;
};

static bool has_tag(const char *line, size_t len, const char *tag)
{
    return len > strlen(tag) && memcmp(line, tag, strlen(tag)) == 0;
}

/* The line itself, or the attribute URI of a part or a hint. NULL: another line. */
static const char *uri_of(const char *line, size_t len, size_t *ret_len)
{
    static const char attribute[] = "URI=\"";
    if (line[0] != '#') {
        *ret_len = len;
        return line;
    }
    if (!has_tag(line, len, "#EXT-X-PART:") && !has_tag(line, len, "#EXT-X-PRELOAD-HINT:")) {
        return NULL;
    }
    const char *uri = memmem(line, len, attribute, strlen(attribute));
    if (uri == NULL) {
        return NULL;
    }
    uri += strlen(attribute);
    const char *end = memchr(uri, '"', (size_t)(line + len - uri));
    *ret_len = end != NULL ? (size_t)(end - uri) : 0;
    return uri;
}

/* A playlist lists all parts of a segment before it, or none. */
static void note_segment(const struct reader *reader, const struct edge_path *segment)
{
    const struct cache_position *last = &reader->last_part;
    if (last->broadcast == segment->broadcast && last->msn == segment->msn) {
        unsigned i = segment->msn % SEGMENTS_KNOWN;
        reader->rendition->segments[i].broadcast = segment->broadcast;
        reader->rendition->segments[i].msn = segment->msn;
        reader->rendition->segments[i].n_parts = last->part + 1;
    }
}

static void read_line(struct reader *reader, const char *line, size_t len)
{
    char text[CACHE_PATH_BYTES];
    struct edge_path path;
    size_t uri_len = 0;
    const char *uri = uri_of(line, len, &uri_len);
    if (uri == NULL || (size_t)reader->folder_len + uri_len >= sizeof(text)) {
        return;
    }
    memcpy(text, reader->folder, (size_t)reader->folder_len);
    memcpy(text + reader->folder_len, uri, uri_len);
    text[(size_t)reader->folder_len + uri_len] = '\0';
    if (!edge_path_parse(text, &path)) {
        return;
    }
    if (path.target == EDGE_SEGMENT) {
        note_segment(reader, &path);
        reader->after_segments = (struct cache_position){path.broadcast, path.msn + 1, 0};
    }
    if (path.target != EDGE_PART) {
        return;
    }
    const struct cache_position position = {path.broadcast, path.msn, path.part};
    if (has_tag(line, len, "#EXT-X-PART:")) {
        reader->last_part = position;
    } else {
        reader->hint = position;
    }
    if (reader->reads_ahead && reader->n_read_ahead < READ_AHEAD_PARTS_MAX &&
        !is_before(&position, &reader->rendition->newest)) {
        reader->n_read_ahead++;
        cache_prefetch(reader->cache, text);
    }
}

void cache_live_note(struct cache *cache, struct cache_entry *entry,
                     struct cache_response *response)
{
    struct rendition *r = rendition_get(entry);
    if (r == NULL) {
        return;
    }
    uint64_t now_ns = env_now_ns(cache->options.env);
    struct reader reader = {.cache = cache,
                            .rendition = r,
                            .folder = entry->text,
                            .folder_len = (int)(strrchr(entry->text, '/') + 1 - entry->text),
                            .reads_ahead = now_ns < r->read_ahead_until_ns};
    const char *line = (const char *)response->body->data, *end = line + response->body->len;
    for (const char *next; (next = memchr(line, '\n', (size_t)(end - line))) != NULL;) {
        read_line(&reader, line, (size_t)(next - line));
        line = next + 1;
    }
    response->position = reader.hint;
    r->listed = reader.after_segments;
    if (is_before(&r->newest, &reader.hint)) {
        bool begins_segment = reader.hint.msn != r->newest.msn;
        r->newest = reader.hint;
        if (begins_segment && cache->options.drops_old_parts) {
            drop_old_parts(cache, r, entry);
        }
    }
    /* An ended playlist has no hint, and outdates the live ones of other processes too. */
    positions_advance(cache->options.positions, r->hash,
                      reader.hint.broadcast != 0 ? &reader.hint : &reader.after_segments, now_ns);
    const struct edge_reload *reload = &entry->object.reload;
    if (reload->has_msn && !is_before(&reader.hint, &r->newest)) {
        (void)snprintf(r->newest_keys[reload->skip], CACHE_PATH_BYTES, "%s", entry->text);
    }
}

void cache_live_note_use(const struct cache_entry *entry, uint64_t now_ns)
{
    const struct cache_object *object = &entry->object;
    if (!cache_object_is(object, EDGE_PART) && !cache_object_is(object, EDGE_SEGMENT)) {
        return;
    }
    struct rendition *r = rendition_of_entry(entry);
    if (r != NULL && r->newest.broadcast == object->path.broadcast &&
        object->path.msn + SEGMENTS_KNOWN > r->newest.msn) {
        r->read_ahead_until_ns = now_ns + READ_AHEAD_NS;
    }
}

void cache_live_catch_up(struct cache *cache, const struct cache_entry *entry)
{
    const struct edge_path *path = &entry->object.path;
    const struct rendition *r = rendition_of_entry(entry);
    if (r == NULL || r->newest.broadcast != path->broadcast) {
        return;
    }
    struct cache_position at = {path->broadcast, path->msn, path->part};
    for (unsigned n = 0; n < READ_AHEAD_PARTS_MAX && is_before(&at, &r->newest); n++) {
        unsigned n_parts = count_parts(r, at.broadcast, at.msn);
        if (n_parts == 0 && at.msn != r->newest.msn) {
            return;
        }
        at.part++;
        if (n_parts > 0 && at.part >= n_parts) {
            at = (struct cache_position){at.broadcast, at.msn + 1, 0};
        }
        char text[CACHE_PATH_BYTES];
        cache_entry_part_path(entry, at.msn, at.part, text);
        cache_prefetch(cache, text);
    }
}

/* --- Answering for a playlist --- */

/* The blocking answer with the newest state; NULL: none that `wanted` may get. */
static struct cache_response *find_newest(const struct cache *cache, const struct rendition *r,
                                          const struct cache_object *wanted)
{
    const struct cache_entry *entry = cache_entry_find(cache, r->newest_keys[wanted->reload.skip]);
    struct cache_response *response = entry != NULL ? entry->response : NULL;
    if (response == NULL || response->status != 200 || is_before(&response->position, &r->newest)) {
        return NULL;
    }
    return !response->is_only_for_ffmpeg || wanted->is_for_ffmpeg ? response : NULL;
}

/* A part past the last of its segment means part 0 of the next segment. */
static bool is_reached(const struct rendition *r, const struct edge_reload *want)
{
    const struct cache_position *next = &r->newest;
    if (!want->has_part) {
        return next->msn > want->msn;
    }
    if (next->msn == want->msn) {
        return next->part > want->part;
    }
    if (next->msn == want->msn + 1) {
        return next->part > 0 || want->part < count_parts(r, next->broadcast, want->msn);
    }
    return next->msn > want->msn;
}

static struct cache_response *find_blocking(const struct cache *cache, const struct rendition *r,
                                            const struct cache_object *wanted,
                                            struct cache_response *stored, uint64_t now_ns)
{
    /* Each broadcast counts its segments from the start. */
    if (stored != NULL && stored->position.broadcast == r->newest.broadcast &&
        cache_response_is_fresh(stored, now_ns)) {
        return stored;
    }
    struct cache_response *newest = find_newest(cache, r, wanted);
    if (newest != NULL && now_ns - newest->born_ns < REUSE_NS && is_reached(r, &wanted->reload)) {
        return newest;
    }
    return NULL;
}

/* The stored answer keeps its headers, and takes the text of a newer blocking one. */
static struct cache_response *find_plain(struct cache *cache, const struct rendition *r,
                                         struct cache_entry *entry, uint64_t now_ns)
{
    struct cache_response *stored = entry->response;
    if (stored->status != 200) {
        return cache_response_is_fresh(stored, now_ns) ? stored : NULL;
    }
    const struct cache_position least = newest_of_relay(cache, r, now_ns);
    if (!is_before(&stored->position, &least) && cache_response_is_fresh(stored, now_ns)) {
        return stored;
    }
    const struct cache_response *newest = find_newest(cache, r, &entry->object);
    if (newest == NULL || is_before(&newest->position, &least) ||
        now_ns - newest->born_ns >= stored->lifetime_ns) {
        return NULL;
    }
    struct cache_response *updated = cache_response_with_state(stored, newest);
    if (updated != NULL) {
        cache_entry_store(cache, entry, updated);
        cache_response_unref(updated);
    }
    return updated;
}

struct cache_response *cache_live_find(struct cache *cache, const struct cache_key *key,
                                       struct cache_entry *entry, uint64_t now_ns)
{
    const struct cache_channel *channel =
        entry != NULL ? entry->channel : cache_channel_find(cache, key->object.path.channel);
    struct rendition *r = channel != NULL ? rendition_find(channel, key->text, &key->object) : NULL;
    struct cache_response *stored = entry != NULL ? entry->response : NULL;
    if (stored != NULL) {
        lru_touch(&cache->stored, &entry->cached);
    }
    if (r == NULL) {
        return stored != NULL && cache_response_is_fresh(stored, now_ns) ? stored : NULL;
    }
    if (key->object.reload.has_msn) {
        return find_blocking(cache, r, &key->object, stored, now_ns);
    }
    return stored != NULL ? find_plain(cache, r, entry, now_ns) : NULL;
}

bool cache_live_is_outdated(const struct cache *cache, const struct cache_entry *entry,
                            const struct cache_response *response, uint64_t now_ns)
{
    const struct rendition *r = rendition_of_entry(entry);
    if (r == NULL || entry->object.reload.has_msn) {
        return false;
    }
    const struct cache_position least = newest_of_relay(cache, r, now_ns);
    return is_before(&response->position, &least);
}

bool cache_live_reload_key(const struct cache *cache, const struct cache_key *plain,
                           uint64_t now_ns, struct cache_key *ret_key)
{
    const struct cache_channel *channel = cache_channel_find(cache, plain->object.path.channel);
    const struct rendition *r =
        channel != NULL ? rendition_find(channel, plain->text, &plain->object) : NULL;
    if (r == NULL) {
        return false;
    }
    const struct cache_position next = newest_of_relay(cache, r, now_ns);
    struct edge_reload reload = {.has_msn = true, .skip = plain->object.reload.skip};
    if (next.part > 0) {
        reload.msn = next.msn;
        reload.has_part = true;
        reload.part = next.part - 1;
    } else if (next.msn > 0) {
        reload.msn = next.msn - 1;
    } else {
        return false;
    }
    *ret_key = *plain;
    return cache_key_set_reload(ret_key, &reload);
}

bool cache_live_is_far(const struct cache_entry *entry)
{
    const struct edge_reload *want = &entry->object.reload;
    if (!want->has_msn) {
        return false;
    }
    const struct rendition *r = rendition_of_entry(entry);
    if (r == NULL) {
        return true;
    }
    if (want->msn == r->newest.msn) {
        return want->part > r->newest.part + NEAR_PARTS;
    }
    return want->msn != r->newest.msn + 1 || want->part > NEAR_PARTS;
}

bool cache_live_has(const struct cache *cache, const char *text, const struct cache_object *object)
{
    const struct edge_path *path = &object->path;
    if (!cache_object_is(object, EDGE_SEGMENT) && !cache_object_is(object, EDGE_INIT)) {
        return object->kind == CACHE_VIDEO && forward_is_live(path);
    }
    const struct cache_channel *channel = cache_channel_find(cache, path->channel);
    const struct rendition *r = channel != NULL ? rendition_find(channel, text, object) : NULL;
    if (r == NULL) {
        return false;
    }
    const struct cache_position *end = edge_form_is_for_tv(path->form) ? &r->listed : &r->newest;
    return end->broadcast == path->broadcast &&
           (path->target == EDGE_INIT || path->msn + SEGMENTS_KNOWN >= end->msn);
}

unsigned cache_live_count_parts(const struct cache_entry *entry)
{
    const struct edge_path *path = &entry->object.path;
    const struct rendition *r = rendition_of_entry(entry);
    return r != NULL ? count_parts(r, path->broadcast, path->msn) : 0;
}
