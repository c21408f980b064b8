#include "api_node.h"

#include <string.h>

#include "../../run_until.h"
#include "../../views/fake_log.h"
#include "../../views/feed.h"
#include "base/env_uv.h"
#include "nodes/api/api.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/services/directory/directory.h"

static const struct role *const described[] = {&role_api, NULL};
uv_loop_t loop;
struct env *env;
struct node node;
struct config config;
void *role;
static char dir[64];
bool done;

struct answer answer;
uint64_t no_majority_ns;

__typeof__(weir_client_no_majority_ns) __wrap_weir_client_no_majority_ns;
uint64_t __wrap_weir_client_no_majority_ns(struct weir_client *client)
{
    (void)client;
    return no_majority_ns;
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct answer *a = data;
    a->done = true;
    a->status = status;
    a->json = body == NULL ? NULL : json_loadb((const char *)body->data, body->len, 0, NULL);
}

void ask_start(const char *method, const char *path, const char *body, const char *headers)
{
    struct http_call *call = NULL;
    json_decref(answer.json);
    answer = (struct answer){0};
    struct http_body *b = body == NULL ? NULL : http_body_copy(body, strlen(body));
    const struct http_call_options options = {
        .method = method,
        .host = "127.0.0.1",
        .port = http_server_port(node.http),
        .path = path,
        .headers = headers,
        .body = b,
        .timeout_ms = 15000,
        .response_max = 1u << 20,
    };
    assert_int_equal(http_call(node.http_client, &options, on_answer, &answer, &call, NULL), 0);
    http_body_unref(b);
}

int ask(const char *method, const char *path, const char *body)
{
    ask_start(method, path, body, SECRET);
    RUN_UNTIL(answer.done);
    return answer.status;
}

const char *text(const char *name)
{
    const char *s = json_string_value(json_object_get(answer.json, name));
    return s == NULL ? "" : s;
}

void on_done(void *data)
{
    *(bool *)data = true;
}

void start_role(void)
{
    assert_int_equal(calls_start(&node, NULL), 0);
    assert_int_equal(role_api.start(&node, &role, NULL), 0);
    ((struct api *)role)->rules_wait_end_ns = 1; /* nothing raises the level of rules here */
}

void stop_role(void)
{
    calls_drain(&node);
    done = false;
    role_api.stop(role, on_done, &done);
    RUN_UNTIL(done);
    calls_stop(&node);
}

void start_role_again(void)
{
    http_client_free(node.http_client);
    done = false;
    http_server_close(node.http, on_done, &done);
    RUN_UNTIL(done);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &node.http, NULL), 0);
    assert_int_equal(http_client_new(env, &node.http_client, NULL), 0);
    start_role();
}

int setup(void **state)
{
    (void)state;
    config = (struct config){.node_name = "n1", .secret = "s3cret", .n_nodes = 1};
    no_majority_ns = 0;
    config.nodes[0] = (struct config_node){.name = "n1", .id = 1};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(env_uv_new(&loop, &env, NULL), 0);
    make_folder(dir);
    fake_log_open(env);
    node = (struct node){.config = &config, .self = &config.nodes[0], .env = env};
    node.client = fake_log_client();
    assert_int_equal(views_open(env, node.client, dir, &node.views, NULL), 0);
    assert_int_equal(http_server_new(env, "127.0.0.1", 0, &node.http, NULL), 0);
    assert_int_equal(http_client_new(env, &node.http_client, NULL), 0);
    assert_int_equal(transfers_new(env, &node.transfers, NULL), 0);
    node.homes = homes_new_detached(env, &config, node.self);
    assert_int_equal(directory_start(&node, &(void *){NULL}, NULL), 0);
    node.described = described;
    start_role();
    RUN_UNTIL(views_ready(node.views));
    return 0;
}

int teardown(void **state)
{
    (void)state;
    json_decref(answer.json);
    answer.json = NULL;
    stop_role();
    done = false;
    directory_stop(&node);
    transfers_free(node.transfers, on_done, &done);
    RUN_UNTIL(done);
    done = false;
    views_close(node.views, on_done, &done);
    RUN_UNTIL(done);
    http_client_free(node.http_client);
    done = false;
    http_server_close(node.http, on_done, &done);
    RUN_UNTIL(done);
    homes_free(node.homes);
    fake_log_close();
    env_uv_free(env);
    assert_int_equal(uv_loop_close(&loop), 0);
    remove_folder(dir);
    return 0;
}
