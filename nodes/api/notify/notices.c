#include "nodes/api/notify/notices.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "net/json/text.h"
#include "nodes/api/accounts/email.h"
#include "nodes/api/accounts/language.h"
#include "nodes/api/mail/mail_brand.h"
#include "nodes/api/mail/mail_words.h"
#include "nodes/api/mail/mailer.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"

#define DAY_MS      86400000
#define RETRY_MS    300000
#define SENDING_MAX 64 /* they share their lanes with the notifications of followers */
#define KEY_SIZE    (PRIVATE_NAME_MAX + NOTICE_NAME_MAX + 64)

struct offer {
    struct problem_notices *all;
    const struct problem_notice *notice;
    struct api_request *req; /* that stores the mail; NULL: it is sent directly */
    struct account_user user;
};

struct sending {
    struct list link;
    struct problem_notices *all;
    struct transfer *transfer;
    char recipient[PRIVATE_NAME_MAX + 1], key[KEY_SIZE];
};

/* --- Messages --- */

static bool make_words(const struct offer *o, const char *language, struct mail_words *ret_words)
{
    const struct problem_notice *n = o->notice;
    char site[CONFIG_URL_MAX];
    char label[MAIL_LABEL_SIZE];
    char time_line[MAIL_LABEL_SIZE + 64] = "";
    site_url(o->all->api->node, site);
    if (n->full_in_s >= 0) {
        const int64_t minutes = n->full_in_s / 60 + 1;
        mail_words_label(language, "disks", "timeLeft", label);
        (void)snprintf(time_line, sizeof(time_line), "%s %" PRId64 " h %" PRId64 " min\n", label,
                       minutes / 60, minutes % 60);
    }
    return mail_words_make(
        language, n->key,
        MAIL_VALUES({"name", n->name}, {"timeLine", time_line}, {"site", site}, {"path", n->path}),
        ret_words);
}

/* NULL, here and below: there is no such recipient, or no memory. */
static struct transfer *make_mail(const struct offer *o, const char *language, const char *id)
{
    struct api *api = o->all->api;
    char to[EMAIL_MAX + 1];
    struct mail_words words;
    if (api->mailer == NULL || !email_verified(api, &o->user, to) ||
        !make_words(o, language, &words)) {
        return NULL;
    }
    const struct mail mail = {.to = to,
                              .subject = words.subject,
                              .text = words.text,
                              .id = id,
                              .created_ms = env_wall_ms(api->node->env),
                              .language = language,
                              .link_lines = words.link_lines};
    return mail_brand_transfer(api->node, api->notifier->mails, &mail);
}

static struct transfer *make_push(const struct offer *o, const char *language, const char *id,
                                  const char *device_id)
{
    struct api *api = o->all->api;
    struct notify_settings settings;
    struct notify_device device;
    struct mail_words words;
    if (notify_settings(api->node->views, o->user.name, &settings) != 0 || !settings.push ||
        notify_device(api, o->user.name, device_id, &device) != 0 ||
        !make_words(o, language, &words)) {
        return NULL;
    }
    json_t *json =
        JSON_OBJECT(JSON_TEXT("display_name", o->notice->name), JSON_TEXT("title", words.subject),
                    JSON_TEXT("url", o->notice->path));
    char *text = json_to_text(json, JSON_COMPACT);
    json_decref(json);
    if (text == NULL) {
        return NULL;
    }
    const struct push push = {
        .endpoint = device.endpoint, .text = text, .keys = &device.keys, .topic = id};
    struct transfer *transfer = push_transfer(api->notifier->sender, api->notifier->pushes, &push);
    free(text);
    return transfer;
}

/* The id stays the same for a day, so that mail programs show a repetition once. */
static struct transfer *make_transfer(const struct offer *o, const struct sending *s)
{
    struct api *api = o->all->api;
    const struct language language = language_of_user(api->node->views, &o->user);
    char user[NAME_LEN_MAX + 1];
    char text[KEY_SIZE + 32];
    char id[SEAL_CODE_SIZE];
    const char *device_id = notify_split(s->recipient, user);
    (void)snprintf(text, sizeof(text), "%s|%" PRId64, s->key, env_wall_ms(api->node->env) / DAY_MS);
    seal_code(&api->seal, "disk notice", text, id);
    if (device_id[0] != '\0') {
        return make_push(o, language.code, id, device_id);
    }
    return make_mail(o, language.code, id);
}

/* --- Sending --- */

static uint64_t now_ms(const struct problem_notices *all)
{
    return env_now_ns(all->api->node->env) / 1000000;
}

static void on_sent(struct transfer *transfer)
{
    struct sending *s = transfer->data;
    struct problem_notices *all = s->all;
    const bool must_retry =
        notify_sent(all->api->notifier, s->recipient, transfer) == DELIVERY_LATER;
    memo_put(&all->sent, s->key, "", now_ms(all), must_retry ? RETRY_MS : DAY_MS);
    all->n_sending--;
    list_remove(&s->link);
    free(s);
}

/* A recipient is USER.ID for a browser, and USER for a mailbox. */
static void offer_to(const struct offer *o, const char *recipient)
{
    const struct problem_notice *n = o->notice;
    struct problem_notices *all = o->all;
    /* Users can cause notices with an occasion, which must leave room for the warnings. */
    const unsigned max = n->occasion != NULL ? SENDING_MAX / 2 : SENDING_MAX;
    struct sending *s = all->n_sending < max ? calloc(1, sizeof(*s)) : NULL;
    if (s == NULL) {
        return;
    }
    s->all = all;
    (void)snprintf(s->recipient, sizeof(s->recipient), "%s", recipient);
    (void)snprintf(s->key, sizeof(s->key), "%s%s|%s|%s", n->key,
                   n->occasion != NULL ? n->occasion : "", n->name, recipient);
    if (memo_get(&all->sent, s->key, now_ms(all), NULL) == NULL) {
        s->transfer = make_transfer(o, s);
    }
    if (s->transfer == NULL || transfer_start(s->transfer, on_sent) != 0) {
        free(s);
        return;
    }
    s->transfer->data = s;
    memo_put(&all->sent, s->key, "", now_ms(all), DAY_MS);
    list_push_back(&all->sending, &s->link);
    all->n_sending++;
}

static int offer_to_device(void *offer, const Weir__PrivateRecord *record)
{
    offer_to(offer, record->name);
    return 0;
}

static void queue_mail(const struct offer *o)
{
    struct api *api = o->all->api;
    const struct problem_notice *n = o->notice;
    char to[EMAIL_MAX + 1];
    char site[CONFIG_URL_MAX];
    struct notify_settings settings;
    if (n->obeys_mail_setting &&
        (notify_settings(api->node->views, o->user.name, &settings) != 0 || !settings.mail)) {
        return;
    }
    if (!email_verified(api, &o->user, to)) {
        return;
    }
    const struct language language = language_of_user(api->node->views, &o->user);
    site_url(api->node, site);
    mailer_start_queue(api, o->req, to, language.code, n->key,
                       MAIL_VALUES({"name", n->name}, {"site", site}, {"path", n->path}));
}

static void offer_to_user(struct offer *o, const char *user)
{
    struct views *views = o->all->api->node->views;
    if (o->all->api->stopping || accounts_user(views, user, &o->user) != 0 || o->user.suspended ||
        o->user.sso == SSO_LOCKED) {
        return;
    }
    if (o->req != NULL) {
        queue_mail(o);
    } else {
        offer_to(o, user);
    }
    (void)private_each_of(views, PRIVATE_BODY(DEVICE), user, offer_to_device, o);
}

static int offer_to_operator(void *offer, const struct account_role_entry *entry)
{
    if (entry->role == ACCOUNT_OPERATOR) {
        offer_to_user(offer, entry->user);
    }
    return 0;
}

void problem_notices_offer(struct problem_notices *all, const struct problem_notice *notice,
                           const char *user)
{
    struct offer o = {.all = all, .notice = notice};
    offer_to_user(&o, user);
}

void problem_notices_offer_to_operators(struct problem_notices *all,
                                        const struct problem_notice *notice)
{
    struct offer o = {.all = all, .notice = notice};
    (void)accounts_roles(all->api->node->views, "", offer_to_operator, &o);
}

bool problem_notices_queue(struct api_request *req, const struct problem_notice *notice,
                           const char *user)
{
    struct offer o = {.all = &req->api->notifier->notices, .notice = notice, .req = req};
    if (user != NULL) {
        offer_to_user(&o, user);
    } else {
        (void)api_check(req, accounts_roles(req->views, "", offer_to_operator, &o), "operators");
    }
    return api_await(req, "record");
}

void problem_notices_init(struct problem_notices *all, struct api *api)
{
    *all = (struct problem_notices){.api = api};
    list_init(&all->sending);
}

void problem_notices_close(struct problem_notices *all)
{
    LIST_FOREACH_SAFE(it, next, &all->sending)
    {
        struct sending *s = list_entry(it, struct sending, link);
        transfer_cancel(s->transfer);
        free(s);
    }
    memo_close(&all->sent);
}
