#include "nodes/api/check.h"

#include "nodes/api/accounts/oidc.h"
#include "nodes/api/notify/mailer.h"
#include "nodes/api/payments/payments.h"

int api_check_options(const struct config *config, struct error *err)
{
    struct oidc *oidc = NULL;
    struct payments *payments = NULL;
    int rc = oidc_new(config, &oidc, err);
    rc = rc == 0 ? payments_new(config, &payments, err) : rc;
    oidc_free(oidc);
    payments_free(payments);
    return rc == 0 ? mailer_check(config, err) : rc;
}
