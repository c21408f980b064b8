#include "views/accounts/signings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "views/accounts/audience_rule.h"
#include "views/accounts/priv.h"

/* The letters in the scopes of copies. They sort behind periods and broadcasts. */
enum copy_kind { OF_UPGRADED_BROADCAST = 'x', OF_CHANNEL = 'y', OF_VIDEO = 'z' };

static void make_scope(const char *channel, enum copy_kind kind, uint64_t id,
                       char ret_scope[AUDIENCE_SCOPE_SIZE])
{
    (void)snprintf(ret_scope, AUDIENCE_SCOPE_SIZE, "%.*s/%c%016" PRIx64, NAME_LEN_MAX, channel,
                   kind, id);
}

bool signing_has_scope(const char *scope)
{
    const char *slash = strchr(scope, '/');
    return slash != NULL && slash[1] >= OF_UPGRADED_BROADCAST;
}

bool signing_has_guest_entry(const struct stored_key *kv)
{
    return kv->parts->table == &account_guests && signing_has_scope(stored_text(kv, "scope"));
}

/* Taking a free place from a guest must not end the URLs that were sold for a show. */
static bool depends_on_guests(const struct account_audience *audience)
{
    return audience->level == AUDIENCE_INVITED;
}

/* The copy of a present audience, as the signing `id` would store it. */
static int make_copy(struct fold_txn *txn, const Weir__AddressSign *m, enum copy_kind kind,
                     uint64_t id, struct audience_rule *ret)
{
    struct account_audience *a = &ret->audience;
    int rc = audience_rule_get(txn, kind == OF_CHANNEL ? m->channel : m->video_scope, ret);
    if (rc != 0) {
        return rc;
    }
    if (kind == OF_CHANNEL && m->site_is_private && !audience_is_protected(a->level)) {
        a->level = AUDIENCE_USERS;
    }
    if (!depends_on_guests(a)) {
        ret->n_guests = 0;
        a->groups.n = 0;
    }
    if (kind == OF_VIDEO) {
        a->live_since_ms = m->since_ms;
    }
    make_scope(m->channel, kind, id, a->scope);
    return 0;
}

static int put_copy(struct fold_txn *txn, const Weir__AddressSign *m, enum copy_kind kind,
                    uint64_t id)
{
    struct audience_rule copy;
    int rc = make_copy(txn, m, kind, id, &copy);
    return rc == 0 ? audience_rule_put(txn, &copy) : rc;
}

static int put_signing(struct fold_txn *txn, const Weir__AddressSign *m, uint64_t id)
{
    int rc = put_copy(txn, m, OF_CHANNEL, id);
    return rc == 0 ? put_copy(txn, m, OF_VIDEO, id) : rc;
}

/* WEIR_ENOTFOUND: the audience has changed since that signing. */
static int match_copy(struct fold_txn *txn, const Weir__AddressSign *m, enum copy_kind kind,
                      uint64_t id)
{
    struct audience_rule present, stored;
    int rc = make_copy(txn, m, kind, id, &present);
    rc = rc == 0 ? audience_rule_get(txn, present.audience.scope, &stored) : rc;
    if (rc != 0) {
        return rc;
    }
    bool is_same =
        audience_rule_is_within(&present, &stored) && audience_rule_is_within(&stored, &present);
    return is_same ? 0 : WEIR_ENOTFOUND;
}

static int find_signing(struct fold_txn *txn, const Weir__AddressSign *m, int64_t *ret_id)
{
    int64_t id = 0;
    int rc =
        view_read_number(txn, KEY(account_signings, m->channel, m->video_scope, m->since_ms), &id);
    rc = rc == 0 ? match_copy(txn, m, OF_CHANNEL, (uint64_t)id) : rc;
    rc = rc == 0 ? match_copy(txn, m, OF_VIDEO, (uint64_t)id) : rc;
    if (rc == 0) {
        *ret_id = id;
    }
    return rc;
}

/* --- The fold --- */

static bool is_valid(const Weir__AddressSign *m)
{
    size_t n = strlen(m->channel);
    return m->since_ms >= 0 && strlen(m->video_scope) < AUDIENCE_SCOPE_SIZE &&
           strncmp(m->video_scope, m->channel, n) == 0 && m->video_scope[n] == '/';
}

int account_fold_address_sign(struct account_fold *f, const Weir__AddressSign *m)
{
    if (!is_valid(m)) {
        return account_refuse(f, VERDICT_MALFORMED);
    }
    int rc = account_require_open_channel(f, m->channel);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    rc = find_signing(f->txn, m, &f->detail);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    f->detail = f->record->offset + 1;
    rc = view_put_number(f->txn, KEY(account_signings, m->channel, m->video_scope, m->since_ms),
                         f->detail);
    return rc == 0 ? put_signing(f->txn, m, (uint64_t)f->detail) : rc;
}

int signing_keep_for_upgrade(struct fold_txn *txn, const struct account_audience *channel)
{
    char scope[AUDIENCE_SCOPE_SIZE];
    if (fold_rules(txn) < SIGNING_RULES || channel->scope[0] == '\0') {
        return 0;
    }
    make_scope(channel->scope, OF_CHANNEL, SIGNING_OF_UPGRADE, scope);
    int rc = view_find(txn, KEY(account_audiences, scope));
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    Weir__AddressSign m = WEIR__ADDRESS_SIGN__INIT;
    audience_period_scope(channel->scope, channel->live_since_ms, scope);
    m.channel = message_text(channel->scope);
    m.video_scope = scope;
    return put_signing(txn, &m, SIGNING_OF_UPGRADE);
}

int signing_keep_broadcast(struct fold_txn *txn, const Weir__AudienceSet *change, const char *scope)
{
    if (fold_rules(txn) < SIGNING_RULES) {
        return 0;
    }
    int rc = view_find(txn, KEY(account_published, change->channel, change->broadcast));
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    Weir__AddressSign m = WEIR__ADDRESS_SIGN__INIT;
    m.channel = change->channel;
    m.video_scope = message_text(scope);
    return put_copy(txn, &m, OF_UPGRADED_BROADCAST, change->broadcast);
}

int account_fold_alerts_key(struct account_fold *f, const Weir__AlertsKey *m)
{
    int rc = account_require_open_channel(f, m->channel);
    if (rc != 0 || f->verdict != VERDICT_OK) {
        return rc;
    }
    const struct table_key *key = KEY(account_alerts, m->channel);
    rc = m->renews ? WEIR_ENOTFOUND : view_read_number(f->txn, key, &f->detail);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    f->detail = f->record->offset + 1;
    return view_put_number(f->txn, key, f->detail);
}

/* --- Queries --- */

static int signing_get(struct fold_txn *txn, const char *channel, uint64_t id, struct signing *ret)
{
    char of_channel[AUDIENCE_SCOPE_SIZE], of_video[AUDIENCE_SCOPE_SIZE];
    make_scope(channel, OF_CHANNEL, id, of_channel);
    make_scope(channel, OF_VIDEO, id, of_video);
    bool is_unchanged = id == SIGNING_OF_UPGRADE &&
                        view_find(txn, KEY(account_audiences, of_channel)) == WEIR_ENOTFOUND;
    int rc = account_audience_get(txn, is_unchanged ? channel : of_channel, &ret->channel);
    if (rc != 0) {
        return rc;
    }
    ret->period_ms = ret->channel.live_since_ms;
    if (is_unchanged) {
        audience_period_scope(channel, ret->period_ms, of_video);
    }
    rc = account_audience_get(txn, of_video, &ret->video);
    ret->show_ms = ret->video.live_since_ms != 0 ? ret->video.live_since_ms : ret->period_ms;
    return rc;
}

int accounts_signing(struct views *views, const char *channel, uint64_t id, struct signing *ret)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, VIEW_ACCOUNTS, channel, &txn);
    if (rc == 0) {
        rc = signing_get(txn, channel, id, ret);
        views_read_end(txn);
    }
    return rc;
}

int accounts_audience_at_upgrade(struct views *views, const char *channel, uint64_t broadcast,
                                 struct account_audience *ret)
{
    struct fold_txn *txn = NULL;
    char scope[AUDIENCE_SCOPE_SIZE];
    make_scope(channel, OF_UPGRADED_BROADCAST, broadcast, scope);
    int rc = views_read_key(views, VIEW_ACCOUNTS, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_find(txn, KEY(account_audiences, scope));
    rc = rc == 0 ? account_audience_get(txn, scope, ret) : rc;
    views_read_end(txn);
    return rc;
}

int accounts_find_signing(struct views *views, const Weir__AddressSign *m, uint64_t *ret_id)
{
    struct fold_txn *txn = NULL;
    int64_t id = 0;
    int rc = views_read_key(views, VIEW_ACCOUNTS, m->channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = find_signing(txn, m, &id);
    views_read_end(txn);
    if (rc == 0) {
        *ret_id = (uint64_t)id;
    }
    return rc;
}

/* One scan: accounts_audience_rule would also read the account of each guest. */
static bool read_rule(struct views *views, const char *scope, struct audience_rule *ret)
{
    struct fold_txn *txn = NULL;
    char channel[AUDIENCE_SCOPE_SIZE];
    (void)snprintf(channel, sizeof(channel), "%.*s", (int)strcspn(scope, "/"), scope);
    if (views_read_key(views, VIEW_ACCOUNTS, channel, &txn) != 0) {
        return false;
    }
    int rc = audience_rule_get(txn, scope, ret);
    views_read_end(txn);
    return rc == 0;
}

bool accounts_signed_covers(struct views *views, const struct account_audience *signed_for,
                            const struct account_audience *audience)
{
    struct audience_rule inner, outer;
    if (depends_on_guests(signed_for)) {
        return read_rule(views, signed_for->scope, &inner) &&
               read_rule(views, audience->scope, &outer) && audience_rule_is_within(&inner, &outer);
    }
    inner.audience = *signed_for;
    outer.audience = *audience;
    inner.n_guests = outer.n_guests = 0;
    inner.audience.groups.n = 0;
    return audience_rule_is_within(&inner, &outer);
}

bool accounts_signed_guests_remain(struct views *views, const struct account_audience *signed_for,
                                   const struct account_audience *audience)
{
    struct audience_rule then, now;
    return depends_on_guests(signed_for) && read_rule(views, signed_for->scope, &then) &&
           read_rule(views, audience->scope, &now) &&
           audience_rule_invites(&now, &then, (then.n_guests + then.audience.groups.n) / 2);
}

int accounts_alerts_epoch(struct views *views, const char *channel, int64_t *ret_epoch)
{
    return accounts_read_number(views, channel, KEY(account_alerts, channel), ret_epoch);
}
