#include "nodes/program/acme.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/env_call.h"
#include "base/text/strbuf.h"
#include "nodes/commands/https/folder.h"
#include "nodes/commands/setup/files.h"

#define CHALLENGES   16
#define TOKEN_MAX    127
#define ANSWER_MAX   255
#define HOLDER_MAX   64
#define LEASE_MAX_S  3600
#define BODY_MAX     65536
#define PATH_SIZE    (CONFIG_PATH_MAX + 32)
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
};

/* Reads or writes the certificate. It may outlive its request and its `acme`. */
struct job {
    struct env_call call;
    struct list link;
    struct acme *acme;        /* NULL: it is freed */
    struct http_exchange *ex; /* NULL: the client is gone */
    struct env *env;
    json_t *pair; /* to write; NULL: it reads */
    char *answer; /* what was read, as JSON */
    char dir[PATH_SIZE];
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

/* Two strings of the request's JSON object. False: it was answered. */
static bool take(struct http_exchange *ex, json_t **ret_body, const char *names[2],
                 const char *values[2])
{
    size_t n = 0;
    const uint8_t *data = http_request_body(ex, &n);
    json_t *body = json_loadb((const char *)data, n, 0, NULL);
    for (unsigned i = 0; i < 2; i++) {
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

static const struct {
    const char *member, *file;
} pair_parts[2] = {{"key", "cert.key"}, {"cert", "cert.pem"}};

/* On an io thread. A file that can't be read is left out. */
static json_t *read_pair(const char *dir)
{
    char path[PATH_SIZE + 16];
    json_t *pair = json_object();
    for (unsigned i = 0; i < 2; i++) {
        struct bytes text;
        (void)snprintf(path, sizeof(path), "%s/%s", dir, pair_parts[i].file);
        if (files_read(path, BODY_MAX, &text, NULL) == 0) {
            (void)json_object_set_new(pair, pair_parts[i].member,
                                      json_string((const char *)text.data));
        }
        bytes_close(&text);
    }
    return pair;
}

static int read_run(struct env_call *call)
{
    struct job *job = call->data;
    json_t *pair = read_pair(job->dir);
    job->answer = json_dumps(pair, JSON_COMPACT);
    json_decref(pair);
    return job->answer != NULL ? 0 : error_set(&job->err, WEIR_ENOMEM, "out of memory");
}

/* Every machine's timer sends the certificate. Unchanged files cause no reload. */
static int write_run(struct env_call *call)
{
    struct job *job = call->data;
    json_t *present = read_pair(job->dir);
    int rv = env_dir_make(job->env, job->dir, &job->err);
    for (unsigned i = 0; i < 2 && rv == 0; i++) {
        const json_t *text = json_object_get(job->pair, pair_parts[i].member);
        if (!json_equal(text, json_object_get(present, pair_parts[i].member))) {
            rv = https_write_file(job->dir, pair_parts[i].file, json_string_value(text), &job->err);
        }
    }
    json_decref(present);
    return rv == 0 ? env_dir_sync(job->env, job->dir, &job->err) : rv;
}

static void on_job_done(struct env_call *call, int status)
{
    struct job *job = call->data;
    list_remove(&job->link);
    if (status == 0 && job->pair != NULL && job->acme != NULL) {
        https_reload(job->acme->https);
    }
    if (job->ex != NULL) {
        http_on_abort(job->ex, NULL, NULL);
        if (status == 0) {
            http_respond_json(job->ex, 200, job->answer != NULL ? job->answer : "{}");
        } else {
            http_respond_text(job->ex, 500, "%s", job->err.text);
        }
    }
    json_decref(job->pair);
    free(job->answer);
    free(job);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    ((struct job *)data)->ex = NULL;
}

static void start_job(struct acme *a, struct http_exchange *ex, json_t *pair)
{
    struct job *job = malloc(sizeof(*job));
    if (job == NULL) {
        json_decref(pair);
        http_respond_text(ex, 500, "out of memory");
        return;
    }
    *job = (struct job){.call.data = job, .acme = a, .ex = ex, .env = a->node->env, .pair = pair};
    (void)snprintf(job->dir, sizeof(job->dir), "%s/https", a->node->config->data_dir);
    list_push_back(&a->jobs, &job->link);
    http_on_abort(ex, on_gone, job);
    env_call_start(job->env, 0, &job->call, pair != NULL ? write_run : read_run, on_job_done);
}

static void get_certificate(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    if (node_authorised(a->node, ex)) {
        start_job(a, ex, NULL);
    }
}

static void post_certificate(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    const char *names[2] = {"key", "cert"}, *values[2];
    json_t *pair = NULL;
    if (node_authorised(a->node, ex) && take(ex, &pair, names, values)) {
        start_job(a, ex, pair);
    }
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
    const struct http_route routes[] = {
        {.method = "GET", .path = CHALLENGE_AT, .prefix = true, .handler = on_challenge, .data = a},
        {.method = "POST",
         .path = "/internal/https/challenge",
         .body_max = BODY_MAX,
         .handler = post_challenge,
         .data = a},
        {.method = "POST",
         .path = "/internal/https/certificate",
         .body_max = BODY_MAX,
         .handler = post_certificate,
         .data = a},
        {.method = "GET",
         .path = "/internal/https/certificate",
         .handler = get_certificate,
         .data = a},
        {.method = "POST",
         .path = "/internal/https/lease",
         .body_max = BODY_MAX,
         .handler = post_lease,
         .data = a},
    };
    return node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
}

void acme_free(struct acme *a)
{
    for (struct list *it; a != NULL && (it = list_pop(&a->jobs)) != NULL;) {
        list_entry(it, struct job, link)->acme = NULL;
    }
    free(a);
}
