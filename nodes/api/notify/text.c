#include "nodes/api/notify/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "net/push_crypto.h"
#include "nodes/api/accounts/email.h"

#define MAIL_MAX 8192

bool notify_text_make(struct api *api, const struct lifecycle_channel *channel,
                      struct notify_text *ret_text)
{
    struct notify_text t = {.broadcast = channel->broadcast.id};
    char url[NAME_LEN_MAX + 2];
    (void)snprintf(t.channel, sizeof(t.channel), "%s", channel->name);
    (void)snprintf(url, sizeof(url), "/%s", channel->name);
    notifier_channel(api, channel->name, &t.about);
    seal_code(&api->seal, "live", channel->name, t.topic);
    json_t *json = json_pack("{s:s, s:s, s:s, s:I, s:s}", "channel", t.channel, "display_name",
                             t.about.display_name, "title", t.about.title, "started_ms",
                             (json_int_t)channel->broadcast.started_ms, "url", url);
    t.push = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (t.push == NULL) {
        return false;
    }
    *ret_text = t;
    return true;
}

void notify_text_free(struct notify_text *t)
{
    free(t->push);
    t->push = NULL;
}

/* The headers have no text that users write freely. The same mail always has the same Message-ID,
 * so that mail programs can show a repetition once. */
static void put_headers(struct bytes *out, const struct api *api, const struct notify_text *t,
                        const char *user, const char *to, const char *url)
{
    char date[64], about[NAME_LEN_MAX * 2 + 20], id[SEAL_CODE_SIZE];
    time_t now = (time_t)(env_wall_ms(api->node->env) / 1000);
    struct tm tm;
    (void)gmtime_r(&now, &tm);
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", &tm);
    (void)snprintf(about, sizeof(about), "%s|%016llx|%s", t->channel,
                   (unsigned long long)t->broadcast, user);
    seal_code(&api->seal, "live mail", about, id);
    bytes_printf(out, "Date: %s\r\nFrom: Weir <%s>\r\nTo: <%s>\r\nSubject: %s is live\r\n", date,
                 api->node->config->mail_from, to, t->about.display_name);
    bytes_printf(out, "Message-ID: <%s@weir>\r\nAuto-Submitted: auto-generated\r\n", id);
    bytes_printf(out, "List-Unsubscribe: <%s/-/account/notifications>\r\nMIME-Version: 1.0\r\n",
                 url);
    bytes_printf(out, "Content-Type: text/plain; charset=utf-8\r\n"
                      "Content-Transfer-Encoding: 8bit\r\n\r\n");
}

char *notify_text_mail(struct api *api, const struct notify_text *t, const char *user, char *ret_to,
                       size_t size)
{
    struct account_user u;
    struct bytes out;
    char to[EMAIL_MAX + 1], url[CONFIG_URL_MAX];
    bool verified = false;
    if (api->node->config->mail_server[0] == '\0' ||
        accounts_user(api->node->views, user, &u) != 0 || !email_get(api, &u, to, &verified) ||
        !verified) {
        return NULL;
    }
    site_url(api->node, url);
    bytes_init(&out, MAIL_MAX);
    put_headers(&out, api, t, user, to, url);
    bytes_printf(&out, "%s is live:\r\n\r\n", t->about.display_name);
    if (t->about.title[0] != '\0') {
        bytes_printf(&out, "%s\r\n", t->about.title);
    }
    bytes_printf(&out,
                 "%s/%s\r\n\r\nYou get this mail because you follow %s. To stop these mails:\r\n"
                 "%s/-/account/notifications\r\n",
                 url, t->channel, t->about.display_name, url);
    bytes_put_u8(&out, '\0');
    if (bytes_error(&out) != 0) {
        bytes_close(&out);
        return NULL;
    }
    (void)snprintf(ret_to, size, "%s", to);
    return (char *)out.data;
}
