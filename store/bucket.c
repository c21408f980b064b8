#include "store/bucket.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "store/s3.h"

#define TRIES           3
#define PAUSE_US        100000u /* before the second try, then twice that */
#define CONNECTIONS_MAX 64l
#define BYTES_PER_MS    250
#define TEXT_MAX        (1u << 20)
#define COMPLAIN_NS     5000000000ull
#define LETTERS         "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const char *const methods[] = {"GET", "PUT", "DELETE", "GET"};

struct bucket {
    struct env *env;
    const struct config *config;
    char origin[CONFIG_URL_MAX], path[CONFIG_URL_MAX]; /* of s3.url, without a last slash */
    CURLM *multi;
    pthread_t thread;
    pthread_mutex_t lock; /* of the next two */
    struct list queue;
    bool aborted;
    unsigned n_calls;
    uint64_t complain_ns;
    struct metric *requests, *errors;
    void (*closed)(void *data);
    void *closed_data;
};

struct call {
    struct list link;
    struct bucket *bucket;
    struct bucket_request request;
    char object[STORE_OBJECT_NAME_MAX + 1];
    store_get_cb cb;
    void *data;
    struct env_post done;
    struct env_timer pause;
    unsigned tries;
    int64_t now_ms;
    CURL *curl;
    struct curl_slist *headers;
    struct bytes answer;
    CURLcode result;
    long status;
};

/* --- The thread --- */

static size_t take(char *data, size_t size, size_t n, void *answer)
{
    bytes_put(answer, data, size * n);
    return bytes_error(answer) == 0 ? size * n : 0;
}

static bool add_header(struct call *c, const char *line)
{
    struct curl_slist *longer = curl_slist_append(c->headers, line);
    c->headers = longer != NULL ? longer : c->headers;
    return longer != NULL;
}

static bool address(struct call *c)
{
    const struct bucket *b = c->bucket;
    const struct config *config = b->config;
    const struct http_body *body = c->request.body;
    char path[512], query[512] = "", url[1400], headers[S3_HEADERS][S3_HEADER_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s/%s", b->path, config->s3_folder, c->object);
    if (c->request.verb == BUCKET_LIST) {
        path[strlen(b->path) + (b->path[0] == '\0')] = '\0';
        (void)snprintf(
            query, sizeof(query),
            "list-type=2&max-keys=%d&prefix=%s%%2F%.16s%%2F&start-after=%s%%2F%.16s%%2F%s",
            BUCKET_PAGE, config->s3_folder, c->object, config->s3_folder, c->object,
            c->object + 17);
    }
    (void)snprintf(url, sizeof(url), "%s%s%s%s", b->origin, path, query[0] != '\0' ? "?" : "",
                   query);
    const struct s3_request request = {.method = methods[c->request.verb],
                                       .host = strrchr(b->origin, '/') + 1,
                                       .path = path,
                                       .query = query,
                                       .region = config->s3_region,
                                       .key = config->s3_key,
                                       .secret = config->s3_secret,
                                       .now_ms = c->now_ms,
                                       .body = body != NULL ? body->data : NULL,
                                       .len = body != NULL ? body->len : 0};
    s3_sign(&request, headers);
    bool good = add_header(c, "Expect:") && add_header(c, "Content-Type:"); /* removes them */
    for (unsigned i = 0; i < S3_HEADERS; i++) {
        good = good && add_header(c, headers[i]);
    }
    return good && curl_easy_setopt(c->curl, CURLOPT_URL, url) == CURLE_OK;
}

static bool transfer_begin(struct call *c)
{
    const struct bucket_request *r = &c->request;
    size_t bytes = r->body != NULL ? r->body->len : r->size;
    char range[48];
    c->curl = curl_easy_init();
    if (c->curl == NULL || !address(c) ||
        curl_easy_setopt(c->curl, CURLOPT_CUSTOMREQUEST, methods[r->verb]) != CURLE_OK) {
        return false;
    }
    if (r->body != NULL) {
        (void)curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)bytes);
        (void)curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, r->body->data);
    } else if (r->verb == BUCKET_GET) {
        (void)snprintf(range, sizeof(range), "%" PRIu64 "-%" PRIu64, r->position,
                       r->position + r->size - 1);
        (void)curl_easy_setopt(c->curl, CURLOPT_RANGE, range);
    }
    (void)curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, c->headers);
    (void)curl_easy_setopt(c->curl, CURLOPT_TIMEOUT_MS,
                           (long)(c->bucket->config->s3_timeout_ms + bytes / BYTES_PER_MS));
    (void)curl_easy_setopt(c->curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, take);
    (void)curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, &c->answer);
    (void)curl_easy_setopt(c->curl, CURLOPT_PRIVATE, c);
    return curl_multi_add_handle(c->bucket->multi, c->curl) == CURLM_OK;
}

static void on_done(struct env_post *post);

static void transfer_end(struct call *c, CURLcode result)
{
    c->result = result;
    (void)curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, &c->status);
    (void)curl_multi_remove_handle(c->bucket->multi, c->curl);
    curl_easy_cleanup(c->curl);
    curl_slist_free_all(c->headers);
    c->headers = NULL;
    list_remove(&c->link);
    env_post(c->bucket->env, &c->done, on_done);
}

static void *run(void *data)
{
    struct bucket *b = data;
    struct list fresh, running;
    int n = 0;
    list_init(&fresh);
    list_init(&running);
    for (bool aborted = false; !aborted;) {
        (void)curl_multi_poll(b->multi, NULL, 0, 60000, NULL);
        pthread_mutex_lock(&b->lock);
        list_move_all(&fresh, &b->queue);
        aborted = b->aborted;
        pthread_mutex_unlock(&b->lock);
        for (struct list *it; (it = list_pop(&fresh)) != NULL;) {
            list_push_back(&running, it);
            if (!transfer_begin(list_entry(it, struct call, link))) {
                transfer_end(list_entry(it, struct call, link), CURLE_OUT_OF_MEMORY);
            }
        }
        (void)curl_multi_perform(b->multi, &n);
        for (const CURLMsg *m; (m = curl_multi_info_read(b->multi, &n)) != NULL;) {
            char *call = NULL;
            (void)curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &call);
            transfer_end((void *)call, m->data.result);
        }
    }
    while (!list_empty(&running)) {
        transfer_end(list_entry(running.next, struct call, link), CURLE_ABORTED_BY_CALLBACK);
    }
    return NULL;
}

/* --- The loop --- */

static void close_when_done(struct bucket *b)
{
    void (*cb)(void *data) = b->closed;
    void *data = b->closed_data;
    if (cb != NULL && b->n_calls == 0) {
        (void)pthread_join(b->thread, NULL);
        (void)curl_multi_cleanup(b->multi);
        free(b);
        cb(data);
    }
}

static void call_end(struct call *c, int status)
{
    struct bucket *b = c->bucket;
    struct http_body *body = http_body_new(c->answer.data, c->answer.len);
    status = body == NULL ? WEIR_ENOMEM : status;
    c->cb(c->data, status, status == 0 ? body : NULL);
    http_body_unref(body);
    http_body_unref(c->request.body);
    env_timer_close(&c->pause);
    free(c);
    b->n_calls--;
    close_when_done(b);
}

static void call_send(struct env_timer *timer)
{
    struct call *c = timer->data;
    struct bucket *b = c->bucket;
    if (b->aborted) {
        call_end(c, WEIR_EUNAVAILABLE);
        return;
    }
    c->now_ms = env_wall_ms(b->env);
    bytes_reset(&c->answer);
    bytes_expect(&c->answer, c->request.size);
    metric_add(b->requests, 1);
    pthread_mutex_lock(&b->lock);
    list_push_back(&b->queue, &c->link);
    pthread_mutex_unlock(&b->lock);
    (void)curl_multi_wakeup(b->multi);
}

static void on_done(struct env_post *post)
{
    struct call *c = post->data;
    struct bucket *b = c->bucket;
    struct cursor xml;
    char code[64];
    bool answered = c->result == CURLE_OK, late = c->result == CURLE_OPERATION_TIMEDOUT;
    if (answered && c->status / 100 == 2) {
        call_end(c, 0);
        return;
    }
    cursor_init(&xml, c->answer.data, c->answer.len);
    (void)s3_element(&xml, "Code", code, sizeof(code));
    code[strspn(code, LETTERS)] = '\0';
    if (c->status == 404 && strcmp(code, "NoSuchKey") == 0) {
        call_end(c, WEIR_ENOTFOUND);
        return;
    }
    metric_add(b->errors, 1);
    if (!b->aborted && env_now_ns(b->env) >= b->complain_ns) {
        b->complain_ns = env_now_ns(b->env) + COMPLAIN_NS;
        log_warn("s3_failed", "method=%s object=%s status=%ld reason=\"%s\"",
                 methods[c->request.verb], c->object, c->status,
                 answered ? code : curl_easy_strerror(c->result));
    }
    if (!late && (!answered || c->status == 429 || c->status >= 500) && c->tries + 1 < TRIES) {
        env_timer_start(&c->pause, PAUSE_US << c->tries++, call_send);
    } else {
        call_end(c, late ? WEIR_ETIMEOUT : WEIR_EUNAVAILABLE);
    }
}

int bucket_ask(struct bucket *b, const struct bucket_request *request, store_get_cb cb, void *data)
{
    struct call *c = b->aborted ? NULL : calloc(1, sizeof(*c));
    if (c == NULL || env_timer_init(b->env, &c->pause) != 0) {
        free(c);
        return b->aborted ? WEIR_ECLOSED : WEIR_ENOMEM;
    }
    c->bucket = b;
    c->request = *request;
    c->request.body = request->body != NULL ? http_body_ref(request->body) : NULL;
    c->cb = cb;
    c->data = data;
    c->done.data = c->pause.data = c;
    (void)snprintf(c->object, sizeof(c->object), "%s", request->object);
    bytes_init(&c->answer, request->size + TEXT_MAX);
    b->n_calls++;
    call_send(&c->pause);
    return 0;
}

int bucket_open(struct env *env, const struct config *config, struct bucket **ret_bucket,
                struct error *err)
{
    const char *url = config->s3_url, *host = strstr(url, "://");
    *ret_bucket = NULL;
    if (host == NULL) {
        return 0;
    }
    struct bucket *b =
        curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? malloc(sizeof(*b)) : NULL;
    if (b == NULL) {
        return error_set(err, WEIR_ENOMEM, "s3: out of memory");
    }
    const char *path = strchrnul(host + 3, '/');
    *b = (struct bucket){.env = env,
                         .config = config,
                         .multi = curl_multi_init(),
                         .lock = PTHREAD_MUTEX_INITIALIZER};
    memcpy(b->origin, url, (size_t)(path - url));
    memcpy(b->path, path, strlen(path) - (url[strlen(url) - 1] == '/'));
    list_init(&b->queue);
    b->requests = metric_counter("weir_s3_requests_total", "", "Requests to the bucket.");
    b->errors = metric_counter("weir_s3_errors_total", "", "Requests to the bucket that failed.");
    if (curl_multi_setopt(b->multi, CURLMOPT_MAX_TOTAL_CONNECTIONS, CONNECTIONS_MAX) != CURLM_OK ||
        pthread_create(&b->thread, NULL, run, b) != 0) {
        (void)curl_multi_cleanup(b->multi);
        free(b);
        return error_set(err, WEIR_ENOMEM, "s3: can't start a thread");
    }
    *ret_bucket = b;
    return 0;
}

void bucket_abort(struct bucket *b)
{
    if (b != NULL) {
        pthread_mutex_lock(&b->lock);
        b->aborted = true;
        pthread_mutex_unlock(&b->lock);
        (void)curl_multi_wakeup(b->multi);
    }
}

void bucket_close(struct bucket *b, void (*cb)(void *data), void *data)
{
    if (b == NULL) {
        cb(data);
        return;
    }
    bucket_abort(b);
    b->closed = cb;
    b->closed_data = data;
    close_when_done(b);
}
