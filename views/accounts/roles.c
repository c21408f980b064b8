/* Roles of users in channels and in the cluster. */
#include <string.h>

#include "views/accounts/priv.h"
#include "views/receipts/receipts.h"
#include "views/text.h"
#include "views/user_index.h"

/* The key under which roles in the cluster are produced. No channel has this name. */
#define CLUSTER_KEY "*"

static const char *const names[] = {
    [ACCOUNT_NONE] = "",
    [ACCOUNT_VIP] = "vip",
    [ACCOUNT_MODERATOR] = "moderator",
    [ACCOUNT_EDITOR] = "editor",
    [ACCOUNT_OWNER] = "owner",
    [ACCOUNT_STAFF] = "staff",
    [ACCOUNT_OPERATOR] = "operator",
};

const char *account_role_name(enum account_role role)
{
    return names[role];
}

bool account_role_parse(const char *name, bool cluster, enum account_role *ret_role)
{
    for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        bool fits = i == ACCOUNT_NONE ||
                    (cluster ? i >= ACCOUNT_STAFF : i != ACCOUNT_OWNER && i < ACCOUNT_STAFF);
        if (fits && strcmp(names[i], name) == 0) {
            *ret_role = (enum account_role)i;
            return true;
        }
    }
    return false;
}

const char *account_role_key(const char *channel)
{
    return channel[0] != '\0' ? channel : CLUSTER_KEY;
}

static int role_decode(const uint8_t *value, size_t len, struct account_role_entry *ret)
{
    struct cursor c;
    cursor_init(&c, value, len);
    uint32_t role = cursor_u8(&c);
    ret->since_ms = (int64_t)cursor_be64(&c);
    text_take(&c, ret->by, sizeof(ret->by));
    ret->role = (enum account_role)role;
    return cursor_ok(&c) && role <= ACCOUNT_OPERATOR ? 0 : WEIR_ECORRUPT;
}

static int count_role(void *n, const struct stored_key *kv)
{
    (void)kv;
    ++*(unsigned *)n;
    return 0;
}

/* Sets the verdict if the channel has no room for this user's role. */
static int check_room(struct account_fold *f, const Weir__RoleSet *m)
{
    unsigned n = 0;
    int rc = view_find(f->txn, KEY(account_roles, m->channel, m->user));
    if (rc == WEIR_ENOTFOUND) {
        rc = view_scan(f->txn, KEY(account_roles, m->channel), count_role, &n);
    }
    return rc == 0 && n >= ACCOUNT_ROLES_MAX ? account_refuse(f, VERDICT_LIMIT) : rc;
}

static int set_role(struct account_fold *f, const Weir__RoleSet *m)
{
    enum account_role role;
    struct bytes b;
    bool cluster = m->channel[0] == '\0', setup = cluster && strcmp(m->by, "setup") == 0;
    if ((!cluster && !name_valid(m->channel)) || !name_valid(m->user) ||
        !account_role_parse(m->role, cluster, &role) || strlen(m->by) > NAME_LEN_MAX) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = setup ? view_find(f->txn, KEY(account_setup_done)) : WEIR_ENOTFOUND;
    if (rc == WEIR_ENOTFOUND) {
        rc = role == ACCOUNT_OPERATOR ? view_set(f->txn, KEY(account_setup_done), true) : 0;
    } else if (rc == 0) {
        return account_refuse(f, VERDICT_EXISTS);
    }
    if (rc == 0 && !cluster && role != ACCOUNT_NONE && fold_rules(f->txn) >= VIEW_RULES_8) {
        rc = check_room(f, m);
    }
    if (rc == 0 && !cluster && f->verdict == VERDICT_OK) {
        rc = user_index_set(f->txn, INDEX_ROLES, m->user, m->channel, 0, role != ACCOUNT_NONE);
    }
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    f->outcome->user = m->user;
    f->outcome->channel = cluster ? NULL : m->channel;
    if (role == ACCOUNT_NONE) {
        return view_delete(f->txn, KEY(account_roles, m->channel, m->user));
    }
    bytes_init(&b, 128);
    bytes_put_u8(&b, (uint8_t)role);
    bytes_put_be64(&b, (uint64_t)f->record->append_ms);
    text_put(&b, m->by);
    return view_put_bytes(f->txn, KEY(account_roles, m->channel, m->user), &b);
}

int account_fold_role_set(struct account_fold *f, const Weir__RoleSet *m)
{
    const struct fold_record *record = f->record;
    int rc = receipt_judge(f->txn, m->channel, m->request, record->append_ms, &f->detail);
    if (rc != 0) {
        return rc > 0 ? account_refuse(f, (enum verdict)rc) : rc;
    }
    rc = set_role(f, m);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    return receipt_put(f->txn, m->channel, m->request, record->offset, record->append_ms);
}

/* Roles in the cluster have no entry. */
static int describe_role(const struct stored_key *s, struct user_index_entry *e)
{
    if (stored_text(s, "channel")[0] == '\0') {
        return 0;
    }
    bool fits = stored_name(s, "channel", e->channel) && stored_name(s, "user", e->user);
    return fits ? 0 : WEIR_ECORRUPT;
}

const struct user_index account_roles_index = USER_INDEX(ROLES, &account_roles, describe_role);

int account_role_remove(struct fold_txn *txn, const char *channel, const char *user)
{
    int rc = user_index_set(txn, INDEX_ROLES, user, channel, 0, false);
    return rc == 0 ? view_delete(txn, KEY(account_roles, channel, user)) : rc;
}

static int remove_one(void *txn, const struct stored_key *kv)
{
    return account_role_remove(txn, stored_text(kv, "channel"), stored_text(kv, "user"));
}

int account_roles_remove(struct fold_txn *txn, const char *channel)
{
    return view_scan(txn, KEY(account_roles, channel), remove_one, txn);
}

/* --- Queries --- */

int accounts_given_role(struct views *views, const char *channel, const char *user,
                        struct account_role_entry *ret_entry)
{
    struct fold_txn *txn = NULL;
    struct cursor value;
    *ret_entry = (struct account_role_entry){.role = ACCOUNT_NONE};
    int rc = views_read_key(views, VIEW_ACCOUNTS, account_role_key(channel), &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_read(txn, KEY(account_roles, channel, user), &value);
    if (rc == 0) {
        rc = role_decode(value.data, value.len, ret_entry);
    }
    views_read_end(txn);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int read_role(struct views *views, const char *channel, const char *user,
                     enum account_role *ret_role)
{
    struct account_role_entry entry;
    int rc = accounts_given_role(views, channel, user, &entry);
    *ret_role = entry.role;
    return rc;
}

int accounts_channel_role(struct views *views, const char *channel, const char *user,
                          enum account_role *ret_role)
{
    struct account_channel ch;
    *ret_role = ACCOUNT_NONE;
    int rc = name_valid(user) ? accounts_channel(views, channel, &ch) : WEIR_ENOTFOUND;
    if (rc == 0 && strcmp(ch.owner, user) == 0) {
        *ret_role = ACCOUNT_OWNER;
        return 0;
    }
    return rc != 0 ? rc : read_role(views, channel, user, ret_role);
}

int accounts_role(struct views *views, const char *channel, const char *user,
                  enum account_role *ret_role)
{
    *ret_role = ACCOUNT_NONE;
    if (!name_valid(user) || (channel[0] != '\0' && !name_valid(channel))) {
        return WEIR_ENOTFOUND;
    }
    int rc = read_role(views, "", user, ret_role);
    if (rc != 0 || channel[0] == '\0' || *ret_role != ACCOUNT_NONE) {
        return rc;
    }
    return accounts_channel_role(views, channel, user, ret_role);
}

struct own_roles {
    struct views *views;
    const char *user;
    accounts_name_cb cb;
    void *data;
};

static int visit_indexed(void *data, const char *channel, int64_t number)
{
    const struct own_roles *o = data;
    (void)number;
    return o->cb(o->data, channel);
}

static int visit_if_given(void *data, const struct account_channel *ch)
{
    const struct own_roles *o = data;
    enum account_role role = ACCOUNT_NONE;
    int rc = read_role(o->views, ch->name, o->user, &role);
    return rc == 0 && role != ACCOUNT_NONE ? o->cb(o->data, ch->name) : rc;
}

int accounts_roles_of(struct views *views, const char *user, accounts_name_cb cb, void *data)
{
    struct own_roles o = {views, user, cb, data};
    if (!user_index_complete(views, VIEW_ACCOUNTS)) {
        return accounts_channels(views, visit_if_given, &o);
    }
    return user_index_each(views, VIEW_ACCOUNTS, &account_roles_index, user, visit_indexed, &o);
}

int accounts_founded(struct views *views)
{
    return accounts_find(views, CLUSTER_KEY, KEY(account_setup_done));
}

struct operators {
    const char *except;
    bool others;
};

static int look_for_operator(void *data, const struct account_role_entry *e)
{
    struct operators *o = data;
    o->others |= e->role == ACCOUNT_OPERATOR && strcmp(e->user, o->except) != 0;
    return 0;
}

bool accounts_is_last_operator(struct views *views, const char *user)
{
    enum account_role role = ACCOUNT_NONE;
    struct operators o = {.except = user};
    return accounts_role(views, "", user, &role) == 0 && role == ACCOUNT_OPERATOR &&
           accounts_roles(views, "", look_for_operator, &o) == 0 && !o.others;
}

struct role_walk {
    accounts_role_cb cb;
    void *data;
};

static int walk_one(void *data, const struct stored_key *kv)
{
    const struct role_walk *w = data;
    struct account_role_entry entry = {.role = ACCOUNT_NONE};
    if (!stored_name(kv, "user", entry.user)) {
        return WEIR_ECORRUPT;
    }
    int rc = role_decode(kv->value, kv->value_len, &entry);
    return rc == 0 ? w->cb(w->data, &entry) : rc;
}

int accounts_roles(struct views *views, const char *channel, accounts_role_cb cb, void *data)
{
    struct role_walk w = {cb, data};
    return accounts_scan(views, account_role_key(channel), KEY(account_roles, channel), walk_one,
                         &w);
}
