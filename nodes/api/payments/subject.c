#include <stdlib.h>

#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/payments/stopper.h"
#include "nodes/api/payments/stripe_unbooked.h"
#include "nodes/api/subject.h"

static int start(struct api *api, struct error *err)
{
    api->payment_provider =
        transfer_lane_new(api->node->transfers, API_PROVIDER_MAX, API_PROVIDER_MAX);
    if (api->payment_provider == NULL) {
        return error_set(err, WEIR_ENOMEM, "api: out of memory");
    }
    int rc = payments_new(api->node->config, &api->payments, err);
    if (rc != 0) {
        return rc;
    }
    return plan_stopper_new(api, &api->plan_stopper, err);
}

static void stop(struct api *api)
{
    transfer_lane_abort(api->payment_provider);
    plan_stopper_stop(api->plan_stopper);
}

static void release(struct api *api)
{
    payments_free(api->payments);
    free(api->plan_stopper);
}

const struct api_subject api_subject_payments = {
    .jobs =
        API_JOBS(&job_stop_plans_of_user, &job_fetch_payments, &job_book_event, &job_refund_trial),
    .home_steps = API_HOME_STEPS(&home_purchases, &home_grant, &home_refund, &home_subs,
                                 &home_balances, &home_check, &home_entries, &home_own_subs,
                                 &home_reset_user, &home_paid, &home_end_plans, &home_stop_plans,
                                 &home_stripe_event, &home_test_payment, &home_unbooked),
    .start = start,
    .stop = stop,
    .release = release,
};
