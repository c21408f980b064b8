#include "nodes/program/certificates/acme.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/logging.h"
#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "net/json/grow.h"
#include "net/json/text.h"
#include "nodes/commands/https/command.h"
#include "nodes/commands/https/report.h"
#include "nodes/program/certificates/files.h"
#include "nodes/program/certificates/peers.h"

#define CHALLENGES   32
#define TOKEN_MAX    127
#define ANSWER_MAX   255
#define HOLDER_MAX   64
#define LEASE_MAX_S  3600
#define BODY_MAX     65536
#define CHALLENGE_AT "/.well-known/acme-challenge/"

struct acme {
    struct node *node;
    struct https *https;
    struct challenge {
        char token[TOKEN_MAX + 1], answer[ANSWER_MAX + 1];
    } challenges[CHALLENGES]; /* the oldest is replaced */
    unsigned next;
    char lease_holder[HOLDER_MAX + 1];
    uint64_t lease_end_ns;
    struct list jobs;
    struct certificate_peers *peers; /* NULL: stopped */
};

/* Reads or writes the files. It may outlive its request and its `acme`. */
struct job {
    struct env_call call;
    struct list link;
    struct acme *acme;        /* NULL: it is freed */
    struct http_exchange *ex; /* NULL: there is no client, or it is gone */
    json_t *texts;            /* to take; or the answer, which gets those that were read */
    bool is_from_peer, is_replaced;
    struct config_address protected;
    char data_dir[CONFIG_PATH_MAX];
    struct error err;
};

static void on_challenge(void *data, struct http_exchange *ex)
{
    const struct acme *a = data;
    const char *token = http_path(ex) + sizeof(CHALLENGE_AT) - 1;
    for (unsigned i = 0; i < CHALLENGES; i++) {
        if (token[0] != '\0' && strcmp(a->challenges[i].token, token) == 0) {
            const char *answer = a->challenges[i].answer;
            http_respond(ex, 200, "text/plain", "", http_body_copy(answer, strlen(answer)));
            return;
        }
    }
    http_respond_text(ex, 404, "no such challenge");
}

/* One or two strings of the request's JSON object. False: it was answered. */
static bool take(struct http_exchange *ex, json_t **ret_body, const char *names[2],
                 const char *values[2])
{
    size_t n = 0;
    const uint8_t *data = http_request_body(ex, &n);
    json_t *body = json_loadb((const char *)data, n, 0, NULL);
    for (unsigned i = 0; i < 2 && names[i] != NULL; i++) {
        values[i] = json_string_value(json_object_get(body, names[i]));
        if (values[i] == NULL) {
            json_decref(body);
            http_respond_text(ex, 400, "%s: a string was expected", names[i]);
            return false;
        }
    }
    *ret_body = body;
    return true;
}

static void post_challenge(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    const char *names[2] = {"token", "answer"}, *values[2];
    json_t *body = NULL;
    if (!node_authorised(a->node, ex) || !take(ex, &body, names, values)) {
        return;
    }
    struct challenge c;
    bool fits = str_copy(c.token, sizeof(c.token), values[0]) &&
                str_copy(c.answer, sizeof(c.answer), values[1]);
    json_decref(body);
    if (!fits) {
        http_respond_text(ex, 400, "a token has up to %d bytes, and an answer %d", TOKEN_MAX,
                          ANSWER_MAX);
        return;
    }
    a->challenges[a->next++ % CHALLENGES] = c;
    http_respond_json(ex, 200, "{}");
}

/* 0 seconds end the lease. */
static void post_lease(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    if (!node_authorised(a->node, ex)) {
        return;
    }
    size_t n = 0;
    const uint8_t *text = http_request_body(ex, &n);
    json_t *body = json_loadb((const char *)text, n, 0, NULL);
    const char *holder = NULL;
    json_int_t seconds = 0;
    uint64_t now_ns = env_now_ns(a->node->env);
    if (json_unpack(body, "{s:s, s:I}", "holder", &holder, "seconds", &seconds) != 0 ||
        strlen(holder) > HOLDER_MAX || seconds < 0 || seconds > LEASE_MAX_S) {
        http_respond_text(ex, 400, "expected a holder of up to %d bytes, and 0 to %d seconds",
                          HOLDER_MAX, LEASE_MAX_S);
    } else if (now_ns < a->lease_end_ns && strcmp(holder, a->lease_holder) != 0) {
        http_respond_text(ex, 409, "another machine has the lease");
    } else {
        (void)snprintf(a->lease_holder, sizeof(a->lease_holder), "%s", holder);
        a->lease_end_ns = now_ns + (uint64_t)seconds * 1000000000;
        http_respond_json(ex, 200, "{}");
    }
    json_decref(body);
}

static int read_run(struct env_call *call)
{
    struct job *job = call->data;
    job->texts = certificate_files_read(job->data_dir, job->texts);
    return 0;
}

static int write_run(struct env_call *call)
{
    struct job *job = call->data;
    const struct certificate_offer offer = {job->texts, job->protected.host, job->is_from_peer};
    int rc = certificate_files_take(job->data_dir, &offer, &job->is_replaced, &job->err);
    (void)json_object_clear(job->texts);
    return rc;
}

static void respond(struct job *job, int rc)
{
    http_on_abort(job->ex, NULL, NULL);
    if (rc != 0) {
        char message[ERROR_TEXT_MAX];
        utf8_printable(message, sizeof(message), job->err.text, strlen(job->err.text));
        job->texts = json_with_field(job->texts, "message", json_string(message));
    }
    char *text = json_to_text(job->texts, JSON_COMPACT);
    if (text == NULL) {
        http_respond_text(job->ex, 500, "out of memory");
        return;
    }
    int refusal = rc == WEIR_EEXISTS ? 409 : node_http_status(rc);
    http_respond_json(job->ex, rc == 0 ? 200 : refusal, text);
    free(text);
}

static void on_job_done(struct env_call *call, int status)
{
    struct job *job = call->data;
    list_remove(&job->link);
    if (job->is_replaced && job->acme != NULL) {
        https_reload(job->acme->https);
    }
    if (status != 0) {
        log_warn("https_offer_refused", "reason=" LOG_Q, job->err.text);
    }
    if (job->ex != NULL) {
        respond(job, status);
    }
    json_decref(job->texts);
    free(job);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    ((struct job *)data)->ex = NULL;
}

/* Takes the reference to `texts`. Without `ex`, they are another node's. */
static void start_job(struct acme *a, struct http_exchange *ex, json_t *texts, env_call_fn run)
{
    const struct config *config = a->node->config;
    struct job *job = texts != NULL ? malloc(sizeof(*job)) : NULL;
    if (job == NULL) {
        json_decref(texts);
        if (ex != NULL) {
            http_respond_text(ex, 500, "out of memory");
        }
        return;
    }
    *job = (struct job){.call.data = job,
                        .acme = a,
                        .ex = ex,
                        .texts = texts,
                        .is_from_peer = ex == NULL,
                        .protected = https_protected_host(config)};
    memcpy(job->data_dir, config->data_dir, sizeof(job->data_dir));
    list_push_back(&a->jobs, &job->link);
    if (ex != NULL) {
        http_on_abort(ex, on_gone, job);
    }
    env_call_start(a->node->env, 0, &job->call, run, on_job_done);
}

static void get_certificate(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    if (node_authorised(a->node, ex)) {
        start_job(a, ex, json_pack("{s:o}", "report", https_report_of(a->node->config)), read_run);
    }
}

static void post_certificate(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    const char *names[2] = {"key", "cert"}, *values[2];
    json_t *texts = NULL;
    if (node_authorised(a->node, ex) && take(ex, &texts, names, values)) {
        start_job(a, ex, texts, write_run);
    }
}

static void post_plan(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    const char *names[2] = {"plan", NULL}, *values[2];
    json_t *texts = NULL;
    if (node_authorised(a->node, ex) && take(ex, &texts, names, values)) {
        start_job(a, ex, texts, write_run);
    }
}

static void on_texts_of_peer(void *data, json_t *texts)
{
    start_job(data, NULL, texts, write_run);
}

int acme_start(struct node *node, struct https *https, struct acme **ret_acme, struct error *err)
{
    struct acme *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        return error_set(err, WEIR_ENOMEM, "https: out of memory");
    }
    *a = (struct acme){.node = node, .https = https};
    list_init(&a->jobs);
    *ret_acme = a;
    a->peers = certificate_peers_new(node, on_texts_of_peer, a);
    if (a->peers == NULL) {
        return error_set(err, WEIR_ENOMEM, "https: out of memory");
    }
    const struct http_route routes[] = {
        {.method = "GET", .path = CHALLENGE_AT, .prefix = true, .handler = on_challenge, .data = a},
        {.method = "POST",
         .path = HTTPS_CHALLENGE_PATH,
         .body_max = BODY_MAX,
         .handler = post_challenge,
         .data = a},
        {.method = "POST",
         .path = HTTPS_CERTIFICATE_PATH,
         .body_max = BODY_MAX,
         .handler = post_certificate,
         .data = a},
        {.method = "GET", .path = HTTPS_CERTIFICATE_PATH, .handler = get_certificate, .data = a},
        {.method = "POST",
         .path = HTTPS_PLAN_PATH,
         .body_max = HTTPS_BODY_MAX,
         .handler = post_plan,
         .data = a},
        {.method = "POST",
         .path = HTTPS_LEASE_PATH,
         .body_max = BODY_MAX,
         .handler = post_lease,
         .data = a},
    };
    return node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
}

void acme_use_https(struct acme *a, struct https *https)
{
    a->https = https;
    if (a->peers != NULL) {
        certificate_peers_ask_now(a->peers);
    }
}

void acme_stop(struct acme *a)
{
    if (a != NULL) {
        certificate_peers_free(a->peers);
        a->peers = NULL;
    }
}

void acme_free(struct acme *a)
{
    for (struct list *it; a != NULL && (it = list_pop(&a->jobs)) != NULL;) {
        list_entry(it, struct job, link)->acme = NULL;
    }
    free(a);
}
