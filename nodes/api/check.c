#include "nodes/api/check.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/api/mail/mail_server.h"
#include "nodes/api/mail/mailer.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/sso/provider.h"

/* Earlier versions started with these, and a part of the site works. */
static void warn_of_gaps(struct config *config)
{
    char sender[CONFIG_URL_MAX];
    mail_sender_address(config->mail_from, sender);
    const char *at = strchr(sender, '@');
    if (config->mail_server[0] != '\0' && config->mail_from[0] == '\0') {
        config_warn(config, "mail.from is missing, and most servers refuse mails without a sender; "
                            "expected an address such as weir@example.org");
    } else if (config->mail_from[0] != '\0' &&
               (at == NULL || at == sender || at[1] == '\0' || strchr(sender, ' ') != NULL)) {
        config_warn(config,
                    "mail.from: '%.80s' is no address; expected weir@example.org or My Site "
                    "<weir@example.org>",
                    config->mail_from);
    }
    if (config->accounts_signup == CONFIG_SIGNUP_PROVIDER && config->oidc_issuer[0] == '\0') {
        config_warn(config, "accounts.signup = provider needs oidc.issuer; without it, nobody can "
                            "sign up without an invitation");
    }
}

int api_check_options(struct config *config, struct error *err)
{
    struct oidc *oidc = NULL;
    struct payments *payments = NULL;
    int rc = oidc_new(config, &oidc, err);
    rc = rc == 0 ? payments_new(config, &payments, err) : rc;
    warn_of_gaps(config);
    if (payments != NULL) {
        payments_warn(payments, config);
    }
    oidc_free(oidc);
    payments_free(payments);
    return rc == 0 ? mailer_check(config, err) : rc;
}
