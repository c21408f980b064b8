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

#include "base/logging.h"
#include "base/system/period.h"
#include "base/text/strbuf.h"
#include "nodes/api/keys/reseal.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/site/secrets/keyring.h"
#include "proto/calls/api.pb-c.h"

#define POLL_US     1000000
#define WRITING_US  5000
#define REPORT_SIZE 32

struct rotation {
    struct api *api;
    struct work work;
    struct view_listener listener;
    struct resealer *resealer;
    bool derived; /* the keys that follow from api->seal */
    /* A comparison of all nodes: */
    struct fanout *fanout;
    struct keyring keyring;   /* at its start */
    char common[REPORT_SIZE]; /* key and state of the first node; "": none has replied */
    bool may_act;
};

static void poll_state(struct work *work);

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

static bool is_unchanged(const struct rotation *r)
{
    struct keyring now;
    keyring_load(r->api->node, &now);
    return strcmp(now.id, r->keyring.id) == 0 && views_current(r->api->node->views);
}

static void reseal(struct work *work)
{
    struct rotation *r = work->data;
    const struct seal *seal = &r->keyring.seal;
    switch (is_unchanged(r) ? resealer_step(r->resealer) : RESEAL_FAILED) {
    case RESEAL_MORE:
        work_start(work, 0, reseal);
        return;
    case RESEAL_WRITING:
        work_start(work, WRITING_US, reseal);
        return;
    case RESEAL_COMPLETE:
        log_info("key_complete", "what=\"all data has accounts.key; an old key can be removed\"");
        keyring_store(r->api->node, seal->hash_key, seal->key, true);
        break;
    case RESEAL_FAILED:
        break;
    }
    work_start(work, POLL_US, poll_state);
}

static void on_compared(void *data)
{
    struct rotation *r = data;
    const struct keyring *k = &r->keyring;
    bool acts = r->may_act && is_unchanged(r);
    if (acts && k->state == KEYRING_RESEALING) {
        resealer_rewind(r->resealer);
        work_start(&r->work, 0, reseal);
        return;
    }
    if (acts) {
        log_info("key_changed", "what=\"all nodes have the new key; stored data follows\"");
        keyring_store(r->api->node, k->seal.hash_key, k->wanted, false);
    }
    work_start(&r->work, POLL_US, poll_state);
}

/* --- Comparing the nodes. Of the directory's homes, the one with the lowest id acts --- */

static bool allows_step(struct rotation *r, uint32_t node_id, const Weir__KeysReply *theirs)
{
    const struct node *node = r->api->node;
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
    if (r->common[0] == '\0') {
        memcpy(r->common, report, sizeof(report));
    }
    return strcmp(report, r->common) == 0;
}

static void on_reply(void *data, uint32_t node_id, int rc, const void *reply)
{
    struct rotation *r = data;
    r->may_act = r->may_act && rc == 0 && allows_step(r, node_id, reply);
}

static bool is_undecided(void *data, uint32_t node_id)
{
    (void)node_id;
    return ((const struct rotation *)data)->may_act;
}

/* False: it has not begun. */
static bool compare_nodes(struct rotation *r)
{
    const struct node *node = r->api->node;
    const Weir__KeysRequest request = WEIR__KEYS_REQUEST__INIT;
    const struct fanout_events events = {r, is_undecided, on_reply, on_compared};
    r->common[0] = '\0';
    r->may_act = node_is_holder(node, HOMES_DIRECTORY, node->self->id);
    return r->may_act && fanout_start(node, &request.base, &events, &r->fanout) == 0;
}

static void poll_state(struct work *work)
{
    struct rotation *r = work->data;
    const struct node *node = r->api->node;
    struct keyring *k = &r->keyring;
    follow(r);
    k->state = KEYRING_UNKNOWN;
    if (views_current(node->views) && private_at_level(node->views, VIEW_RULES_9)) {
        keyring_check(node, k);
    }
    if ((k->state == KEYRING_WAITING || k->state == KEYRING_RESEALING) && compare_nodes(r)) {
        return;
    }
    if (k->state == KEYRING_UNRECORDED) {
        keyring_store(node, k->seal.hash_key, k->seal.key, !k->has_data);
    }
    if (k->state == KEYRING_MISFIT && strcmp(node->config->accounts_lost_key, k->id) == 0) {
        log_warn("key_given_up", "id=%s", k->id);
        keyring_store(node, k->wanted, k->wanted, false);
    }
    work_start(work, period_left_us(env_now_ns(node->env), POLL_US), poll_state);
}

static int rotation_start(struct api *api, struct error *err)
{
    struct rotation *r = calloc(1, sizeof(*r));
    struct resealer *resealer = resealer_new(api);
    if (r == NULL || resealer == NULL || work_init(api->node->env, &r->work) != 0) {
        resealer_free(resealer);
        free(r);
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    r->api = api;
    r->resealer = resealer;
    r->work.data = r;
    r->listener = (struct view_listener){.data = r, .event = on_event};
    views_listen(api->node->views, VIEW_PRIVATE, &r->listener);
    follow(r);
    work_start(&r->work, POLL_US, poll_state);
    api->rotation = r;
    return 0;
}

static void rotation_stop(struct api *api)
{
    struct rotation *r = api->rotation;
    if (r == NULL) {
        return;
    }
    fanout_cancel(&r->fanout);
    views_unlisten(&r->listener);
    work_close(&r->work);
    resealer_free(r->resealer);
    free(r);
}

const struct api_subject api_subject_keys = {
    .start = rotation_start,
    .stop = rotation_stop,
};
