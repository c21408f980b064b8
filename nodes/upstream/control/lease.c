/* The lease of a relay's process, its purges, and the stamps that they put on its requests. */
#include <stdio.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "nodes/upstream/control/priv.h"
#include "nodes/upstream/parents.h"
#include "nodes/upstream/revocation.h"

#define CUT_OFF_US  4000000
#define RETURNED_US 1000000 /* a younger confirmation shows the end of an outage */

METRIC_STATIC(gauge, confirmed, "weir_relay_confirmed", "1 while this relay has a lease.");
METRIC_STATIC_ARRAY(
    counter, purges, "weir_relay_purges_total",
    "Purges that this relay applied.", [false] = "scope=\"channel\"", [true] = "scope=\"all\"");

/* --- The lease --- */

bool lease_is_extended(const struct control *c)
{
    return c->extended_us > 0 &&
           confirmation_now_us(&c->confirmation) - c->outage_reported_us < CONFIRMATION_LEASE_US;
}

void lease_note_outage(struct control *c, int64_t at_us, int64_t length_us)
{
    if (!control_is_confirmed(c)) {
        lease_end(c);
        (void)snprintf(c->trouble, sizeof(c->trouble), "the cluster has no quorum");
    } else if (!lease_is_extended(c)) {
        log_warn("relay_lease_extended", "reason=" LOG_Q, "the cluster has no quorum");
    }
    c->outage_reported_us = at_us;
    c->extended_us = c->has_lease ? length_us : 0;
}

/* For how much longer a confirmation allows serving. */
static int64_t time_left_us(const struct control *c, int64_t confirmed_us)
{
    int64_t extended_end_us =
        MIN(confirmed_us + c->extended_us, c->outage_reported_us + CONFIRMATION_LEASE_US);
    return MAX(confirmed_us + CONFIRMATION_LEASE_US, extended_end_us) -
           confirmation_now_us(&c->confirmation);
}

bool control_is_confirmed(const struct control *c)
{
    bool started = c->options.config != NULL;
    return !started || (c->has_lease && time_left_us(c, c->confirmation.at_us) > 0);
}

bool control_is_cut_off(const struct control *c)
{
    int64_t renewed_us = c->confirmation.at_us;
    if (lease_is_extended(c)) {
        renewed_us = MAX(renewed_us, c->outage_reported_us);
    }
    return confirmation_now_us(&c->confirmation) - renewed_us > CUT_OFF_US;
}

bool control_node_is_ready(const struct control *c)
{
    return !c->is_node_unready && !control_is_cut_off(c);
}

void lease_end(struct control *c)
{
    if (!c->has_lease) {
        return;
    }
    c->has_lease = c->owes_purge = false;
    c->extended_us = 0;
    c->confirmation.at_us = CONFIRMATION_NEVER;
    env_timer_stop(&c->expiry);
    metric_set(confirmed, 0);
    log_warn("relay_unconfirmed", "reason=\"%s\"", c->trouble);
    upstream_tell_lease(c->upstream, false);
    lease_purge(c, NULL);
}

static void on_expired(struct env_timer *timer)
{
    lease_end(timer->data);
}

static bool is_within_lease(const struct control *c, int64_t confirmed_us)
{
    return confirmation_now_us(&c->confirmation) - confirmed_us < CONFIRMATION_LEASE_US;
}

static bool has_lags(const struct control *c)
{
    return c != NULL && c->confirmation.lags.max_us > 0;
}

bool upstream_covers_channel(const struct upstream *u, const char *channel)
{
    const struct control *c = u->control;
    return !has_lags(c) || time_left_us(c, confirmation_of_channel(&c->confirmation, channel)) > 0;
}

bool upstream_covers_request(const struct upstream *u, struct http_exchange *ex)
{
    const struct control *c = u->control;
    return !has_lags(c) || time_left_us(c, confirmation_of_request(&c->confirmation, ex)) > 0;
}

/* No node may remember the purges that a scope has missed without its lease. */
static void purge_returning_scopes(struct control *c, int64_t confirmed_us,
                                   const struct confirmation_lags *lags)
{
    bool has_video = false;
    bool has_files = false;
    for (unsigned i = SCOPE_PRIVATE; i < SCOPE_LIFECYCLE + c->confirmation.lags.n_partitions; i++) {
        if (time_left_us(c, confirmation_of(&c->confirmation, i)) <= 0 &&
            is_within_lease(c, confirmed_us - lags->us[i])) {
            has_files |= i == SCOPE_PRIVATE;
            has_video |= i != SCOPE_PRIVATE;
        }
    }
    if (has_video || has_files) {
        upstream_stamp_all(c->upstream);
        upstream_tell_returning(c->upstream, has_files);
    }
}

/* A short outage costs no purge. The sign for hops begins well before they would refuse. */
static void follow_outage(struct control *c, int64_t node_confirmed_us)
{
    int64_t oldest_us = MIN(node_confirmed_us, confirmation_of(&c->confirmation, SCOPE_ALL));
    int64_t age_us = confirmation_now_us(&c->confirmation) - oldest_us;
    if (lease_is_extended(c) && age_us > RETURNED_US) {
        c->owes_purge |= age_us > CONFIRMATION_LEASE_US / 2;
    } else if (c->owes_purge) {
        c->owes_purge = false;
        c->extended_us = 0;
        lease_purge(c, NULL);
    }
}

void lease_extend(struct control *c, int64_t confirmed_us, const struct confirmation_lags *lags)
{
    if (time_left_us(c, c->confirmation.at_us) <= 0) {
        lease_end(c); /* after a pause of the process, the timer may not have run yet */
    }
    int64_t left_us = time_left_us(c, MAX(confirmed_us, c->confirmation.at_us));
    if (left_us <= 0) {
        return;
    }
    bool begins = !c->has_lease;
    c->has_lease = true;
    env_timer_start(&c->expiry, (uint64_t)left_us, on_expired);
    if (begins) {
        /* A parent may still lack a purge that was committed before this lease. */
        upstream_stamp_all(c->upstream);
    } else {
        purge_returning_scopes(c, confirmed_us, lags);
    }
    confirmation_advance_scopes(&c->confirmation, confirmed_us, lags);
    follow_outage(c, confirmed_us);
    if (begins) {
        (void)snprintf(c->trouble, sizeof(c->trouble), "its lease has ended");
        metric_set(confirmed, 1);
        log_info("relay_confirmed", "name=%s", c->self.name);
        upstream_tell_lease(c->upstream, true);
    }
}

/* --- Purges --- */

void lease_purge(struct control *c, const char *channel)
{
    bool all = channel == NULL || channel[0] == '\0';
    metric_add(purges[all], 1);
    upstream_purge(c->upstream, all ? NULL : channel);
}

void lease_apply_purge(struct control *c, const json_t *purge)
{
    struct revocation revocation = {.upstream = c->upstream};
    const char *channel = json_string_value(json_object_get(purge, "channel"));
    if (channel != NULL && json_is_true(json_object_get(purge, "files"))) {
        upstream_purge_files(c->upstream, channel);
        return;
    }
    if (!relay_entry_parse(json_object_get(purge, "revoked"), &revocation.relay)) {
        lease_purge(c, channel);
        return;
    }
    revocation.hop_id = parents_hop_id(&revocation.relay);
    revocation.is_region_above = json_is_true(json_object_get(purge, "above"));
    upstream_stamp_all(c->upstream); /* a parent may not know it yet */
    parents_disconnect(c->upstream->parents, &revocation.relay);
    upstream_tell_revoked(c->upstream, &revocation);
    log_info("relay_revocation_applied", "name=%s", revocation.relay.name);
}

/* Among the scopes that still have their lease. */
static int64_t oldest_confirmation(const struct control *c)
{
    int64_t oldest_us = c->confirmation.at_us;
    for (unsigned i = 0; i < SCOPE_LIFECYCLE + c->confirmation.lags.n_partitions; i++) {
        int64_t scope_us = confirmation_of(&c->confirmation, i);
        if (is_within_lease(c, scope_us)) {
            oldest_us = MIN(oldest_us, scope_us);
        }
    }
    return oldest_us;
}

/* Whatever the node folded before this process was confirmed has been applied here. The message's
 * delay makes every fold look later, which errs towards purging. */
void lease_catch_up(struct control *c, const json_t *welcome)
{
    const json_t *recent = json_object_get(welcome, "purges");
    int64_t gap_us = confirmation_now_us(&c->confirmation) - oldest_confirmation(c);
    if (!c->has_lease) {
        return; /* nothing is kept */
    }
    bool has_gap = link_number(welcome, "known_ms", INT32_MAX) * 1000 < gap_us;
    c->awaits_list |= has_gap;
    if (has_gap && lease_is_extended(c)) {
        c->owes_purge = true; /* now, no hop could honour its stamp */
    } else if (has_gap) {
        lease_purge(c, NULL);
        return;
    }
    for (size_t i = 0; i < json_array_size(recent); i++) {
        const json_t *purge = json_array_get(recent, i);
        if (link_number(purge, "age_ms", INT32_MAX) * 1000 <= gap_us) {
            c->awaits_list |= json_object_get(purge, "revoked") != NULL;
            lease_apply_purge(c, purge);
        }
    }
}

/* A server whose confirmation is older than the lease serves only those who owe a purge, so older
 * purges need no stamp. */
void control_stamp(const struct control *c, const char *key, struct upstream_hop *hop)
{
    if (c->owes_purge) {
        upstream_hop_add_header(hop, CONFIRMATION_EXTENDED_HEADER, "1");
    }
    if (key == NULL || !c->has_lease) {
        return;
    }
    int64_t age_us = upstream_stamp_age_us(c->upstream, key);
    if (age_us < CONFIRMATION_LEASE_US) {
        upstream_hop_add_age(hop, CONFIRMATION_STAMP_HEADER, age_us);
    }
}
