#include "views/user_index.h"

#include "views/name.h"
#include "views/text.h"
#include "views/values.h"

struct walk {
    size_t prefix_len;
    user_index_cb cb;
    void *data;
};

static void user_key(struct view_key *k, enum user_index kind, const char *user)
{
    view_key_begin(k, '\xff', "user");
    view_key_u8(k, kind);
    view_key_text(k, user);
}

int user_index_set(struct fold_txn *txn, enum user_index kind, const char *user,
                   const char *channel, int64_t number, bool present)
{
    struct view_key k;
    if (fold_rules(txn) < USER_INDEX_RULES || user[0] == '\0') {
        return 0;
    }
    user_key(&k, kind, user);
    view_key_text(&k, channel);
    view_key_number(&k, number);
    return present ? fold_put(txn, k.data, k.len, "", 0) : fold_delete(txn, k.data, k.len);
}

static int visit(void *data, const uint8_t *key, size_t key_len, const uint8_t *value, size_t len)
{
    const struct walk *w = data;
    char channel[NAME_LEN_MAX + 1];
    struct cursor c;
    (void)value;
    (void)len;
    cursor_init(&c, key + w->prefix_len, key_len - w->prefix_len);
    text_take(&c, channel, sizeof(channel));
    int64_t number = (int64_t)cursor_be64(&c);
    return cursor_ok(&c) ? w->cb(w->data, channel, number) : WEIR_ECORRUPT;
}

int user_index_each(struct views *views, enum view_topic topic, enum user_index kind,
                    const char *user, user_index_cb cb, void *data)
{
    struct view_key k;
    int rc = 0;
    if (!name_valid(user)) {
        return WEIR_ENOTFOUND;
    }
    user_key(&k, kind, user);
    struct walk w = {k.len, cb, data};
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, topic); i++) {
        struct fold_txn *txn = NULL;
        rc = views_read_begin(views, topic, i, &txn);
        if (rc == 0) {
            rc = fold_scan(txn, k.data, k.len, false, visit, &w);
            views_read_end(txn);
        }
    }
    return rc;
}

bool user_index_complete(const struct views *views, enum view_topic topic)
{
    return views_support_all(views, topic, USER_INDEX_RULES);
}
