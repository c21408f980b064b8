#include "nodes/api/keys/rotation.h"

#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/api/homes.h"
#include "nodes/api/keys/reseal.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/payments.h"
#include "nodes/common/keyring.h"
#include "nodes/homes/homes.h"

#define POLL_US    1000000
#define WRITING_US 5000
#define TIMEOUT_MS 3000
#define ANSWER_MAX 4096

struct member {
    struct rotation *rotation;
    struct http_call *call;
    uint32_t id;
};

struct rotation {
    struct api *api;
    struct work work;
    struct view_listener listener;
    struct resealer *resealer;
    bool derived; /* the keys that follow from api->seal */
    struct member members[CONFIG_NODES_MAX];
    /* A survey of the members: */
    struct keyring keyring; /* at its start */
    json_t *own;
    uint32_t next; /* index of the next node */
    unsigned n_waiting;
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

static void end_survey(struct rotation *r)
{
    const struct keyring *k = &r->keyring;
    bool acts = r->may_act && is_unchanged(r);
    json_decref(r->own);
    r->own = NULL;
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

/* --- The survey --- */

static bool has_state(const json_t *report, const char *state)
{
    const char *text = json_string_value(json_object_get(report, "state"));
    return text != NULL && strcmp(text, state) == 0;
}

static bool allows_step(const struct member *m, const json_t *theirs)
{
    const struct rotation *r = m->rotation;
    bool has_api = json_is_true(json_object_get(theirs, "api"));
    if (!has_api && (has_state(theirs, "unused") || has_state(theirs, "misfit"))) {
        return true;
    }
    if (has_api && m->id < r->api->node->self->id && !homes_are_divided(r->api->node->homes)) {
        return false;
    }
    /* The state shows that both have the same key in use, or both wait. */
    return json_equal(json_object_get(theirs, "key"), json_object_get(r->own, "key")) &&
           json_equal(json_object_get(theirs, "state"), json_object_get(r->own, "state"));
}

static void ask_next(struct member *m);

static void on_answer(void *data, int status, struct http_body *body)
{
    struct member *m = data;
    struct rotation *r = m->rotation;
    json_t *theirs = NULL;
    m->call = NULL;
    if (status == 200) {
        theirs = json_loadb((const char *)body->data, body->len, 0, NULL);
    }
    r->may_act = r->may_act && allows_step(m, theirs);
    json_decref(theirs);
    r->n_waiting--;
    ask_next(m);
    if (r->n_waiting == 0) {
        end_survey(r);
    }
}

static void ask_next(struct member *m)
{
    struct rotation *r = m->rotation;
    const struct node *node = r->api->node;
    while (r->may_act && r->next < api_nodes_end(node)) {
        const struct config_node *n = api_node_at(node, r->next++);
        if (n == NULL || n->id == node->self->id) {
            continue;
        }
        const struct http_call_options options =
            node_request(node, n, KEYRING_PATH, TIMEOUT_MS, ANSWER_MAX);
        m->id = n->id;
        if (http_call(node->http_client, &options, on_answer, m, &m->call, NULL) == 0) {
            r->n_waiting++;
            return;
        }
        r->may_act = false;
    }
}

static void survey(struct rotation *r)
{
    const struct node *node = r->api->node;
    r->own = keyring_report(node);
    r->may_act = homes_are_known(node->homes) &&
                 (!homes_are_divided(node->homes) || node_rank_in(node, VIEW_PRIVATE, 0, 0) == 0);
    r->next = 0;
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        r->members[i] = (struct member){.rotation = r};
        ask_next(&r->members[i]);
    }
    if (r->n_waiting == 0) {
        end_survey(r);
    }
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
    if (k->state == KEYRING_WAITING || k->state == KEYRING_RESEALING) {
        survey(r);
        return;
    }
    if (k->state == KEYRING_UNRECORDED) {
        keyring_store(node, k->seal.hash_key, k->seal.key, !k->has_data);
    }
    if (k->state == KEYRING_MISFIT && strcmp(node->config->accounts_lost_key, k->id) == 0) {
        log_warn("key_given_up", "id=%s", k->id);
        keyring_store(node, k->wanted, k->wanted, false);
    }
    work_start(work, POLL_US, poll_state);
}

int rotation_new(struct api *api, struct rotation **ret_rotation, struct error *err)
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
    *ret_rotation = r;
    return 0;
}

void rotation_free(struct rotation *r)
{
    if (r == NULL) {
        return;
    }
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        if (r->members[i].call != NULL) {
            http_call_cancel(r->members[i].call);
        }
    }
    views_unlisten(&r->listener);
    work_close(&r->work);
    resealer_free(r->resealer);
    json_decref(r->own);
    free(r);
}
