#include "views/accounts/trash.h"

#include "views/accounts/priv.h"

#define VALUE_BYTES 16

static int trashed_get(struct fold_txn *txn, const char *name, struct trashed_channel *ret)
{
    struct cursor value;
    int rc = view_read(txn, KEY(account_trash, name), &value);
    if (rc != 0) {
        return rc;
    }
    if (value.len != VALUE_BYTES) {
        return WEIR_ECORRUPT;
    }
    ret->since_ms = (int64_t)cursor_be64(&value);
    ret->until_ms = (int64_t)cursor_be64(&value);
    return account_channel_get(txn, name, &ret->channel);
}

/* --- The fold --- */

static int put(struct account_fold *f, struct account_channel *ch, int64_t until_ms)
{
    uint8_t value[VALUE_BYTES];
    if (ch->trashed) {
        return account_refuse(f, VERDICT_EXISTS);
    }
    ch->trashed = true;
    store_be64(value, (uint64_t)f->record->append_ms);
    store_be64(value + 8, (uint64_t)until_ms);
    return view_write(f->txn, KEY(account_trash, ch->name), value, sizeof(value));
}

static int restore(struct account_fold *f, struct account_channel *ch)
{
    if (!ch->trashed) {
        return account_refuse(f, VERDICT_EXISTS);
    }
    if (ch->erasing) {
        return account_refuse(f, VERDICT_CLOSED);
    }
    ch->trashed = false;
    return view_delete(f->txn, KEY(account_trash, ch->name));
}

static int erase(struct account_fold *f, struct account_channel *ch)
{
    ch->erasing = true;
    return ch->trashed ? 0 : put(f, ch, f->record->append_ms);
}

static int expire(struct account_fold *f, struct account_channel *ch, int64_t until_ms)
{
    struct trashed_channel t;
    int rc = trashed_get(f->txn, ch->name, &t);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    if (rc != 0 || t.until_ms != until_ms) {
        return account_refuse(f, VERDICT_FENCED);
    }
    return f->record->append_ms < until_ms ? account_refuse(f, VERDICT_ORDER) : erase(f, ch);
}

static int apply(struct account_fold *f, struct account_channel *ch, const Weir__ChannelTrash *m)
{
    switch (m->step) {
    case WEIR__CHANNEL_TRASH__STEP__PUT:
        return put(f, ch, m->until_ms);
    case WEIR__CHANNEL_TRASH__STEP__RESTORE:
        return restore(f, ch);
    case WEIR__CHANNEL_TRASH__STEP__ERASE:
        return erase(f, ch);
    case WEIR__CHANNEL_TRASH__STEP__EXPIRE:
        return expire(f, ch, m->until_ms);
    default:
        return account_refuse(f, VERDICT_MALFORMED);
    }
}

int account_fold_channel_trash(struct account_fold *f, const Weir__ChannelTrash *m)
{
    struct account_channel ch;
    int rc = account_channel_require(f, m->name, &ch);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = ch.closed ? account_refuse(f, VERDICT_CLOSED) : apply(f, &ch, m);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    f->outcome->standing_changed = true;
    return account_channel_put(f->txn, &ch);
}

/* --- Queries --- */

int accounts_trashed(struct views *views, const char *name, struct trashed_channel *ret_trashed)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_name(views, VIEW_ACCOUNTS, name, &txn);
    if (rc == 0) {
        rc = trashed_get(txn, name, ret_trashed);
        views_read_end(txn);
    }
    return rc;
}

struct walk {
    trashed_channel_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    char name[NAME_LEN_MAX + 1] = "";
    struct trashed_channel t;
    if (!stored_name(kv, "channel", name)) {
        return WEIR_ECORRUPT;
    }
    int rc = trashed_get(kv->txn, name, &t);
    return rc == 0 ? w->cb(w->data, &t) : rc;
}

int accounts_trash_after(struct views *views, const char *after, trashed_channel_cb cb, void *data)
{
    struct walk w = {cb, data};
    if (views_partitions(views, VIEW_ACCOUNTS) == 0) {
        return WEIR_EUNAVAILABLE;
    }
    return accounts_scan_after(views, &account_trash, after, visit, &w);
}
