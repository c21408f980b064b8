/* Turns the records that remove or replace something into purges. The recent ones are kept for
 * relays that come from another node. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/services/relays/priv.h"
#include "nodes/services/relays/purge_copies.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/private.h"
#include "views/accounts/relays.h"
#include "views/lifecycle/lifecycle.h"

/* A relay that has missed older ones has lost its lease too. */
#define KEEP_US ((int64_t)CONFIRMATION_LEASE_US * 3 / 2)

static void purge_close(struct purge *p)
{
    json_decref(p->revoked);
    json_decref(p->regions_below);
}

/* It may replace the oldest one. */
static struct purge *purge_add(struct node_relays *r, int64_t offset)
{
    struct purge *p = &r->purges[r->n_purges % PURGES_KEPT];
    if (r->n_purges++ >= PURGES_KEPT) {
        r->purges_known_us = MAX(r->purges_known_us, p->at_us + 1);
    }
    purge_close(p);
    *p = (struct purge){.at_us = relays_now_us(r), .offset = offset};
    return p;
}

/* `receiver` NULL: a process in front of this node. */
static bool is_below(const struct purge *p, const struct relay *receiver)
{
    return receiver != NULL && json_object_get(p->regions_below, receiver->entry.region) != NULL;
}

/* A relay that does not know `revoked` or `files` purges more than it must. NULL: out of memory. */
static json_t *purge_json(const struct purge *p, const struct relay *receiver)
{
    return json_pack("{s:s, s:O*, s:o*, s:o*}", "channel", p->channel, "revoked", p->revoked,
                     "above", is_below(p, receiver) ? json_true() : NULL, "files",
                     p->is_of_files ? json_true() : NULL);
}

static bool concerns(const struct purge *p, const struct relay_conn *conn,
                     const struct relay *receiver)
{
    if (p->is_optional) {
        return conn->purges_files;
    }
    if (p->revoked == NULL || receiver == NULL || is_below(p, receiver)) {
        return true;
    }
    const char *region = json_string_value(json_object_get(p->revoked, "region"));
    return strcmp(region, receiver->entry.region) == 0;
}

static void tell_concerned(struct node_relays *r, const struct purge *p)
{
    LIST_FOREACH(it, &r->conns)
    {
        const struct relay_conn *conn = list_entry(it, struct relay_conn, in_relays);
        const struct relay *receiver = tokens_find(r, conn->handle.name);
        if (conn->greeted && concerns(p, conn, receiver)) {
            link_send(conn->link, LINK_PURGE, purge_json(p, receiver));
        }
    }
}

/* `name` is a channel or a user, and ends at a dot. */
static void purge_set_name(struct purge *p, const char *name)
{
    (void)snprintf(p->channel, sizeof(p->channel), "%.*s", (int)strcspn(name, "."), name);
}

/* "": all. */
static void purge_at(struct node_relays *r, const char *name, int64_t offset)
{
    struct purge *p = purge_add(r, offset);
    purge_set_name(p, name);
    if (!list_empty(&r->conns)) {
        conns_tell_all(r, LINK_PURGE, purge_json(p, NULL));
    }
    if (r->node->to_homes != NULL) {
        upstream_purge(r->node->to_homes, p->channel[0] != '\0' ? p->channel : NULL);
    }
}

static void purge(struct node_relays *r, const char *name)
{
    purge_at(r, name, -1);
}

/* A whole purge would interrupt the viewers of instant mode. */
static void purge_files(struct node_relays *r, const char *name, bool is_optional)
{
    struct purge *p = purge_add(r, -1);
    purge_set_name(p, name);
    p->is_of_files = true;
    p->is_optional = is_optional;
    tell_concerned(r, p);
    if (r->node->to_homes != NULL) {
        upstream_purge_files(r->node->to_homes, p->channel);
    }
}

void purges_all(struct node_relays *r)
{
    purge(r, "");
}

void purges_revoke(struct node_relays *r, const struct relay_entry *revoked, json_t *regions_below)
{
    struct purge *p = purge_add(r, -1);
    p->regions_below = regions_below;
    p->revoked = regions_below != NULL ? relay_entry_json(revoked) : NULL;
    tell_concerned(r, p);
}

bool purges_describe(const struct relay_conn *conn, json_t *welcome)
{
    const struct node_relays *r = conn->relays;
    const struct relay *receiver = tokens_find(r, conn->handle.name);
    int64_t now_us = relays_now_us(r);
    int64_t known_us = MIN(now_us - r->purges_known_us, KEEP_US);
    json_t *list = json_array();
    bool failed = false;
    for (uint64_t i = 0; i < MIN(r->n_purges, PURGES_KEPT); i++) {
        const struct purge *p = &r->purges[i];
        if (now_us - p->at_us <= known_us && concerns(p, conn, receiver)) {
            json_t *item = purge_json(p, receiver);
            json_t *age_ms = json_integer((now_us - p->at_us) / 1000);
            failed |= json_object_set_new(item, "age_ms", age_ms) != 0;
            failed |= json_array_append_new(list, item) != 0;
        }
    }
    failed |= json_object_set_new(welcome, "purges", list) != 0;
    failed |= json_object_set_new(welcome, "known_ms", json_integer(known_us / 1000)) != 0;
    return !failed;
}

/* --- Records --- */

/* The other homes may know before this node that it serves, and then write no more copies. */
static bool may_serve_soon(const struct node *node, uint32_t partition)
{
    return !node_serves(node, VIEW_LIFECYCLE, partition) &&
           views_partition_caught_up(node->views, VIEW_LIFECYCLE, partition);
}

/* A home waits for the copy too. Its relays would otherwise refill from a node that is confirmed,
 * but does not know the purge yet. */
static void on_lifecycle(void *data, const struct view_event *event)
{
    struct node_relays *r = data;
    const struct lifecycle_outcome *outcome = event->outcome;
    const Weir__LifecycleRecord *record = event->record;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    bool removes = outcome->removed ||
                   record->body_case == WEIR__LIFECYCLE_RECORD__BODY_CLIP_DELETE ||
                   record->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_DELETE;
    if (!removes && !outcome->changed_track) {
        return;
    }
    purge_copies_add(r->copies, event, record->channel, !removes);
    if (purge_copies_are_needed(r->copies, event->partition) &&
        !may_serve_soon(r->node, event->partition)) {
        return;
    }
    if (removes) {
        purge(r, record->channel);
    } else {
        purge_files(r, record->channel, true);
    }
}

/* Only the first copy of a removal counts. */
static void on_copy(struct node_relays *r, const Weir__CachePurge *copy)
{
    if (copy->files) {
        purge_files(r, copy->channel, true);
        return;
    }
    for (uint64_t i = 0; copy->channel[0] != '\0' && i < MIN(r->n_purges, PURGES_KEPT); i++) {
        const struct purge *p = &r->purges[i];
        if (p->offset == copy->offset && strcmp(p->channel, copy->channel) == 0) {
            return;
        }
    }
    purge_at(r, copy->channel, copy->offset);
}

static int purge_channel(void *data, const char *channel)
{
    purge(data, channel);
    return 0;
}

void purges_name(void *relays, const char *name)
{
    struct node_relays *r = relays;
    purge(r, name);
    if (name[0] != '\0' && accounts_channels_of(r->node->views, name, purge_channel, r) != 0) {
        purge(r, "");
    }
}

static void reload_relays(struct node_relays *r)
{
    r->outdated = true;
    tokens_refresh(r);
}

static void on_account(void *data, const struct view_event *event)
{
    struct node_relays *r = data;
    const struct account_outcome *outcome = event->outcome;
    const Weir__AccountsRecord *record = event->record;
    if (event->verdict != VERDICT_OK) {
        return;
    }
    if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_RELAY_ADD ||
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_RELAY_TRUST ||
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_RELAY_DRAIN ||
        record->body_case == WEIR__ACCOUNTS_RECORD__BODY_RELAY_REVOKE) {
        reload_relays(r);
    } else if (record->body_case == WEIR__ACCOUNTS_RECORD__BODY_CACHE_PURGE) {
        on_copy(r, record->cache_purge);
    } else if (outcome->standing_changed && outcome->channel != NULL) {
        purge(r, outcome->channel);
    } else if (outcome->standing_changed && outcome->user != NULL) {
        purges_name(r, outcome->user);
    } else if (outcome->standing_changed) { /* of the site */
        purge(r, "");
    }
}

/* A starting node may fold all of `private` again. Caches have long dropped those pictures. */
static bool is_history(const struct node *node, const struct view_event *event)
{
    const int64_t hour_ms = 3600000;
    return !views_partition_caught_up(node->views, event->topic, event->partition) &&
           env_wall_ms(node->env) - event->append_ms > hour_ms;
}

static void on_private(void *data, const struct view_event *event)
{
    const struct node_relays *r = data;
    const Weir__PrivateRecord *record = event->record;
    if (event->verdict != VERDICT_OK || is_history(r->node, event)) {
        return;
    }
    switch (record->body_case) {
    case PRIVATE_BODY(PICTURE):
    case PRIVATE_BODY(EMOTE):
        purge_files(data, record->name, !private_is_erased(record));
        break;
    case PRIVATE_BODY(ARTWORK): /* relays of 0.3 cache neither this nor the logo */
        purge_files(data, record->name, true);
        break;
    case PRIVATE_BODY(SITE_LOGO):
        purge_files(data, "", true);
        break;
    default:
        break;
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    struct node_relays *r = data;
    if (topic == VIEW_LIFECYCLE && purge_copies_are_needed(r->copies, partition)) {
        purge_copies_skip(r->copies, partition);
        return;
    }
    purge(r, "");
    if (topic == VIEW_ACCOUNTS) {
        reload_relays(r);
    }
}

int purges_start(struct node_relays *r)
{
    r->purges_known_us = relays_now_us(r);
    r->accounts = (struct view_listener){.data = r, .event = on_account, .skipped = on_skipped};
    r->lifecycle = (struct view_listener){.data = r, .event = on_lifecycle, .skipped = on_skipped};
    r->private = (struct view_listener){.data = r, .event = on_private, .skipped = on_skipped};
    views_listen(r->node->views, VIEW_ACCOUNTS, &r->accounts);
    views_listen(r->node->views, VIEW_LIFECYCLE, &r->lifecycle);
    views_listen(r->node->views, VIEW_PRIVATE, &r->private);
    return purge_copies_new(r->node, &r->confirmation, &r->copies);
}

void purges_stop(struct node_relays *r)
{
    views_unlisten(&r->accounts);
    views_unlisten(&r->lifecycle);
    views_unlisten(&r->private);
    purge_copies_free(r->copies);
    for (uint64_t i = 0; i < MIN(r->n_purges, PURGES_KEPT); i++) {
        purge_close(&r->purges[i]);
    }
}
