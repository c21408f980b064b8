#include <stdlib.h>

#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/endpoint.h"
#include "nodes/api/list.h"
#include "nodes/api/notify/mailer.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/search/search.h"

static void on_stopped(struct env_defer *defer)
{
    struct api *api = defer->data;
    void (*cb)(void *data) = api->stop_cb;
    void *data = api->stop_data;
    api_endpoints_free(api);
    oidc_free(api->oidc);
    payments_free(api->payments);
    free(api);
    cb(data);
}

void api_maybe_stopped(struct api *api)
{
    if (api->stopping && api->n_pending == 0 && api->bridge == NULL) {
        api->stopped.data = api;
        env_defer(api->node->env, &api->stopped, on_stopped);
    }
}

static void on_bridge_stopped(void *data)
{
    struct api *api = data;
    api->bridge = NULL;
    api_maybe_stopped(api);
}

static void api_stop(void *state, void (*cb)(void *data), void *data)
{
    struct api *api = state;
    api->stopping = true;
    atomic_store(&api->leaving, true);
    api->stop_cb = cb;
    api->stop_data = data;
    api_lists_close(api);
    notifier_free(api->notifier);
    search_free(api->search);
    mailer_free(api->mailer);
    hasher_free(api->hasher);
    bridge_free(api->bridge, on_bridge_stopped, api);
}

static int api_start(struct node *node, void **ret_state, struct error *err)
{
    struct api *api = calloc(1, sizeof(*api));
    if (api == NULL) {
        return error_set(err, WEIR_ENOMEM, "api");
    }
    api->node = node;
    list_init(&api->pending);
    int rc = api_lists_open(api, err);
    if (rc == 0) {
        rc = api_endpoints_add(api, err);
    }
    seal_init(&api->seal, node->config);
    rc = rc == 0 ? hasher_new(node->env, &api->hasher, err) : rc;
    rc = rc == 0 ? mailer_new(api, &api->mailer, err) : rc;
    rc = rc == 0 ? oidc_new(node->config, &api->oidc, err) : rc;
    rc = rc == 0 ? payments_new(node->config, &api->payments, err) : rc;
    rc = rc == 0 ? notifier_new(api, &api->notifier, err) : rc;
    rc = rc == 0 ? search_new(api, &api->search, err) : rc;
    if (rc == 0) {
        rc = bridge_new(node, &api->bridge, err);
    }
    if (rc != 0) {
        api_lists_close(api);
        api_endpoints_free(api);
        notifier_free(api->notifier);
        search_free(api->search);
        mailer_free(api->mailer);
        hasher_free(api->hasher);
        oidc_free(api->oidc);
        payments_free(api->payments);
        free(api); /* the process ends: the routes get no more requests */
        return rc;
    }
    *ret_state = api;
    return 0;
}

const struct role role_api = {
    .name = "api",
    .bit = CONFIG_ROLE_API,
    .start = api_start,
    .stop = api_stop,
    .describe = api_endpoints_print,
};
