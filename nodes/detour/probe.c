#include "nodes/detour/probe.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "nodes/detour/protocol.h"
#include "proto/port_probe.h"

/* --- The port of the log --- */

/* It outlives a probe that is closed. */
struct log_request {
    struct env_send send;
    struct bytes frame;
};

static void end_log_test(struct path_probe *p, enum probe_result result)
{
    p->of_log = result;
    env_stream_close(p->log_stream, NULL, NULL);
    p->log_stream = NULL;
}

static void free_log_request(struct env_send *send, int status)
{
    struct log_request *request = container_of(send, struct log_request, send);
    (void)status; /* the reader gets the error too */
    bytes_close(&request->frame);
    free(request);
}

static int send_log_request(struct env_stream *stream)
{
    struct log_request *request = calloc(1, sizeof(*request));
    if (request == NULL) {
        return WEIR_ENOMEM;
    }
    bytes_init(&request->frame, PORT_PROBE_BYTES);
    port_probe_put(&request->frame);
    if (bytes_error(&request->frame) != 0) {
        free_log_request(&request->send, WEIR_ENOMEM);
        return WEIR_ENOMEM;
    }
    const struct iovec iov = {request->frame.data, request->frame.len};
    env_stream_send(stream, &request->send, &iov, 1, free_log_request);
    return 0;
}

static void on_log_read(struct env_stream *stream, const uint8_t *data, size_t n, int status)
{
    struct path_probe *p = env_stream_data(stream);
    (void)data;
    p->log_received_bytes += n;
    if (p->log_received_bytes >= PORT_PROBE_BYTES) {
        end_log_test(p, PROBE_PASSED);
    } else if (status != 0) {
        end_log_test(p, PROBE_FAILED);
    }
}

/* Waits for the HTTP response, which tells the node's version. For 0.4, connecting must do. */
static void continue_log_test(struct path_probe *p)
{
    if (!p->is_log_connected || p->of_http == PROBE_RUNNING) {
        return;
    }
    if (!p->knows_port_probes) {
        end_log_test(p, PROBE_PASSED);
    } else if (send_log_request(p->log_stream) != 0) {
        end_log_test(p, PROBE_FAILED);
    } else {
        env_stream_read_start(p->log_stream, on_log_read);
    }
}

static void on_log_connected(struct env_stream *stream, int status)
{
    struct path_probe *p = env_stream_data(stream);
    if (status != 0) {
        p->is_refused |= status == -ECONNREFUSED;
        end_log_test(p, PROBE_FAILED);
        return;
    }
    p->is_log_connected = true;
    continue_log_test(p);
}

/* --- The HTTP port --- */

/* Any status passes: a node of 0.4 responds with 404. */
static void on_response(void *data, int status, struct http_body *body)
{
    struct path_probe *p = data;
    (void)body;
    p->of_http = status > 0 ? PROBE_PASSED : PROBE_FAILED;
    p->is_refused |= status == -ECONNREFUSED;
    p->knows_port_probes = status == 200;
    continue_log_test(p);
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

/* --- The probe --- */

void path_probe_start(struct path_probe *p, const struct probe_target *target,
                      struct detour_path path)
{
    if (path_probe_result(p) != PROBE_PASSED || !detour_path_equals(p->sockets.path, path)) {
        path_probe_close(p);
        detour_fixed_path_init(&p->sockets, target->sockets, path);
    }
    p->is_log_connected = p->knows_port_probes = false;
    p->log_received_bytes = 0;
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
