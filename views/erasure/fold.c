#include "views/erasure/erasure.h"
#include "views/schema/entry.h"

struct erasing {
    enum owner_kind kind;
    int64_t before;
    unsigned left;
};

static int erase(const struct indexed_entry *entry, enum owner_kind kind)
{
    const struct stored_key *kv = &entry->kv;
    const struct erasure_rule *rule = erasure_rule_of(kv->parts->table, kind);
    if (rule->erase == NULL) {
        return view_delete(kv->txn, kv->parts);
    }
    int rc = rule->erase(kv);
    return rc == 0 ? view_delete(kv->txn, entry->in_index) : rc;
}

static int visit(void *data, const struct indexed_entry *entry)
{
    struct erasing *e = data;
    int rc = entry->written < e->before ? erase(entry, e->kind) : 0;
    return rc == 0 ? --e->left == 0 : rc;
}

int erasure_fold(struct fold_txn *txn, const Weir__Erasure *m)
{
    if (!name_valid(m->name)) {
        return VERDICT_MALFORMED;
    }
    struct erasing e = {.kind = m->of_channel ? OWNER_CHANNEL : OWNER_USER,
                        .before = m->before,
                        .left = ERASURE_ENTRIES_MAX};
    int rc = erasure_index_scan(txn, (struct entry_owner){e.kind, m->name}, NULL, visit, &e);
    return rc < 0 ? rc : VERDICT_OK;
}
