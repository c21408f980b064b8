#include "nodes/api/site.h"

#include <stdio.h>

#include "base/address.h"
#include "nodes/api/payments/payments.h"

void site_url(const struct node *node, char ret_url[CONFIG_URL_MAX])
{
    const struct config_node *self = node->self;
    bool https = self->https.port != 0;
    if (self->public_url[0] != '\0') {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s", self->public_url);
    } else {
        (void)snprintf(ret_url, CONFIG_URL_MAX, "%s://%s", https ? "https" : "http",
                       https ? ADDRESS_TEXT(self->https.host, self->https.port)
                             : ADDRESS_TEXT(self->http.host, self->http.port));
    }
}

json_t *site_ingest_urls(const struct config_node *self)
{
    json_t *list = json_array();
    if (self->rtmps.port != 0) {
        json_array_append_new(list, json_sprintf("rtmps://%s/live",
                                                 ADDRESS_TEXT(self->rtmps.host, self->rtmps.port)));
    }
    json_array_append_new(
        list, json_sprintf("rtmp://%s/live", ADDRESS_TEXT(self->rtmp.host, self->rtmp.port)));
    return list;
}

static void get_site(struct api_request *req)
{
    static const char *const signup[] = {[CONFIG_SIGNUP_CLOSED] = "closed",
                                         [CONFIG_SIGNUP_INVITATION] = "invitation",
                                         [CONFIG_SIGNUP_OPEN] = "open",
                                         [CONFIG_SIGNUP_PROVIDER] = "provider"};
    const struct config *config = req->node->config;
    api_reply(req, 200,
              json_pack("{s:s, s:s*, s:b, s:o, s:o*}", "signup", signup[config->accounts_signup],
                        "provider", req->api->oidc != NULL ? config->oidc_name : NULL, "mail",
                        config->mail_server[0] != '\0', "servers",
                        site_ingest_urls(req->node->self), "payments",
                        payments_json(req->api->payments)));
}

const struct endpoint api_site[] = {
    API_ROW("GET", "/api/site", API_ANYONE, get_site, "",
            "who may sign up, the OpenID provider's name, whether mails are sent, addresses for "
            "encoders, "
            "what subscriptions cost"),
    {0},
};
