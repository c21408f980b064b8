#include "views/store/verify.h"

#include <string.h>

#include "base/logging.h"
#include "views/store/priv.h"

#define READ_AHEAD_BYTES (256u << 10)
/* Each part has its own iterator, which keeps replaced files on the disk only briefly. */
#define PART_BYTES (8u << 20)
#define KEY_BYTES  128 /* counted for each key: a step takes as long as reading so many */

/* 1: there are further keys. */
static int read_keys(struct verification *v, rocksdb_iterator_t *it)
{
    size_t n_bytes = 0;
    rocksdb_iter_seek(it, (const char *)v->next_key, v->next_len);
    for (; rocksdb_iter_valid(it); rocksdb_iter_next(it)) {
        size_t key_len = 0, value_len = 0;
        const char *key = rocksdb_iter_key(it, &key_len);
        if (n_bytes >= PART_BYTES && key_len <= sizeof(v->next_key)) {
            memcpy(v->next_key, key, key_len);
            v->next_len = key_len;
            return 1;
        }
        (void)rocksdb_iter_value(it, &value_len);
        n_bytes += KEY_BYTES + value_len;
    }
    return 0;
}

/* 1: there is a further part; 0: that was the last one. */
static int verify_part(struct verification *v, struct error *err)
{
    char *text = NULL;
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_fill_cache(options, 0);
    rocksdb_readoptions_set_readahead_size(options, READ_AHEAD_BYTES);
    rocksdb_iterator_t *it = rocksdb_create_iterator(v->db, options);
    int rc = read_keys(v, it);
    rocksdb_iter_get_error(it, &text);
    rocksdb_iter_destroy(it);
    rocksdb_readoptions_destroy(options);
    return text != NULL ? store_error(err, "verify", text) : rc;
}

static int verify_rest(struct verification *v, struct error *err)
{
    int rc = 1;
    while (rc == 1 && !atomic_load(&v->is_leaving)) {
        rc = verify_part(v, err);
    }
    return rc < 0 ? rc : 0;
}

static void *verify_in_background(void *data)
{
    struct verification *v = data;
    struct error err = {0};
    if (verify_rest(v, &err) != 0) {
        log_error("view_store_failed", "error=" LOG_Q, err.text);
        atomic_store(&v->has_failed, true);
    }
    return NULL;
}

int verification_start(struct verification *v, rocksdb_t *db, bool may_defer, struct error *err)
{
    v->db = db;
    v->next_len = 0;
    atomic_store(&v->is_leaving, false);
    atomic_store(&v->has_failed, false);
    int rc = verify_part(v, err);
    if (rc <= 0) {
        return rc;
    }
    v->has_thread = may_defer && pthread_create(&v->thread, NULL, verify_in_background, v) == 0;
    return v->has_thread ? 0 : verify_rest(v, err);
}

void verification_stop(struct verification *v)
{
    if (v->has_thread) {
        atomic_store(&v->is_leaving, true);
        (void)pthread_join(v->thread, NULL);
        v->has_thread = false;
    }
}
