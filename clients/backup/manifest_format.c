/* The bytes of a manifest and its index; manifest.h has the layout. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "clients/backup/manifest.h"

#define MAGIC          "WEIRBKUP"
#define MAGIC_SIZE     8
#define PARTITIONS_MAX 1024
#define NAME_LETTERS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+"

enum {
    VERSION_CONFIGURED = 1,
    VERSION_CREATED = 2,
    VERSION_ADDITIONS = 3,
    VERSION_DIVIDED = 4,
    VERSION_TRANSACTIONS = 5,
};
enum {
    STREAM_COMPACTED = 1,
    STREAM_TRANSACTIONS = 2,
    STREAM_NEEDS_COPY = 4,
    STREAM_BEHIND_CUT = 8,
    STREAM_FLAGS = 15
};
enum { FLAG_SHARED = 1, FLAG_LOST = 2 };

void manifest_hash(const void *data, size_t len, uint8_t ret_hash[MANIFEST_HASH_SIZE])
{
    (void)crypto_generichash(ret_hash, MANIFEST_HASH_SIZE, data, len, NULL, 0);
}

/* --- Encoding --- */

static void put_numbers(struct bytes *out, const int64_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bytes_put_le64(out, (uint64_t)numbers[i]);
    }
}
#define PUT_NUMBERS(out, ...)                                                                      \
    put_numbers(out, (const int64_t[]){__VA_ARGS__},                                               \
                sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

static void put_extent(struct bytes *out, const struct extent *e)
{
    bytes_put_le64(out, e->file);
    bytes_put_le32(out, e->position);
    bytes_put_le32(out, e->size);
    PUT_NUMBERS(out, e->from, e->to);
    uint8_t flags = 0;
    if (e->shared) {
        flags |= FLAG_SHARED;
    }
    if (e->lost) {
        flags |= FLAG_LOST;
    }
    bytes_put_u8(out, flags);
    bytes_put(out, e->hash, sizeof(e->hash));
}

static void put_extents(struct bytes *out, const struct extents *list, size_t from, size_t to)
{
    bytes_put_le32(out, (uint32_t)(to - from));
    for (size_t i = from; i < to; i++) {
        put_extent(out, &list->at[i]);
    }
}

static bool has_additions(const struct manifest *m)
{
    for (size_t i = 0; i < m->n_recordings; i++) {
        if (m->recordings[i]->additions.file != 0) {
            assert(m->recordings[i]->open);
            return true;
        }
    }
    return false;
}

static void put_recordings(struct bytes *out, const struct manifest *m, bool open,
                           bool with_additions)
{
    uint32_t n = 0;
    for (size_t i = 0; i < m->n_recordings; i++) {
        n += m->recordings[i]->open == open;
    }
    bytes_put_le32(out, n);
    for (size_t i = 0; i < m->n_recordings; i++) {
        const struct manifest_recording *r = m->recordings[i];
        if (r->open == open) {
            bytes_put_le64(out, r->id);
            bytes_put(out, r->channel, strlen(r->channel) + 1);
            PUT_NUMBERS(out, r->stamp, r->removed_ms);
            bytes_put_le64(out, r->bytes);
            bytes_put_le32(out, r->files);
            put_extent(out, &r->list);
            if (with_additions) {
                put_extent(out, &r->additions);
            }
        }
    }
}

static uint32_t version_of(const struct manifest *m)
{
    if (manifest_has_transactions(m)) {
        return VERSION_TRANSACTIONS;
    }
    if (m->n_shares != 0) {
        return VERSION_DIVIDED;
    }
    if (has_additions(m)) {
        return VERSION_ADDITIONS;
    }
    for (size_t i = 0; i < m->n_streams; i++) {
        if (backup_topic_split(m->streams[i].p.topic, NULL) != 0) {
            return VERSION_CREATED;
        }
    }
    return VERSION_CONFIGURED;
}

static uint8_t flags_of(const struct stream *s)
{
    return (uint8_t)(s->p.compacted * STREAM_COMPACTED +
                     s->p.has_transactions * STREAM_TRANSACTIONS +
                     s->needs_copy * STREAM_NEEDS_COPY + s->p.is_behind_cut * STREAM_BEHIND_CUT);
}

static void put_cut(struct bytes *out, const struct manifest *m)
{
    PUT_NUMBERS(out, m->cut_ms, m->uncut_ms);
    bytes_put_le32(out, (uint32_t)m->late.n);
    for (size_t i = 0; i < m->late.n; i++) {
        PUT_NUMBERS(out, m->late.at[i].producer_id);
        bytes_put_le64(out, m->late.at[i].serial);
    }
}

void manifest_encode(const struct manifest *m, struct bytes *out)
{
    uint8_t hash[MANIFEST_HASH_SIZE];
    const uint32_t version = version_of(m);
    size_t start = out->len;
    bytes_put(out, MAGIC, MAGIC_SIZE);
    bytes_put_le32(out, version);
    if (version >= VERSION_DIVIDED) {
        bytes_put_le32(out, m->n_shares);
        bytes_put_le32(out, m->share);
    }
    bytes_put_le64(out, m->id);
    bytes_put_le64(out, m->cluster_id);
    bytes_put_le64(out, m->sequence);
    bytes_put(out, m->public_key, sizeof(m->public_key));
    PUT_NUMBERS(out, m->started_ms, m->oldest_ms, m->newest_ms, m->gap_ms, m->media_ms,
                m->checkpoint_ms);
    put_extent(out, &m->index);
    bytes_put_le32(out, (uint32_t)m->n_streams);
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        bytes_put(out, s->p.topic, strlen(s->p.topic) + 1);
        bytes_put_le32(out, s->p.partition);
        bytes_put_le32(out, s->p.n_partitions);
        bytes_put_u8(out, flags_of(s));
        PUT_NUMBERS(out, s->p.start, s->p.end, s->p.whole_from, s->copied, s->gap_to, s->cut_to,
                    s->last_ms);
        put_extents(out, &s->extents, s->n_settled, s->extents.n);
    }
    put_recordings(out, m, true, version >= VERSION_ADDITIONS);
    if (version >= VERSION_TRANSACTIONS) {
        put_cut(out, m);
    }
    if (bytes_error(out) == 0) {
        manifest_hash(out->data + start, out->len - start, hash);
        bytes_put(out, hash, sizeof(hash));
    }
}

void manifest_encode_index(const struct manifest *m, struct bytes *out)
{
    for (size_t i = 0; i < m->n_streams; i++) {
        const struct stream *s = &m->streams[i];
        bytes_put_le32(out, (uint32_t)s->n_points);
        for (size_t k = 0; k < s->n_points; k++) {
            const struct point *point = &s->points[k];
            PUT_NUMBERS(out, point->time_ms, point->start);
            put_extents(out, &point->copy, 0, point->copy.n);
        }
        put_extents(out, &s->extents, 0, s->n_settled);
    }
    put_extents(out, &m->settings, 0, m->settings.n);
    put_recordings(out, m, false, false);
}

/* --- Decoding: a wrong value fails the cursor --- */

static void require(struct cursor *c, bool holds)
{
    c->failed |= !holds;
}

static int verdict(const struct cursor *c)
{
    return cursor_ok(c) ? 0 : WEIR_ECORRUPT;
}

void manifest_take_text(struct cursor *c, char *ret_text, size_t size)
{
    size_t n = 0;
    while ((ret_text[n] = (char)cursor_u8(c)) != '\0' && n + 1 < size) {
        n++;
    }
    require(c, ret_text[n] == '\0');
    ret_text[n] = '\0';
}

/* Names become parts of paths. */
static bool is_name(const char *name)
{
    return name[0] != '\0' && name[strspn(name, NAME_LETTERS)] == '\0';
}

static void take_name(struct cursor *c, char *ret_name, size_t size)
{
    manifest_take_text(c, ret_name, size);
    require(c, is_name(ret_name));
}

static void take_topic(struct cursor *c, char ret_topic[BACKUP_TOPIC_SIZE])
{
    char name[WEIR_TOPIC_NAME_SIZE];
    char again[BACKUP_TOPIC_SIZE];
    manifest_take_text(c, ret_topic, BACKUP_TOPIC_SIZE);
    uint32_t number = backup_topic_split(ret_topic, name);
    require(c, is_name(name) && strcmp(backup_topic_join(name, number, again), ret_topic) == 0);
}

int64_t manifest_take_number(struct cursor *c)
{
    uint64_t number = cursor_le64(c);
    require(c, number <= INT64_MAX / 2);
    return cursor_ok(c) ? (int64_t)number : 0;
}

static void take_bytes(struct cursor *c, uint8_t *ret_bytes, size_t n)
{
    const uint8_t *at = cursor_take(c, n);
    if (at != NULL) {
        memcpy(ret_bytes, at, n);
    }
}

static struct extent take_extent(struct cursor *c)
{
    struct extent e = {.file = cursor_le64(c)};
    e.position = cursor_le32(c);
    e.size = cursor_le32(c);
    e.from = manifest_take_number(c);
    e.to = manifest_take_number(c);
    uint8_t flags = cursor_u8(c);
    e.shared = (flags & FLAG_SHARED) != 0;
    e.lost = (flags & FLAG_LOST) != 0;
    take_bytes(c, e.hash, sizeof(e.hash));
    require(c, flags <= (FLAG_SHARED | FLAG_LOST) && (e.file == 0) == (e.size == 0));
    return e;
}

static int take_extents(struct cursor *c, struct extents *list)
{
    int rc = 0;
    for (uint32_t n = cursor_le32(c); rc == 0 && n > 0; n--) {
        const struct extent e = take_extent(c);
        require(c, e.file != 0);
        rc = cursor_ok(c) ? extents_add(list, &e) : WEIR_ECORRUPT;
    }
    return rc != 0 ? rc : verdict(c);
}

static void require_order(struct cursor *c, const struct extents *list)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct extent *e = &list->at[i];
        require(c, e->from < e->to && (i == 0 || e[-1].to <= e->from));
    }
}

static int take_recordings(struct cursor *c, struct manifest *m, bool open, bool with_additions)
{
    for (uint32_t n = cursor_le32(c); cursor_ok(c) && n > 0; n--) {
        uint64_t id = cursor_le64(c);
        require(c, manifest_recording(m, id) == NULL);
        struct manifest_recording *r = manifest_add_recording(m, id);
        if (r == NULL) {
            return WEIR_ENOMEM;
        }
        take_name(c, r->channel, sizeof(r->channel));
        r->stamp = (int64_t)cursor_le64(c);
        r->removed_ms = manifest_take_number(c);
        r->bytes = cursor_le64(c);
        r->files = cursor_le32(c);
        r->list = take_extent(c);
        if (with_additions) {
            r->additions = take_extent(c);
        }
        r->open = open;
    }
    return verdict(c);
}

/* The partitions of a topic follow each other, and none is missing. */
static bool follows(const struct stream *before, const struct backup_partition *p)
{
    if (before == NULL || before->p.partition + 1 == before->p.n_partitions) {
        return p->partition == 0;
    }
    return p->partition == before->p.partition + 1 && p->n_partitions == before->p.n_partitions &&
           strcmp(p->topic, before->p.topic) == 0;
}

static int take_stream(struct cursor *c, struct manifest *m, bool last)
{
    struct stream *s = manifest_add_stream(m);
    if (s == NULL) {
        return WEIR_ENOMEM;
    }
    take_topic(c, s->p.topic);
    s->p.partition = cursor_le32(c);
    s->p.n_partitions = cursor_le32(c);
    uint8_t flags = cursor_u8(c);
    s->p.compacted = (flags & STREAM_COMPACTED) != 0;
    s->p.has_transactions = (flags & STREAM_TRANSACTIONS) != 0;
    s->needs_copy = (flags & STREAM_NEEDS_COPY) != 0;
    s->p.is_behind_cut = (flags & STREAM_BEHIND_CUT) != 0;
    require(c, flags <= (s->p.has_transactions ? STREAM_FLAGS : STREAM_COMPACTED));
    int64_t *const numbers[] = {&s->p.start, &s->p.end,  &s->p.whole_from, &s->copied,
                                &s->gap_to,  &s->cut_to, &s->last_ms};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        *numbers[i] = manifest_take_number(c);
    }
    require(c, s->p.partition < s->p.n_partitions && s->p.n_partitions <= PARTITIONS_MAX);
    require(c, follows(m->n_streams > 1 ? s - 1 : NULL, &s->p));
    require(c, !last || s->p.partition + 1 == s->p.n_partitions);
    require(c, s->p.start <= s->p.end && s->p.end <= s->copied);
    return take_extents(c, &s->extents);
}

static int take_cut(struct cursor *c, struct manifest *m)
{
    int64_t before = -1;
    int rc = 0;
    m->cut_ms = manifest_take_number(c);
    m->uncut_ms = manifest_take_number(c);
    for (uint32_t n = cursor_le32(c); rc == 0 && n > 0; n--) {
        int64_t producer_id = (int64_t)cursor_le64(c);
        uint64_t serial = cursor_le64(c);
        require(c, producer_id > before && serial > 0);
        before = producer_id;
        rc = cursor_ok(c) ? serials_put(&m->late, producer_id, serial) : WEIR_ECORRUPT;
    }
    return rc;
}

bool manifest_open_checked(const char *magic, const void *data, size_t len,
                           struct cursor *ret_cursor)
{
    uint8_t hash[MANIFEST_HASH_SIZE];
    if (len < MAGIC_SIZE + sizeof(hash) || memcmp(data, magic, MAGIC_SIZE) != 0) {
        return false;
    }
    len -= sizeof(hash);
    manifest_hash(data, len, hash);
    cursor_init(ret_cursor, data, len);
    (void)cursor_take(ret_cursor, MAGIC_SIZE);
    return memcmp(hash, (const uint8_t *)data + len, sizeof(hash)) == 0;
}

int manifest_decode(struct manifest *m, const void *data, size_t len)
{
    struct cursor c;
    if (!manifest_open_checked(MAGIC, data, len, &c)) {
        return WEIR_ECORRUPT;
    }
    uint32_t version = cursor_le32(&c);
    if (version < VERSION_CONFIGURED || version > VERSION_TRANSACTIONS) {
        return WEIR_EVERSION;
    }
    if (version >= VERSION_DIVIDED) {
        m->n_shares = cursor_le32(&c);
        m->share = cursor_le32(&c);
        require(&c, (m->n_shares == 0 && m->share == 0) ||
                        manifest_is_valid_share(m->share, m->n_shares));
    }
    m->id = cursor_le64(&c);
    m->cluster_id = cursor_le64(&c);
    m->sequence = cursor_le64(&c);
    take_bytes(&c, m->public_key, sizeof(m->public_key));
    int64_t *const times[] = {&m->started_ms, &m->oldest_ms, &m->newest_ms,
                              &m->gap_ms,     &m->media_ms,  &m->checkpoint_ms};
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        *times[i] = manifest_take_number(&c);
    }
    m->cut_ms = m->newest_ms;
    m->index = take_extent(&c);
    int rc = 0;
    for (uint32_t n = cursor_le32(&c); rc == 0 && n > 0; n--) {
        rc = take_stream(&c, m, n == 1);
    }
    if (rc == 0) {
        rc = take_recordings(&c, m, true, version >= VERSION_ADDITIONS);
    }
    if (rc == 0 && version >= VERSION_TRANSACTIONS) {
        rc = take_cut(&c, m);
    }
    require(&c, version == version_of(m));
    require(&c, !manifest_is_share(m) || m->n_streams == 0);
    require(&c, cursor_left(&c) == 0 && (m->index.file != 0 || m->n_streams == 0));
    return rc != 0 ? rc : verdict(&c);
}

static int take_points(struct cursor *c, struct stream *s)
{
    int rc = 0;
    for (uint32_t n = cursor_le32(c); rc == 0 && n > 0; n--) {
        struct point *point = stream_add_point(s);
        if (point == NULL) {
            return WEIR_ENOMEM;
        }
        point->time_ms = manifest_take_number(c);
        point->start = manifest_take_number(c);
        rc = take_extents(c, &point->copy);
        require_order(c, &point->copy);
    }
    return rc;
}

/* The recent extents follow those of the index. */
static int take_settled(struct cursor *c, struct stream *s)
{
    struct extents recent = s->extents;
    s->extents = (struct extents){0};
    int rc = take_extents(c, &s->extents);
    s->n_settled = s->extents.n;
    for (size_t i = 0; rc == 0 && i < recent.n; i++) {
        rc = extents_add(&s->extents, &recent.at[i]);
    }
    extents_close(&recent);
    require_order(c, &s->extents);
    return rc;
}

int manifest_decode_index(struct manifest *m, const void *data, size_t len)
{
    struct cursor c;
    int rc = 0;
    cursor_init(&c, data, len);
    for (size_t i = 0; rc == 0 && i < m->n_streams; i++) {
        rc = take_points(&c, &m->streams[i]);
        if (rc == 0) {
            rc = take_settled(&c, &m->streams[i]);
        }
    }
    if (rc == 0) {
        rc = take_extents(&c, &m->settings);
    }
    if (rc == 0) {
        rc = take_recordings(&c, m, false, false);
    }
    require(&c, cursor_left(&c) == 0);
    return rc != 0 ? rc : verdict(&c);
}
