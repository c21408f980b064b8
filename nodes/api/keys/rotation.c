/* Keeps api->seal in step with the log, and carries out a change of accounts.key
 * (nodes/site/secrets/keyring.h).
 *
 *   unrecorded   any node writes the record, with the key that fits
 *   waiting      all nodes have the new key: the record is sealed with it
 *   resealing    all nodes use it: the other records follow, then the record says `complete`
 *
 * The last two steps need an answer from every node. Of the directory's homes with the role `api`,
 * the one with the lowest id takes them. Each can be repeated. Front loop. */
#include <stdlib.h>
#include <string.h>

#include "base/fiber/routine.h"
#include "base/logging.h"
#include "base/system/period.h"
#include "base/text/strbuf.h"
#include "nodes/api/keys/reseal.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/await.h"
#include "nodes/site/secrets/keyring.h"
#include "proto/calls/api.pb-c.h"

#define POLL_US     1000000
#define WRITING_US  5000
#define REPORT_SIZE 32

struct rotation {
    struct api *api;
    struct routine poll;
    struct view_listener listener;
    struct resealer *resealer;
    bool derived; /* the keys that follow from api->seal */
};

struct comparison {
    const struct node *node;
    char common[REPORT_SIZE]; /* key and state of the first node; "": none has replied */
    bool may_act;
};

/* --- Following the log --- */

static void follow(struct rotation *r)
{
    struct api *api = r->api;
    struct keyring k;
    keyring_load(api->node, &k);
    if ((k.state == KEYRING_UNKNOWN || k.state == KEYRING_UNRECORDED) && r->derived) {
        return; /* the view may be rebuilt just now */
    }
    bool is_same = memcmp(api->seal.hash_key, k.seal.hash_key, SEAL_KEY_SIZE) == 0;
    api->seal = k.seal;
    if (is_same && r->derived) {
        return;
    }
    if (api->payments != NULL) {
        payments_set_site(api->payments, &api->seal);
    }
    r->derived = push_sender_rekey(api->notifier->sender, &api->seal);
}

static void on_event(void *data, const struct view_event *event)
{
    const Weir__PrivateRecord *record = event->record;
    if (record != NULL && record->body_case == PRIVATE_BODY(KEYS)) {
        follow(data);
    }
}

/* --- Steps --- */

static bool is_unchanged(const struct node *node, const struct keyring *k)
{
    struct keyring now;
    keyring_load(node, &now);
    return strcmp(now.id, k->id) == 0 && views_current(node->views);
}

/* False: a later poll tries again. */
static bool reseal_all(struct rotation *r, const struct keyring *k)
{
    uint64_t pause_us = 0;
    resealer_rewind(r->resealer);
    while (fiber_sleep(pause_us) == 0 && is_unchanged(r->api->node, k)) {
        const enum reseal_result result = resealer_step(r->resealer);
        if (result == RESEAL_COMPLETE || result == RESEAL_FAILED) {
            return result == RESEAL_COMPLETE;
        }
        pause_us = result == RESEAL_WRITING ? WRITING_US : 0;
    }
    return false;
}

static void take_step(struct rotation *r, const struct keyring *k)
{
    if (k->state == KEYRING_WAITING) {
        log_info("key_changed", "what=\"all nodes have the new key; stored data follows\"");
        keyring_store(r->api->node, k->seal.hash_key, k->wanted, false);
    } else if (reseal_all(r, k)) {
        log_info("key_complete", "what=\"all data has accounts.key; an old key can be removed\"");
        keyring_store(r->api->node, k->seal.hash_key, k->seal.key, true);
    }
}

/* --- Comparing the nodes. Of the directory's homes, the one with the lowest id acts --- */

static bool allows_step(struct comparison *c, uint32_t node_id, const Weir__KeysReply *theirs)
{
    const struct node *node = c->node;
    char report[REPORT_SIZE];
    if (!theirs->api &&
        (strcmp(theirs->state, "unused") == 0 || strcmp(theirs->state, "misfit") == 0)) {
        return true;
    }
    if (theirs->api && node_id < node->self->id && node_is_holder(node, HOMES_DIRECTORY, node_id)) {
        return false;
    }
    /* The state shows that all have the same key in use, or all wait. */
    if (!str_format(report, sizeof(report), "%s %s", theirs->key, theirs->state)) {
        return false;
    }
    if (c->common[0] == '\0') {
        memcpy(c->common, report, sizeof(report));
    }
    return strcmp(report, c->common) == 0;
}

static void on_reply(void *data, uint32_t node_id, int rc, const void *reply)
{
    struct comparison *c = data;
    c->may_act = c->may_act && rc == 0 && allows_step(c, node_id, reply);
}

static bool is_undecided(void *data, uint32_t node_id)
{
    (void)node_id;
    return ((const struct comparison *)data)->may_act;
}

/* False: the comparison has not taken place. */
static bool compare_nodes(const struct node *node, bool *ret_may_act)
{
    const Weir__KeysRequest request = WEIR__KEYS_REQUEST__INIT;
    struct comparison c = {.node = node, .may_act = true};
    const struct fanout_events events = {.data = &c, .wants = is_undecided, .each = on_reply};
    if (!node_is_holder(node, HOMES_DIRECTORY, node->self->id) ||
        await_fanout(node, &request.base, events) != 0) {
        return false;
    }
    *ret_may_act = c.may_act;
    return true;
}

static void poll_state(void *rotation)
{
    struct rotation *r = rotation;
    const struct node *node = r->api->node;
    struct keyring k = {.state = KEYRING_UNKNOWN};
    bool may_act = false;
    follow(r);
    if (views_current(node->views) && private_at_level(node->views, VIEW_RULES_9)) {
        keyring_check(node, &k);
    }
    if ((k.state == KEYRING_WAITING || k.state == KEYRING_RESEALING) &&
        compare_nodes(node, &may_act)) {
        if (may_act && is_unchanged(node, &k)) {
            take_step(r, &k);
        }
        routine_start(&r->poll, POLL_US);
        return;
    }
    if (k.state == KEYRING_UNRECORDED) {
        keyring_store(node, k.seal.hash_key, k.seal.key, !k.has_data);
    }
    if (k.state == KEYRING_MISFIT && strcmp(node->config->accounts_lost_key, k.id) == 0) {
        log_warn("key_given_up", "id=%s", k.id);
        keyring_store(node, k.wanted, k.wanted, false);
    }
    routine_start(&r->poll, period_left_us(env_now_ns(node->env), POLL_US));
}

static int rotation_start(struct api *api, struct error *err)
{
    struct rotation *r = calloc(1, sizeof(*r));
    struct resealer *resealer = resealer_new(api);
    if (r == NULL || resealer == NULL ||
        routine_init(api->node->env, &r->poll, "key_rotation", poll_state, r) != 0) {
        resealer_free(resealer);
        free(r);
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    r->api = api;
    r->resealer = resealer;
    r->listener = (struct view_listener){.data = r, .event = on_event};
    views_listen(api->node->views, VIEW_PRIVATE, &r->listener);
    follow(r);
    routine_start(&r->poll, POLL_US);
    api->rotation = r;
    return 0;
}

static void rotation_stop(struct api *api)
{
    struct rotation *r = api->rotation;
    if (r == NULL) {
        return;
    }
    views_unlisten(&r->listener);
    routine_close(&r->poll, NULL, NULL);
    resealer_free(r->resealer);
    free(r);
}

const struct api_subject api_subject_keys = {
    .start = rotation_start,
    .stop = rotation_stop,
};
