/* What a reminder says. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nodes/api/accounts/language.h"
#include "nodes/api/mail/mail_brand.h"
#include "nodes/api/mail/mail_words.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/notify/user.h"
#include "nodes/api/schedule/reminders.h"
#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"

#define DATE_PATH_SIZE (EVENT_PATH_SIZE + sizeof("?date=") + EVENT_DATE_SIZE)

bool reminder_address(struct api *api, const char *user, char ret_address[EMAIL_MAX + 1])
{
    struct account_user account;
    return api->node->config->mail_server[0] != '\0' &&
           accounts_user(api->node->views, user, &account) == 0 &&
           email_verified(api, &account, ret_address);
}

/* The same for a repetition, so that push services and mail programs keep one message. */
static void message_id(struct api *api, const struct reminder_plan *plan, const char *user,
                       char ret_id[SEAL_CODE_SIZE])
{
    char text[NAME_LEN_MAX + 64];
    (void)snprintf(text, sizeof(text), "%s|%016" PRIx64 "|%" PRId64, user, plan->event.id,
                   plan->start_ms);
    seal_code(&api->seal, "reminder", text, ret_id);
}

/* Later, it leads to the recording of this date. */
static void date_path(struct api *api, const struct reminder_plan *plan,
                      char ret_path[DATE_PATH_SIZE])
{
    const struct schedule_event *e = &plan->event;
    char day[EVENT_DATE_SIZE];
    struct event_date date;
    event_path(e->channel, e->id, ret_path);
    if (e->weekly &&
        event_date_after(e, zones_find(api->zones, e->zone), plan->start_ms - 1, &date)) {
        const size_t len = strlen(ret_path);
        (void)snprintf(ret_path + len, DATE_PATH_SIZE - len, "?date=%s",
                       event_day_format(date.day, day));
    }
}

static struct transfer *make_push(struct api *api, const struct reminder_plan *plan,
                                  const char *user, const struct notify_device *device)
{
    const struct schedule_event *e = &plan->event;
    char path[DATE_PATH_SIZE], topic[SEAL_CODE_SIZE];
    date_path(api, plan, path);
    message_id(api, plan, user, topic);
    json_t *members = JSON_OBJECT(JSON_TEXT("title", e->title),
                                  JSON_INT("starts_ms", plan->start_ms), JSON_TEXT("url", path));
    char *text = notifier_push_text(api, e->channel, members);
    if (text == NULL) {
        return NULL;
    }
    const struct push push = {
        .endpoint = device->endpoint, .text = text, .keys = &device->keys, .topic = topic};
    struct transfer *transfer = push_transfer(api->notifier->sender, api->notifier->pushes, &push);
    free(text);
    return transfer;
}

/* The reader's zone is unknown, so the mail names that of the event. */
static void format_start(struct api *api, const struct reminder_plan *plan, char *out, size_t size)
{
    const struct zone *zone = zones_find(api->zones, plan->event.zone); /* the plan has used it */
    int64_t start_s = plan->start_ms / 1000;
    const time_t local_s = start_s + zone_offset_s(zone, start_s);
    struct tm tm = {0};
    (void)gmtime_r(&local_s, &tm);
    (void)snprintf(out, size, "%02d:%02d (%s)", tm.tm_hour, tm.tm_min, plan->event.zone);
}

static struct transfer *make_mail(struct api *api, const struct reminder_plan *plan,
                                  const char *user, const char *to)
{
    const struct schedule_event *e = &plan->event;
    char site[CONFIG_URL_MAX], path[DATE_PATH_SIZE], id[SEAL_CODE_SIZE], start[ZONE_NAME_MAX + 32];
    struct account_user account;
    struct notify_channel about;
    struct mail_words words;
    site_url(api->node, site);
    date_path(api, plan, path);
    message_id(api, plan, user, id);
    format_start(api, plan, start, sizeof(start));
    if (accounts_user(api->node->views, user, &account) != 0) {
        return NULL;
    }
    const struct language language = language_of_user(api->node->views, &account);
    notifier_channel(api, e->channel, &about);
    const char *who = about.shown_name[0] != '\0' ? about.label : e->channel;
    if (!mail_words_make(language.code, "reminder",
                         MAIL_VALUES({"channel", who}, {"time", start}, {"title", e->title},
                                     {"site", site}, {"path", path}),
                         &words)) {
        return NULL;
    }
    const struct mail mail = {.to = to,
                              .subject = words.subject,
                              .text = words.text,
                              .id = id,
                              .created_ms = env_wall_ms(api->node->env),
                              .language = language.code,
                              .link_lines = words.link_lines};
    return mail_brand_transfer(api->node, api->notifier->mails, &mail);
}

int reminder_transfer(struct api *api, const struct reminder_plan *plan, const char *user,
                      const char *device, struct transfer **ret_transfer)
{
    struct notify_device browser;
    char address[EMAIL_MAX + 1];
    struct transfer *transfer = NULL;
    if (device[0] != '\0') {
        int rc = notify_device(api, user, device, &browser);
        if (rc != 0) {
            return rc;
        }
        transfer = make_push(api, plan, user, &browser);
    } else if (reminder_address(api, user, address)) {
        transfer = make_mail(api, plan, user, address);
    } else {
        return WEIR_ENOTFOUND;
    }
    if (transfer == NULL) {
        return WEIR_ENOMEM;
    }
    *ret_transfer = transfer;
    return 0;
}
