#include <stdlib.h>

#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/language.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/accounts/setup.h"
#include "nodes/api/branding/branding.h"
#include "nodes/api/bridge/bridge.h"
#include "nodes/api/channels/audience.h"
#include "nodes/api/channels/supporters.h"
#include "nodes/api/cluster/state.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/follows/mover.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/keys/rotation.h"
#include "nodes/api/list.h"
#include "nodes/api/notify/mailer.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/schedule/reminders.h"
#include "nodes/api/schedule/schedule.h"
#include "nodes/api/search/search.h"
#include "nodes/api/uploads/uploads.h"
#include "nodes/api/webhooks/webhooks.h"
#include "nodes/runtime/task_queue.h"
#include "nodes/services/backups/reports.h"

/* Transfers to one provider, running and also waiting. Each holds one of API_WAITING_MAX places. */
#define PROVIDER_MAX 16

static const struct endpoint *const tables[] = {api_site,
                                                api_site_settings,
                                                api_site_logo,
                                                api_site_pages,
                                                api_users,
                                                api_tokens,
                                                api_channels,
                                                api_session,
                                                api_signup,
                                                api_setup,
                                                api_me,
                                                api_oidc,
                                                api_picture,
                                                api_removal,
                                                api_password,
                                                api_email,
                                                api_language,
                                                api_factor,
                                                api_roles,
                                                api_follows_list,
                                                api_follow,
                                                api_audience,
                                                api_tickets,
                                                api_whip,
                                                api_bans,
                                                api_broadcasts,
                                                api_ledger,
                                                api_views,
                                                api_search,
                                                api_notifications,
                                                api_unsubscribe,
                                                api_reports,
                                                api_staff,
                                                api_health,
                                                api_playback,
                                                api_nodes,
                                                api_payments,
                                                api_payments_stripe,
                                                api_payments_test,
                                                api_payments_admin,
                                                api_earnings,
                                                api_statistics,
                                                api_payee,
                                                api_paid,
                                                api_supporters,
                                                api_first_steps,
                                                api_goal,
                                                api_settings,
                                                api_restream,
                                                api_pull,
                                                api_webhooks,
                                                api_schedule,
                                                api_calendar,
                                                api_reminders,
                                                api_emotes,
                                                api_shown_name,
                                                api_artwork,
                                                api_address,
                                                api_recording_title,
                                                api_uploads,
                                                api_live_captions,
                                                api_caption_files,
                                                api_clips,
                                                api_editing,
                                                api_storage,
                                                api_channel_trash,
                                                api_recording_trash,
                                                api_restore,
                                                api_backups,
                                                api_backup_media,
                                                api_relays,
                                                api_openapi,
                                                NULL};

static void on_stopped(struct env_defer *defer)
{
    struct api *api = defer->data;
    void (*cb)(void *data) = api->stop_cb;
    void *data = api->stop_data;
    api_lists_free(api->lists);
    notifier_free(api->notifier);
    zones_free(api->zones);
    oidc_free(api->oidc);
    payments_free(api->payments);
    memo_close(&api->follow_lists);
    memo_close(&api->refusals);
    free(api->mailer);
    free(api->plan_stopper);
    free(api->reminders);
    free(api->jobs);
    free(api->follows_mover);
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
    api_requests_wake(api);
    transfer_lane_abort(api->login_provider);
    transfer_lane_abort(api->payment_provider);
    rotation_free(api->rotation);
    reminders_stop(api->reminders);
    notifier_stop(api->notifier);
    search_free(api->search);
    mailer_stop(api->mailer);
    plan_stopper_stop(api->plan_stopper);
    api_jobs_stop(api->jobs);
    follows_mover_stop(api->follows_mover);
    hasher_free(api->hasher);
    mailbox_filler_free(api->mailboxes);
    setup_announcer_free(api->setup_announcer);
    bridge_free(api->bridge);
    webhooks_stop(api);
    backup_gauge_free(api->backup_gauge);
    api_release(api);
}

static int start_parts(struct api *api, struct error *err)
{
    struct node *node = api->node;
    api->login_provider = transfer_lane_new(node->transfers, PROVIDER_MAX, PROVIDER_MAX);
    api->payment_provider = transfer_lane_new(node->transfers, PROVIDER_MAX, PROVIDER_MAX);
    if (api->login_provider == NULL || api->payment_provider == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    int rc = oidc_new(node->config, &api->oidc, err);
    rc = rc == 0 ? payments_new(node->config, &api->payments, err) : rc;
    rc = rc == 0 ? plan_stopper_new(api, &api->plan_stopper, err) : rc;
    rc = rc == 0 ? api_jobs_new(api, &api->jobs, err) : rc;
    rc = rc == 0 ? follows_mover_new(api, &api->follows_mover, err) : rc;
    rc = rc == 0 ? api_lists_new(api, &api->lists, err) : rc;
    rc = rc == 0 ? backup_gauge_new(node, NULL, &api->backup_gauge, err) : rc;
    rc = rc == 0 ? hasher_new(node->env, &api->hasher, err) : rc;
    rc = rc == 0 ? mailbox_filler_new(api, &api->mailboxes, err) : rc;
    rc = rc == 0 ? mailer_new(api, &api->mailer, err) : rc;
    rc = rc == 0 ? notifier_new(api, &api->notifier, err) : rc;
    rc = rc == 0 ? zones_new(node->env, &api->zones, err) : rc;
    rc = rc == 0 ? reminders_new(api, &api->reminders, err) : rc;
    rc = rc == 0 ? rotation_new(api, &api->rotation, err) : rc;
    rc = rc == 0 ? setup_announcer_new(api, &api->setup_announcer, err) : rc;
    rc = rc == 0 ? search_new(api, &api->search, err) : rc;
    rc = rc == 0 ? bridge_new(api, &api->bridge, err) : rc;
    rc = rc == 0 ? webhooks_start(api, err) : rc;
    return rc == 0 ? endpoints_add(node, tables, api, &api_runner, &api->routes, err) : rc;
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
    int rc = start_parts(api, err);
    if (rc != 0) {
        api_stop(api, NULL, NULL);
        return rc;
    }
    api_serve_steps(api);
    nodes_state_serve(node);
    *ret_state = api;
    return 0;
}

const struct role role_api = {
    .name = "api",
    .bit = CONFIG_ROLE_API,
    .start = api_start,
    .stop = api_stop,
    .endpoints = tables,
};
