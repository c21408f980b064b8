#include "views/store/notes.h"

#include <assert.h>
#include <string.h>

#include "views/priv.h"

static const uint8_t prefix[] = {VIEW_STORE_META, 'n', 'o', 't', 'e'};
#define KEY_MAX (sizeof(prefix) + VIEW_NOTE_NAME_SIZE)

static size_t key_of(const char *name, uint8_t ret_key[KEY_MAX])
{
    size_t len = strlen(name);
    assert(len < VIEW_NOTE_NAME_SIZE);
    memcpy(ret_key, prefix, sizeof(prefix));
    memcpy(ret_key + sizeof(prefix), name, len + 1);
    return sizeof(prefix) + len;
}

int64_t views_note(struct views *views, const char *name)
{
    uint8_t key[KEY_MAX];
    struct bytes value;
    if (views->store == NULL) {
        return 0;
    }
    bytes_init(&value, sizeof(int64_t));
    int rc = view_store_get(views->store, key, key_of(name, key), &value, NULL);
    int64_t number = rc == 0 && value.len == sizeof(int64_t) ? (int64_t)load_le64(value.data) : 0;
    bytes_close(&value);
    return number;
}

void views_set_note(struct views *views, const char *name, int64_t number)
{
    uint8_t key[KEY_MAX], value[sizeof(int64_t)];
    struct error err;
    assert(!views->folding);
    if (views->store == NULL || views->damaged) {
        return;
    }
    store_le64(value, (uint64_t)number);
    view_store_put(views->store, key, key_of(name, key), value, sizeof(value));
    if (view_store_write(views->store, &err) != 0) {
        log_error("view_store_failed", "error=" LOG_Q, err.text);
        views->damaged = true;
    }
    views->dirty = true;
}

int views_delete_notes(struct views *views, struct error *err)
{
    view_store_delete_prefix(views->store, prefix, sizeof(prefix));
    return view_store_write(views->store, err);
}
