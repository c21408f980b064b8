#include "views/outbox.h"

#include <sys/param.h>

#include "views/priv.h"
#include "views/values.h"

#define ERA (INT64_C(1) << 32) /* offsets */

static void event_key(struct view_key *k, int64_t number)
{
    view_key_begin(k, '\xff', "outbox");
    view_key_number(k, number);
}

static int newest_number(struct fold_txn *txn, struct view_key *k, int64_t *ret_number)
{
    view_key_begin(k, '\xff', "posted");
    return value_get_number(txn, k, ret_number);
}

/* The lowest number for an event of the record that is being folded. */
static int64_t era_of(const struct fold_txn *txn)
{
    return fold_rules(txn) >= VIEW_RULES_9 ? txn->offset - txn->offset % ERA : 0;
}

static int drop_earlier_era(void *txn, const struct stored_key *kv)
{
    if (stored_key_number(kv) >= era_of(txn)) {
        return 1;
    }
    return fold_delete(txn, kv->key, kv->key_len);
}

/* The events before a gap go when the last of them is no longer among the newest. */
static int drop_oldest(struct fold_txn *txn, int64_t newest)
{
    struct view_key k;
    if (newest >= ERA && newest == era_of(txn) + OUTBOX_KEPT) {
        view_key_begin(&k, '\xff', "outbox");
        int rc = fold_scan(txn, k.data, k.len, false, drop_earlier_era, txn);
        if (rc < 0) {
            return rc;
        }
    }
    event_key(&k, newest - OUTBOX_KEPT);
    return newest >= OUTBOX_KEPT ? fold_delete(txn, k.data, k.len) : 0;
}

int outbox_post(struct fold_txn *txn, const char *room, const char *kind, Weir__ChatCopy *event)
{
    Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
    struct view_key k;
    if (fold_rules(txn) < VIEW_RULES_6) {
        return 0;
    }
    if (fold_rules(txn) < VIEW_RULES_10) {
        event->posted_ms = 0;
    }
    r.room = message_text(room);
    r.body_case = WEIR__CHAT_RECORD__BODY_COPY;
    r.copy = event;
    event->kind = message_text(kind);
    int rc = newest_number(txn, &k, &event->number);
    event->number = MAX(event->number + 1, era_of(txn));
    rc = rc == 0 ? value_put_number(txn, &k, event->number) : rc;
    event_key(&k, event->number);
    rc = rc == 0 ? value_put(txn, &k, &r.base) : rc;
    return rc == 0 ? drop_oldest(txn, event->number) : rc;
}

static int take_number(void *number, const struct stored_key *kv)
{
    *(int64_t *)number = stored_key_number(kv);
    return 1;
}

/* A seek costs more than a read, and is needed only at the start and at a gap. */
static int read_from(struct fold_txn *txn, int64_t number, const uint8_t **ret_value,
                     size_t *ret_len)
{
    struct view_key k, all;
    int64_t newest = -1;
    int rc = newest_number(txn, &k, &newest);
    if (rc != 0 || number > newest) {
        return rc != 0 ? rc : WEIR_ENOTFOUND;
    }
    event_key(&k, number);
    rc = fold_read(txn, k.data, k.len, ret_value, ret_len);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    view_key_begin(&all, '\xff', "outbox");
    rc = fold_scan_from(txn, all.data, all.len, k.data, k.len, false, take_number, &number);
    event_key(&k, number);
    return rc < 0 ? rc : fold_read(txn, k.data, k.len, ret_value, ret_len);
}

int outbox_from(struct views *views, enum view_topic topic, uint32_t partition, int64_t number,
                Weir__ChatRecord **ret_record)
{
    struct fold_txn *txn = NULL;
    const uint8_t *value = NULL;
    size_t len = 0;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = read_from(txn, number, &value, &len);
    Weir__ChatRecord *r = rc == 0 ? weir__chat_record__unpack(NULL, len, value) : NULL;
    views_read_end(txn);
    if (r == NULL) {
        return rc != 0 ? rc : WEIR_ENOMEM;
    }
    r->copy->source_topic = topic;
    r->copy->source_partition = partition;
    *ret_record = r;
    return 0;
}
