#include "views/migrate.h"

#include <assert.h>
#include <string.h>

#include "views/priv.h"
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

static size_t count_migrations(const struct view_ops *ops)
{
    size_t n = 0;
    while (ops->migrations != NULL && ops->migrations[n] != NULL) {
        n++;
    }
    return n;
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

/* 0: it is done now; 1: the step is full; WEIR_ENOTFOUND: it is not pending. */
static int advance(struct step *s)
{
    const struct table_key *progress = KEY(engine_migrations, s->migration->id);
    const struct view_table *table = s->migration->table;
    struct cursor from;
    int rc = view_read(s->txn, progress, &from);
    if (rc != 0) {
        return rc;
    }
    struct decoded_key next;
    if (from.len > 0 && !key_decode(table, from.data, from.len, &next)) {
        return WEIR_ECORRUPT;
    }
    const struct view_range rest = {.prefix = KEY(*table), .from = from.len > 0 ? &next.key : NULL};
    rc = view_scan_range(s->txn, rest, visit, s);
    if (rc <= 0) {
        return rc == 0 ? view_delete(s->txn, progress) : rc;
    }
    rc = view_write(s->txn, progress, s->next.data, s->next.len);
    return rc == 0 ? 1 : rc;
}

static int run_step(const struct view_ops *ops, struct step *s)
{
    int result = WEIR_ENOTFOUND;
    for (size_t i = 0; i < count_migrations(ops); i++) {
        s->migration = ops->migrations[i];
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

int migrations_begin(const struct view_ops *ops, struct fold_txn *txn, uint32_t old_level,
                     int64_t now_ms)
{
    struct step s = {.txn = txn, .now_ms = now_ms, .writes_before = txn->n_writes};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count_migrations(ops); i++) {
        const struct view_migration *m = ops->migrations[i];
        if (m->level > old_level && m->level <= fold_rules(txn)) {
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
static int any_pending(struct views *views, enum view_topic topic, uint32_t partition)
{
    const struct view_ops *ops = view_ops_all[topic];
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, topic, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = WEIR_ENOTFOUND;
    for (size_t i = 0; rc == WEIR_ENOTFOUND && i < count_migrations(ops); i++) {
        rc = migration_pending(txn, ops->migrations[i]);
    }
    views_read_end(txn);
    return rc;
}

bool views_migrating(struct views *views, enum view_topic topic, uint32_t partition)
{
    return any_pending(views, topic, partition) == 0;
}

bool views_migrated(struct views *views, enum view_topic topic, uint32_t level)
{
    bool done = views_support_all(views, topic, level);
    for (uint32_t i = 0; done && i < views_partitions(views, topic); i++) {
        done = !views_hold(views, topic, i) || any_pending(views, topic, i) == WEIR_ENOTFOUND;
    }
    return done;
}

uint64_t views_migration_steps(const struct views *views)
{
    return views->migration_steps;
}
