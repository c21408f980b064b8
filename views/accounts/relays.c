#include "views/accounts/relays.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include <sodium.h>

#include "base/text/strbuf.h"
#include "views/accounts/priv.h"
#include "views/text.h"

#define TOKEN_PREFIX "wr_"
#define RANDOM_CHARS 43

/* What operators set for a relay; the values are the kinds of keys. */
enum mark { MARK_TRUSTED = 'Q', MARK_DRAINED = 'D' };

/* --- Names and tokens --- */

bool account_relay_name_valid(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.");
    return n > 0 && n <= ACCOUNT_RELAY_NAME_MAX && name[n] == '\0' &&
           strchr("-_.", name[0]) == NULL;
}

void account_relay_token_make(const char *name, const uint8_t random[ACCOUNT_RANDOM_SIZE],
                              char ret_token[ACCOUNT_RELAY_TOKEN_SIZE],
                              uint8_t ret_hash[ACCOUNT_HASH_SIZE])
{
    assert(account_relay_name_valid(name));
    size_t n = str_print(ret_token, ACCOUNT_RELAY_TOKEN_SIZE, TOKEN_PREFIX "%s_", name);
    sodium_bin2base64(ret_token + n, RANDOM_CHARS + 1, random, ACCOUNT_RANDOM_SIZE,
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    account_secret_hash(ret_token, ret_hash);
}

bool account_relay_token_name(const char *token, char ret_name[ACCOUNT_RELAY_NAME_MAX + 1])
{
    const size_t skip = strlen(TOKEN_PREFIX);
    size_t len = strnlen(token, ACCOUNT_RELAY_TOKEN_SIZE);
    if (len == ACCOUNT_RELAY_TOKEN_SIZE || len <= skip + 1 + RANDOM_CHARS ||
        strncmp(token, TOKEN_PREFIX, skip) != 0) {
        return false;
    }
    size_t n = len - skip - 1 - RANDOM_CHARS;
    memcpy(ret_name, token + skip, n);
    ret_name[n] = '\0';
    return token[skip + n] == '_' && account_relay_name_valid(ret_name);
}

/* --- The fold --- */

/* An absent relay has no token. */
static int relay_get(struct fold_txn *txn, const char *name, struct view_key *ret_key,
                     Weir__RelayAdd **ret_relay)
{
    view_key_begin(ret_key, 'R', name);
    return value_get(txn, ret_key, &weir__relay_add__descriptor, ret_relay);
}

/* Sets the verdict if there would be too many. */
static int change_count(struct account_fold *f, int change)
{
    struct view_key k;
    int64_t n = 0;
    view_key_init(&k, 'N');
    int rc = value_get_number(f->txn, &k, &n);
    if (rc != 0) {
        return rc;
    }
    n = MAX(n, 0) + change;
    if (n > ACCOUNT_RELAYS_MAX) {
        return account_refuse(f, VERDICT_LIMIT);
    }
    return value_put_number(f->txn, &k, n);
}

static bool is_region(const char *name)
{
    return name[0] == '\0' || account_relay_name_valid(name);
}

static bool is_valid(const Weir__RelayAdd *m)
{
    return account_relay_name_valid(m->name) && m->token_hash.len == ACCOUNT_HASH_SIZE &&
           m->public_url[0] != '\0' && text_valid_within(m->public_url, ACCOUNT_RELAY_URL_MAX) &&
           is_region(m->region) && is_region(m->upstream_region);
}

int account_fold_relay_add(struct account_fold *f, const Weir__RelayAdd *m)
{
    Weir__RelayAdd *known = NULL;
    struct view_key k;
    if (!is_valid(m)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = relay_get(f->txn, m->name, &k, &known);
    if (rc != 0) {
        return rc;
    }
    if (known->token_hash.len != 0) {
        return account_refuse(f, VERDICT_EXISTS);
    }
    rc = change_count(f, 1);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    Weir__RelayAdd stored = *m;
    stored.time = f->record->append_ms;
    return value_put(f->txn, &k, &stored.base);
}

static int put_mark(struct fold_txn *txn, enum mark mark, const char *name, bool is_set)
{
    struct view_key k;
    view_key_begin(&k, (char)mark, name);
    return is_set ? value_put_number(txn, &k, 1) : fold_delete(txn, k.data, k.len);
}

static int fold_mark(struct account_fold *f, enum mark mark, const char *name, bool is_set)
{
    Weir__RelayAdd *known = NULL;
    struct view_key k;
    if (!account_relay_name_valid(name)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = relay_get(f->txn, name, &k, &known);
    if (rc != 0) {
        return rc;
    }
    if (known->token_hash.len != ACCOUNT_HASH_SIZE) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    return put_mark(f->txn, mark, name, is_set);
}

int account_fold_relay_trust(struct account_fold *f, const Weir__RelayTrust *m)
{
    return fold_mark(f, MARK_TRUSTED, m->name, m->trusted);
}

int account_fold_relay_drain(struct account_fold *f, const Weir__RelayDrain *m)
{
    return fold_mark(f, MARK_DRAINED, m->name, m->drained);
}

int account_fold_relay_revoke(struct account_fold *f, const Weir__RelayRevoke *m)
{
    Weir__RelayAdd *known = NULL;
    struct view_key k;
    if (!account_relay_name_valid(m->name)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = relay_get(f->txn, m->name, &k, &known);
    if (rc != 0) {
        return rc;
    }
    if (known->token_hash.len != ACCOUNT_HASH_SIZE) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    const struct view_key revoked = view_key_of('X', known->token_hash.data, ACCOUNT_HASH_SIZE);
    rc = fold_put(f->txn, revoked.data, revoked.len, "", 0);
    if (rc == 0) {
        rc = fold_delete(f->txn, k.data, k.len);
    }
    if (rc == 0) {
        rc = put_mark(f->txn, MARK_TRUSTED, m->name, false);
    }
    if (rc == 0 && fold_rules(f->txn) >= VIEW_RULES_12) {
        rc = put_mark(f->txn, MARK_DRAINED, m->name, false);
    }
    return rc == 0 ? change_count(f, -1) : rc;
}

int account_fold_cache_purge(struct account_fold *f, const Weir__CachePurge *m)
{
    bool is_wrong = m->channel[0] != '\0' && !name_valid(m->channel);
    return is_wrong ? account_refuse(f, VERDICT_MALFORMED) : 0;
}

/* --- Queries --- */

struct relay_walk {
    accounts_relay_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct relay_walk *w = data;
    Weir__RelayAdd *relay = NULL;
    int rc = value_unpack(kv->txn, kv->value, kv->value_len, &weir__relay_add__descriptor, &relay);
    if (rc != 0) {
        return rc;
    }
    return is_valid(relay) ? w->cb(w->data, relay) : WEIR_ECORRUPT;
}

int accounts_relays(struct views *views, accounts_relay_cb cb, void *data)
{
    const struct view_key all = account_key('R', "");
    struct relay_walk w = {cb, data};
    return accounts_scan(views, ACCOUNT_RELAYS_KEY, &all, walk_one, &w);
}

static bool has_mark(struct views *views, enum mark mark, const char *name)
{
    struct fold_txn *txn = NULL;
    struct view_key k;
    int64_t value = 0;
    if (views_read_key(views, VIEW_ACCOUNTS, ACCOUNT_RELAYS_KEY, &txn) != 0) {
        return false;
    }
    view_key_begin(&k, (char)mark, name);
    int rc = value_get_number(txn, &k, &value);
    views_read_end(txn);
    return rc == 0 && value == 1;
}

bool accounts_relay_is_trusted(struct views *views, const char *name)
{
    return has_mark(views, MARK_TRUSTED, name);
}

bool accounts_relay_is_drained(struct views *views, const char *name)
{
    return has_mark(views, MARK_DRAINED, name);
}

bool accounts_relay_was_revoked(struct views *views, const char *token)
{
    uint8_t hash[ACCOUNT_HASH_SIZE];
    account_secret_hash(token, hash);
    const struct view_key k = view_key_of('X', hash, sizeof(hash));
    return accounts_find(views, ACCOUNT_RELAYS_KEY, &k) == 0;
}
