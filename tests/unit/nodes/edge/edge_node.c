#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "edge_node.h"

#include "base/crc32c.h"
#include "base/env_uv.h"
#include "base/metrics.h"
#include "nodes/runtime/role.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/forwarding/media.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/private.h"

static uv_loop_t loop;
struct lifecycle_feed f;
static struct config config;
struct node node;
void *edge;
static char dir[64];
static int64_t next_account; /* offset of the next record of `accounts` */
bool without_accounts;

/* --- A node with only the edge role --- */

static void configure(void)
{
    char text[1024];
    (void)snprintf(text, sizeof(text),
                   "node.name = n1\nnode.data = %s\nnode.web = %s/web\ncluster.secret = " SECRET
                   "\nmedia.replicas = 1\nmedia.window_segments = 8\n"
                   "cluster.node = n1 id=1 peer=127.0.0.1:7101 broker=127.0.0.1:7201 "
                   "http=127.0.0.1:7301 rtmp=127.0.0.1:1935\n",
                   dir, dir);
    struct error err = {0};
    if (config_parse("test", text, &config, &err) != 0) {
        fail_msg("%s", err.text);
    }
}

void write_web_file(const char *name, const char *text)
{
    char path[80];
    (void)snprintf(path, sizeof(path), "%s/web/%s", dir, name);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

void write_page(const char *html)
{
    write_web_file("index.html", html);
}

static void make_page(void)
{
    char command[512];
    (void)snprintf(command, sizeof(command),
                   "mkdir -p %s/web/assets && printf page > %s/web/index.html && "
                   "printf code > %s/web/assets/app-1.js",
                   dir, dir, dir);
    assert_int_equal(system(command), 0);
}

/* The feed's view, with accounts. */
static void open_views(void)
{
    const uint32_t partitions[VIEW_TOPICS] = {
        [VIEW_ACCOUNTS] = without_accounts ? 0 : 1, [VIEW_LIFECYCLE] = 1, [VIEW_PRIVATE] = 1};
    char path[80];
    struct error err;
    views_close(f.views, NULL, NULL);
    (void)snprintf(path, sizeof(path), "%s/views", dir);
    assert_int_equal(views_open_detached(NULL, path, partitions, &f.views, &err), 0);
    views_listen(f.views, VIEW_LIFECYCLE, &f.listener);
    next_account = 0;
}

int edge_setup(void **state)
{
    (void)state;
    struct error err;
    (void)snprintf(dir, sizeof(dir), "/tmp/weir-edge-XXXXXX");
    assert_non_null(mkdtemp(dir));
    make_page();
    configure();
    feed_open(&f);
    open_views();
    assert_int_equal(uv_loop_init(&loop), 0);
    node = (struct node){.config = &config, .self = config_self(&config), .views = f.views};
    assert_int_equal(env_uv_new(&loop, &node.env, &err), 0);
    char store_dir[80];
    (void)snprintf(store_dir, sizeof(store_dir), "%s/store", dir);
    struct store_options options = {.dir = store_dir, .cache_bytes_max = 1 << 20};
    assert_int_equal(store_open(node.env, &options, &node.store, &err), 0);
    assert_int_equal(http_client_new(node.env, &node.http_client, &err), 0);
    assert_int_equal(store_cluster_new(node.env, node.store, node.http_client, &config,
                                       &node.store_cluster, &err),
                     0);
    home_media_follow(&node);
    assert_int_equal(http_server_new(node.env, "127.0.0.1", 0, &node.http, &err), 0);
    assert_int_equal(store_routes_add(&node, &err), 0);
    assert_int_equal(directory_start(&node, &(void *){NULL}, NULL), 0);
    assert_int_equal(role_edge.start(&node, &edge, &err), 0);
    return 0;
}

void set_flag(void *data)
{
    *(bool *)data = true;
}

void run_until(const bool *flag)
{
    while (!*flag) {
        uv_run(&loop, UV_RUN_ONCE);
    }
}

void stop_edge(void)
{
    bool done = false;
    if (edge != NULL) {
        http_server_drain(node.http);
        role_edge.stop(edge, set_flag, &done);
        run_until(&done);
        edge = NULL;
    }
}

int edge_teardown(void **state)
{
    (void)state;
    stop_edge();
    bool done = false;
    directory_stop(&node);
    store_cluster_free(node.store_cluster);
    http_client_free(node.http_client);
    http_server_close(node.http, set_flag, &done);
    run_until(&done);
    done = false;
    store_close(node.store, set_flag, &done);
    run_until(&done);
    env_uv_free(node.env);
    assert_int_equal(uv_loop_close(&loop), 0);
    feed_close(&f);
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -rf %s", dir);
    return system(command);
}

/* --- Accounts --- */

static void feed_one(enum view_topic topic, int64_t offset, const char *key,
                     const ProtobufCMessage *message)
{
    struct bytes b;
    struct error err;
    bytes_init(&b, 1u << 16);
    message_pack(&b, message);
    const struct batch_record r = {.offset = LOG_OFFSET(offset),
                                   .timestamp_ms = FEED_START_MS,
                                   .key = (const uint8_t *)key,
                                   .key_len = (int32_t)strlen(key),
                                   .value = b.data,
                                   .value_len = (int32_t)b.len};
    assert_int_equal(views_feed(f.views, topic, 0, &r, 1, &err), 0);
    bytes_close(&b);
}

static void account_raw(const char *key, const ProtobufCMessage *message)
{
    feed_one(VIEW_ACCOUNTS, next_account++, key, message);
}

void add_picture(const char *user)
{
    uint8_t jpeg[] = {0xff, 0xd8};
    char name[ACCOUNT_PRIVATE_NAME], key[PRIVATE_KEY_MAX];
    Weir__PrivatePicture picture = WEIR__PRIVATE_PICTURE__INIT;
    Weir__PrivateRecord r = WEIR__PRIVATE_RECORD__INIT;
    account_private_name(user, "", name);
    picture.jpeg.data = jpeg;
    picture.jpeg.len = sizeof(jpeg);
    r.name = name;
    r.body_case = WEIR__PRIVATE_RECORD__BODY_PICTURE;
    r.picture = &picture;
    private_key(r.body_case, r.name, key);
    feed_one(VIEW_PRIVATE, 0, key, &r.base);
}

void add_channel(const char *name, const char *display_name)
{
    char own[NAME_LEN_MAX + 1], shown[NAME_LEN_MAX + 1], title[] = "";
    (void)snprintf(own, sizeof(own), "%s", name);
    (void)snprintf(shown, sizeof(shown), "%s", display_name);
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    Weir__ViewRules rules = WEIR__VIEW_RULES__INIT;
    if (next_account == 0) {
        rules.level = VIEW_RULES_3;
        account_raw(VIEW_RULES_KEY, &rules.base);
    }
    user.name = own;
    user.display_name = shown;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    r.user_create = &user;
    account_raw(name, &r.base);
    channel.name = own;
    channel.owner = own;
    channel.title = title;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_CREATE;
    r.channel_create = &channel;
    account_raw(name, &r.base);
}

void describe_channel(const char *name, const char *title, const char *category,
                      const char *language, const char *description)
{
    char text[5][1200], tag[] = "<b>tag", *tags[] = {tag};
    const char *const from[] = {name, title, category, language, description};
    for (unsigned i = 0; i < 5; i++) {
        (void)snprintf(text[i], sizeof(text[i]), "%s", from[i]);
    }
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    Weir__AccountsRecord r = WEIR__ACCOUNTS_RECORD__INIT;
    m.name = text[0];
    m.title = text[1];
    m.category = text[2];
    m.language = text[3];
    m.description = text[4];
    m.tags = tags;
    m.n_tags = 1;
    r.body_case = WEIR__ACCOUNTS_RECORD__BODY_CHANNEL_UPDATE;
    r.channel_update = &m;
    account_raw(name, &r.base);
}

/* --- Requests --- */

static void replied(void *data, int status, struct http_body *body)
{
    struct reply *r = data;
    r->done = true;
    r->status = status;
    r->len = body != NULL ? body->len : 0;
    assert_true(r->len < sizeof(r->text));
    if (r->len > 0) {
        memcpy(r->text, body->data, r->len);
    }
    r->text[r->len] = 0;
}

void request(struct reply *r, const char *method, const char *path, const char *headers,
             const char *body)
{
    struct http_body *b = body != NULL ? http_body_copy(body, strlen(body)) : NULL;
    struct http_call_options options = {.method = method,
                                        .host = "127.0.0.1",
                                        .port = http_server_port(node.http),
                                        .path = path,
                                        .headers = headers,
                                        .body = b,
                                        .timeout_ms = 60000,
                                        .response_max = sizeof(r->text) - 1};
    r->done = false;
    struct error err;
    assert_int_equal(http_call(node.http_client, &options, replied, r, &r->call, &err), 0);
    http_body_unref(b);
}

struct reply the_reply;

const char *get(const char *path, int status)
{
    char full[1024];
    (void)snprintf(full, sizeof(full), "%s%s", path[0] == '/' ? "" : "/hls/demo/", path);
    request(&the_reply, "GET", full, "", NULL);
    run_until(&the_reply.done);
    if (the_reply.status != status) {
        fail_msg("%s: %d %s", full, the_reply.status, the_reply.text);
    }
    return the_reply.text;
}

bool has(const char *text, const char *needle)
{
    return strstr(text, needle) != NULL;
}

void assert_has(const char *text, const char *needle)
{
    if (!has(text, needle)) {
        fail_msg("\"%s\" is not in\n%s", needle, text);
    }
}

void settle(void)
{
    static struct reply ping;
    request(&ping, "GET", "/api/channels/demo/broadcasts", "", NULL);
    run_until(&ping.done);
}

void start_blocked(struct reply *r, const char *path)
{
    char full[256];
    (void)snprintf(full, sizeof(full), "/hls/demo/%s", path);
    request(r, "GET", full, "", NULL);
    settle();
    assert_false(r->done);
}

void commit_part(uint32_t rendition, uint64_t msn, uint32_t part, bool last)
{
    char text[64];
    (void)snprintf(text, sizeof(text), "%u:%" PRIu64 ".%u;", rendition, msn, part);
    Weir__PartCommitted m = feed_part_of(&f, rendition, msn, part);
    m.size = (uint32_t)strlen(text);
    m.position = part * strlen(text);
    m.crc32c = crc32c(0, text, strlen(text));
    m.last = last;
    struct http_body *body = http_body_copy(text, strlen(text));
    store_cache_keep(node.store, m.object, m.position, body);
    http_body_unref(body);
    assert_int_equal(feed_part_record(&f, &m), VERDICT_OK);
}

void commit_segments(uint32_t rendition, uint64_t msn, unsigned n)
{
    for (unsigned i = 0; i < 4 * n; i++) {
        commit_part(rendition, msn + i / 4, i % 4, i % 4 == 3);
    }
}

unsigned count_of(const char *text, const char *needle)
{
    unsigned n = 0;
    for (const char *p = text; (p = strstr(p, needle)) != NULL; p++) {
        n++;
    }
    return n;
}

/* The node has no role that would encode further qualities. */
void __wrap_ladder_note_viewer(struct node *n, const char *channel, uint64_t broadcast);
void __wrap_ladder_note_viewer(struct node *n, const char *channel, uint64_t broadcast)
{
    (void)n;
    (void)channel;
    (void)broadcast;
}
