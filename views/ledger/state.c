#include "views/ledger/state.h"

#include <string.h>

#include "views/text.h"

#define ENTRY_BYTES_MAX 16384
#define SUB_BYTES_MAX   256

int ledger_number_or_zero(struct fold_txn *txn, const struct table_key *key, int64_t *ret_number)
{
    *ret_number = 0;
    int rc = view_read_number(txn, key, ret_number);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Subscriptions --- */

static void sub_encode(struct bytes *b, const struct ledger_sub *s)
{
    bytes_put_be32(b, s->tier);
    bytes_put_u8(b, s->gift);
    text_put(b, s->by);
    bytes_put_be32(b, s->months_total);
    bytes_put_be64(b, (uint64_t)s->started_ms);
    bytes_put_be64(b, (uint64_t)s->expires_ms);
    bytes_put_be64(b, (uint64_t)s->last_offset);
}

static void sub_take(struct cursor *c, struct ledger_sub *s)
{
    s->tier = cursor_be32(c);
    s->gift = cursor_u8(c) != 0;
    text_take(c, s->by, sizeof(s->by));
    s->months_total = cursor_be32(c);
    s->started_ms = (int64_t)cursor_be64(c);
    s->expires_ms = (int64_t)cursor_be64(c);
    s->last_offset = (int64_t)cursor_be64(c);
}

int ledger_sub_decode(const char *channel, const char *user, const uint8_t *value, size_t len,
                      struct ledger_sub *ret_sub)
{
    struct cursor c;
    memset(ret_sub, 0, sizeof(*ret_sub));
    text_copy(ret_sub->channel, sizeof(ret_sub->channel), channel);
    text_copy(ret_sub->user, sizeof(ret_sub->user), user);
    cursor_init(&c, value, len);
    sub_take(&c, ret_sub);
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int ledger_sub_get(struct fold_txn *txn, const char *channel, const char *user,
                   struct ledger_sub *ret_sub)
{
    struct cursor value;
    int rc = view_read(txn, KEY(ledger_subscriptions, channel, user), &value);
    return rc == 0 ? ledger_sub_decode(channel, user, value.data, value.len, ret_sub) : rc;
}

int ledger_sub_put(struct fold_txn *txn, const struct ledger_sub *sub)
{
    struct bytes b;
    struct ledger_sub before;
    int rc = ledger_sub_get(txn, sub->channel, sub->user, &before);
    if (rc == 0 || rc == WEIR_ENOTFOUND) {
        rc =
            ledger_count_move(txn, sub->channel, rc == 0 ? before.expires_ms : -1, sub->expires_ms);
    }
    if (rc != 0) {
        return rc;
    }
    rc = view_set(txn, KEY(ledger_subscriptions_by_user, sub->user, sub->channel), true);
    if (rc != 0) {
        return rc;
    }
    bytes_init(&b, SUB_BYTES_MAX);
    sub_encode(&b, sub);
    return view_put_bytes(txn, KEY(ledger_subscriptions, sub->channel, sub->user), &b);
}

/* --- Plans --- */

int ledger_plan_get(struct fold_txn *txn, const char *id, struct ledger_plan *ret_plan)
{
    struct cursor c;
    int rc = view_read(txn, KEY(ledger_plans, id), &c);
    if (rc != 0) {
        return rc;
    }
    *ret_plan = (struct ledger_plan){0};
    text_copy(ret_plan->id, sizeof(ret_plan->id), id);
    ret_plan->version = cursor_be64(&c);
    ret_plan->tier = cursor_be32(&c);
    ret_plan->renews = cursor_u8(&c) != 0;
    ret_plan->until_ms = (int64_t)cursor_be64(&c);
    ret_plan->ended_ms = (int64_t)cursor_be64(&c);
    ret_plan->paid_tier = cursor_be32(&c);
    ret_plan->paid_minor = (int64_t)cursor_be64(&c);
    text_take(&c, ret_plan->currency, sizeof(ret_plan->currency));
    if (cursor_left(&c) > 0) {
        ret_plan->status_version = cursor_be64(&c);
        ret_plan->paused_ms = (int64_t)cursor_be64(&c);
        ret_plan->resume_until_ms = (int64_t)cursor_be64(&c);
    }
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int ledger_plan_get_of(struct fold_txn *txn, const char *channel, const char *user,
                       struct ledger_plan *ret_plan)
{
    struct cursor c;
    char id[LEDGER_PLAN_MAX + 1];
    int rc = view_read(txn, KEY(ledger_managed_plans, channel, user), &c);
    if (rc != 0) {
        return rc;
    }
    text_take(&c, id, sizeof(id));
    return cursor_ok(&c) ? ledger_plan_get(txn, id, ret_plan) : WEIR_ECORRUPT;
}

bool ledger_plan_runs(const struct ledger_plan *plan, int64_t now_ms)
{
    return plan->ended_ms == 0 && plan->renews && plan->paid_tier != 0 &&
           plan->until_ms + 2 * LEDGER_MONTH_MS > now_ms;
}

/* A user who subscribes again has several plans. A report about an old one must not hide the one
 * that is charged. */
static bool plan_replaces(const struct ledger_plan *plan, const struct ledger_plan *present,
                          uint32_t rules, int64_t now_ms)
{
    bool same_provider = strncmp(plan->id, present->id, strcspn(plan->id, ":") + 1) == 0;
    if (rules >= VIEW_RULES_5 &&
        ((same_provider && ledger_plan_runs(present, now_ms)) || plan->ended_ms != 0)) {
        return false;
    }
    return (rules >= VIEW_RULES_5 && ledger_plan_runs(plan, now_ms)) || present->ended_ms != 0 ||
           present->version <= plan->version;
}

int ledger_sub_unlink(struct fold_txn *txn, const struct ledger_sub *sub)
{
    int rc = view_delete(txn, KEY(ledger_subscriptions_by_user, sub->user, sub->channel));
    return rc == 0 ? view_delete(txn, KEY(ledger_managed_plans, sub->channel, sub->user)) : rc;
}

int ledger_plan_put(struct fold_txn *txn, const char *channel, const char *user,
                    const struct ledger_plan *plan, int64_t now_ms)
{
    struct ledger_plan newest = {0};
    struct bytes b;
    bytes_init(&b, SUB_BYTES_MAX);
    bytes_put_be64(&b, plan->version);
    bytes_put_be32(&b, plan->tier);
    bytes_put_u8(&b, plan->renews);
    bytes_put_be64(&b, (uint64_t)plan->until_ms);
    bytes_put_be64(&b, (uint64_t)plan->ended_ms);
    bytes_put_be32(&b, plan->paid_tier);
    bytes_put_be64(&b, (uint64_t)plan->paid_minor);
    text_put(&b, plan->currency);
    if (plan->status_version != 0 || plan->paused_ms != 0) {
        bytes_put_be64(&b, plan->status_version);
        bytes_put_be64(&b, (uint64_t)plan->paused_ms);
        bytes_put_be64(&b, (uint64_t)plan->resume_until_ms);
    }
    int rc = view_put_bytes(txn, KEY(ledger_plans, plan->id), &b);
    if (rc == 0) {
        rc = ledger_plan_get_of(txn, channel, user, &newest);
    }
    if (rc == 0 && (strcmp(newest.id, plan->id) == 0 ||
                    !plan_replaces(plan, &newest, fold_rules(txn), now_ms))) {
        return 0;
    }
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    return view_write(txn, KEY(ledger_managed_plans, channel, user), plan->id,
                      strlen(plan->id) + 1);
}

/* --- Entries --- */

int ledger_entry_put(struct fold_txn *txn, const struct ledger_entry *entry, const uint8_t *raw,
                     size_t raw_len)
{
    struct bytes b;
    bytes_init(&b, ENTRY_BYTES_MAX);
    bytes_put_be64(&b, (uint64_t)entry->append_ms);
    text_put(&b, entry->key);
    bytes_put_be32(&b, entry->tier);
    bytes_put_be32(&b, entry->months);
    bytes_put_u8(&b, (uint8_t)entry->kind);
    text_put(&b, entry->of);
    text_put(&b, entry->after.channel);
    text_put(&b, entry->after.user);
    sub_encode(&b, &entry->after);
    bytes_put(&b, raw, raw_len);
    return view_put_bytes(txn, KEY(ledger_entries, entry->offset), &b);
}

int ledger_entry_decode(const struct stored_key *kv, struct ledger_entry *ret_entry,
                        struct cursor *ret_packed)
{
    struct cursor c;
    memset(ret_entry, 0, sizeof(*ret_entry));
    ret_entry->partition = fold_partition(kv->txn);
    ret_entry->offset = stored_number(kv, "offset");
    cursor_init(&c, kv->value, kv->value_len);
    ret_entry->append_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret_entry->key, sizeof(ret_entry->key));
    ret_entry->tier = cursor_be32(&c);
    ret_entry->months = cursor_be32(&c);
    ret_entry->kind = (enum ledger_kind)cursor_u8(&c);
    text_take(&c, ret_entry->of, sizeof(ret_entry->of));
    text_take(&c, ret_entry->after.channel, sizeof(ret_entry->after.channel));
    text_take(&c, ret_entry->after.user, sizeof(ret_entry->after.user));
    sub_take(&c, &ret_entry->after);
    size_t n = cursor_left(&c);
    const uint8_t *raw = cursor_take(&c, n);
    if (ret_packed != NULL) {
        cursor_init(ret_packed, raw, n);
    }
    return cursor_ok(&c) && ret_entry->kind < LEDGER_KINDS ? 0 : WEIR_ECORRUPT;
}

int ledger_entry_get(struct fold_txn *txn, int64_t offset, struct ledger_entry *ret_entry,
                     struct cursor *ret_packed)
{
    const struct table_key *key = KEY(ledger_entries, offset);
    struct cursor value;
    int rc = view_read(txn, key, &value);
    if (rc != 0) {
        return rc;
    }
    const struct stored_key kv = {
        .txn = txn, .parts = key, .value = value.data, .value_len = value.len};
    return ledger_entry_decode(&kv, ret_entry, ret_packed);
}

/* --- Balances --- */

void ledger_balance_name(const char *currency, const char *account,
                         char ret_name[LEDGER_BALANCE_MAX + 1])
{
    size_t n = strlen(currency);
    memcpy(ret_name, currency, n);
    if (n > 0) {
        ret_name[n++] = ' ';
    }
    text_copy(ret_name + n, LEDGER_BALANCE_MAX + 1 - n, account);
}
