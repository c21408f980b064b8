#include "nodes/relay/cores/parent.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/address.h"
#include "base/descriptors.h"
#include "base/env_loop.h"
#include "base/logging.h"
#include "config/relay.h"
#include "nodes/program/metrics_page.h"
#include "nodes/relay/cores/supervisor.h"

struct parent {
    struct supervisor *supervisor;
    struct http_server *http; /* for the serving processes */
    bool stopping, failed, down;
};

static void on_http_closed(void *data)
{
    struct parent *p = data;
    p->down = true;
}

static void on_stopped(void *data)
{
    struct parent *p = data;
    if (p->http != NULL) {
        http_server_close(p->http, on_http_closed, p);
    } else {
        on_http_closed(p);
    }
}

static void begin_stop(struct parent *p, int signum)
{
    p->stopping = true;
    if (p->supervisor != NULL) {
        supervisor_stop(p->supervisor, signum, on_stopped, p);
    } else {
        on_stopped(p);
    }
}

static void on_failed(void *data, const char *reason)
{
    struct parent *p = data;
    log_error("relay_failed", "reason=" LOG_Q, reason);
    p->failed = true;
    begin_stop(p, SIGTERM);
}

static void on_signal(void *data, int signum)
{
    struct parent *p = data;
    if (signum == SIGHUP) {
        supervisor_reload(p->supervisor);
    } else if (signum == SIGUSR2) {
        supervisor_replace(p->supervisor);
    } else if (p->stopping) {
        _exit(EXIT_FAILURE);
    } else {
        log_info("relay_stopping", "signal=%s", signum == SIGINT ? "INT" : "TERM");
        begin_stop(p, signum);
    }
}

static void on_metrics(void *data, struct http_exchange *ex)
{
    const struct parent *p = data;
    supervisor_respond_metrics(p->supervisor, ex);
}

static void render_metrics(void *data, struct bytes *out)
{
    (void)data;
    metrics_page_render(out);
}

static int start(struct parent *p, struct env *env, const struct supervisor_options *options,
                 struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = "/metrics", .handler = on_metrics, .data = p};
    int rc = supervisor_new(env, options, &p->supervisor, err);
    if (rc == 0) {
        rc = http_server_new(env, supervisor_socket(p->supervisor).host, 0, &p->http, err);
    }
    if (rc == 0 && http_server_route(p->http, &route) != 0) {
        rc = error_set(err, WEIR_ENOMEM, "out of memory");
    }
    if (rc == 0) {
        supervisor_start(p->supervisor);
    }
    return rc;
}

int parent_run(const struct config *config, char **arguments)
{
    struct parent p = {0};
    struct env_loop *loop = NULL;
    struct error err = {0};
    const struct supervisor_options options = {.config = config,
                                               .arguments = arguments,
                                               .data = &p,
                                               .failed = on_failed,
                                               .render_metrics = render_metrics};
    (void)signal(SIGPIPE, SIG_IGN);
    descriptors_raise();
    if (env_loop_new(&loop, &err) != 0) {
        log_error("relay_failed", "reason=" LOG_Q, err.text);
        return EXIT_FAILURE;
    }
    env_loop_on_signals(loop, on_signal, &p);
    env_loop_on_hangup(loop, on_signal, &p);
    env_loop_on_restart(loop, on_signal, &p);
    if (start(&p, env_loop_env(loop), &options, &err) != 0) {
        on_failed(&p, err.text);
    } else {
        log_info("relay_started", "pid=%ld http=%s processes=%u", (long)getpid(),
                 ADDRESS_TEXT(config->listen.http.host, config->listen.http.port),
                 config_processes(config));
    }
    env_loop_run_until(loop, &p.down);
    supervisor_free(p.supervisor);
    env_loop_free(loop);
    log_info("relay_stopped", "pid=%ld", (long)getpid());
    return p.failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
