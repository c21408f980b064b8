/* Log-ins as registers: 1 while a token is valid, 0 once it has ended. Any node may be asked, and a
 * log-out counts everywhere from the moment of its answer.
 *
 *   :write [k 1] issues a token, :write [k 0] logs out with it, :read [k nil] -> [k v] uses it */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jepsen/workloads/web.h"

#define USERS    6
#define TOKENS   6  /* at once, one per user */
#define USES_MAX 40 /* of a token that has ended */
#define LOG_OUTS 15 /* one in so many uses */

enum state { NONE, ISSUING, VALID, ENDING, ENDED };

struct token {
    enum state state;
    unsigned key, uses;
    char text[160];
};

struct worker {
    struct sessions *all;
    struct process *p;
    struct token *token;
    unsigned key;
    int value; /* that is written; -1: a read */
};

struct sessions {
    struct run *run;
    struct web *web;
    struct worker *workers;
    struct token tokens[TOKENS];
    unsigned n_keys, step;
};

static struct host *any_node(const struct sessions *all)
{
    struct hosts *h = run_hosts(all->run);
    return &h->at[run_random(all->run, h->founders)];
}

static void finish(struct worker *w, enum history_type type, const char *error, int value)
{
    char text[32] = "nil";
    if (value >= 0) {
        (void)snprintf(text, sizeof(text), "%d", value);
    }
    process_end(w->p, type, error, "[%u %s]", w->key, text);
}

static void on_issued(void *data, int status, json_t *answer)
{
    struct worker *w = data;
    const char *error = NULL, *text = json_string_value(json_object_get(answer, "token"));
    enum history_type type = web_outcome(status, answer, &error);
    if (type == HISTORY_OK && text != NULL) {
        (void)snprintf(w->token->text, sizeof(w->token->text), "%s", text);
        w->token->state = VALID;
    } else {
        w->token->state = NONE;
    }
    finish(w, type, error, w->value);
}

static void on_ended(void *data, int status, json_t *answer)
{
    struct worker *w = data;
    const char *error = NULL;
    enum history_type type = web_outcome(status, answer, &error);
    w->token->state = type == HISTORY_FAIL ? VALID : ENDED;
    finish(w, type, error, w->value);
}

static void on_used(void *data, int status, json_t *answer)
{
    struct worker *w = data;
    const char *error = NULL;
    bool refused = status == 401;
    enum history_type type = refused ? HISTORY_OK : web_outcome(status, answer, &error);
    /* A use that was not answered says nothing. */
    finish(w, type == HISTORY_INFO ? HISTORY_FAIL : type, error,
           type != HISTORY_OK ? -1
           : refused          ? 0
                              : 1);
}

static void issue(struct worker *w)
{
    struct token *t = w->token;
    char path[64];
    *t = (struct token){.state = ISSUING, .key = w->all->n_keys++};
    w->key = t->key;
    w->value = 1;
    process_invoke(w->p, "write", "[%u 1]", w->key);
    (void)snprintf(path, sizeof(path), "/api/admin/users/u%u/tokens",
                   (unsigned)(t - w->all->tokens) % USERS);
    web_ask(w->all->web, any_node(w->all), "POST", path,
            json_pack("{s:[s], s:i}", "scopes", "account", "days", 1), on_issued, w);
}

static void next(void *state, struct process *p)
{
    struct sessions *all = state;
    struct worker *w = &all->workers[p->slot];
    struct token *t = w->token = &all->tokens[run_random(all->run, TOKENS)];
    if (t->state == ENDED && t->uses++ >= USES_MAX) {
        t->state = NONE;
    }
    if (t->state == NONE) {
        issue(w);
        return;
    }
    if (t->state == ISSUING) {
        p->next_ns = 0;
        return; /* called again */
    }
    w->key = t->key;
    if (t->state == VALID && run_random(all->run, LOG_OUTS) == 0) {
        t->state = ENDING;
        w->value = 0;
        process_invoke(p, "write", "[%u 0]", w->key);
        web_ask_as(all->web, any_node(all), t->text, "POST", "/api/logout", on_ended, w);
        return;
    }
    w->value = -1;
    process_invoke(p, "read", "[%u nil]", w->key);
    web_ask_as(all->web, any_node(all), t->text, "GET", "/api/me", on_used, w);
}

/* --- Start and end --- */

static void make_next(struct sessions *all);

static void on_made(void *data, int status, json_t *answer)
{
    struct sessions *all = data;
    (void)answer;
    all->step += status == 200 || status == 201 || status == 409;
    make_next(all);
}

static void make_next(struct sessions *all)
{
    char name[16];
    if (all->step == USERS) {
        run_started(all->run);
        return;
    }
    (void)snprintf(name, sizeof(name), "u%u", all->step);
    web_ask(all->web, any_node(all), "POST", "/api/admin/users", json_pack("{s:s}", "name", name),
            on_made, all);
}

static int start(struct run *run, void **ret_state, struct error *err)
{
    unsigned n = run_n_processes(run);
    struct sessions *all = calloc(1, sizeof(*all));
    struct worker *workers = calloc(n, sizeof(*workers));
    if (all == NULL || workers == NULL) {
        free(all);
        free(workers);
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    all->run = run;
    all->workers = workers;
    int rv = web_open(run, &all->web, err);
    if (rv != 0) {
        return rv;
    }
    for (unsigned i = 0; i < n; i++) {
        workers[i] = (struct worker){.all = all, .p = run_process(run, i)};
    }
    *ret_state = all;
    make_next(all);
    return 0;
}

/* Every operation has reported its result. */
static void final(void *state)
{
    struct sessions *all = state;
    run_final_done(all->run);
}

static void stop(void *state)
{
    struct sessions *all = state;
    struct run *run = all->run;
    web_close(all->web);
    free(all->workers);
    free(all);
    run_stopped(run);
}

const struct workload workload_session = {
    .name = "session",
    .about = "log-ins and log-outs; every node knows them at once",
    .checker = "linear",
    .config = WORKLOAD_TRIMMING("4") "log.segment_mib = 4\nlog.free_mib_min = 32",
    .views = true,
    .processes = 8,
    .pause_us = 10000,
    .start = start,
    .next = next,
    .final = final,
    .stop = stop,
};
