#include "views/accounts/invites.h"

#include <string.h>

#include <sodium.h>

#include "views/accounts/priv.h"
#include "views/text.h"

#define INVITE_BYTES_MAX 128

enum use_state { USE_NONE = -1, USE_RESERVED, USE_SPENT }; /* stored */

/* --- Stored values --- */

/* The only kind below rules level 15. Its value ends with its user. */
static bool is_single(const struct account_invite *invite)
{
    return invite->group == 0 && invite->n_uses == 1;
}

static int invite_read(struct fold_txn *txn, const uint8_t hash[ACCOUNT_HASH_SIZE],
                       struct account_invite *ret)
{
    struct cursor c;
    int rc = view_read(txn, KEY(account_invites, hash), &c);
    if (rc != 0) {
        return rc;
    }
    *ret = (struct account_invite){.n_uses = 1, .is_of_operator = true};
    memcpy(ret->hash, hash, sizeof(ret->hash));
    ret->expires_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret->by, sizeof(ret->by));
    text_take(&c, ret->user, sizeof(ret->user));
    ret->n_used = ret->user[0] != '\0';
    if (cursor_left(&c) > 0) {
        ret->n_uses = cursor_be32(&c);
        ret->n_used = cursor_be32(&c);
        ret->group = cursor_be64(&c);
        text_take(&c, ret->channel, sizeof(ret->channel));
        ret->is_of_operator = cursor_u8(&c) != 0;
        ret->offset = (int64_t)cursor_be64(&c);
    }
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

static int invite_of_entry(const struct stored_key *kv, struct account_invite *ret)
{
    int rc = invite_read(kv->txn, stored_hash(kv, "code"), ret);
    return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
}

static int invite_put(struct fold_txn *txn, const struct account_invite *invite)
{
    struct bytes b;
    bytes_init(&b, INVITE_BYTES_MAX);
    bytes_put_be64(&b, (uint64_t)invite->expires_ms);
    text_put(&b, invite->by);
    text_put(&b, invite->user);
    if (!is_single(invite)) {
        bytes_put_be32(&b, invite->n_uses);
        bytes_put_be32(&b, invite->n_used);
        bytes_put_be64(&b, invite->group);
        text_put(&b, invite->channel);
        bytes_put_u8(&b, invite->is_of_operator);
        bytes_put_be64(&b, (uint64_t)invite->offset);
    }
    return view_put_bytes(txn, KEY(account_invites, invite->hash), &b);
}

static int index_invite(struct fold_txn *txn, const struct account_invite *invite, bool present)
{
    if (fold_rules(txn) < GROUP_RULES) {
        return 0;
    }
    return view_set(txn,
                    KEY(account_invites_by_group, invite->group, invite->expires_ms, invite->hash),
                    present);
}

static int index_older(const struct view_migration *migration, const struct stored_key *kv)
{
    struct account_invite invite;
    (void)migration;
    int rc = invite_of_entry(kv, &invite);
    return rc == 0 ? index_invite(kv->txn, &invite, true) : rc;
}

const struct view_migration account_invites_migration = {MIGRATION_INVITES, GROUP_RULES,
                                                         &account_invites, index_older};

/* --- Removing --- */

static int remove_invite(struct fold_txn *txn, const struct account_invite *invite)
{
    int rc = view_delete_all(txn, KEY(account_invite_uses, invite->hash));
    if (rc != 0) {
        return rc;
    }
    rc = index_invite(txn, invite, false);
    return rc == 0 ? view_delete(txn, KEY(account_invites, invite->hash)) : rc;
}

struct sweep {
    int64_t until_ms;
    unsigned n_left;
};

static int remove_if_expired(void *data, const struct stored_key *kv)
{
    struct sweep *sweep = data;
    struct account_invite invite;
    if (stored_number(kv, "expires_ms") > sweep->until_ms) {
        sweep->n_left++;
        return 0;
    }
    int rc = invite_of_entry(kv, &invite);
    return rc == 0 ? remove_invite(kv->txn, &invite) : rc;
}

int account_invites_remove(struct fold_txn *txn, uint64_t group)
{
    struct sweep all = {.until_ms = INT64_MAX};
    return view_scan(txn, KEY(account_invites_by_group, group), remove_if_expired, &all);
}

int account_fold_invite_revoke(struct account_fold *f, const Weir__InviteRevoke *m)
{
    struct account_invite invite;
    if (m->hash.len != ACCOUNT_HASH_SIZE) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = invite_read(f->txn, m->hash.data, &invite);
    if (rc == WEIR_ENOTFOUND) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    return rc == 0 ? remove_invite(f->txn, &invite) : rc;
}

/* --- Creating --- */

/* A group never stores more than its limit, so nothing was removed if this refuses. */
static int make_room(struct account_fold *f, uint64_t group)
{
    struct sweep sweep = {.until_ms = f->record->append_ms};
    int rc = view_find(f->txn, KEY(account_groups, group));
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? account_refuse(f, VERDICT_NOT_FOUND) : rc;
    }
    rc = view_scan(f->txn, KEY(account_invites_by_group, group), remove_if_expired, &sweep);
    return rc == 0 && sweep.n_left >= GROUP_INVITES_MAX ? account_refuse(f, VERDICT_LIMIT) : rc;
}

static int take_terms(struct account_fold *f, const Weir__InviteCreate *m,
                      struct account_invite *invite)
{
    if (m->uses > INVITE_USES_MAX || (m->channel[0] != '\0' && !name_valid(m->channel))) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    invite->n_uses = m->uses != 0 ? m->uses : 1;
    if (m->group == 0) {
        return 0;
    }
    invite->group = m->group;
    invite->offset = f->record->offset;
    invite->is_of_operator = m->of_operator;
    text_copy(invite->channel, sizeof(invite->channel), m->channel);
    return make_room(f, m->group);
}

int account_fold_invite_create(struct account_fold *f, const Weir__InviteCreate *m)
{
    struct account_invite invite = {
        .expires_ms = m->expires_ms, .n_uses = 1, .is_of_operator = true};
    if (m->hash.len != ACCOUNT_HASH_SIZE || strlen(m->by) > NAME_LEN_MAX || m->expires_ms <= 0) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = view_find(f->txn, KEY(account_invites, m->hash.data));
    if (rc != WEIR_ENOTFOUND) {
        f->verdict = VERDICT_EXISTS;
        return rc;
    }
    memcpy(invite.hash, m->hash.data, sizeof(invite.hash));
    text_copy(invite.by, sizeof(invite.by), m->by);
    rc = fold_rules(f->txn) >= GROUP_RULES ? take_terms(f, m, &invite) : 0;
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = index_invite(f->txn, &invite, true);
    return rc == 0 ? invite_put(f->txn, &invite) : rc;
}

/* --- Using --- */

static int use_single(struct account_fold *f, struct account_invite *invite, const char *user)
{
    if (invite->user[0] != '\0') {
        /* The same person may try again. */
        f->verdict = strcmp(invite->user, user) == 0 ? VERDICT_OK : VERDICT_EXISTS;
        return 0;
    }
    text_copy(invite->user, sizeof(invite->user), user);
    return invite_put(f->txn, invite);
}

static int take_use(struct account_fold *f, struct account_invite *invite, const Weir__InviteUse *m)
{
    const struct table_key *key = KEY(account_invite_uses, invite->hash, m->user);
    int64_t state = USE_NONE;
    int rc = view_get_number(f->txn, key, &state);
    if (rc != 0) {
        return rc;
    }
    if (state == USE_NONE && invite->n_used >= invite->n_uses) {
        return account_refuse(f, VERDICT_EXISTS);
    }
    invite->n_used += state == USE_NONE;
    rc = view_put_number(f->txn, key, m->joins ? USE_SPENT : USE_RESERVED);
    return rc == 0 ? invite_put(f->txn, invite) : rc;
}

static int use_for_group(struct account_fold *f, struct account_invite *invite,
                         const Weir__InviteUse *m)
{
    struct account_group group;
    int rc = view_find(f->txn, KEY(account_group_members, invite->group, m->user));
    if (rc != WEIR_ENOTFOUND) {
        return rc; /* a member takes no use */
    }
    int64_t removal = -1;
    rc = view_get_number(f->txn, KEY(account_group_removals, invite->group, m->user), &removal);
    if (rc != 0) {
        return rc;
    }
    if (removal > invite->offset) {
        return account_refuse(f, VERDICT_BANNED);
    }
    rc = account_group_get(f->txn, invite->group, &group);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? WEIR_ECORRUPT : rc;
    }
    rc = account_group_require_room(f, &group);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = take_use(f, invite, m);
    if (rc != 0 || f->verdict != VERDICT_OK || !m->joins) {
        return rc;
    }
    return account_group_add(f, &group, m->user);
}

int account_fold_invite_use(struct account_fold *f, const Weir__InviteUse *m)
{
    struct account_invite invite;
    if (m->hash.len != ACCOUNT_HASH_SIZE || !name_valid(m->user)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = invite_read(f->txn, m->hash.data, &invite);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && invite.expires_ms <= f->record->append_ms)) {
        return account_refuse(f, VERDICT_NOT_FOUND);
    }
    if (rc != 0) {
        return rc;
    }
    if (is_single(&invite)) {
        return use_single(f, &invite, m->user);
    }
    return invite.group != 0 ? use_for_group(f, &invite, m) : take_use(f, &invite, m);
}

/* --- Queries --- */

void account_invite_key(const uint8_t hash[ACCOUNT_HASH_SIZE], char ret_key[ACCOUNT_INVITE_KEY])
{
    sodium_bin2hex(ret_key, ACCOUNT_INVITE_KEY, hash, ACCOUNT_HASH_SIZE);
}

struct invite_search {
    const uint8_t *hash;
    struct account_invite *found;
};

static int search_invite(void *data, struct fold_txn *txn)
{
    const struct invite_search *search = data;
    return invite_read(txn, search->hash, search->found);
}

int accounts_invite(struct views *views, const uint8_t hash[ACCOUNT_HASH_SIZE],
                    struct account_invite *ret)
{
    return accounts_search(views, search_invite, &(struct invite_search){hash, ret});
}

struct invite_walk {
    struct view_range range;
    accounts_invite_cb cb;
    void *data;
};

static int visit_invite(void *data, const struct stored_key *kv)
{
    const struct invite_walk *walk = data;
    struct account_invite invite;
    int rc = invite_of_entry(kv, &invite);
    return rc == 0 ? walk->cb(walk->data, &invite) : rc;
}

static int walk_partition(void *data, struct fold_txn *txn)
{
    struct invite_walk *walk = data;
    int rc = view_scan_range(txn, walk->range, visit_invite, walk);
    return rc == 0 ? WEIR_ENOTFOUND : rc;
}

int accounts_invites(struct views *views, uint64_t group, int64_t now_ms, accounts_invite_cb cb,
                     void *data)
{
    const struct view_range valid = {.prefix = KEY(account_invites_by_group, group),
                                     .from = KEY(account_invites_by_group, group, now_ms + 1)};
    int rc = accounts_search(views, walk_partition, &(struct invite_walk){valid, cb, data});
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

struct removal_walk {
    int64_t from;
    accounts_removal_cb cb;
    void *data;
};

static int visit_removal(void *data, const struct stored_key *kv)
{
    const struct removal_walk *walk = data;
    struct account_group group;
    int64_t offset = 0;
    int rc = view_get_number(kv->txn, kv->parts, &offset);
    if (rc != 0 || offset < walk->from) {
        return rc;
    }
    rc = account_group_of_entry(kv, &group);
    return rc == 0 ? walk->cb(walk->data, &group, stored_text(kv, "user")) : rc;
}

int accounts_removals(struct views *views, uint32_t partition, int64_t from, accounts_removal_cb cb,
                      void *data)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, VIEW_ACCOUNTS, partition, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_scan(txn, KEY(account_group_removals), visit_removal,
                   &(struct removal_walk){from, cb, data});
    views_read_end(txn);
    return rc;
}
