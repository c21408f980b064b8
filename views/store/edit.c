#include "views/store/edit.h"

#include <assert.h>
#include <sys/param.h>

#include "views/store/priv.h"

/* Space for further appends, beyond the value's length. */
#define SPARE_MIN 256
#define SPARE_MAX 3072

static struct buffer_entry *entry_of(const struct view_store *s, const struct grouped_key *key)
{
    assert(view_store_is_buffered(key->data, key->len) && s->staged_bytes == 0);
    return s->buffer != NULL ? buffer_find(s->buffer, key) : NULL;
}

static int edit(struct view_store *s, const struct grouped_key *key, struct buffer_entry *e,
                size_t at, const void *data, size_t len)
{
    if (!e->is_edited) { /* no key of the buffer enters the cache again */
        view_cache_remove(&s->cache, key->data, key->len);
    }
    if (e->is_deletion) {
        filters_add(&s->filters, key);
    }
    return buffer_edit(s->buffer, e, at, data, len);
}

int view_store_replace(struct view_store *s, const void *key, size_t key_len, const void *value,
                       size_t len)
{
    const struct grouped_key k = grouped_key_of(key, key_len);
    struct buffer_entry *e = entry_of(s, &k);
    if (e == NULL || !buffer_may_edit(s->buffer, e, len)) {
        return WEIR_ENOTFOUND;
    }
    return edit(s, &k, e, 0, value, len);
}

static int make_space(struct view_store *s, const struct grouped_key *key, size_t more,
                      struct buffer_entry **ret_entry, struct error *err)
{
    struct found_value old = {0};
    int rc = store_find(s, key->data, key->len, &old, err);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    size_t len = old.len + more, cap = len + MIN(SPARE_MIN + 2 * len, SPARE_MAX);
    assert(cap <= VIEW_VALUE_MAX);
    if (s->buffer == NULL) {
        s->buffer = buffer_new();
    }
    *ret_entry =
        s->buffer != NULL ? buffer_make_space(s->buffer, key, old.data, old.len, cap) : NULL;
    rocksdb_pinnableslice_destroy(old.slice);
    s->unchecked_bytes += len;
    return *ret_entry != NULL ? 0 : WEIR_ENOMEM;
}

int view_store_append(struct view_store *s, const void *key, size_t key_len, const void *data,
                      size_t len, struct error *err)
{
    const struct grouped_key k = grouped_key_of(key, key_len);
    struct buffer_entry *e = entry_of(s, &k);
    int rc = 0;
    if (e == NULL || !buffer_may_edit(s->buffer, e, e->value_len + len)) {
        rc = make_space(s, &k, len, &e, err);
    }
    if (rc == 0) {
        rc = edit(s, &k, e, e->value_len, data, len);
    }
    if (rc == WEIR_ENOMEM) {
        return error_set(err, rc, "views: appending %zu bytes", len);
    }
    return rc == 0 ? (int)e->value_len : rc;
}

void view_store_undo_edits(struct view_store *s)
{
    if (s->buffer != NULL && buffer_undo_edits(s->buffer)) {
        filters_clear(&s->filters); /* a new one lacks the keys that edits had deleted */
    }
}
