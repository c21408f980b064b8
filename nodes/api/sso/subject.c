#include "nodes/api/subject.h"

#include <stdlib.h>

#include "net/transfer.h"
#include "nodes/api/sso/provider.h"
#include "nodes/api/sso/sweep.h"

static int start(struct api *api, struct error *err)
{
    struct transfers *transfers = api->node->transfers;
    api->login_provider = transfer_lane_new(transfers, API_PROVIDER_MAX, API_PROVIDER_MAX);
    api->logout_provider = transfer_lane_new(transfers, API_PROVIDER_MAX, API_PROVIDER_MAX);
    if (api->login_provider == NULL || api->logout_provider == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    int rc = oidc_new(api->node->config, &api->oidc, err);
    if (rc != 0) {
        return rc;
    }
    return sso_sweep_new(api, &api->sso_sweep, err);
}

static void stop(struct api *api)
{
    transfer_lane_abort(api->login_provider);
    transfer_lane_abort(api->logout_provider);
    sso_sweep_stop(api->sso_sweep);
}

static void release(struct api *api)
{
    free(api->sso_sweep);
    oidc_free(api->oidc);
}

const struct api_subject api_subject_sso = {
    .start = start,
    .stop = stop,
    .release = release,
};
