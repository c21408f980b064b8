/* Reads the operations that the checkers `kafka` and `txn` judge. */
#include <string.h>

#include "jepsen/check/kafka_priv.h"

void kafka_each_polled(struct kafka *k, const struct op *op, pair_fn fn)
{
    for (const struct edn *mop = op->value != NULL ? op->value->first : NULL; mop != NULL;
         mop = mop->next) {
        const struct edn *polled = edn_is(edn_at(mop, 0), "poll") ? edn_at(mop, 1) : NULL;
        for (const struct edn *key = edn_first_key(polled); key != NULL; key = edn_next_key(key)) {
            for (const struct edn *pair = key->next->first; pair != NULL; pair = pair->next) {
                fn(k, op, edn_int(key, -1), edn_int(edn_at(pair, 0), -1),
                   edn_int(edn_at(pair, 1), -1));
            }
        }
    }
}

void kafka_each_sent(struct kafka *k, const struct op *op, pair_fn fn)
{
    for (const struct edn *mop = op->value != NULL ? op->value->first : NULL; mop != NULL;
         mop = mop->next) {
        if (!edn_is(edn_at(mop, 0), "send")) {
            continue;
        }
        const struct edn *what = edn_at(mop, 2);
        bool told = what != NULL && edn_is_seq(what);
        fn(k, op, edn_int(edn_at(mop, 1), -1), told ? edn_int(edn_at(what, 0), -1) : -1,
           edn_int(told ? edn_at(what, 1) : what, -1));
    }
}

/* The operation's type counts, not the :f: transactions have sends and polls. */
bool kafka_is_data(const struct op *op)
{
    return op->process != HISTORY_NEMESIS &&
           (edn_is(op->f, "send") || edn_is(op->f, "poll") || edn_is(op->f, "txn"));
}

bool kafka_is_result(const struct op *op)
{
    return kafka_is_data(op) && op->type != HISTORY_INVOKE;
}

int kafka_group_number(struct kafka *k, const struct op *op)
{
    const struct edn *name = edn_get(op->map, "group");
    if (name == NULL) {
        return -1;
    }
    for (unsigned i = 0; i < k->n_groups; i++) {
        if (edn_equal(k->groups[i], name)) {
            return (int)i;
        }
    }
    if (k->n_groups == GROUPS_MAX) {
        k->report->unknown = "too many groups for this checker";
        return -1;
    }
    k->groups[k->n_groups] = name;
    return (int)k->n_groups++;
}

int kafka_compare_known(const void *a, const void *b)
{
    const struct known *x = a, *y = b;
    if (x->key != y->key) {
        return x->key < y->key ? -1 : 1;
    }
    return x->offset < y->offset ? -1 : x->offset > y->offset;
}

size_t kafka_first_known(const struct kafka *k, int64_t key, int64_t offset)
{
    size_t low = 0, high = k->n_known;
    struct known wanted = {.key = key, .offset = offset};
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (kafka_compare_known(&k->known[middle], &wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
