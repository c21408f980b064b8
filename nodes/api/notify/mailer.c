#include "nodes/api/notify/mailer.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <curl/curl.h>

#include "base/logging.h"
#include "nodes/api/accounts/email.h"
#include "nodes/api/fetch.h"
#include "nodes/api/record.h"
#include "views/accounts/private.h"

#define TICK_US      500000
#define RANK_MS      2000
#define RETRY_MS     10000
#define RENEW_MS     40000
#define GIVE_UP_MS   (3 * 86400000ll)
#define TRANSFER_S   30l
#define ID_SIZE      24
#define MESSAGE_SIZE 8192

/* The mail that this node sends now. */
struct mailer {
    struct api *api;
    struct env_timer timer;
    char id[ID_SIZE]; /* "": none */
    int64_t created_ms, claimed_ms, next_ms;
    struct bytes sealed;
    bool writing; /* a record is on its way */
    bool closing; /* freed once nothing is on its way */
    /* The transfer */
    pthread_t thread;
    bool sending;
    struct env_post done;
    char to[EMAIL_MAX + 3], message[MESSAGE_SIZE];
    size_t n_message, at;
    long reply; /* of the server */
    CURLcode result;
    bool logged;
};

static int64_t now_ms(const struct mailer *m)
{
    return env_wall_ms(m->api->node->env);
}

/* --- The transfer, on its thread --- */

static size_t read_message(char *out, size_t size, size_t n, void *data)
{
    struct mailer *m = data;
    size_t left = m->n_message - m->at, take = size * n < left ? size * n : left;
    memcpy(out, m->message + m->at, take);
    m->at += take;
    return take;
}

static void on_transferred(struct env_post *post);

static void *transfer(void *data)
{
    struct mailer *m = data;
    const struct config *config = m->api->node->config;
    CURL *curl = curl_easy_init();
    struct curl_slist *to = curl != NULL ? curl_slist_append(NULL, m->to) : NULL;
    m->result = CURLE_OUT_OF_MEMORY;
    m->reply = 0;
    m->at = 0;
    if (to != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_URL, config->mail_server);
        (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
        (void)curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)CURLUSESSL_TRY);
        (void)curl_easy_setopt(curl, CURLOPT_MAIL_FROM, config->mail_from);
        (void)curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, to);
        (void)curl_easy_setopt(curl, CURLOPT_READFUNCTION, read_message);
        (void)curl_easy_setopt(curl, CURLOPT_READDATA, m);
        (void)curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
        (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT, TRANSFER_S);
        (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
        (void)curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
        (void)curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, fetch_is_over);
        (void)curl_easy_setopt(curl, CURLOPT_XFERINFODATA, m->api);
        m->result = curl_easy_perform(curl);
        (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &m->reply);
    }
    curl_slist_free_all(to);
    curl_easy_cleanup(curl);
    env_post(m->api->node->env, &m->done, on_transferred);
    return NULL;
}

/* Header values have no line breaks: addresses and subjects are checked where they come in. */
static bool compose(struct mailer *m)
{
    const char *to = NULL, *subject = NULL, *text = NULL;
    struct bytes content;
    char date[64];
    time_t now = (time_t)(m->created_ms / 1000);
    struct tm tm;
    bytes_init(&content, MESSAGE_SIZE);
    json_t *json = seal_open(&m->api->seal, m->sealed.data, m->sealed.len, &content)
                       ? json_loads((const char *)content.data, 0, NULL)
                       : NULL;
    bool good = json != NULL && json_unpack(json, "{s:s, s:s, s:s}", "to", &to, "subject", &subject,
                                            "text", &text) == 0;
    if (good) {
        (void)gmtime_r(&now, &tm);
        (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", &tm);
        (void)snprintf(m->to, sizeof(m->to), "<%s>", to);
        int n = snprintf(m->message, sizeof(m->message),
                         "Date: %s\r\nFrom: Weir <%s>\r\nTo: %s\r\nSubject: %s\r\n"
                         "Message-ID: <%s@weir>\r\nMIME-Version: 1.0\r\n"
                         "Content-Type: text/plain; charset=utf-8\r\n"
                         "Content-Transfer-Encoding: 8bit\r\n\r\n",
                         date, m->api->node->config->mail_from, m->to, subject, m->id);
        for (; *text != '\0' && n + 3 < MESSAGE_SIZE; text++) {
            if (*text == '\n') {
                m->message[n++] = '\r';
            }
            m->message[n++] = *text;
        }
        m->n_message = (size_t)n;
    }
    json_decref(json);
    bytes_close(&content);
    return good;
}

/* --- Records --- */

static void mailer_end(struct mailer *m)
{
    bytes_close(&m->sealed);
    free(m);
}

static void on_claimed(void *data, int status, enum verdict verdict)
{
    struct mailer *m = data;
    (void)verdict;
    m->writing = false;
    if (m->closing) {
        mailer_end(m);
    } else if (status != 0) {
        m->id[0] = '\0';
    }
}

static void on_erased(void *data, int status, enum verdict verdict)
{
    struct mailer *m = data;
    (void)verdict;
    m->writing = false;
    if (m->closing) {
        mailer_end(m);
    } else if (status == 0) {
        m->id[0] = '\0'; /* else the next tick repeats it */
    }
}

static void put(struct mailer *m, bool erase)
{
    Weir__PrivateMail mail = WEIR__PRIVATE_MAIL__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    r.name = m->id;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_MAIL;
    r.mail = &mail;
    if (!erase) {
        m->claimed_ms = now_ms(m);
        mail.content.data = m->sealed.data;
        mail.content.len = m->sealed.len;
        mail.created_ms = m->created_ms;
        mail.sender = m->api->node->self->id;
        mail.claimed_ms = m->claimed_ms;
    }
    m->writing = api_record_private(m->api, &r, erase ? on_erased : on_claimed, m) == 0;
    if (!m->writing && !erase) {
        m->id[0] = '\0';
    }
}

static void on_transferred(struct env_post *post)
{
    struct mailer *m = post->data;
    struct api *api = m->api;
    (void)pthread_join(m->thread, NULL);
    m->sending = false;
    api->n_pending--;
    if (m->closing) {
        mailer_end(m);
        api_maybe_stopped(api);
        return;
    }
    bool refused = m->reply >= 500 && m->reply < 600;
    if (m->result == CURLE_OK || refused) {
        log_event(refused ? LOG_WARN : LOG_INFO, refused ? "mail_refused" : "mail_sent",
                  "id=%s reply=%ld", m->id, m->reply);
        m->logged = false;
        m->next_ms = INT64_MAX; /* done: the record is erased */
        put(m, true);
        return;
    }
    if (!m->logged) {
        log_warn("mail_waits", "reason=\"%s\"", curl_easy_strerror(m->result));
        m->logged = true;
    }
    m->next_ms = now_ms(m) + RETRY_MS;
}

/* --- Choosing --- */

static int64_t rank_ms(const struct mailer *m, const char *id)
{
    const struct config *config = m->api->node->config;
    uint32_t own = 0, first = (uint32_t)id[0] % config->n_nodes;
    for (uint32_t i = 0; i < config->n_nodes; i++) {
        own = config->nodes[i].id == m->api->node->self->id ? i : own;
    }
    return (int64_t)((own + config->n_nodes - first) % config->n_nodes) * RANK_MS;
}

static int choose(void *data, const Weir__PrivateRecord *r)
{
    struct mailer *m = data;
    const Weir__PrivateMail *mail = r->mail;
    int64_t now = now_ms(m), free_ms = mail->created_ms;
    bool own = mail->sender == m->api->node->self->id;
    if (mail->sender != 0 && !own) {
        free_ms = mail->claimed_ms + MAILER_LEASE_MS;
    }
    if (!own && now < free_ms + rank_ms(m, r->name)) {
        return 0;
    }
    (void)snprintf(m->id, sizeof(m->id), "%s", r->name);
    bytes_reset(&m->sealed);
    bytes_put(&m->sealed, mail->content.data, mail->content.len);
    m->created_ms = mail->created_ms;
    m->next_ms = 0;
    return 1;
}

static void on_tick(struct env_timer *timer)
{
    struct mailer *m = timer->data;
    int64_t now = now_ms(m);
    env_timer_start_aligned(timer, TICK_US, on_tick);
    if (m->writing || m->sending || !views_ready(m->api->node->views)) {
        return;
    }
    if (m->id[0] == '\0') {
        if (private_each(m->api->node->views, WEIR__PRIVATE_RECORD__BODY_MAIL, choose, m) == 1) {
            put(m, false);
        }
    } else if (m->next_ms == INT64_MAX || now - m->created_ms > GIVE_UP_MS) {
        put(m, true);
    } else if (now - m->claimed_ms > RENEW_MS) {
        put(m, false);
    } else if (now >= m->next_ms) {
        if (!compose(m)) { /* sealed with another key */
            log_warn("mail_unreadable", "id=%s reason=\"accounts.key has changed\"", m->id);
            put(m, true);
            return;
        }
        m->sending = pthread_create(&m->thread, NULL, transfer, m) == 0;
        m->api->n_pending += m->sending ? 1 : 0; /* the role ends after the transfer */
    }
}

int mailer_new(struct api *api, struct mailer **ret_mailer, struct error *err)
{
    *ret_mailer = NULL;
    if (api->node->config->mail_server[0] == '\0') {
        return 0;
    }
    struct mailer *m = calloc(1, sizeof(*m));
    if (m == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
        env_timer_init(api->node->env, &m->timer) != 0) {
        free(m);
        return error_set(err, WEIR_ENOMEM, "mails");
    }
    m->api = api;
    m->timer.data = m->done.data = m;
    bytes_init(&m->sealed, 65536);
    env_timer_start(&m->timer, TICK_US, on_tick);
    *ret_mailer = m;
    return 0;
}

void mailer_free(struct mailer *m)
{
    if (m == NULL) {
        return;
    }
    env_timer_close(&m->timer);
    m->closing = true;
    if (!m->writing && !m->sending) {
        mailer_end(m);
    }
}
