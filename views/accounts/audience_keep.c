/* Before a channel is opened, its earlier video takes the channel's audience as its own. The
 * records only narrow, so a request that fails halfway exposes nothing. */
#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "views/accounts/audience_rule.h"
#include "views/accounts/priv.h"

/* Visits the periods and broadcasts of a channel behind the scope `after`. */
static int scan_scopes(struct fold_txn *txn, const char *channel, const char *after,
                       fold_iter_cb cb, void *data)
{
    char prefix[AUDIENCE_SCOPE_SIZE];
    (void)snprintf(prefix, sizeof(prefix), "%.*s/", NAME_LEN_MAX, channel);
    const char *from = strncmp(after, prefix, strlen(prefix)) == 0 ? after : prefix;
    const struct view_range range = {KEY(account_audiences, prefix), KEY(account_audiences, from),
                                     .skip_from = true};
    int rc = view_scan_range(txn, range, cb, data);
    return rc < 0 ? rc : 0;
}

/* --- Stored rules --- */

static int take_guest(void *rule, const struct stored_key *kv)
{
    if (kv->value_len != sizeof(uint64_t)) {
        return WEIR_ECORRUPT;
    }
    return audience_rule_invite(rule, stored_text(kv, "user"), (int64_t)load_be64(kv->value));
}

int audience_rule_get(struct fold_txn *txn, const char *scope, struct audience_rule *ret)
{
    if (strlen(scope) >= AUDIENCE_SCOPE_SIZE) {
        return WEIR_ECORRUPT;
    }
    ret->n_guests = 0;
    int rc = account_audience_get(txn, scope, &ret->audience);
    return rc == 0 ? view_scan(txn, KEY(account_guests, scope), take_guest, ret) : rc;
}

int audience_rule_put(struct fold_txn *txn, const struct audience_rule *rule)
{
    const char *scope = rule->audience.scope;
    int rc = view_delete_all(txn, KEY(account_guests, scope));
    for (size_t i = 0; rc == 0 && i < rule->n_guests; i++) {
        const struct audience_guest *guest = &rule->guests[i];
        rc = view_put_number(txn, KEY(account_guests, scope, guest->name), guest->invited_ms);
    }
    return rc == 0 ? audience_put(txn, &rule->audience) : rc;
}

/* --- The fold --- */

struct keeping {
    struct account_fold *f;
    const Weir__AudienceKeep *m;
    struct audience_rule channel, video;
};

static int copy_period(struct keeping *k, int64_t from_ms, int64_t to_ms)
{
    char scope[AUDIENCE_SCOPE_SIZE];
    audience_period_scope(k->m->channel, from_ms, scope);
    int rc = audience_rule_get(k->f->txn, scope, &k->video);
    audience_period_scope(k->m->channel, to_ms, k->video.audience.scope);
    return rc == 0 ? audience_rule_put(k->f->txn, &k->video) : rc;
}

/* Afterwards, all earlier video has a stored period, and the live audience has another one. */
static int separate_periods(struct keeping *k)
{
    struct account_audience *channel = &k->channel.audience;
    int rc = copy_period(k, AUDIENCE_FIRST_MS, AUDIENCE_FIRST_MS);
    if (rc != 0 || k->m->until_ms <= channel->live_since_ms) {
        return rc;
    }
    rc = copy_period(k, channel->live_since_ms, k->m->until_ms);
    channel->live_since_ms = k->m->until_ms;
    channel->has_broadcast_audiences = true;
    return rc == 0 ? audience_put(k->f->txn, channel) : rc;
}

static int release_video(struct keeping *k)
{
    struct account_audience *a = &k->video.audience;
    if (a->kept == AUDIENCE_CHOSEN) {
        return 0;
    }
    a->level = a->kept == AUDIENCE_WAS_PUBLIC ? AUDIENCE_PUBLIC : AUDIENCE_UNLISTED;
    a->kept = AUDIENCE_CHOSEN;
    a->groups.n = 0;
    k->video.n_guests = 0;
    return audience_rule_put(k->f->txn, &k->video);
}

static int change_video(void *data, const struct stored_key *kv)
{
    struct keeping *k = data;
    const char *scope = stored_text(kv, "scope");
    if (signing_has_scope(scope) || (k->m->last[0] != '\0' && strcmp(scope, k->m->last) > 0)) {
        return 1;
    }
    int rc = audience_rule_get(kv->txn, scope, &k->video);
    if (rc != 0) {
        return rc;
    }
    if (k->m->releases) {
        return release_video(k);
    }
    if (audience_period_start(&k->video.audience) >= k->m->until_ms) {
        return 0;
    }
    return audience_rule_narrow(&k->video, &k->channel) ? audience_rule_put(kv->txn, &k->video) : 0;
}

int account_fold_audience_keep(struct account_fold *f, const Weir__AudienceKeep *m)
{
    struct keeping k = {.f = f, .m = m};
    if (!name_valid(m->channel) || strlen(m->after) >= AUDIENCE_SCOPE_SIZE ||
        (!m->releases && m->until_ms < AUDIENCE_FIRST_MS)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    struct account_channel account;
    int rc = account_channel_require(f, m->channel, &account);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = audience_rule_get(f->txn, m->channel, &k.channel);
    if (rc != 0 || (!m->releases && k.channel.audience.level == AUDIENCE_PUBLIC)) {
        return rc;
    }
    f->outcome->standing_changed = m->releases && m->last[0] == '\0';
    rc = signing_keep_for_upgrade(f->txn, &k.channel.audience);
    if (rc == 0 && !m->releases) {
        rc = separate_periods(&k);
    }
    return rc == 0 ? scan_scopes(f->txn, m->channel, m->after, change_video, &k) : rc;
}

/* --- Queries --- */

struct batch_end {
    unsigned n;
    char last[AUDIENCE_SCOPE_SIZE];
};

static int count_scope(void *data, const struct stored_key *kv)
{
    struct batch_end *end = data;
    if (signing_has_scope(stored_text(kv, "scope"))) {
        return 1;
    }
    if (++end->n < AUDIENCE_BATCH_MAX) {
        return 0;
    }
    return str_copy(end->last, sizeof(end->last), stored_text(kv, "scope")) ? 1 : WEIR_ECORRUPT;
}

int accounts_audience_batch(struct views *views, const char *channel, const char *after,
                            char ret_last[AUDIENCE_SCOPE_SIZE])
{
    struct batch_end end = {0};
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, VIEW_ACCOUNTS, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = scan_scopes(txn, channel, after, count_scope, &end);
    views_read_end(txn);
    if (rc == 0) {
        memcpy(ret_last, end.last, sizeof(end.last));
    }
    return rc;
}
