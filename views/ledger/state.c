#include "views/ledger/state.h"

#include <string.h>

#include "views/text.h"

#define ENTRY_BYTES_MAX 16384
#define SUB_BYTES_MAX   256

void ledger_key_entry(struct view_key *k, int64_t offset)
{
    view_key_init(k, 'e');
    view_key_number(k, offset);
}

/* --- Subscriptions: u32 tier, u8 gift, by, u32 months, u64 started ms, u64 expires ms, u64
 * newest offset --- */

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

static void sub_key(struct view_key *k, const char *channel, const char *user)
{
    view_key_begin(k, 's', channel);
    view_key_text(k, user);
}

int ledger_sub_get(struct fold_txn *txn, const char *channel, const char *user,
                   struct ledger_sub *ret_sub)
{
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    sub_key(&k, channel, user);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    return rc == 0 ? ledger_sub_decode(channel, user, value, len, ret_sub) : rc;
}

int ledger_sub_put(struct fold_txn *txn, const struct ledger_sub *sub)
{
    struct view_key k;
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
    view_key_begin(&k, 'x', sub->user);
    view_key_text(&k, sub->channel);
    rc = fold_put(txn, k.data, k.len, "", 0);
    if (rc != 0) {
        return rc;
    }
    sub_key(&k, sub->channel, sub->user);
    bytes_init(&b, SUB_BYTES_MAX);
    sub_encode(&b, sub);
    return value_put_bytes(txn, &k, &b);
}

/* --- Numbers by idempotency key --- */

int ledger_number_get(struct fold_txn *txn, char kind, const char *key, int64_t *ret_number)
{
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    view_key_begin(&k, kind, key);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    if (rc == 0 && len != 8) {
        rc = WEIR_ECORRUPT;
    }
    if (rc == 0) {
        *ret_number = (int64_t)load_be64(value);
    }
    return rc;
}

int ledger_number_put(struct fold_txn *txn, char kind, const char *key, int64_t number)
{
    struct view_key k;
    view_key_begin(&k, kind, key);
    return value_put_number(txn, &k, number);
}

/* --- Plans --- */

int ledger_plan_get(struct fold_txn *txn, const char *id, struct ledger_plan *ret_plan)
{
    struct view_key k;
    struct cursor c;
    view_key_begin(&k, 'p', id);
    int rc = value_read(txn, &k, &c);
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

static void plan_key_of(struct view_key *k, const char *channel, const char *user)
{
    view_key_begin(k, 'q', channel);
    view_key_text(k, user);
}

int ledger_plan_get_of(struct fold_txn *txn, const char *channel, const char *user,
                       struct ledger_plan *ret_plan)
{
    struct view_key k;
    struct cursor c;
    char id[LEDGER_PLAN_MAX + 1];
    plan_key_of(&k, channel, user);
    int rc = value_read(txn, &k, &c);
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
    struct view_key index, managed;
    view_key_begin(&index, 'x', sub->user);
    view_key_text(&index, sub->channel);
    plan_key_of(&managed, sub->channel, sub->user);
    int rc = fold_delete(txn, index.data, index.len);
    return rc == 0 ? fold_delete(txn, managed.data, managed.len) : rc;
}

int ledger_plan_put(struct fold_txn *txn, const char *channel, const char *user,
                    const struct ledger_plan *plan, int64_t now_ms)
{
    struct view_key k;
    struct ledger_plan newest = {0};
    struct bytes b;
    view_key_begin(&k, 'p', plan->id);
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
    int rc = value_put_bytes(txn, &k, &b);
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
    plan_key_of(&k, channel, user);
    bytes_init(&b, SUB_BYTES_MAX);
    text_put(&b, plan->id);
    return value_put_bytes(txn, &k, &b);
}

/* --- Entries: u64 append ms, key, u32 tier, u32 months, u8 kind, key refunded, channel, user,
 * the subscription after it, the packed record --- */

int ledger_entry_put(struct fold_txn *txn, const struct ledger_entry *entry, const uint8_t *raw,
                     size_t raw_len)
{
    struct view_key k;
    struct bytes b;
    ledger_key_entry(&k, entry->offset);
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
    return value_put_bytes(txn, &k, &b);
}

int ledger_entry_decode(uint32_t partition, const uint8_t *key, size_t key_len,
                        const uint8_t *value, size_t len, struct ledger_entry *ret_entry,
                        const uint8_t **ret_raw, size_t *ret_raw_len)
{
    struct cursor c;
    if (key_len != 9) {
        return WEIR_ECORRUPT;
    }
    memset(ret_entry, 0, sizeof(*ret_entry));
    ret_entry->partition = partition;
    ret_entry->offset = (int64_t)load_be64(key + 1);
    cursor_init(&c, value, len);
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
    if (ret_raw != NULL) {
        *ret_raw = raw;
        *ret_raw_len = n;
    }
    return cursor_ok(&c) && ret_entry->kind < LEDGER_KINDS ? 0 : WEIR_ECORRUPT;
}

int ledger_entry_raw(struct fold_txn *txn, uint32_t partition, int64_t offset,
                     struct ledger_entry *ret_entry, const uint8_t **ret_raw, size_t *ret_raw_len)
{
    struct view_key k;
    const uint8_t *value = NULL;
    size_t len = 0;
    ledger_key_entry(&k, offset);
    int rc = fold_read(txn, k.data, k.len, &value, &len);
    return rc == 0 ? ledger_entry_decode(partition, k.data, k.len, value, len, ret_entry, ret_raw,
                                         ret_raw_len)
                   : rc;
}

int ledger_entry_get(struct fold_txn *txn, uint32_t partition, int64_t offset,
                     struct ledger_entry *ret_entry)
{
    return ledger_entry_raw(txn, partition, offset, ret_entry, NULL, NULL);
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

int ledger_balance_get(struct fold_txn *txn, const char *account, int64_t *ret_minor)
{
    *ret_minor = 0;
    int rc = ledger_number_get(txn, 'a', account, ret_minor);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int ledger_balance_put(struct fold_txn *txn, const char *account, int64_t minor)
{
    return ledger_number_put(txn, 'a', account, minor);
}
