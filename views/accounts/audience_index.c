#include "views/accounts/audience_index.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "views/accounts/priv.h"
#include "views/erasure/index.h"
#include "views/text.h"

static void channel_of(const char *scope, char ret_channel[NAME_LEN_MAX + 1])
{
    int n = (int)MIN(strcspn(scope, "/"), NAME_LEN_MAX);
    (void)snprintf(ret_channel, NAME_LEN_MAX + 1, "%.*s", n, scope);
}

/* --- The fold --- */

static int add_entry(struct fold_txn *txn, uint64_t group, const char *channel)
{
    return view_set(txn, KEY(account_admissions, group, channel), true);
}

int audience_index_add(struct fold_txn *txn, const struct account_audience *a)
{
    char channel[NAME_LEN_MAX + 1];
    channel_of(a->scope, channel);
    bool may_be_draft = audience_is_own(a) && a->level == AUDIENCE_INVITED && a->groups.n == 0;
    if (fold_rules(txn) < GROUP_RULES || channel[0] == '\0' || a->level == AUDIENCE_PUBLIC ||
        may_be_draft) {
        return 0;
    }
    int rc = add_entry(txn, AUDIENCE_OF_STAFF, channel);
    if (rc == 0 && a->level == AUDIENCE_USERS) {
        rc = add_entry(txn, AUDIENCE_OF_USERS, channel);
    }
    for (uint32_t i = 0; rc == 0 && i < a->groups.n; i++) {
        rc = add_entry(txn, a->groups.ids[i], channel);
    }
    return rc;
}

static int index_older(const struct view_migration *migration, const struct stored_key *kv)
{
    struct account_audience audience;
    (void)migration;
    int rc = account_audience_get(kv->txn, stored_text(kv, "scope"), &audience);
    audience.groups.n = 0; /* an audience with groups is newer than the index */
    return rc == 0 ? audience_index_add(kv->txn, &audience) : rc;
}

const struct view_migration account_admissions_migration = {MIGRATION_ADMISSIONS, GROUP_RULES,
                                                            &account_audiences, index_older};

/* --- From people to channels --- */

struct channel_walk {
    uint64_t group;
    const char *user;
    accounts_name_cb cb;
    void *data;
};

static int visit_admission(void *data, const struct stored_key *kv)
{
    const struct channel_walk *walk = data;
    return walk->cb(walk->data, stored_text(kv, "channel"));
}

static int search_admissions(void *data, struct fold_txn *txn)
{
    struct channel_walk *walk = data;
    int rc = view_scan(txn, KEY(account_admissions, walk->group), visit_admission, walk);
    return rc == 0 ? WEIR_ENOTFOUND : rc;
}

int accounts_channels_admitting(struct views *views, uint64_t group, accounts_name_cb cb,
                                void *data)
{
    struct channel_walk walk = {.group = group, .cb = cb, .data = data};
    int rc = accounts_search(views, search_admissions, &walk);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int take_inviting(void *channel, const struct indexed_entry *entry)
{
    if (entry->kv.parts->table != &account_guests) {
        return WEIR_ENOTFOUND;
    }
    channel_of(stored_text(&entry->kv, "scope"), channel);
    return 1;
}

/* It skips a channel's further scopes, because each of its videos may name the user. */
static int search_invitations(void *data, struct fold_txn *txn)
{
    const struct channel_walk *walk = data;
    const struct entry_owner guest = {OWNER_USER, walk->user};
    char channel[NAME_LEN_MAX + 1] = "";
    for (;;) {
        char behind[AUDIENCE_SCOPE_SIZE];
        (void)snprintf(behind, sizeof(behind), "%s/~", channel);
        const struct table_key *from = KEY(account_guests, behind);
        int rc = erasure_index_scan_from(txn, guest, from, take_inviting, channel);
        if (rc != 1) {
            return rc == 0 ? WEIR_ENOTFOUND : rc;
        }
        rc = walk->cb(walk->data, channel);
        if (rc != 0) {
            return rc;
        }
    }
}

int accounts_channels_inviting(struct views *views, const char *user, accounts_name_cb cb,
                               void *data)
{
    struct channel_walk walk = {.user = user, .cb = cb, .data = data};
    int rc = accounts_search(views, search_invitations, &walk);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* --- From channels to people --- */

static int take_if_lower(void *data, const struct stored_key *kv)
{
    char *next = data;
    const char *user = stored_text(kv, "user");
    if (next[0] == '\0' || strcmp(user, next) < 0) {
        text_copy(next, NAME_LEN_MAX + 1, user);
    }
    return 1;
}

static int lower_to_first(struct views *views, const struct table_key *prefix,
                          const struct table_key *after, char next[NAME_LEN_MAX + 1])
{
    const struct view_range range = {prefix, after, .skip_from = true};
    int rc = 0;
    for (uint32_t p = 0; rc == 0 && p < views_partitions(views, VIEW_ACCOUNTS); p++) {
        rc = views_scan_range(views, VIEW_ACCOUNTS, p, range, take_if_lower, next);
    }
    return MIN(rc, 0);
}

int accounts_next_invited(struct views *views, const struct account_audience *audience,
                          const char *after, char next[NAME_LEN_MAX + 1])
{
    int rc = lower_to_first(views, KEY(account_guests, audience->scope),
                            KEY(account_guests, audience->scope, after), next);
    for (uint32_t i = 0; rc == 0 && i < audience->groups.n; i++) {
        uint64_t group = audience->groups.ids[i];
        rc = lower_to_first(views, KEY(account_group_members, group),
                            KEY(account_group_members, group, after), next);
    }
    return rc;
}

int accounts_next_of_team(struct views *views, const char *channel, const char *after,
                          char next[NAME_LEN_MAX + 1])
{
    return lower_to_first(views, KEY(account_roles, channel), KEY(account_roles, channel, after),
                          next);
}
