#include "views/store/trace.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "proto/lifecycle.pb-c.h"
#include "views/accounts/tables.h"
#include "views/lifecycle/tables.h"
#include "views/priv.h"
#include "views/recording/tables.h"

#define WHOLE_KEYS 1U
#define PREFIX_MAX 63 /* a longer prefix is traced by its beginning */
#define FNV_PRIME  0x100000001b3U

/* These frequent writes update only a broadcast's thumbnail, length and number of clips, or a
 * user's number of tokens. They are not reported, so no kept result may depend on those fields. */
static const struct {
    enum view_topic topic;
    uint32_t body;
    const struct view_table *table;
} routine_writes[] = {
    {VIEW_LIFECYCLE, WEIR__LIFECYCLE_RECORD__BODY_THUMBNAIL, &broadcast_summaries},
    {VIEW_LIFECYCLE, WEIR__LIFECYCLE_RECORD__BODY_CLIP_CREATE, &recording_edits},
    {VIEW_ACCOUNTS, WEIR__ACCOUNTS_RECORD__BODY_TOKEN_ISSUE, &account_users},
    {VIEW_ACCOUNTS, WEIR__ACCOUNTS_RECORD__BODY_TOKEN_REVOKE, &account_users},
    {VIEW_ACCOUNTS, WEIR__ACCOUNTS_RECORD__BODY_SESSIONS_END, &account_users},
};

void views_trace(struct views *views, struct view_trace *trace)
{
    views->trace = trace;
}

uint64_t views_trace_epoch(const struct views *views)
{
    uint64_t epoch = 0;
    for (unsigned topic = 0; topic < VIEW_TOPICS; topic++) {
        epoch += (views->view[topic].resets << 16U) + views->n_stopped[topic];
    }
    return epoch;
}

/* A whole key has another hash than the same bytes as a prefix: "ann" is a prefix of "anna". */
static uint64_t hash_of(const struct fold_txn *txn, const uint8_t *key, size_t len, bool is_prefix)
{
    uint64_t hash = (txn->views->trace->seed ^ (2U * fold_topic(txn) + is_prefix)) * FNV_PRIME;
    for (size_t i = 0; i < len; i++) {
        hash = (hash ^ key[i]) * FNV_PRIME;
    }
    return hash;
}

void trace_read(const struct fold_txn *txn, const uint8_t *key, size_t len)
{
    struct view_trace *t = txn->views->trace;
    if (t != NULL && t->read != NULL) {
        t->used[fold_topic(txn)][key[0]] |= WHOLE_KEYS;
        t->read(t->data, hash_of(txn, key, len, false));
    }
}

void trace_scan(const struct fold_txn *txn, const uint8_t *prefix, size_t len)
{
    struct view_trace *t = txn->views->trace;
    if (t != NULL && t->read != NULL) {
        assert(len > 0); /* a query scans one table */
        len = MIN(len, PREFIX_MAX);
        t->used[fold_topic(txn)][prefix[0]] |= (uint64_t)1 << len;
        t->read(t->data, hash_of(txn, prefix, len, true));
    }
}

static bool is_routine(const struct fold_txn *txn, const uint8_t *key, size_t len)
{
    if (txn->type == NULL) {
        return false;
    }
    for (size_t i = 0; i < sizeof(routine_writes) / sizeof(routine_writes[0]); i++) {
        const struct view_table *table = routine_writes[i].table;
        if (fold_topic(txn) == routine_writes[i].topic &&
            txn->type->body == routine_writes[i].body && len >= table->tag_len &&
            memcmp(key, table->tag, table->tag_len) == 0) {
            return true;
        }
    }
    return false;
}

void trace_write(const struct fold_txn *txn, const uint8_t *key, size_t len)
{
    const struct view_trace *t = txn->views->trace;
    const uint64_t used = t != NULL ? t->used[fold_topic(txn)][key[0]] : 0;
    if (used == 0 || is_routine(txn, key, len)) {
        return;
    }
    t->written(t->data, hash_of(txn, key, len, false));
    for (size_t n = 1; n <= MIN(len, PREFIX_MAX); n++) {
        if ((used >> n & 1U) != 0) {
            t->written(t->data, hash_of(txn, key, n, true));
        }
    }
}
