#include "requests.h"

#include <string.h>

#include "streams.h"

#define RETRY_NS        (500 * SIM_MS)
#define GET_TIMEOUT_MS  3000
#define POST_TIMEOUT_MS 30000
#define RESPONSE_MAX    (1 << 20)

static struct {
    struct process *process;
    struct http_client *http;
    uint64_t limit_ns;
} client;

struct request {
    struct http_call_options options;
    int status; /* 0: it is running */
    struct http_body *body;
};

void requests_start(struct env *env)
{
    client.process = process_of(env);
    require(http_client_new(env, &client.http, NULL) == 0, "starting an HTTP client");
}

void requests_limit(unsigned seconds)
{
    client.limit_ns = sim.now_ns + (seconds * SIM_S);
}

bool requests_pause(void)
{
    sim_run_until(sim.now_ns + RETRY_NS);
    return sim.violation == 0 && sim.now_ns < client.limit_ns;
}

static void on_response(void *data, int status, struct http_body *body)
{
    struct request *r = data;
    r->status = status;
    r->body = status == 200 ? http_body_ref(body) : NULL;
}

static void on_due(struct event *event)
{
    struct request *r = event->data;
    struct http_call *call = NULL;
    require(http_call(client.http, &r->options, on_response, r, &call, NULL) == 0, "a request");
}

static void perform(struct request *r)
{
    struct event due = {0};
    r->options.host = sim.machines[sim_between(1, sim.n_nodes)].host;
    r->options.port = PORT_HTTP;
    r->options.response_max = RESPONSE_MAX;
    event_at(&due, client.process, sim.now_ns, on_due, r);
    while (r->status == 0 && sim_step()) {}
}

struct http_body *request_get(const char *path)
{
    int status = 0;
    do {
        struct request r = {
            .options = {.method = "GET", .path = path, .timeout_ms = GET_TIMEOUT_MS}};
        perform(&r);
        if (r.body != NULL) {
            return r.body;
        }
        status = r.status;
    } while (requests_pause());
    sim_violate(SIM_LOST, "%s can't be read: status %d", path, status);
    return NULL;
}

int request_post(const char *path, const char *json)
{
    struct request r = {.options = {.method = "POST",
                                    .path = path,
                                    .secret = STREAMS_SECRET,
                                    .headers = "Content-Type: application/json\r\n",
                                    .body = http_body_copy(json, strlen(json)),
                                    .timeout_ms = POST_TIMEOUT_MS}};
    perform(&r);
    http_body_unref(r.options.body);
    http_body_unref(r.body);
    sim_say("POST %s: %d", path, r.status);
    return r.status;
}
