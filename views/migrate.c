#include "views/migrate.h"

#include <assert.h>
#include <string.h>

#include "views/erasure/index.h"
#include "views/priv.h"
#include "views/schema/catalog.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"

struct step {
    struct fold_txn *txn;
    int64_t now_ms;
    const struct view_migration *migration;
    unsigned n_read;
    uint64_t writes_before;
    struct key_bytes next;
};

/* The view's own migrations, and then the engine's. NULL: `index` is behind the last. */
static const struct view_migration *migration_at(const struct view_ops *ops, size_t index)
{
    size_t n = 0;
    while (ops->migrations != NULL && ops->migrations[n] != NULL) {
        n++;
    }
    if (index < n) {
        return ops->migrations[index];
    }
    return index == n ? &erasure_index_migration : NULL;
}

/* --- The fold --- */

static int visit(void *data, const struct stored_key *kv)
{
    struct step *s = data;
    uint64_t writes = s->txn->n_writes;
    /* One write is left for the progress. */
    if (s->n_read == MIGRATE_KEYS_MAX ||
        writes - s->writes_before + MIGRATE_WRITES_PER_KEY >= MIGRATE_KEYS_MAX) {
        return key_encode(kv->parts, &s->next) ? 1 : WEIR_ECORRUPT;
    }
    struct stored_key stored = *kv;
    stored.now_ms = s->now_ms;
    s->n_read++;
    int rc = s->migration->rewrite(s->migration, &stored);
    assert(rc <= 0 && s->txn->n_writes - writes <= MIGRATE_WRITES_PER_KEY);
    return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
}

/* `from` is NULL at the start. */
static int scan_rest(struct step *s, const struct table_key *from)
{
    const struct view_migration *m = s->migration;
    const struct view_table *table = NULL;
    enum view_topic topic = fold_topic(s->txn);
    size_t first = from != NULL ? schema_index(topic, from->table) : 0;
    int rc = 0;
    for (size_t i = first; rc == 0 && (table = schema_table(topic, i)) != NULL; i++) {
        if (table == m->table ||
            (m->table == NULL && erasure_indexes_any(table, fold_rules(s->txn)))) {
            const struct view_range rest = {.prefix = KEY(*table),
                                            .from = i == first ? from : NULL};
            rc = view_scan_range(s->txn, rest, visit, s);
        }
    }
    return rc;
}

/* 0: it is done now; 1: the step is full; WEIR_ENOTFOUND: it is not pending. */
static int advance(struct step *s)
{
    const struct table_key *progress = KEY(engine_migrations, s->migration->id);
    struct cursor from;
    int rc = view_read(s->txn, progress, &from);
    if (rc != 0) {
        return rc;
    }
    struct decoded_key next;
    if (from.len > 0 && !schema_decode(fold_topic(s->txn), from.data, from.len, &next)) {
        return WEIR_ECORRUPT;
    }
    rc = scan_rest(s, from.len > 0 ? &next.key : NULL);
    if (rc <= 0) {
        return rc == 0 ? view_delete(s->txn, progress) : rc;
    }
    rc = view_write(s->txn, progress, s->next.data, s->next.len);
    return rc == 0 ? 1 : rc;
}

static int run_step(const struct view_ops *ops, struct step *s)
{
    int result = WEIR_ENOTFOUND;
    for (size_t i = 0; (s->migration = migration_at(ops, i)) != NULL; i++) {
        int rc = advance(s);
        if (rc == WEIR_ENOTFOUND) {
            continue;
        }
        if (rc != 0) {
            return rc < 0 ? rc : 0;
        }
        result = 0;
    }
    return result;
}

int migrations_step(const struct view_ops *ops, struct fold_txn *txn, int64_t now_ms)
{
    struct step s = {.txn = txn, .now_ms = now_ms, .writes_before = txn->n_writes};
    txn->views->migration_steps++;
    return run_step(ops, &s);
}

/* The index of erasure is built again at each level that adds a table to it. */
static bool begins(const struct view_migration *m, const struct fold_txn *txn, uint32_t old_level)
{
    if (m == &erasure_index_migration) {
        return erasure_index_grows(fold_topic(txn), old_level, fold_rules(txn));
    }
    return m->level > old_level && m->level <= fold_rules(txn);
}

int migrations_begin(const struct view_ops *ops, struct fold_txn *txn, uint32_t old_level,
                     int64_t now_ms)
{
    struct step s = {.txn = txn, .now_ms = now_ms, .writes_before = txn->n_writes};
    int rc = 0;
    const struct view_migration *m = NULL;
    for (size_t i = 0; rc == 0 && (m = migration_at(ops, i)) != NULL; i++) {
        if (begins(m, txn, old_level)) {
            rc = view_write(txn, KEY(engine_migrations, m->id), "", 0);
        }
    }
    rc = rc == 0 ? run_step(ops, &s) : rc;
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Queries --- */

int migration_pending(struct fold_txn *txn, const struct view_migration *migration)
{
    return view_find(txn, KEY(engine_migrations, migration->id));
}

/* Results as migration_pending. */
static int any_pending(struct views *views, enum view_topic topic, uint32_t partition,
                       uint32_t level)
{
    const struct view_ops *ops = view_ops_all[topic];
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = WEIR_ENOTFOUND;
    const struct view_migration *m = NULL;
    for (size_t i = 0; rc == WEIR_ENOTFOUND && (m = migration_at(ops, i)) != NULL; i++) {
        rc = m->level <= level ? migration_pending(txn, m) : WEIR_ENOTFOUND;
    }
    views_read_end(txn);
    return rc;
}

bool views_migrating(struct views *views, enum view_topic topic, uint32_t partition)
{
    return any_pending(views, topic, partition, VIEW_RULES_NEWEST) == 0;
}

bool views_migrated(struct views *views, enum view_topic topic, uint32_t level)
{
    bool done = views_support_all(views, topic, level);
    for (uint32_t i = 0; done && i < views_partitions(views, topic); i++) {
        done =
            !views_hold(views, topic, i) || any_pending(views, topic, i, level) == WEIR_ENOTFOUND;
    }
    return done;
}

uint64_t views_migration_steps(const struct views *views)
{
    return views->migration_steps;
}
