#include "nodes/api/accounts/email.h"

#include <stdio.h>
#include <string.h>

#include "nodes/api/accounts/language.h"
#include "nodes/api/accounts/link.h"
#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/accounts/password.h"
#include "nodes/api/accounts/session.h"
#include "nodes/api/mail/mailer.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/shown_name.h"

#define SEALED_MAX     1024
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
        api_refuse(req, "email", "email", "an e-mail address looks like alice@example.org");
    }
}

/* --- Records --- */

struct addresses {
    char main[EMAIL_MAX + 1];
    bool verified;
    char pending[EMAIL_MAX + 1]; /* only beside a verified one */
};

static void unseal(const struct api *api, ProtobufCBinaryData sealed, char ret_text[EMAIL_MAX + 1])
{
    struct bytes text;
    bytes_init(&text, SEALED_MAX);
    if (sealed.len > 0 && seal_open(&api->seal, sealed.data, sealed.len, &text)) {
        (void)snprintf(ret_text, EMAIL_MAX + 1, "%s", (const char *)text.data);
    }
    bytes_close(&text);
}

static struct addresses addresses_of(const struct api *api, const struct account_user *user)
{
    char name[ACCOUNT_PRIVATE_NAME];
    struct addresses a = {0};
    Weir__PrivateRecord *r = NULL;
    account_private_name(user->name, user->credential, name);
    if (private_get(api->node->views, PRIVATE_BODY(EMAIL), name, &r) == 0) {
        unseal(api, r->email->address, a.main);
        unseal(api, r->email->pending, a.pending);
        a.verified = r->email->verified && a.main[0] != '\0';
        weir__private_record__free_unpacked(r, NULL);
    }
    return a;
}

static const char *newest_of(const struct addresses *a)
{
    return a->pending[0] != '\0' ? a->pending : a->main;
}

bool email_verified(struct api *api, const struct account_user *user,
                    char ret_address[EMAIL_MAX + 1])
{
    const struct addresses a = addresses_of(api, user);
    (void)snprintf(ret_address, EMAIL_MAX + 1, "%s", a.verified ? a.main : "");
    return a.verified;
}

json_t *email_json(struct api_request *req)
{
    const struct addresses a = addresses_of(req->api, &req->user);
    return JSON_OBJECT(JSON_TEXT("email", newest_of(&a)),
                       JSON_FLAG("verified", a.verified && a.pending[0] == '\0'),
                       JSON_TEXT("confirmed_email", a.verified ? a.main : ""));
}

static ProtobufCBinaryData seal_address(struct api_request *req, const char *address)
{
    return address[0] != '\0' ? api_seal(req, address, strlen(address)) : (ProtobufCBinaryData){0};
}

static void start_store(struct api_request *req, const struct addresses *now)
{
    const struct addresses old = addresses_of(req->api, &req->user);
    Weir__PrivateEmail m = WEIR__PRIVATE_EMAIL__INIT;
    m.address = seal_address(req, now->main);
    m.pending = seal_address(req, now->pending);
    m.verified = now->verified;
    api_start_put_personal(req, &m.base);
    if (old.verified && strcasecmp(old.main, now->main) != 0) {
        mailbox_start_set(req, old.main, false);
    }
    if (now->verified) {
        mailbox_start_set(req, now->main, true);
    }
}

static bool store(struct api_request *req, const struct addresses *now)
{
    start_store(req, now);
    return api_await(req, "record");
}

bool email_erase(struct api_request *req)
{
    if (api_personal(req, PRIVATE_BODY(EMAIL)) == NULL) {
        return !req->answered;
    }
    return store(req, &(struct addresses){0});
}

/* --- Mails --- */

void email_start_limit(struct api_request *req, enum api_limit limit, const char *address)
{
    char mailbox[EMAIL_MAX + 1];
    mailbox_normalise(address, true, mailbox, sizeof(mailbox));
    api_start_limit_rate(req, limit, mailbox, NULL);
    api_start_limit_client(req, LIMIT_MAILS_OF_CLIENT);
}

static bool ask_for_confirmation(struct api_request *req)
{
    const struct addresses a = addresses_of(req->api, &req->user);
    char link[LINK_URL_MAX];
    if (req->over_limit || a.main[0] == '\0' || (a.verified && a.pending[0] == '\0')) {
        return true;
    }
    link_make(req->api, "verify", req->user.name, newest_of(&a), VERIFY_MINUTES, link);
    /* No shown name: the address may be a stranger's, who must get no text of this user. */
    mailer_start_queue(req->api, req, newest_of(&a), language_of_request(req).code, "confirm",
                       MAIL_VALUES({"user", req->user.name}, {"link", link}));
    return api_await(req, "record");
}

/* The mail is stored beside the change. `next` is "" if there is none. */
static void tell_old_address(struct api_request *req, const struct addresses *old, const char *next)
{
    if (!old->verified || strcasecmp(old->main, next) == 0) {
        return;
    }
    char user[SHOWN_NAME_LABEL_SIZE];
    shown_name_label_of(req->views, req->user.name, user);
    mailer_start_queue(req->api, req, old->main, language_of_request(req).code,
                       next[0] != '\0' ? "addressChanged" : "addressRemoved",
                       MAIL_VALUES({"user", user}, {"address", next}));
}

bool email_set(struct api_request *req, const char *address, bool verified)
{
    struct addresses a = {.verified = verified};
    (void)snprintf(a.main, sizeof(a.main), "%s", address);
    start_store(req, &a);
    if (!verified && req->api->mailer != NULL) {
        email_start_limit(req, LIMIT_CONFIRMATIONS_TO, address);
    }
    return api_await(req, "record") && ask_for_confirmation(req);
}

/* --- Endpoints --- */

static bool limit_mails(struct api_request *req, const char *address)
{
    if (address[0] != '\0' && req->api->mailer != NULL) {
        api_start_limit_rate(req, LIMIT_CONFIRMATIONS, req->user.name, NULL);
        email_start_limit(req, LIMIT_CONFIRMATIONS_TO, address);
    }
    return api_await(req, "limit");
}

static bool change_address(struct api_request *req, const char *address)
{
    struct addresses a = addresses_of(req->api, &req->user);
    if (address[0] == '\0') {
        tell_old_address(req, &a, "");
        a.verified = false;
    }
    a.pending[0] = '\0';
    if (!a.verified) {
        (void)snprintf(a.main, sizeof(a.main), "%s", address);
    } else if (strcmp(a.main, address) != 0) {
        (void)snprintf(a.pending, sizeof(a.pending), "%s", address);
    }
    return store(req, &a);
}

static void post_email(struct api_request *req)
{
    const char *address = api_text(req, "email");
    email_check(req, address);
    if (!proof_require(req, PROOF_PASSWORD) || !limit_mails(req, address)) {
        return;
    }
    if (change_address(req, address) && ask_for_confirmation(req)) {
        api_reply(req, 200, email_json(req));
    }
}

static void post_verify(struct api_request *req)
{
    const char *code = api_text(req, "code");
    (void)link_name(code, req->name);
    if (!session_catch_up(req, req->name)) {
        return;
    }
    struct addresses old = {0}, now = {.verified = true};
    if (accounts_user(req->views, req->name, &req->user) == 0) {
        old = addresses_of(req->api, &req->user);
    }
    memcpy(now.main, newest_of(&old), sizeof(now.main));
    if (now.main[0] == '\0' || req->user.sso == SSO_LOCKED ||
        !link_good(req->api, "verify", now.main, code)) {
        api_error(req, 400, "link", "this link has expired or belongs to another address");
        return;
    }
    tell_old_address(req, &old, now.main);
    if (store(req, &now)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", req->name), JSON_FLAG("verified", true)));
    }
}

const struct endpoint api_email[] = {
    API_ROW(
        "POST", "/api/me/email", API_USER, AT_ANY, NO_PURGE, post_email,
        TAKES(REQUIRED("email", STRING, .max = EMAIL_MAX, DEFERRED), OPTIONAL("password", STRING)),
        "Email", "sends a confirmation link to a new address; \"\" removes the address"),
    API_ROW("POST", "/api/verify", API_ANYONE, AT_ANY, NO_PURGE, post_verify,
            TAKES(REQUIRED("code", STRING)), "{user, verified: bool}",
            "confirms an e-mail address"),
    {0},
};
