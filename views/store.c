#include "views/store.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/damage_count.h"
#include "base/system/memory.h"
#include "views/store/edit.h"
#include "views/store/priority.h"
#include "views/store/priv.h"
#include "views/store/space.h"
#include "views/store/table.h"
#include "views/views.h"

/* Inserts are fastest in a small memtable, and compactions are cheapest with large files. So
 * several small ones are flushed into one file. With memory_fit, the memtables of a congested
 * store, both buffers and the filters take about a twentieth of a small machine. */
#define MEMTABLE_BYTES   (8u << 20)
#define MEMTABLES_MERGED 8
/* Sizes in memtables. A large buffer replaces more values before RocksDB gets them. */
#define BUFFER_MEMTABLES   4
#define FILTERS_MEMTABLES  2
#define FILTER_DELETED_MAX 65536 /* passing over so many keys takes about 20 ms */
/* Limits of view_store_congested. A whole buffer may arrive just as a flush begins. */
#define CONGESTED_MEMTABLES     (MEMTABLES_MERGED + BUFFER_MEMTABLES + 1)
#define CONGESTED_LEVEL_0_FILES 30
#define CONGESTED_BACKLOG_BYTES (64ull << 30) /* of compactions */
#define CONGESTION_CHECK_BYTES  (256u << 10)
#define NEVER_STALL             1000000 /* for the limits at which RocksDB would block a write or a flush */
#define LEVEL_0_FILES           12
#define LEVEL_1_BYTES           (384u << 20)
#define LEVEL_GROWTH            6
#define FILE_BYTES              (8u << 20)
#define BLOCK_BYTES             8192
#define BLOCK_CACHE_BYTES       (16u << 20)
#define BLOOM_BITS_PER_KEY      10
#define MEMTABLE_BLOOM_RATIO    0.02
#define INFO_LOG_BYTES          (1u << 20)
#define INFO_LOGS               2
#define INFO_LOG_HEADER_ONLY    5
#define MANIFEST_STEP_BYTES     (64u << 10)

static size_t block_cache_bytes = BLOCK_CACHE_BYTES;

void view_store_set_cache_bytes(size_t bytes)
{
    block_cache_bytes = bytes;
}

static bool text_has(const char *text, const char *part)
{
    return strstr(text, part) != NULL;
}

/* RocksDB reports errors as text that starts with the kind. */
static int store_code(const char *text)
{
    if (strncmp(text, "Corruption", 10) == 0 || strncmp(text, "Invalid argument", 16) == 0 ||
        text_has(text, "No such file")) {
        return WEIR_ECORRUPT;
    }
    /* A failed write is no damage. */
    const bool is_read = text_has(text, "While pread") || text_has(text, "While reading");
    if (is_read && text_has(text, "Input/output error")) {
        return WEIR_ECORRUPT;
    }
    if (text_has(text, "No space left")) {
        return WEIR_ENOSPC;
    }
    if (text_has(text, "While lock file") || text_has(text, "lock hold by current process")) {
        return WEIR_EBUSY;
    }
    return WEIR_EIO;
}

int store_error(struct error *err, const char *what, char *text)
{
    int rc = error_set(err, store_code(text), "views: %s: %s", what, text);
    rocksdb_free(text);
    return rc;
}

static void store_set_table(rocksdb_options_t *o)
{
    rocksdb_block_based_table_options_t *t = rocksdb_block_based_options_create();
    rocksdb_cache_t *cache = rocksdb_cache_create_lru(block_cache_bytes);
    rocksdb_block_based_options_set_block_cache(t, cache);
    rocksdb_block_based_options_set_block_size(t, BLOCK_BYTES);
    rocksdb_block_based_options_set_format_version(t, TABLE_FORMAT);
    rocksdb_block_based_options_set_checksum(t, TABLE_CRC32C);
    rocksdb_block_based_options_set_filter_policy(
        t, rocksdb_filterpolicy_create_bloom_full(BLOOM_BITS_PER_KEY));
    rocksdb_options_set_block_based_table_factory(o, t);
    rocksdb_block_based_options_destroy(t); /* the factory has copied it and shares the cache */
    rocksdb_cache_destroy(cache);
}

static rocksdb_options_t *store_options(size_t memtable)
{
    rocksdb_options_t *o = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(o, 1);
    rocksdb_options_set_paranoid_checks(o, 1);
    rocksdb_options_set_write_buffer_size(o, memtable);
    rocksdb_options_set_max_write_buffer_number(o, NEVER_STALL);
    rocksdb_options_set_level0_slowdown_writes_trigger(o, NEVER_STALL);
    rocksdb_options_set_level0_stop_writes_trigger(o, NEVER_STALL);
    rocksdb_options_set_soft_pending_compaction_bytes_limit(o, 0); /* none */
    rocksdb_options_set_hard_pending_compaction_bytes_limit(o, 0);
    /* Else the last reader of an obsolete file deletes it. */
    rocksdb_options_set_avoid_unnecessary_blocking_io(o, 1);
    rocksdb_options_set_min_write_buffer_number_to_merge(o, MEMTABLES_MERGED);
    rocksdb_options_set_max_background_jobs(o, 2);
    /* Each compaction of level 0 rewrites level 1, so their sizes must match. */
    rocksdb_options_set_level0_file_num_compaction_trigger(o, LEVEL_0_FILES);
    rocksdb_options_set_max_bytes_for_level_base(o, LEVEL_1_BYTES);
    rocksdb_options_set_max_bytes_for_level_multiplier(o, LEVEL_GROWTH);
    rocksdb_options_set_target_file_size_base(o, FILE_BYTES);
    rocksdb_options_set_target_file_size_multiplier(o, 2);
    /* Folds mostly look up missing keys (a nonce, a name): a filter over the memtable answers
     * these. */
    rocksdb_options_set_memtable_prefix_bloom_size_ratio(o, MEMTABLE_BLOOM_RATIO);
    rocksdb_options_set_memtable_whole_key_filtering(o, 1);
    rocksdb_options_set_compression(o, rocksdb_lz4_compression);
    rocksdb_options_set_keep_log_file_num(o, INFO_LOGS);
    rocksdb_options_set_max_log_file_size(o, INFO_LOG_BYTES);
    /* RocksDB aborts when it writes to this file after a failed write. */
    rocksdb_options_set_info_log_level(o, INFO_LOG_HEADER_ONLY);
    rocksdb_options_set_stats_dump_period_sec(o, 0);
    rocksdb_options_set_stats_persist_period_sec(o, 0);
    /* The default of 4 MiB would take all that a full disk has left, and the open would fail. */
    rocksdb_options_set_manifest_preallocation_size(o, MANIFEST_STEP_BYTES);
    /* A manifest has the first and the last key of each file that it has ever listed, and keys can
     * name users. With this limit, each change of the files begins a new manifest. */
    rocksdb_options_set_max_manifest_file_size(o, 1);
    /* With a single writing thread the concurrent memtable only adds cost. */
    rocksdb_options_set_allow_concurrent_memtable_write(o, 0);
    store_set_table(o);
    return o;
}

static void store_free(struct view_store *s)
{
    store_cancel_erasure(s);
    (void)writer_wait(&s->writer);
    buffer_unref(s->writer.buffer);
    buffer_unref(s->older_buffer);
    buffer_unref(s->buffer);
    filters_clear(&s->filters);
    if (s->db != NULL) {
        rocksdb_close(s->db);
    }
    rocksdb_writebatch_destroy(s->batch);
    rocksdb_flushoptions_destroy(s->flush_now);
    rocksdb_flushoptions_destroy(s->flush_later);
    rocksdb_writeoptions_destroy(s->write);
    rocksdb_readoptions_destroy(s->read);
    rocksdb_options_destroy(s->options);
    free(s);
}

/* Replicas fold the same records. With equal buffers, all would write and flush at once. */
static size_t random_buffer_bytes(size_t memtable)
{
    return BUFFER_MEMTABLES * memtable - randombytes_uniform((uint32_t)memtable);
}

static struct view_store *store_new(void)
{
    struct view_store *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return NULL;
    }
    rocksdb_set_perf_level(rocksdb_disable); /* of this thread: it would count every comparison */
    background_threads_start();
    size_t memtable = memory_fit(MEMTABLE_BYTES);
    s->buffer_bytes_max = random_buffer_bytes(memtable);
    s->filters.bytes_max = FILTERS_MEMTABLES * memtable;
    s->filters.deleted_max = FILTER_DELETED_MAX;
    s->options = store_options(memtable);
    s->read = rocksdb_readoptions_create();
    s->write = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(s->write, 1);
    s->flush_later = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(s->flush_later, 0);
    s->flush_now = rocksdb_flushoptions_create();
    s->batch = rocksdb_writebatch_create();
    return s;
}

static const uint8_t format_key[] = {VIEW_STORE_META, 'f', 'o', 'r', 'm', 'a', 't'};

/* An empty store gets the format. Another format counts as damage: the state is folded again. */
static int store_check_format(struct view_store *s, struct error *err)
{
    struct bytes b;
    bytes_init(&b, 64);
    int rc = view_store_get(s, format_key, sizeof(format_key), &b, err);
    uint32_t format = rc == 0 && b.len == 4 ? load_le32(b.data) : 0;
    bytes_close(&b);
    if (rc == 0 && format != VIEW_STORE_FORMAT) {
        return error_set(err, WEIR_EVERSION, "views: store has format %u, this is %u", format,
                         VIEW_STORE_FORMAT);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    struct view_cursor *c = view_cursor_new(s, "", 0);
    if (c == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: cursor");
    }
    view_cursor_seek(c, "", 0, false);
    bool empty = !view_cursor_valid(c);
    rc = view_cursor_error(c, err);
    view_cursor_free(c);
    if (rc != 0) {
        return rc;
    }
    if (!empty) {
        return error_set(err, WEIR_ECORRUPT, "views: store has keys but no format");
    }
    if (s->is_read_only) {
        return 0;
    }
    uint8_t v[4];
    store_le32(v, VIEW_STORE_FORMAT);
    view_store_put(s, format_key, sizeof(format_key), v, sizeof(v));
    return view_store_write(s, err);
}

static int store_try(struct view_store *s, const char *dir, struct error *err)
{
    char *text = NULL;
    if (!view_store_can_open(dir)) {
        return error_set(err, WEIR_ENOSPC, "views: %s: the disk is full", dir);
    }
    s->db = rocksdb_open(s->options, dir, &text);
    if (text != NULL) {
        s->db = NULL;
        return store_error(err, dir, text);
    }
    int rc = store_verify(s, dir, err);
    if (rc == 0) {
        rc = store_check_format(s, err);
    }
    if (rc != 0) {
        rocksdb_close(s->db);
        s->db = NULL;
    }
    return rc;
}

int view_store_open(const char *dir, struct view_store **ret_store, bool *ret_rebuilt,
                    struct error *err)
{
    struct error why = {0};
    struct view_store *s = store_new();
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: store");
    }
    bool rebuilt = false;
    int rc = store_try(s, dir, &why);
    if (rc == WEIR_ECORRUPT || rc == WEIR_EVERSION) {
        if (rc == WEIR_ECORRUPT) {
            damage_count(DAMAGED_VIEWS);
        }
        log_warn("view_store_rebuild", "dir=%s reason=\"%s\"", dir, why.text);
        char *text = NULL;
        rocksdb_destroy_db(s->options, dir, &text);
        rocksdb_free(text);
        rebuilt = true;
        rc = store_try(s, dir, &why);
    }
    if (rc != 0) {
        store_free(s);
        return error_set(err, rc, "%s", why.text);
    }
    *ret_store = s;
    if (ret_rebuilt != NULL) {
        *ret_rebuilt = rebuilt;
    }
    return 0;
}

int view_store_open_read_only(const char *dir, struct view_store **ret_store, struct error *err)
{
    char *text = NULL;
    struct view_store *s = store_new();
    if (s == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: store");
    }
    s->is_read_only = true;
    rocksdb_options_set_create_if_missing(s->options, 0);
    s->db = rocksdb_open_for_read_only(s->options, dir, 0, &text);
    int rc = text != NULL ? store_error(err, dir, text) : store_check_format(s, err);
    if (rc != 0) {
        store_free(s);
        return rc;
    }
    *ret_store = s;
    return 0;
}

static void drop_written_buffer(struct view_store *s)
{
    if (s->writer.buffer == NULL) {
        buffer_unref(s->older_buffer);
        s->older_buffer = NULL;
    }
}

int store_hand_over_buffer(struct view_store *s, bool then_flush)
{
    assert(s->staged_bytes == 0);
    int rc = writer_wait(&s->writer);
    if (rc == 0 && s->buffer != NULL) {
        buffer_unref(s->older_buffer);
        s->older_buffer = buffer_ref(s->buffer);
        writer_start(&s->writer, s, s->buffer, then_flush);
        s->buffer = NULL;
    } else if (then_flush) {
        drop_written_buffer(s);
        store_flush_later(s);
    }
    return rc;
}

static int buffers_write(struct view_store *s)
{
    (void)store_hand_over_buffer(s, false);
    int rc = writer_wait(&s->writer);
    drop_written_buffer(s);
    return rc;
}

void view_store_close(struct view_store *s)
{
    if (s == NULL) {
        return;
    }
    char *text = NULL;
    s->staged_bytes = 0; /* changes without a write are dropped */
    view_store_undo_edits(s);
    if (buffers_write(s) != 0) {
        log_warn("view_store_flush_failed", "error=\"%s\"", s->writer.error.text);
    }
    if (!s->is_read_only) {
        rocksdb_flush(s->db, s->flush_now, &text);
    }
    if (text != NULL) {
        log_warn("view_store_flush_failed", "error=\"%s\"", text);
        rocksdb_free(text);
    }
    store_free(s);
}

/* Only chat has the rate that needs a buffer. Other views open many cursors, which it slows. */
bool view_store_is_buffered(const void *prefix, size_t len)
{
    return len == 0 || *(const uint8_t *)prefix == VIEW_CHAT;
}

static bool is_buffered_key(const void *key, size_t len)
{
    return len >= VIEW_PREFIX_SIZE && view_store_is_buffered(key, len);
}

static bool has_unwritten_changes(const struct view_store *s)
{
    return s->staged_bytes > 0 || rocksdb_writebatch_count(s->batch) > 0;
}

static int find_stored(struct view_store *s, const void *key, size_t key_len,
                       struct found_value *ret_value, struct error *err)
{
    char *text = NULL;
    rocksdb_pinnableslice_t *slice = rocksdb_get_pinned(s->db, s->read, key, key_len, &text);
    if (text != NULL) {
        return store_error(err, "get", text);
    }
    if (slice == NULL) {
        return WEIR_ENOTFOUND;
    }
    const char *data = rocksdb_pinnableslice_value(slice, &ret_value->len);
    ret_value->data = ret_value->len > 0 ? data : "";
    ret_value->slice = slice;
    return 0;
}

static int value_of(const struct buffer_entry *e, struct found_value *ret_value)
{
    if (e->is_deletion) {
        return WEIR_ENOTFOUND;
    }
    *ret_value = (struct found_value){.data = e->bytes + e->key_len, .len = e->value_len};
    return 0;
}

int store_find(struct view_store *s, const void *key, size_t key_len, struct found_value *ret_value,
               struct error *err)
{
    if (!is_buffered_key(key, key_len)) {
        return find_stored(s, key, key_len, ret_value, err);
    }
    const struct grouped_key k = grouped_key_of(key, key_len);
    if (filters_exclude(&s->filters, &k)) {
        return WEIR_ENOTFOUND;
    }
    const struct buffer_entry *e = s->buffer != NULL ? buffer_find(s->buffer, &k) : NULL;
    if (e == NULL && s->older_buffer != NULL) {
        e = buffer_find(s->older_buffer, &k);
    }
    if (e != NULL) {
        return value_of(e, ret_value);
    }
    int rc = find_stored(s, key, key_len, ret_value, err);
    if (rc == WEIR_ENOTFOUND && !has_unwritten_changes(s)) {
        filters_note_miss(&s->filters, s, &k);
    }
    return rc;
}

int view_store_get(struct view_store *s, const void *key, size_t key_len, struct bytes *out,
                   struct error *err)
{
    struct found_value value = {0};
    int rc = store_find(s, key, key_len, &value, err);
    if (rc != 0) {
        return rc;
    }
    bytes_reset(out);
    bytes_put(out, value.data, value.len);
    rocksdb_pinnableslice_destroy(value.slice);
    rc = bytes_error(out);
    return rc == 0 ? 0 : error_set(err, rc, "views: value of %zu bytes", value.len);
}

static int find_cached(struct view_store *s, const void *key, size_t key_len,
                       struct found_value *ret_value, struct error *err)
{
    if (s->buffer != NULL && is_buffered_key(key, key_len)) { /* edits bypass the cache */
        const struct grouped_key k = grouped_key_of(key, key_len);
        const struct buffer_entry *e = buffer_find(s->buffer, &k);
        if (e != NULL) {
            return value_of(e, ret_value);
        }
    }
    bool settled = !has_unwritten_changes(s);
    const struct view_cached *known = settled ? view_cache_find(&s->cache, key, key_len) : NULL;
    if (known != NULL) {
        *ret_value = (struct found_value){.data = known->bytes + key_len, .len = known->value_len};
        return known->absent ? WEIR_ENOTFOUND : 0;
    }
    int rc = store_find(s, key, key_len, ret_value, err);
    if (settled && (rc == 0 || rc == WEIR_ENOTFOUND)) {
        view_cache_add(&s->cache, key, key_len, ret_value->data, ret_value->len);
    }
    return rc;
}

int view_store_copy(struct view_store *s, const void *key, size_t key_len, struct arena *arena,
                    const uint8_t **ret_value, size_t *ret_len, struct error *err)
{
    struct found_value value = {0};
    int rc = find_cached(s, key, key_len, &value, err);
    if (rc != 0) {
        return rc;
    }
    uint8_t *copy = arena_copy(arena, value.data, value.len);
    rocksdb_pinnableslice_destroy(value.slice);
    if (copy == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: value of %zu bytes", value.len);
    }
    *ret_value = copy;
    *ret_len = value.len;
    return 0;
}

/* A NULL value deletes the key. */
static void stage(struct view_store *s, const void *key, size_t key_len, const void *value,
                  size_t value_len)
{
    const struct grouped_key k = grouped_key_of(key, key_len);
    s->staged_bytes += key_len + value_len;
    if (s->buffer == NULL) {
        s->buffer = buffer_new();
    }
    if (s->buffer == NULL || buffer_stage(s->buffer, &k, value, value_len) != 0) {
        s->staging_status = WEIR_ENOMEM;
    } else if (value != NULL) {
        filters_add(&s->filters, &k);
    }
}

void view_store_put(struct view_store *s, const void *key, size_t key_len, const void *value,
                    size_t value_len)
{
    assert(key_len <= VIEW_KEY_MAX && value_len <= VIEW_VALUE_MAX);
    value = value_len > 0 ? value : "";
    view_cache_update(&s->cache, key, key_len, value, value_len);
    if (is_buffered_key(key, key_len)) {
        stage(s, key, key_len, value, value_len);
    } else {
        rocksdb_writebatch_put(s->batch, key, key_len, value, value_len);
    }
}

void view_store_delete(struct view_store *s, const void *key, size_t key_len)
{
    assert(key_len <= VIEW_KEY_MAX);
    view_cache_update(&s->cache, key, key_len, NULL, 0);
    if (is_buffered_key(key, key_len)) {
        stage(s, key, key_len, NULL, 0);
    } else {
        rocksdb_writebatch_delete(s->batch, key, key_len);
    }
}

bool store_prefix_end(const uint8_t *prefix, size_t n, uint8_t end[VIEW_KEY_MAX], size_t *ret_len)
{
    while (n > 0 && prefix[n - 1] == 0xff) {
        n--;
    }
    if (n == 0) {
        return false;
    }
    memcpy(end, prefix, n);
    end[n - 1]++;
    *ret_len = n;
    return true;
}

void view_store_delete_prefix(struct view_store *s, const void *prefix, size_t prefix_len)
{
    view_cache_clear(&s->cache);
    uint8_t end[VIEW_KEY_MAX];
    size_t n = 0;
    assert(prefix_len <= VIEW_KEY_MAX);
    bool bounded = store_prefix_end(prefix, prefix_len, end, &n);
    assert(bounded);
    if (view_store_is_buffered(prefix, prefix_len)) {
        (void)buffers_write(s); /* the write reports a failure */
    }
    rocksdb_writebatch_delete_range(s->batch, prefix, prefix_len, (const char *)end, n);
}

static int write_batch(struct view_store *s, struct error *err)
{
    char *text = NULL;
    size_t n = 0;
    if (writer_poll(&s->writer) != 0) {
        return error_set(err, s->writer.status, "%s", s->writer.error.text);
    }
    if (s->staging_status != 0) {
        return error_set(err, s->staging_status, "views: changes of %zu bytes", s->staged_bytes);
    }
    if (rocksdb_writebatch_count(s->batch) == 0) {
        return 0;
    }
    (void)rocksdb_writebatch_data(s->batch, &n);
    s->unchecked_bytes += n;
    rocksdb_write(s->db, s->write, s->batch, &text);
    return text == NULL ? 0 : store_error(err, "write", text);
}

int view_store_write(struct view_store *s, struct error *err)
{
    int rc = write_batch(s, err);
    rocksdb_writebatch_clear(s->batch);
    s->unchecked_bytes += s->staged_bytes;
    s->staged_bytes = 0;
    s->staging_status = 0;
    if (rc != 0) {
        view_cache_clear(&s->cache);
    }
    if (s->buffer == NULL) {
        return rc;
    }
    if (rc != 0) {
        buffer_discard(s->buffer);
        view_store_undo_edits(s);
        return rc;
    }
    buffer_keep_edits(s->buffer);
    buffer_commit(s->buffer);
    if (buffer_bytes(s->buffer) >= s->buffer_bytes_max) {
        (void)store_hand_over_buffer(s, false); /* the next write reports a failure */
    }
    return 0;
}

static uint64_t property(const struct view_store *s, const char *name)
{
    char *text = rocksdb_property_value(s->db, name);
    uint64_t value = text != NULL ? strtoull(text, NULL, 10) : 0;
    rocksdb_free(text);
    return value;
}

/* After an error in the background, RocksDB refuses even an empty write. */
static bool has_failed(const struct view_store *s)
{
    char *text = NULL;
    rocksdb_writebatch_t *nothing = rocksdb_writebatch_create();
    rocksdb_write(s->db, s->write, nothing, &text);
    rocksdb_writebatch_destroy(nothing);
    bool failed = text != NULL;
    rocksdb_free(text);
    return failed;
}

bool view_store_congested(struct view_store *s)
{
    if (s->unchecked_bytes < CONGESTION_CHECK_BYTES) {
        return false;
    }
    if (property(s, "rocksdb.num-immutable-mem-table") >= CONGESTED_MEMTABLES ||
        property(s, "rocksdb.num-files-at-level0") >= CONGESTED_LEVEL_0_FILES ||
        property(s, "rocksdb.estimate-pending-compaction-bytes") >= CONGESTED_BACKLOG_BYTES) {
        return !has_failed(s); /* else it would never end; the next write reports the error */
    }
    s->unchecked_bytes = 0;
    return false;
}

void store_flush_later(const struct view_store *s)
{
    char *text = NULL;
    rocksdb_flush(s->db, s->flush_later, &text);
    if (text != NULL) {
        log_warn("view_store_flush_failed", "error=\"%s\"", text);
        rocksdb_free(text);
    }
}

void view_store_flush(struct view_store *s)
{
    (void)store_hand_over_buffer(s, true);
}
