#include <stdlib.h>

#include "nodes/api/homes.h"
#include "nodes/api/routes.h"
#include "nodes/api/subject.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/services/dispatch.h"

/* They start in this order, and stop in the reverse order. The jobs of `requests` need `payments`,
 * and `schedule` needs `notify`. `keys` follows the subjects that derive keys from api->seal. */
const struct api_subject *const api_subjects[] = {
    &api_subject_accounts,    &api_subject_ownership,
    &api_subject_sso,         &api_subject_payments,
    &api_subject_requests,    &api_subject_follows,
    &api_subject_idempotency, &api_subject_personal,
    &api_subject_recordings,  &api_subject_moderation,
    &api_subject_cluster,     &api_subject_mail,
    &api_subject_notify,      &api_subject_disks,
    &api_subject_schedule,    &api_subject_keys,
    &api_subject_search,      &api_subject_bridge,
    &api_subject_webhooks,    NULL,
};
#define N_SUBJECTS (sizeof(api_subjects) / sizeof(api_subjects[0]) - 1)

static void on_stopped(struct env_defer *defer)
{
    struct api *api = defer->data;
    void (*cb)(void *data) = api->stop_cb;
    void *data = api->stop_data;
    for (size_t i = N_SUBJECTS; i-- > 0;) {
        if (api_subjects[i]->release != NULL) {
            api_subjects[i]->release(api);
        }
    }
    free(api->routes);
    free(api);
    if (cb != NULL) {
        cb(data);
    }
}

void api_hold(struct api *api)
{
    api->n_holds++;
}

void api_release(void *data)
{
    struct api *api = data;
    if (--api->n_holds == 0 && api->stopping) {
        api->stopped.data = api;
        env_defer(api->node->env, &api->stopped, on_stopped);
    }
}

void api_stop_queue(struct api *api, struct task_queue *queue)
{
    api_hold(api);
    task_queue_free(queue, api_release, api);
}

static void api_stop(void *state, void (*cb)(void *data), void *data)
{
    struct api *api = state;
    api->stopping = true;
    api->stop_cb = cb;
    api->stop_data = data;
    api_hold(api);
    api_requests_cancel(api);
    for (size_t i = N_SUBJECTS; i-- > 0;) {
        if (api_subjects[i]->stop != NULL) {
            api_subjects[i]->stop(api);
        }
    }
    api_release(api);
}

static int start_subjects(struct api *api, struct error *err)
{
    for (size_t i = 0; i < N_SUBJECTS; i++) {
        int rc = api_subjects[i]->start != NULL ? api_subjects[i]->start(api, err) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    return endpoints_add(api->node, api_routes, api, &api_runner, &api->routes, err);
}

static int api_start(struct node *node, void **ret_state, struct error *err)
{
    struct api *api = calloc(1, sizeof(*api));
    if (api == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    api->node = node;
    list_init(&api->waiting);
    seal_init(&api->seal, node->config);
    int rc = start_subjects(api, err);
    if (rc != 0) {
        api_stop(api, NULL, NULL);
        return rc;
    }
    api_serve_steps(api);
    *ret_state = api;
    return 0;
}

const struct role role_api = {
    .name = "api",
    .bit = CONFIG_ROLE_API,
    .start = api_start,
    .stop = api_stop,
    .endpoints = api_routes,
};
