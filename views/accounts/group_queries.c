/* The queries of groups.h. */
#include <string.h>

#include "views/accounts/groups.h"
#include "views/accounts/priv.h"
#include "views/erasure/index.h"
#include "views/stop/stop.h"
#include "views/text.h"

/* --- Groups --- */

struct group_search {
    uint64_t id;
    struct account_group *found;
};

static int search_group(void *data, struct fold_txn *txn)
{
    const struct group_search *search = data;
    return account_group_get(txn, search->id, search->found);
}

int accounts_group(struct views *views, uint64_t id, struct account_group *ret)
{
    return accounts_search(views, search_group, &(struct group_search){id, ret});
}

int accounts_owned_group(struct views *views, const char *owner, uint64_t id,
                         struct account_group *ret)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, VIEW_ACCOUNTS, account_group_key(owner), &txn);
    if (rc != 0) {
        return rc;
    }
    rc = account_group_get(txn, id, ret);
    views_read_end(txn);
    return rc == 0 && strcmp(ret->owner, owner) != 0 ? WEIR_ENOTFOUND : rc;
}

int accounts_usable_group(struct views *views, const char *user, uint64_t id,
                          struct account_group *ret)
{
    int rc = accounts_owned_group(views, user, id, ret);
    return rc == WEIR_ENOTFOUND ? accounts_owned_group(views, "", id, ret) : rc;
}

struct group_walk {
    const char *user;
    accounts_group_cb cb;
    void *data;
};

static int visit_group(void *data, const struct stored_key *kv)
{
    const struct group_walk *walk = data;
    struct account_group group;
    int rc = account_group_of_entry(kv, &group);
    return rc == 0 ? walk->cb(walk->data, &group) : rc;
}

int accounts_groups_of(struct views *views, const char *owner, accounts_group_cb cb, void *data)
{
    return accounts_scan(views, account_group_key(owner), KEY(account_groups_by_owner, owner),
                         visit_group, &(struct group_walk){owner, cb, data});
}

static int visit_entry(void *walk, const struct indexed_entry *entry)
{
    return entry->kv.parts->table == &account_group_members ? visit_group(walk, &entry->kv) : 0;
}

static int search_memberships(void *data, struct fold_txn *txn)
{
    struct group_walk *walk = data;
    const struct entry_owner member = {OWNER_USER, walk->user};
    int rc = erasure_index_scan_from(txn, member, KEY(account_group_members), visit_entry, walk);
    return rc == 0 ? WEIR_ENOTFOUND : rc;
}

int accounts_memberships(struct views *views, const char *user, accounts_group_cb cb, void *data)
{
    int rc = accounts_search(views, search_memberships, &(struct group_walk){user, cb, data});
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- Members --- */

int accounts_group_entry(struct views *views, const struct account_group *group, const char *user,
                         int64_t *ret_added_ms)
{
    return accounts_read_number(views, account_group_key(group->owner),
                                KEY(account_group_members, group->id, user), ret_added_ms);
}

int accounts_group_member(struct views *views, const struct account_group *group, const char *user)
{
    struct account_user account;
    int64_t added_ms = 0;
    int rc = accounts_group_entry(views, group, user, &added_ms);
    if (rc != 0) {
        return rc;
    }
    /* A late record may have added a deleted user, after that user's entries were erased. */
    rc = accounts_user(views, user, &account);
    return rc == 0 && account.reused && account.created_ms > added_ms ? WEIR_ENOTFOUND : rc;
}

struct member_walk {
    accounts_name_cb cb;
    void *data;
};

static int visit_member(void *data, const struct stored_key *kv)
{
    const struct member_walk *walk = data;
    char user[NAME_LEN_MAX + 1];
    return stored_name(kv, "user", user) ? walk->cb(walk->data, user) : WEIR_ECORRUPT;
}

int accounts_group_members(struct views *views, const struct account_group *group,
                           accounts_name_cb cb, void *data)
{
    return accounts_scan(views, account_group_key(group->owner),
                         KEY(account_group_members, group->id), visit_member,
                         &(struct member_walk){cb, data});
}

/* It does not read the group's own entry. That changes with each member, which would make relays
 * ask again for all the others. A stopped fold may be holding back a removal. */
static bool is_member(struct views *views, const char *owner, uint64_t id, const char *user)
{
    const char *key = account_group_key(owner);
    struct account_group group = {.id = id};
    text_copy(group.owner, sizeof(group.owner), owner);
    return accounts_find(views, key, KEY(account_groups_by_owner, owner, id)) == 0 &&
           views_stop_of_key(views, VIEW_ACCOUNTS, key) == NULL &&
           accounts_group_member(views, &group, user) == 0;
}

bool accounts_in_groups(struct views *views, const char *channel, const struct group_ids *groups,
                        const char *user)
{
    struct account_channel ch;
    if (groups->n == 0 || accounts_channel(views, channel, &ch) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < groups->n; i++) {
        if (is_member(views, ch.owner, groups->ids[i], user) ||
            is_member(views, "", groups->ids[i], user)) {
            return true;
        }
    }
    return false;
}

bool accounts_any_group_counts(struct views *views, const char *channel,
                               const struct group_ids *groups)
{
    struct account_channel ch;
    struct account_group group;
    if (groups->n == 0 || accounts_channel(views, channel, &ch) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < groups->n; i++) {
        if (accounts_usable_group(views, ch.owner, groups->ids[i], &group) == 0) {
            return true;
        }
    }
    return false;
}
