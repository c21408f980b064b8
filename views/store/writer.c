#include "views/store/writer.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "views/store/priv.h"

#define PREFETCH_AHEAD 8 /* sorted entries are scattered in memory */

static int write_entries(struct writer *w, const struct buffer_entries *entries)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    char *text = NULL;
    for (size_t i = 0; i < entries->n && text == NULL; i++) {
        const struct buffer_entry *e = entries->at[i];
        const char *key = (const char *)e->bytes;
        if (i + PREFETCH_AHEAD < entries->n) {
            __builtin_prefetch(entries->at[i + PREFETCH_AHEAD]->bytes);
        }
        if (e->is_deletion) {
            rocksdb_writebatch_delete(batch, key, e->key_len);
        } else {
            rocksdb_writebatch_put(batch, key, e->key_len, key + e->key_len, e->value_len);
        }
        if (i + 1 == entries->n || memcmp(key, entries->at[i + 1]->bytes, VIEW_PREFIX_SIZE) != 0) {
            rocksdb_write(w->store->db, w->store->write, batch, &text);
            rocksdb_writebatch_clear(batch);
        }
    }
    rocksdb_writebatch_destroy(batch);
    return text == NULL ? 0 : store_error(&w->error, "write", text);
}

static void *run(void *data)
{
    struct writer *w = data;
    struct buffer_entries entries = {0};
    rocksdb_set_perf_level(rocksdb_disable);
    if (buffer_collect(w->buffer, "", 0, &entries) == 0) {
        w->result = write_entries(w, &entries);
    } else {
        w->result = error_set(&w->error, WEIR_ENOMEM, "views: sorting changes");
    }
    free((void *)entries.at);
    if (w->result == 0 && w->then_flush) {
        store_flush_later(w->store);
    }
    atomic_store(&w->is_running, false);
    return NULL;
}

void writer_start(struct writer *w, struct view_store *store, struct buffer *b, bool then_flush)
{
    assert(w->buffer == NULL && w->status == 0);
    w->store = store;
    w->buffer = b;
    w->then_flush = then_flush;
    atomic_store(&w->is_running, true);
    w->has_thread = pthread_create(&w->thread, NULL, run, w) == 0;
    if (!w->has_thread) {
        (void)run(w);
    }
}

int writer_wait(struct writer *w)
{
    if (w->has_thread) {
        (void)pthread_join(w->thread, NULL);
        w->has_thread = false;
    }
    w->status = w->result;
    if (w->status == 0 && w->buffer != NULL) {
        buffer_unref(w->buffer);
        w->buffer = NULL;
        w->n_written++;
    }
    return w->status;
}

int writer_poll(struct writer *w)
{
    return atomic_load(&w->is_running) ? 0 : writer_wait(w);
}
