#include "nodes/api/accounts/email.h"

#include <stdio.h>
#include <string.h>

#include "nodes/api/accounts/link.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/notify/mailer.h"

#define VERIFY_MINUTES (3 * 24 * 60)

bool email_is_address(const char *address)
{
    const char *at = strchr(address, '@');
    size_t n = strlen(address);
    bool good = at != NULL && at != address && strchr(at + 1, '@') == NULL &&
                strchr(at + 1, '.') != NULL && at[1] != '.' && address[n - 1] != '.' &&
                n <= EMAIL_MAX && strpbrk(address, " \t\r\n<>()[]\\,;:\"") == NULL;
    for (size_t i = 0; i < n; i++) {
        good = good && (unsigned char)address[i] > 32 && address[i] != 127;
    }
    return good;
}

void email_check(struct api_request *req, const char *address)
{
    if (address[0] != '\0' && !email_is_address(address)) {
        api_error(req, 400, "email", "an e-mail address looks like alice@example.org");
    }
}

bool email_get(struct api *api, const struct account_user *user, char ret_address[EMAIL_MAX + 1],
               bool *ret_verified)
{
    char name[ACCOUNT_PRIVATE_NAME];
    struct bytes text;
    Weir__PrivateRecord *r = NULL;
    account_private_name(user->name, user->credential, name);
    ret_address[0] = '\0';
    *ret_verified = false;
    if (private_get(api->node->views, WEIR__PRIVATE_RECORD__BODY_EMAIL, name, &r) != 0) {
        return false;
    }
    bytes_init(&text, 1024);
    if (seal_open(&api->seal, r->email->address.data, r->email->address.len, &text)) {
        (void)snprintf(ret_address, EMAIL_MAX + 1, "%s", (const char *)text.data);
        *ret_verified = r->email->verified != 0;
    }
    bytes_close(&text);
    weir__private_record__free_unpacked(r, NULL);
    return ret_address[0] != '\0';
}

static void ask_for_confirmation(struct api_request *req)
{
    char address[EMAIL_MAX + 1], link[LINK_URL_MAX], text[1024];
    bool verified = false;
    if (!email_get(req->api, &req->user, address, &verified) || verified) {
        return;
    }
    link_make(req->api, "verify", req->user.name, address, VERIFY_MINUTES, link);
    (void)snprintf(text, sizeof(text),
                   "Hello %s,\n\nplease confirm this e-mail address:\n\n%s\n\n"
                   "The link works for three days. If you did not ask for it, ignore this mail.\n",
                   req->user.name, link);
    mailer_queue(req->api, req, address, "Confirm your e-mail address", text);
}

void email_set(struct api_request *req, const char *address, bool verified)
{
    struct bytes sealed;
    Weir__PrivateEmail m = WEIR__PRIVATE_EMAIL__INIT;
    bytes_init(&sealed, 1024);
    if (address[0] != '\0') {
        seal_put(&req->api->seal, address, strlen(address), &sealed);
    }
    m.address = (ProtobufCBinaryData){sealed.len, sealed.data};
    m.verified = verified;
    if (api_check(req, bytes_error(&sealed), "e-mail")) {
        API_STEPS(req, ask_for_confirmation);
        api_put_personal(req, &m.base);
    }
    bytes_close(&sealed);
}

/* --- Endpoints --- */

static void post_email(struct api_request *req)
{
    const char *address = api_text(req, "email", NULL);
    email_check(req, address);
    if (api_find_self(req)) {
        api_prepare(req, 200, json_pack("{s:s, s:b}", "email", address, "verified", 0));
        email_set(req, address, false);
    }
}

static void confirm_address(struct api_request *req)
{
    char address[EMAIL_MAX + 1];
    bool verified = false;
    if (accounts_user(req->views, req->name, &req->user) != 0 ||
        !email_get(req->api, &req->user, address, &verified) ||
        !link_good(req->api, "verify", address, api_text(req, "code", NULL))) {
        api_error(req, 400, "link", "this link has expired or belongs to another address");
        return;
    }
    api_prepare(req, 200, json_pack("{s:s, s:b}", "user", req->name, "verified", 1));
    email_set(req, address, true);
}

static void post_verify(struct api_request *req)
{
    (void)link_name(api_text(req, "code", NULL), req->name);
    API_STEPS(req, confirm_address);
    session_catch_up(req, req->name);
}

const struct endpoint api_email[] = {
    API_ROW("POST", "/api/me/email", API_USER, post_email, "email",
            "changes the address and asks it for a confirmation; \"\" removes it"),
    API_ROW("POST", "/api/verify", API_ANYONE, post_verify, "code", "confirms an address"),
    {0},
};
