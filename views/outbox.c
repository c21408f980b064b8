#include "views/outbox.h"

#include "views/values.h"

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

int outbox_post(struct fold_txn *txn, const char *room, const char *kind, Weir__ChatCopy *event)
{
    Weir__ChatRecord r = WEIR__CHAT_RECORD__INIT;
    struct view_key k;
    if (fold_rules(txn) < VIEW_RULES_6) {
        return 0;
    }
    r.room = message_text(room);
    r.body_case = WEIR__CHAT_RECORD__BODY_COPY;
    r.copy = event;
    event->kind = message_text(kind);
    int rc = newest_number(txn, &k, &event->number);
    rc = rc == 0 ? value_put_number(txn, &k, ++event->number) : rc;
    event_key(&k, event->number);
    rc = rc == 0 ? value_put(txn, &k, &r.base) : rc;
    event_key(&k, event->number - OUTBOX_KEPT);
    return rc == 0 && event->number >= OUTBOX_KEPT ? fold_delete(txn, k.data, k.len) : rc;
}

int outbox_from(struct views *views, enum view_topic topic, uint32_t partition, int64_t number,
                Weir__ChatRecord **ret_record)
{
    struct fold_txn *txn = NULL;
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    int64_t newest = -1;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = newest_number(txn, &k, &newest);
    event_key(&k, number > newest - OUTBOX_KEPT ? number : newest - OUTBOX_KEPT + 1);
    rc = rc == 0 ? fold_read(txn, k.data, k.len, &value, &len) : rc;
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
