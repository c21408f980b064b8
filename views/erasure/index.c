#include "views/erasure/index.h"

#include <assert.h>

#include "views/schema/catalog.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"

#define INDEX_KEY(kind, name, bytes)                                                               \
    KEY_OF(engine_erasure_index, 3, KEY_VALUE(kind), KEY_VALUE(name),                              \
           {.data = (bytes)->data, .number = (bytes)->len})

const char *const owner_parts[OWNER_KINDS] = {[OWNER_USER] = "user", [OWNER_CHANNEL] = "channel"};

/* --- Rows --- */

const struct erasure_rule *erasure_rule_of(const struct view_table *table, enum owner_kind kind)
{
    return kind == OWNER_USER ? &table->with_user : &table->with_channel;
}

bool erasure_indexes(const struct view_table *table, enum owner_kind kind, uint32_t level)
{
    const struct erasure_rule *rule = erasure_rule_of(table, kind);
    return rule->level >= ERASURE_RULES && rule->level <= level;
}

static int count_indexes(const struct view_table *table, uint32_t level)
{
    return erasure_indexes(table, OWNER_USER, level) + erasure_indexes(table, OWNER_CHANNEL, level);
}

bool erasure_indexes_any(const struct view_table *table, uint32_t level)
{
    return count_indexes(table, level) > 0;
}

bool erasure_index_grows(enum view_topic topic, uint32_t old_level, uint32_t level)
{
    const struct view_table *table = NULL;
    for (size_t i = 0; (table = schema_table(topic, i)) != NULL; i++) {
        if (count_indexes(table, level) > count_indexes(table, old_level)) {
            return true;
        }
    }
    return false;
}

/* --- Writing --- */

static const char *owner_name(const struct table_key *key, enum owner_kind kind)
{
    const struct key_value *name = key_find(key, owner_parts[kind]);
    assert(name != NULL && name->data != NULL);
    return name->data;
}

/* An entry about a person without an account has the user "". Older rules index that name too. */
static bool is_indexed(const struct table_key *key, enum owner_kind kind, uint32_t level)
{
    if (!erasure_indexes(key->table, kind, level)) {
        return false;
    }
    const bool may_lack_owner = erasure_rule_of(key->table, kind)->level >= VIEW_RULES_16;
    return !may_lack_owner || owner_name(key, kind)[0] != '\0';
}

int erasure_index_set(struct fold_txn *txn, const struct table_key *key, bool present)
{
    int rc = 0;
    for (enum owner_kind kind = 0; rc == 0 && kind < OWNER_KINDS; kind++) {
        struct key_bytes bytes;
        if (is_indexed(key, kind, fold_rules(txn)) && key_encode(key, &bytes)) {
            const struct table_key *in_index = INDEX_KEY(kind, owner_name(key, kind), &bytes);
            rc = present ? view_put_number(txn, in_index, fold_offset(txn))
                         : view_delete(txn, in_index);
        }
    }
    return rc;
}

static int add_older(const struct view_migration *migration, const struct stored_key *stored)
{
    (void)migration;
    return erasure_index_set(stored->txn, stored->parts, true);
}

const struct view_migration erasure_index_migration = {
    .id = MIGRATION_ERASURE_INDEX, .level = ERASURE_RULES, .rewrite = add_older};

/* --- Reading --- */

int erasure_index_find(struct fold_txn *txn, const struct table_key *key, enum owner_kind kind)
{
    struct key_bytes bytes;
    if (!key_encode(key, &bytes)) {
        return WEIR_ENOTFOUND;
    }
    return view_find(txn, INDEX_KEY(kind, owner_name(key, kind), &bytes));
}

bool erasure_index_target(enum view_topic topic, const struct table_key *in_index,
                          struct decoded_key *ret_key)
{
    const struct key_value *target = key_find(in_index, "key");
    return schema_decode(topic, target->data, target->number, ret_key);
}

struct index_scan {
    indexed_entry_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct index_scan *scan = data;
    struct decoded_key target;
    struct cursor value;
    if (kv->value_len != sizeof(int64_t) ||
        !erasure_index_target(fold_topic(kv->txn), kv->parts, &target)) {
        return WEIR_ECORRUPT;
    }
    int rc = view_read(kv->txn, &target.key, &value);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    const struct indexed_entry entry = {
        .kv = {.txn = kv->txn, .parts = &target.key, .value = value.data, .value_len = value.len},
        .in_index = kv->parts,
        .written = (int64_t)load_be64(kv->value)};
    return scan->cb(scan->data, &entry);
}

int erasure_index_scan(struct fold_txn *txn, struct entry_owner owner,
                       const struct key_bytes *after, indexed_entry_cb cb, void *data)
{
    const struct view_range range = {
        .prefix = KEY(engine_erasure_index, owner.kind, owner.name),
        .from = after != NULL ? INDEX_KEY(owner.kind, owner.name, after) : NULL,
        .skip_from = true};
    return view_scan_range(txn, range, visit, &(struct index_scan){cb, data});
}

int erasure_index_scan_from(struct fold_txn *txn, struct entry_owner owner,
                            const struct table_key *table, indexed_entry_cb cb, void *data)
{
    struct key_bytes tag;
    return key_encode(table, &tag) ? erasure_index_scan(txn, owner, &tag, cb, data) : WEIR_EINVAL;
}
