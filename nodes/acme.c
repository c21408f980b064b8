#include "nodes/acme.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/env_call.h"
#include "base/text/strbuf.h"

#define CHALLENGES   16
#define TOKEN_MAX    127
#define ANSWER_MAX   255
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
    struct list installs;
};

/* A certificate on its way to the disk. It may outlive its request and its `acme`. */
struct install {
    struct env_call call;
    struct list link;
    struct acme *acme;        /* NULL: it is freed */
    struct http_exchange *ex; /* NULL: the client is gone */
    struct env *env;
    json_t *body;
    const char *texts[2]; /* the key and the certificate, in `body` */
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

/* Whole or not at all, and durable. */
static int write_file(const char *path, const char *text, struct error *err)
{
    char temporary[PATH_SIZE + 32];
    size_t n = strlen(text);
    (void)snprintf(temporary, sizeof(temporary), "%s.new", path);
    int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    ssize_t written = fd >= 0 ? write(fd, text, n) : -1;
    bool good = written == (ssize_t)n && fsync(fd) == 0;
    int why = written >= 0 && written < (ssize_t)n ? ENOSPC : errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    if (!good || rename(temporary, path) != 0) {
        return error_set(err, WEIR_EIO, "%s: %s", path, strerror(good ? errno : why));
    }
    return 0;
}

/* On an io thread. */
static int install_run(struct env_call *call)
{
    struct install *in = call->data;
    char path[PATH_SIZE + 16];
    int rv = env_dir_make(in->env, in->dir, &in->err);
    for (unsigned i = 0; i < 2 && rv == 0; i++) {
        (void)snprintf(path, sizeof(path), "%s/cert.%s", in->dir, i == 0 ? "key" : "pem");
        rv = write_file(path, in->texts[i], &in->err);
    }
    return rv == 0 ? env_dir_sync(in->env, in->dir, &in->err) : rv;
}

static void on_installed(struct env_call *call, int status)
{
    struct install *in = call->data;
    list_remove(&in->link);
    if (status == 0 && in->acme != NULL) {
        https_reload(in->acme->https);
    }
    if (in->ex != NULL) {
        http_on_abort(in->ex, NULL, NULL);
        if (status == 0) {
            http_respond_json(in->ex, 200, "{}");
        } else {
            http_respond_text(in->ex, 500, "%s", in->err.text);
        }
    }
    json_decref(in->body);
    free(in);
}

static void on_gone(void *data, struct http_exchange *ex)
{
    (void)ex;
    ((struct install *)data)->ex = NULL;
}

static void post_certificate(void *data, struct http_exchange *ex)
{
    struct acme *a = data;
    const char *names[2] = {"key", "cert"}, *values[2];
    json_t *body = NULL;
    if (!node_authorised(a->node, ex) || !take(ex, &body, names, values)) {
        return;
    }
    struct install *in = malloc(sizeof(*in));
    if (in == NULL) {
        json_decref(body);
        http_respond_text(ex, 500, "out of memory");
        return;
    }
    *in = (struct install){.call.data = in,
                           .acme = a,
                           .ex = ex,
                           .env = a->node->env,
                           .body = body,
                           .texts = {values[0], values[1]}};
    (void)snprintf(in->dir, sizeof(in->dir), "%s/https", a->node->config->data_dir);
    list_push_back(&a->installs, &in->link);
    http_on_abort(ex, on_gone, in);
    env_call_start(in->env, 0, &in->call, install_run, on_installed);
}

int acme_start(struct node *node, struct https *https, struct acme **ret_acme, struct error *err)
{
    struct acme *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        return error_set(err, WEIR_ENOMEM, "https: out of memory");
    }
    *a = (struct acme){.node = node, .https = https};
    list_init(&a->installs);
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
    };
    return node_routes(node, routes, sizeof(routes) / sizeof(routes[0]), err);
}

void acme_free(struct acme *a)
{
    for (struct list *it; a != NULL && (it = list_pop(&a->installs)) != NULL;) {
        list_entry(it, struct install, link)->acme = NULL;
    }
    free(a);
}
