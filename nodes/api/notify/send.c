#include "nodes/api/notify/send.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <sodium.h>

#include "base/logging.h"
#include "nodes/api/accounts/email.h"

#define SECONDS_MAX 10l
#define CONNECT_MAX 5l
#define ANSWER_MAX  65536
#define WAIT_MS     1000
#define TTL_S       3600 /* a push service drops an older notification */
#define TOKEN_S     43200
#define WAIT_MAX_S  600
#define POINT_TEXT  (2 * PUSH_POINT_SIZE)
#define BASE64URL   sodium_base64_VARIANT_URLSAFE_NO_PADDING

struct notify_send {
    struct api *api;
    EVP_PKEY *key;
    char point[POINT_TEXT], contact[CONFIG_URL_MAX + 8];
    pthread_t thread;
    CURLM *multi;
    struct list active; /* of the thread */
    unsigned n_active[2];
    /* Shared with the thread */
    pthread_mutex_t lock;
    struct list waiting[2], over; /* pushes, mails */
    bool stopping;
    struct env_post post;
    bool closed; /* freed by the last post */
};

/* --- A transfer, on the thread --- */

static size_t on_answer(char *data, size_t size, size_t n, void *message)
{
    struct notify_message *m = message;
    (void)data;
    m->received += size * n;
    return m->received <= ANSWER_MAX ? size * n : 0;
}

static size_t read_mail(char *out, size_t size, size_t n, void *message)
{
    struct notify_message *m = message;
    size_t left = m->n - m->at, take = size * n < left ? size * n : left;
    memcpy(out, m->text + m->at, take);
    m->at += take;
    return take;
}

static bool add_header(struct notify_message *m, const char *name, const char *value)
{
    char line[PUSH_TOKEN_MAX + 256];
    (void)snprintf(line, sizeof(line), "%s: %s", name, value);
    struct curl_slist *more = curl_slist_append(m->headers, line);
    m->headers = more != NULL ? more : m->headers;
    return more != NULL;
}

static bool prepare_push(struct notify_message *m)
{
    struct notify_send *s = m->send;
    const struct config *config = s->api->node->config;
    char token[PUSH_TOKEN_MAX], identity[PUSH_TOKEN_MAX + POINT_TEXT + 16], ttl[16];
    (void)snprintf(ttl, sizeof(ttl), "%d", TTL_S);
    if (push_url_problem(config->push_hosts, m->to, &m->url) != NULL ||
        !push_token(s->key, m->url.origin, m->now_s + TOKEN_S, s->contact, token) ||
        !push_encrypt(&m->keys, m->text, m->n, &m->body)) {
        return false;
    }
    (void)snprintf(identity, sizeof(identity), "vapid t=%s, k=%s", token, s->point);
    (void)curl_easy_setopt(m->curl, CURLOPT_URL, m->to);
    (void)curl_easy_setopt(m->curl, CURLOPT_PROTOCOLS_STR, "https");
    (void)curl_easy_setopt(m->curl, CURLOPT_PROXY, ""); /* it would connect without a check */
    (void)curl_easy_setopt(m->curl, CURLOPT_OPENSOCKETFUNCTION, push_connect);
    (void)curl_easy_setopt(m->curl, CURLOPT_OPENSOCKETDATA, &m->url);
    (void)curl_easy_setopt(m->curl, CURLOPT_PIPEWAIT, 1L);
    (void)curl_easy_setopt(m->curl, CURLOPT_POSTFIELDS, m->body.data);
    (void)curl_easy_setopt(m->curl, CURLOPT_POSTFIELDSIZE, (long)m->body.len);
    if (config->push_ca[0] != '\0') {
        (void)curl_easy_setopt(m->curl, CURLOPT_CAINFO, config->push_ca);
    }
    return add_header(m, "Authorization", identity) && add_header(m, "TTL", ttl) &&
           add_header(m, "Urgency", "high") && add_header(m, "Topic", m->topic) &&
           add_header(m, "Content-Encoding", "aes128gcm") &&
           add_header(m, "Content-Type", "application/octet-stream") &&
           curl_easy_setopt(m->curl, CURLOPT_HTTPHEADER, m->headers) == CURLE_OK;
}

static bool prepare_mail(struct notify_message *m)
{
    const struct config *config = m->send->api->node->config;
    char to[EMAIL_MAX + 3];
    (void)snprintf(to, sizeof(to), "<%s>", m->to);
    m->headers = curl_slist_append(NULL, to);
    (void)curl_easy_setopt(m->curl, CURLOPT_URL, config->mail_server);
    (void)curl_easy_setopt(m->curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    (void)curl_easy_setopt(m->curl, CURLOPT_USE_SSL, (long)CURLUSESSL_TRY);
    (void)curl_easy_setopt(m->curl, CURLOPT_MAIL_FROM, config->mail_from);
    (void)curl_easy_setopt(m->curl, CURLOPT_MAIL_RCPT, m->headers);
    (void)curl_easy_setopt(m->curl, CURLOPT_READFUNCTION, read_mail);
    (void)curl_easy_setopt(m->curl, CURLOPT_READDATA, m);
    (void)curl_easy_setopt(m->curl, CURLOPT_UPLOAD, 1L);
    return m->headers != NULL;
}

static bool transfer_begin(struct notify_send *s, struct notify_message *m)
{
    m->curl = curl_easy_init();
    if (m->curl == NULL || !(m->is_mail ? prepare_mail(m) : prepare_push(m))) {
        return false;
    }
    (void)curl_easy_setopt(m->curl, CURLOPT_PRIVATE, m);
    (void)curl_easy_setopt(m->curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(m->curl, CURLOPT_TIMEOUT, SECONDS_MAX);
    (void)curl_easy_setopt(m->curl, CURLOPT_CONNECTTIMEOUT, CONNECT_MAX);
    (void)curl_easy_setopt(m->curl, CURLOPT_WRITEFUNCTION, on_answer);
    (void)curl_easy_setopt(m->curl, CURLOPT_WRITEDATA, m);
    if (curl_multi_add_handle(s->multi, m->curl) != CURLM_OK) {
        return false;
    }
    list_push_back(&s->active, &m->link);
    s->n_active[m->is_mail]++;
    return true;
}

static void transfer_free(struct notify_message *m)
{
    curl_easy_cleanup(m->curl);
    curl_slist_free_all(m->headers);
    bytes_close(&m->body);
    m->curl = m->headers = NULL;
}

/* Push services answer with 201, others with any 2xx. A mail server's 4xx is temporary. */
static enum notify_result result_of(const struct notify_message *m, CURLcode code, long status)
{
    if (m->url.blocked) {
        return NOTIFY_REFUSED;
    }
    if (m->is_mail) {
        return code == CURLE_OK ? NOTIFY_SENT : status >= 500 ? NOTIFY_REFUSED : NOTIFY_LATER;
    }
    if (status == 404 || status == 410) {
        return NOTIFY_GONE;
    }
    return status >= 200 && status < 300                   ? NOTIFY_SENT
           : status == 0 || status == 429 || status >= 500 ? NOTIFY_LATER
                                                           : NOTIFY_REFUSED;
}

static void on_over(struct env_post *post);

static void report(struct notify_send *s, struct notify_message *m, enum notify_result result)
{
    transfer_free(m);
    m->result = result;
    (void)pthread_mutex_lock(&s->lock);
    list_push_back(&s->over, &m->link);
    (void)pthread_mutex_unlock(&s->lock);
    env_post(s->api->node->env, &s->post, on_over);
}

static void transfer_end(struct notify_send *s, const CURLMsg *info)
{
    struct notify_message *m = NULL;
    long status = 0;
    curl_off_t wait_s = 0;
    CURLcode code = info->data.result;
    (void)curl_easy_getinfo(info->easy_handle, CURLINFO_PRIVATE, (char **)&m);
    (void)curl_easy_getinfo(info->easy_handle, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(info->easy_handle, CURLINFO_RETRY_AFTER, &wait_s);
    m->wait_s = (uint32_t)(wait_s < WAIT_MAX_S ? wait_s : WAIT_MAX_S);
    enum notify_result result = result_of(m, code, status);
    if (result != NOTIFY_SENT) {
        log_event(LOG_INFO, "notify_unsent", "%s=%ld reason=\"%s\"", m->is_mail ? "smtp" : "http",
                  status,
                  m->url.blocked     ? "the address is not public"
                  : code == CURLE_OK ? "refused"
                                     : curl_easy_strerror(code));
    }
    (void)curl_multi_remove_handle(s->multi, info->easy_handle);
    list_remove(&m->link);
    s->n_active[m->is_mail]--;
    report(s, m, result);
}

/* --- The thread --- */

/* The next one that may start now; NULL: none. */
static struct list *pop_waiting(struct notify_send *s)
{
    static const unsigned max[2] = {NOTIFY_PUSHES_MAX, NOTIFY_MAILS_MAX};
    struct list *it = NULL;
    for (unsigned kind = 0; kind < 2 && it == NULL; kind++) {
        it = s->n_active[kind] < max[kind] ? list_pop(&s->waiting[kind]) : NULL;
    }
    return it;
}

/* False: the node stops. */
static bool take_waiting(struct notify_send *s)
{
    for (;;) {
        (void)pthread_mutex_lock(&s->lock);
        bool stopping = s->stopping;
        struct list *it = stopping ? NULL : pop_waiting(s);
        (void)pthread_mutex_unlock(&s->lock);
        if (it == NULL) {
            return !stopping;
        }
        struct notify_message *m = list_entry(it, struct notify_message, link);
        if (!transfer_begin(s, m)) {
            report(s, m, NOTIFY_REFUSED);
        }
    }
}

static void *run(void *data)
{
    struct notify_send *s = data;
    while (take_waiting(s)) {
        int n = 0, wait_ms = WAIT_MS;
        (void)curl_multi_perform(s->multi, &n);
        for (CURLMsg *info = curl_multi_info_read(s->multi, &n); info != NULL;
             info = curl_multi_info_read(s->multi, &n)) {
            transfer_end(s, info);
            wait_ms = 0; /* there is room for those that wait */
        }
        (void)curl_multi_poll(s->multi, NULL, 0, wait_ms, NULL);
    }
    LIST_FOREACH_SAFE(it, next, &s->active)
    {
        struct notify_message *m = list_entry(it, struct notify_message, link);
        (void)curl_easy_setopt(m->curl, CURLOPT_QUICK_EXIT, 1L); /* do not wait for DNS */
        (void)curl_multi_remove_handle(s->multi, m->curl);
        transfer_free(m);
    }
    return NULL;
}

/* --- The loop's side --- */

static void on_over(struct env_post *post)
{
    struct notify_send *s = post->data;
    struct list over;
    if (s->closed) {
        free(s);
        return;
    }
    list_init(&over);
    (void)pthread_mutex_lock(&s->lock);
    list_move_all(&over, &s->over);
    (void)pthread_mutex_unlock(&s->lock);
    for (struct list *it = list_pop(&over); it != NULL; it = list_pop(&over)) {
        struct notify_message *m = list_entry(it, struct notify_message, link);
        m->done(m, m->result);
    }
}

void notify_send_start(struct notify_send *s, struct notify_message *m)
{
    m->send = s;
    m->curl = m->headers = NULL;
    m->at = m->received = 0;
    m->url.blocked = false;
    bytes_init(&m->body, 2 * PUSH_TEXT_MAX);
    (void)pthread_mutex_lock(&s->lock);
    list_push_back(&s->waiting[m->is_mail], &m->link);
    (void)pthread_mutex_unlock(&s->lock);
    (void)curl_multi_wakeup(s->multi);
}

const char *notify_send_key(const struct notify_send *s)
{
    return s->point;
}

/* Push services want to know whom to ask when something goes wrong. */
static void take_contact(struct notify_send *s)
{
    const struct node *node = s->api->node;
    char url[CONFIG_URL_MAX];
    site_url(node, url);
    if (node->config->mail_from[0] != '\0') {
        (void)snprintf(s->contact, sizeof(s->contact), "mailto:%s", node->config->mail_from);
    } else if (strncmp(url, "https:", 6) == 0) {
        (void)snprintf(s->contact, sizeof(s->contact), "%s", url);
    }
}

/* Identifies this cluster to push services. It follows from the key of personal data, so that all
 * nodes have the same one. NULL: out of memory. */
static EVP_PKEY *cluster_key(const struct seal *seal)
{
    char purpose[] = "web push 0";
    uint8_t secret[PUSH_SECRET_SIZE];
    EVP_PKEY *key = NULL;
    /* One number in 2^32 is too high for the curve. */
    for (unsigned i = 0; i < 4 && key == NULL; i++) {
        purpose[sizeof(purpose) - 2] = (char)('0' + i);
        crypto_generichash(secret, sizeof(secret), (const uint8_t *)purpose, sizeof(purpose),
                           seal->key, sizeof(seal->key));
        key = push_key_from(secret);
    }
    sodium_memzero(secret, sizeof(secret));
    return key;
}

int notify_send_new(struct api *api, struct notify_send **ret_send, struct error *err)
{
    uint8_t point[PUSH_POINT_SIZE];
    struct notify_send *s = calloc(1, sizeof(*s));
    if (s == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(s);
        return error_set(err, WEIR_ENOMEM, "notifications");
    }
    s->api = api;
    s->post.data = s;
    list_init(&s->active);
    list_init(&s->waiting[0]);
    list_init(&s->waiting[1]);
    list_init(&s->over);
    (void)pthread_mutex_init(&s->lock, NULL);
    take_contact(s);
    s->key = cluster_key(&api->seal);
    s->multi = curl_multi_init();
    bool good = s->key != NULL && s->multi != NULL && push_key_point(s->key, point);
    if (good) {
        (void)sodium_bin2base64(s->point, sizeof(s->point), point, sizeof(point), BASE64URL);
        good = pthread_create(&s->thread, NULL, run, s) == 0;
    }
    if (!good) {
        (void)curl_multi_cleanup(s->multi);
        EVP_PKEY_free(s->key);
        free(s);
        return error_set(err, WEIR_ENOMEM, "notifications");
    }
    *ret_send = s;
    return 0;
}

void notify_send_free(struct notify_send *s)
{
    if (s == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&s->lock);
    s->stopping = true;
    (void)pthread_mutex_unlock(&s->lock);
    (void)curl_multi_wakeup(s->multi);
    (void)pthread_join(s->thread, NULL);
    (void)curl_multi_cleanup(s->multi);
    EVP_PKEY_free(s->key);
    (void)pthread_mutex_destroy(&s->lock);
    s->closed = true;
    if (!s->post.posted) {
        free(s);
    }
}
