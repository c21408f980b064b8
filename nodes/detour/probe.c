#include "nodes/detour/probe.h"

#include <errno.h>
#include <stdio.h>

#include "nodes/detour/protocol.h"

/* Any status passes: a node of 0.4 responds with 404. */
static void on_response(void *data, int status, struct http_body *body)
{
    struct path_probe *p = data;
    (void)body;
    p->of_http = status > 0 ? PROBE_PASSED : PROBE_FAILED;
    p->is_refused |= status == -ECONNREFUSED;
}

/* The padding is in header fields, because 0.4 would close the connection after an unknown route's
 * body. */
static int send_request(struct path_probe *p, const struct probe_target *target)
{
    if (p->http == NULL &&
        http_client_new_over(target->env, &p->sockets.env, &p->http, NULL) != 0) {
        return WEIR_ENOMEM;
    }
    char padding[DETOUR_PROBE_BYTES + 64];
    (void)snprintf(padding, sizeof(padding), "Padding-1: %0*d\r\nPadding-2: %0*d\r\n",
                   DETOUR_PROBE_BYTES / 2, 0, DETOUR_PROBE_BYTES / 2, 0);
    struct http_call_options request =
        detour_request(target->table, &target->node, DETOUR_PROBE_PATH);
    request.headers = padding;
    return http_call(p->http, &request, on_response, p, NULL, NULL);
}

static void on_log_connected(struct env_stream *stream, int status)
{
    struct path_probe *p = env_stream_data(stream);
    p->of_log = status == 0 ? PROBE_PASSED : PROBE_FAILED;
    p->is_refused |= status == -ECONNREFUSED;
    p->log_stream = NULL;
    env_stream_close(stream, NULL, NULL);
}

void path_probe_start(struct path_probe *p, const struct probe_target *target,
                      struct detour_path path)
{
    if (path_probe_result(p) != PROBE_PASSED || !detour_path_equals(p->sockets.path, path)) {
        path_probe_close(p);
        detour_fixed_path_init(&p->sockets, target->sockets, path);
    }
    p->of_http = send_request(p, target) == 0 ? PROBE_RUNNING : PROBE_FAILED;
    bool tests_blocked =
        path.via == 0 &&
        detour_table_find(target->table, &target->blocked_address) == target->node.id;
    const struct config_address *log =
        tests_blocked ? &target->blocked_address : &target->log_address;
    if (log->port == 0) {
        p->of_log = PROBE_PASSED;
        return;
    }
    int rc = env_connect(&p->sockets.env, log->host, log->port, on_log_connected, p, &p->log_stream,
                         NULL);
    p->of_log = rc == 0 ? PROBE_RUNNING : PROBE_FAILED;
}

enum probe_result path_probe_result(const struct path_probe *p)
{
    if (p->of_http == PROBE_FAILED || p->of_log == PROBE_FAILED) {
        return PROBE_FAILED;
    }
    return p->of_http == PROBE_PASSED ? p->of_log : p->of_http;
}

void path_probe_close(struct path_probe *p)
{
    if (p->http != NULL) {
        http_client_free(p->http);
    }
    if (p->log_stream != NULL) {
        env_stream_close(p->log_stream, NULL, NULL);
    }
    *p = (struct path_probe){0};
}
