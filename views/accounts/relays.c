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

/* Sets the verdict if there would be too many. */
static int change_count(struct account_fold *f, int change)
{
    int64_t n = 0;
    int rc = view_get_number(f->txn, KEY(account_relay_count), &n);
    if (rc != 0) {
        return rc;
    }
    n = MAX(n, 0) + change;
    if (n > ACCOUNT_RELAYS_MAX) {
        return account_refuse(f, VERDICT_LIMIT);
    }
    return view_put_number(f->txn, KEY(account_relay_count), n);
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
    if (!is_valid(m)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = view_get(f->txn, KEY(account_relays, m->name), &known);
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
    return view_put(f->txn, KEY(account_relays, m->name), &stored.base);
}

static int relay_require(struct account_fold *f, const char *name, Weir__RelayAdd **ret_relay)
{
    if (!account_relay_name_valid(name)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = view_get(f->txn, KEY(account_relays, name), ret_relay);
    if (rc == 0 && (*ret_relay)->token_hash.len != ACCOUNT_HASH_SIZE) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    return rc;
}

static int fold_mark(struct account_fold *f, const struct view_table *marks, const char *name,
                     bool is_set)
{
    Weir__RelayAdd *known = NULL;
    int rc = relay_require(f, name, &known);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    const struct table_key *key = KEY(*marks, name);
    return is_set ? view_put_number(f->txn, key, 1) : view_delete(f->txn, key);
}

int account_fold_relay_trust(struct account_fold *f, const Weir__RelayTrust *m)
{
    return fold_mark(f, &account_trusted_relays, m->name, m->trusted);
}

int account_fold_relay_drain(struct account_fold *f, const Weir__RelayDrain *m)
{
    return fold_mark(f, &account_drained_relays, m->name, m->drained);
}

int account_fold_relay_revoke(struct account_fold *f, const Weir__RelayRevoke *m)
{
    Weir__RelayAdd *known = NULL;
    int rc = relay_require(f, m->name, &known);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = view_set(f->txn, KEY(account_revoked_relays, known->token_hash.data), true);
    if (rc == 0) {
        rc = view_delete(f->txn, KEY(account_relays, m->name));
    }
    if (rc == 0) {
        rc = view_delete(f->txn, KEY(account_trusted_relays, m->name));
    }
    if (rc == 0 && fold_rules(f->txn) >= VIEW_RULES_12) {
        rc = view_delete(f->txn, KEY(account_drained_relays, m->name));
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
    int rc = stored_message(kv, &relay);
    if (rc != 0) {
        return rc;
    }
    return is_valid(relay) ? w->cb(w->data, relay) : WEIR_ECORRUPT;
}

int accounts_relays(struct views *views, accounts_relay_cb cb, void *data)
{
    struct relay_walk w = {cb, data};
    return accounts_scan(views, ACCOUNT_RELAYS_KEY, KEY(account_relays), walk_one, &w);
}

bool accounts_relay_is_trusted(struct views *views, const char *name)
{
    return accounts_find(views, ACCOUNT_RELAYS_KEY, KEY(account_trusted_relays, name)) == 0;
}

bool accounts_relay_is_drained(struct views *views, const char *name)
{
    return accounts_find(views, ACCOUNT_RELAYS_KEY, KEY(account_drained_relays, name)) == 0;
}

bool accounts_relay_was_revoked(struct views *views, const char *token)
{
    uint8_t hash[ACCOUNT_HASH_SIZE];
    account_secret_hash(token, hash);
    return accounts_find(views, ACCOUNT_RELAYS_KEY, KEY(account_revoked_relays, hash)) == 0;
}
