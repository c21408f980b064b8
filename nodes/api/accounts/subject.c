#include <stdlib.h>

#include "net/transfer.h"
#include "nodes/api/accounts/hasher.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/accounts/oidc.h"
#include "nodes/api/accounts/setup.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/subject.h"

extern const struct endpoint api_users[], api_tokens[], api_session[], api_signup[], api_setup[],
    api_me[], api_oidc[], api_picture[], api_removal[], api_password[], api_email[], api_language[],
    api_factor[], api_roles[], api_first_steps[], api_shown_name[];

static int start(struct api *api, struct error *err)
{
    api->login_provider =
        transfer_lane_new(api->node->transfers, API_PROVIDER_MAX, API_PROVIDER_MAX);
    if (api->login_provider == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    int rc = oidc_new(api->node->config, &api->oidc, err);
    if (rc != 0) {
        return rc;
    }
    rc = hasher_new(api->node->env, &api->hasher, err);
    if (rc != 0) {
        return rc;
    }
    rc = mailbox_filler_new(api, &api->mailboxes, err);
    if (rc != 0) {
        return rc;
    }
    return setup_announcer_new(api, &api->setup_announcer, err);
}

static void stop(struct api *api)
{
    transfer_lane_abort(api->login_provider);
    hasher_free(api->hasher);
    mailbox_filler_free(api->mailboxes);
    setup_announcer_free(api->setup_announcer);
}

static void release(struct api *api)
{
    free(api->oidc);
}

const struct api_subject api_subject_accounts = {
    .endpoints =
        API_ENDPOINTS(api_users, api_tokens, api_session, api_signup, api_setup, api_me, api_oidc,
                      api_picture, api_removal, api_password, api_email, api_language, api_factor,
                      api_roles, api_first_steps, api_shown_name),
    .jobs = API_JOBS(&job_delete_user),
    .home_steps = API_HOME_STEPS(&home_export_user, &home_export_channel, &home_erase_channel,
                                 &home_suspend_channel, &home_message_index, &home_erase_messages,
                                 &home_clear_channel),
    .start = start,
    .stop = stop,
    .release = release,
};
