#include "served.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <jansson.h>
#include <uv.h>

#include "base/env_uv.h"
#include "base/system/files.h"
#include "failing.h"
#include "nodes/api/search/index.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/calls.h"
#include "nodes/runtime/role.h"
#include "nodes/services/directory/priv.h"
#include "proto/accounts.pb-c.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/record.h"

uv_loop_t loop;
struct node node;
struct config config;
struct lifecycle_feed f;
uint32_t n_account_partitions = 1;
bool has_calls;
static void *role;

/* --- Requests --- */

struct answer answer;

static void on_answer(void *data, int status, struct http_body *body)
{
    struct answer *a = data;
    a->done = true;
    a->had_failure = failing_allocation_end();
    a->status = status;
    a->json = body == NULL ? NULL : json_loadb((const char *)body->data, body->len, 0, NULL);
    a->text = body == NULL ? NULL : strndup((const char *)body->data, body->len);
}

static void answer_clear(void)
{
    json_decref(answer.json);
    free(answer.text);
    answer = (struct answer){0};
}

void get_start(const char *path)
{
    struct http_call *call = NULL;
    const struct http_call_options options = {.method = "GET",
                                              .host = "127.0.0.1",
                                              .port = http_server_port(node.http),
                                              .path = path,
                                              .timeout_ms = 60000,
                                              .response_max = 1u << 20};
    answer_clear();
    assert_int_equal(http_call(node.http_client, &options, on_answer, &answer, &call, NULL), 0);
}

int get(const char *path)
{
    get_start(path);
    RUN_UNTIL(answer.done);
    return answer.status;
}

/* The answer's list as JSON text. */
bool has(const char *path, const char *list, const char *expected)
{
    if (get(path) != 200) {
        return false;
    }
    char *text = json_dumps(json_object_get(answer.json, list), JSON_COMPACT | JSON_ENCODE_ANY);
    bool same = text != NULL && strcmp(text, expected) == 0;
    free(text);
    return same;
}

/* --- The node --- */

static void set_flag(void *data)
{
    *(bool *)data = true;
}

void start_node(void)
{
    assert_int_equal(transfers_new(node.env, &node.transfers, NULL), 0);
    assert_int_equal(http_server_new(node.env, "127.0.0.1", 0, &node.http, NULL), 0);
    assert_int_equal(http_client_new(node.env, &node.http_client, NULL), 0);
    if (has_calls) {
        node.homes = homes_new_detached(node.env, &config, node.self);
        assert_int_equal(calls_start(&node, NULL), 0);
    }
    assert_int_equal(directory_start(&node, &(void *){NULL}, NULL), 0);
    assert_int_equal(role_api.start(&node, &role, NULL), 0);
}

void stop_node(void)
{
    bool done = false;
    if (has_calls) {
        calls_drain(&node);
    }
    role_api.stop(role, set_flag, &done);
    RUN_UNTIL(done);
    done = false;
    directory_stop(&node);
    calls_stop(&node);
    homes_free(node.homes);
    node.homes = NULL;
    transfers_free(node.transfers, set_flag, &done);
    RUN_UNTIL(done);
    http_client_free(node.http_client);
    done = false;
    http_server_close(node.http, set_flag, &done);
    RUN_UNTIL(done);
}

int setup(void **state)
{
    uint32_t partitions[VIEW_TOPICS] = {1, 1, 1, 1, 1};
    (void)state;
    partitions[VIEW_ACCOUNTS] = n_account_partitions;
    config = (struct config){.node_name = "n1", .secret = "s3cret", .n_nodes = 1};
    config.nodes[0] = (struct config_node){.name = "n1", .id = 1};
    assert_int_equal(uv_loop_init(&loop), 0);
    node = (struct node){.config = &config, .self = &config.nodes[0]};
    assert_int_equal(env_uv_new(&loop, &node.env, NULL), 0);
    /* The feed has only one topic: its views are replaced by some with all. */
    feed_open(&f);
    views_close(f.views, NULL, NULL);
    assert_int_equal(views_open_detached(node.env, f.dir, partitions, &f.views, NULL), 0);
    views_listen(f.views, VIEW_LIFECYCLE, &f.listener);
    node.views = f.views;
    start_node();
    return 0;
}

int teardown(void **state)
{
    (void)state;
    answer_clear();
    failing_shown_name(NULL);
    stop_node();
    feed_close(&f);
    env_uv_free(node.env);
    assert_int_equal(uv_loop_close(&loop), 0);
    return 0;
}

/* --- Records --- */

static uint32_t partition_of(const char *name)
{
    return views_partition(f.views, VIEW_ACCOUNTS, name);
}

static void feed_account(uint32_t partition, const Weir__AccountsRecord *record)
{
    struct bytes b;
    bytes_init(&b, 65536);
    message_pack(&b, &record->base);
    struct batch_record r = {.offset = LOG_OFFSET(views_offset(f.views, VIEW_ACCOUNTS, partition)),
                             .timestamp_ms = FEED_START_MS,
                             .key_len = -1,
                             .value = b.data,
                             .value_len = (int32_t)b.len};
    assert_int_equal(views_feed(f.views, VIEW_ACCOUNTS, partition, &r, 1, NULL), 0);
    bytes_close(&b);
}

void create_user(const char *name, const char *display_name)
{
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = message_text(name);
    m.display_name = message_text(display_name);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &m;
    feed_account(partition_of(name), &r);
}

void create_channel(const char *name, const char *owner)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = message_text(name);
    m.owner = message_text(owner);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE;
    r.channel_create = &m;
    feed_account(partition_of(name), &r);
}

void describe_channel(const char *name, const char *title, const char *category)
{
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = message_text(name);
    m.title = message_text(title);
    m.category = message_text(category);
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE;
    r.channel_update = &m;
    feed_account(partition_of(name), &r);
}

static void feed_body_to(uint32_t partition, const ProtobufCMessage *body)
{
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    record_set_body(&r.base, body);
    feed_account(partition, &r);
}

void feed_body(const ProtobufCMessage *body)
{
    feed_body_to(0, body);
}

void feed_level(enum view_topic topic, uint32_t level)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct bytes b;
    m.level = level;
    bytes_init(&b, 64);
    message_pack(&b, &m.base);
    for (uint32_t i = 0; i < views_partitions(f.views, topic); i++) {
        const struct batch_record r = {.offset = LOG_OFFSET(views_offset(f.views, topic, i)),
                                       .timestamp_ms = FEED_START_MS,
                                       .key = (const uint8_t *)VIEW_RULES_KEY,
                                       .key_len = (int32_t)strlen(VIEW_RULES_KEY),
                                       .value = b.data,
                                       .value_len = (int32_t)b.len};
        assert_int_equal(views_feed(f.views, topic, i, &r, 1, NULL), 0);
    }
    bytes_close(&b);
}

void describe_broadcast(const char *title)
{
    char channel[] = FEED_CHANNEL;
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    Weir__LifecycleRecord r = WEIR__LIFECYCLE_RECORD__INIT;
    m.broadcast_id = FEED_BROADCAST;
    m.title = message_text(title);
    m.category = message_text("Talk");
    r.channel = channel;
    r.body_case = WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_INFO;
    r.broadcast_info = &m;
    assert_int_equal(feed_record(&f, &r), VERDICT_OK);
}

void make_demo(void)
{
    create_user("alice", "Alice");
    create_channel(FEED_CHANNEL, "alice");
    describe_channel(FEED_CHANNEL, "Lantern Tides", "Games");
}

void broadcast(void)
{
    feed_live(&f);
    feed_segments(&f, 0, 0, 2);
    assert_int_equal(feed_end(&f, f.session), VERDICT_OK);
    feed_rules(&f, VIEW_RULES_3);
    describe_broadcast("The old lighthouse");
}

void suspend(const char *name, bool is_channel, bool is_on)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = message_text(name);
    m.of_channel = is_channel;
    m.on = is_on;
    feed_body_to(partition_of(name), &m.base);
}

/* --- The file --- */

const char *file_path(void)
{
    static char path[128];
    (void)snprintf(path, sizeof(path), "%s/" SEARCH_FILE_NAME, f.dir);
    return path;
}

/* A second name keeps the file's number from being used again. */
void mark_file(void)
{
    char mark[128];
    (void)snprintf(mark, sizeof(mark), "%s/mark", f.dir);
    assert_int_equal(link(file_path(), mark), 0);
}

bool is_marked_file(void)
{
    struct stat st;
    return stat(file_path(), &st) == 0 && st.st_nlink == 2;
}

bool file_has(const char *suffix, const char *text)
{
    char path[160];
    struct bytes content;
    (void)snprintf(path, sizeof(path), "%s%s", file_path(), suffix);
    bytes_init(&content, 16u << 20);
    bool is_read = file_read_whole(node.env, path, &content, NULL) == 0;
    bool is_there = content.len > 0 && memmem(content.data, content.len, text, strlen(text));
    bytes_close(&content);
    return !is_read || is_there;
}
