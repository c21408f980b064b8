/* The API over HTTP on loopback, with real views and a log in memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>
#include <uv.h>

#include "../../run_until.h"
#include "../../views/fake_log.h"
#include "../../views/feed.h"
#include "api_node.h"
#include "base/env_uv.h"
#include "nodes/api/api.h"
#include "nodes/api/payments/payments.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/role.h"
#include "nodes/services/directory/priv.h"
#include "nodes/site/secrets/keyring.h"
#include "proto/accounts.pb-c.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/accounts.h"
#include "views/accounts/private_complete.h"
#include "views/chat/chat.h"
#include "views/priv.h"

static void make_demo(void)
{
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"demo\",\"owner\":\"alice\"}"),
                     201);
}

static void admin__without_the_secret_is_401(void **state)
{
    (void)state;
    ENDPOINT_FOREACH(e, role_api.endpoints)
    {
        bool open = e->right == API_ANYONE;
        assert_int_equal(e->right < API_STAFF, strncmp(e->path, "/api/admin/", 11) != 0 &&
                                                   strncmp(e->path, "/internal/", 10) != 0);
        for (unsigned body = 0; body < 2 && !open; body++) {
            ask_start(e->method, e->path, body == 1 ? "{}" : NULL, "");
            RUN_UNTIL(answer.done);
            assert_int_equal(answer.status, 401);
            ask_start(e->method, e->path, body == 1 ? "{}" : NULL, "X-Weir-Secret: s3cre\r\n");
            RUN_UNTIL(answer.done);
            assert_int_equal(answer.status, 401);
        }
    }
    assert_int_equal(fake_log.n_produced, 0);
}

static void user__is_created_once_and_gets_a_token(void **state)
{
    struct account_identity id;
    (void)state;
    assert_int_equal(
        ask("POST", "/api/admin/users", "{\"name\":\"alice\",\"display_name\":\"Alice\"}"), 201);
    assert_string_equal(text("display_name"), "Alice");
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 409);
    assert_string_equal(text("error"), "exists");
    assert_int_equal(ask("POST", "/api/admin/users/alice/tokens", NULL), 201);
    assert_int_equal(accounts_by_token(node.views, text("token"), &id), 0);
    assert_true(account_has_scope(&id, "chat"));
    assert_int_equal(ask("POST", "/api/admin/users/bob/tokens", NULL), 404);
    assert_int_equal(ask("POST", "/api/admin/users/alice/other", NULL), 404);
}

static void token__is_listed_and_revoked(void **state)
{
    struct account_identity id;
    char token[ACCOUNT_SECRET_MAX], path[128];
    (void)state;
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    assert_int_equal(ask("POST", "/api/admin/users/alice/tokens", NULL), 201);
    (void)snprintf(token, sizeof(token), "%s", text("token"));
    assert_int_equal(ask("GET", "/api/admin/users/alice/tokens", NULL), 200);
    const json_t *list = json_object_get(answer.json, "tokens");
    assert_int_equal(json_array_size(list), 1);
    const json_t *first = json_array_get(list, 0);
    assert_int_equal(json_integer_value(json_object_get(first, "expires_ms")), 0);
    (void)snprintf(path, sizeof(path), "/api/admin/users/alice/tokens/%s",
                   json_string_value(json_object_get(first, "id")));
    assert_int_equal(ask("DELETE", path, NULL), 200);
    assert_int_equal(accounts_by_token(node.views, token, &id), WEIR_EAUTH);
    assert_int_equal(ask("DELETE", path, NULL), 404);
    assert_int_equal(ask("GET", "/api/admin/users/bob/tokens", NULL), 404);
}

static void token__with_an_expiry_is_rejected_until_all_nodes_support_it(void **state)
{
    (void)state;
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    assert_int_equal(ask("POST", "/api/admin/users/alice/tokens", "{\"days\":1}"), 503);
}

static void cut_off_without_alice(void *data, const struct view_event *event)
{
    struct account_user user;
    (void)data;
    (void)event;
    if (accounts_user(node.views, "alice", &user) == WEIR_ENOTFOUND) {
        fake_log.offsets_status = WEIR_EUNAVAILABLE;
    }
}

static void deletion__succeeds_if_the_account_is_gone_before_a_failure(void **state)
{
    struct view_listener listener = {.event = cut_off_without_alice};
    (void)state;
    for (enum view_topic topic = 0; topic < VIEW_PRIVATE; topic++) {
        fake_log_rules(view_topic_names[topic], VIEW_RULES_8);
        RUN_UNTIL(views_rules(node.views, topic, 0) == VIEW_RULES_8);
    }
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    fake_log.offsets_status = WEIR_EUNAVAILABLE;
    assert_int_equal(ask("DELETE", "/api/admin/users/alice", NULL), 503);

    fake_log.offsets_status = 0;
    views_listen(node.views, VIEW_ACCOUNTS, &listener);
    /* On a busy machine, a wait for the log may run out before anything is deleted. */
    while (fake_log.offsets_status == 0) {
        int status = ask("DELETE", "/api/admin/users/alice", NULL);
        assert_true(status == 200 || status == 503);
    }
    views_unlisten(&listener);
    assert_int_equal(answer.status, 200);
    assert_string_equal(text("deleted"), "alice");
}

static void refuse_further_records(void *data, const struct view_event *event)
{
    const Weir__LifecycleRecord *record = event->record;
    (void)data;
    if (record != NULL && record->body_case == WEIR__LIFECYCLE_RECORD__BODY_TASK_STEP) {
        fake_log.produce_status = WEIR_EUNAVAILABLE;
    }
}

static void deletion__is_accepted_if_it_fails_after_its_task_is_stored(void **state)
{
    struct view_listener listener = {.event = refuse_further_records};
    struct account_user user;
    (void)state;
    for (enum view_topic topic = 0; topic < VIEW_PRIVATE; topic++) {
        fake_log_rules(view_topic_names[topic], VIEW_RULES_9);
        RUN_UNTIL(views_rules(node.views, topic, 0) == VIEW_RULES_9);
    }
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    fake_log.ack_first = true;
    views_listen(node.views, VIEW_LIFECYCLE, &listener);
    while (fake_log.produce_status == 0) {
        int status = ask("DELETE", "/api/admin/users/alice", NULL);
        assert_true(status == 202 || status == 503);
    }
    views_unlisten(&listener);
    assert_int_equal(answer.status, 202);
    assert_string_equal(text("deleting"), "alice");
    assert_int_equal(accounts_user(node.views, "alice", &user), 0);

    fake_log.produce_status = 0;
    RUN_UNTIL(accounts_user(node.views, "alice", &user) == WEIR_ENOTFOUND);
}

static void broadcast__that_is_not_live_cannot_be_ended(void **state)
{
    (void)state;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/channels/demo/end", NULL), 404);
    assert_non_null(strstr(text("message"), "not live"));
}

static void record_stored_twice__is_answered_once(void **state)
{
    (void)state;
    fake_log.twice = true;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/users/alice/tokens", NULL), 201);
    assert_int_equal(ask("POST", "/api/admin/channels/demo/key", NULL), 201);
    assert_int_equal(ask("POST", "/api/admin/subs",
                         "{\"user\":\"alice\",\"channel\":\"demo\",\"tier\":1,\"key\":\"k\"}"),
                     200);
}

static void bad_bodies__are_400_and_produce_nothing(void **state)
{
    static const char *const bodies[] = {
        "{",
        "[]",
        "{}",
        "{\"name\":5}",
        "{\"name\":\"UPPER\"}",
        "{\"name\":\"a\"}",
        "{\"name\":\"alice\",\"name\":\"bob\"}",
        "{\"name\":\"al\\u0000ice\"}",
        "\xff\xfe",
    };
    (void)state;
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        assert_int_equal(ask("POST", "/api/admin/users", bodies[i]), 400);
        assert_true(text("message")[0] != '\0');
    }
    assert_int_equal(fake_log.n_produced, 0);
}

static void channel__does_not_take_the_name_of_a_page(void **state)
{
    static const char *const names[] = {"api", "about", "chat", "well_known", "ws"};
    char body[64];
    (void)state;
    make_demo();
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        snprintf(body, sizeof(body), "{\"name\":\"%s\",\"owner\":\"alice\"}", names[i]);
        assert_int_equal(ask("POST", "/api/admin/channels", body), 400);
        assert_string_equal(text("error"), "reserved");
    }
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"apis\",\"owner\":\"alice\"}"),
                     201);
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"staff\",\"owner\":\"alice\"}"),
                     201);
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"about\"}"), 201);
}

static void channel__is_created_keyed_described_and_shown(void **state)
{
    struct account_channel ch;
    (void)state;
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"demo\",\"owner\":\"alice\"}"),
                     404);
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/channels/demo/key", NULL), 201);
    assert_int_equal(accounts_by_stream_key(node.views, text("stream_key"), &ch), 0);
    assert_int_equal(
        ask("POST", "/api/admin/channels/demo", "{\"title\":\"Hello\",\"tags\":[\"a\"]}"), 200);
    assert_int_equal(ask("POST", "/api/admin/channels/demo", "{\"category\":\"Art\"}"), 200);
    assert_string_equal(text("title"), "Hello");
    assert_int_equal(ask("POST", "/api/admin/channels/demo", "{\"tags\":[1]}"), 400);
    assert_int_equal(ask("GET", "/api/channels/demo", NULL), 200);
    assert_string_equal(text("category"), "Art");
    assert_int_equal(json_integer_value(json_object_get(answer.json, "subscribers")), 0);
    assert_int_equal(ask("GET", "/api/channels/none", NULL), 404);
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
    assert_int_equal(json_array_size(json_object_get(answer.json, "channels")), 1);
}

static const char grant[] =
    "{\"user\":\"alice\",\"channel\":\"demo\",\"tier\":2,\"key\":\"k1\",\"months\":1}";

static bool overstates_rules;

__typeof__(views_support) __wrap_views_support, __real_views_support;
bool __wrap_views_support(const struct views *views, enum view_topic topic, const char *key,
                          uint32_t level)
{
    return (overstates_rules && topic == VIEW_ACCOUNTS) ||
           __real_views_support(views, topic, key, level);
}

static void grant_as_home(struct api_request *req)
{
    Weir__SubscriptionGrant m = WEIR__SUBSCRIPTION_GRANT__INIT;
    struct postings postings = {.currency = LEDGER_CURRENCY};
    m.user = message_text("alice");
    m.tier = m.months = 1;
    postings_add(&postings, "provider", "manual", 500);
    postings_add(&postings, "channel", "demo", -500);
    (void)api_own(req, &done, on_done);
    overstates_rules = true;
    payments_start_submit(req, "demo", "k1", &m.base, &postings, 0);
    overstates_rules = false;
    if (api_await(req, "record")) {
        answer.status = req->verdict == VERDICT_OK ? 201 : 500;
    }
}

/* The fold refuses the entry, because `accounts` is below its level of rules. */
static void grant__succeeds_without_its_entry_in_the_index(void **state)
{
    static const struct endpoint no_route = {.method = "", .path = ""};
    (void)state;
    make_demo();
    unsigned n_produced = fake_log.n_produced;
    answer.status = 0;
    done = false;
    api_request_start(api_request_new(role, &no_route), grant_as_home);
    assert_int_equal(fake_log.n_produced, n_produced + 2);
    RUN_UNTIL(done);
    assert_int_equal(answer.status, 201);
}

static void grant__repeated_returns_the_same_answer(void **state)
{
    (void)state;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/subs", grant), 201);
    json_int_t offset = json_integer_value(json_object_get(answer.json, "offset"));
    json_int_t expires = json_integer_value(json_object_get(answer.json, "expires_ms"));
    assert_int_equal(ask("POST", "/api/admin/subs", grant), 200);
    assert_true(json_is_true(json_object_get(answer.json, "duplicate")));
    assert_int_equal(json_integer_value(json_object_get(answer.json, "offset")), offset);
    assert_int_equal(json_integer_value(json_object_get(answer.json, "expires_ms")), expires);
    assert_int_equal(
        ask("POST", "/api/admin/subs",
            "{\"user\":\"alice\",\"channel\":\"demo\",\"tier\":3,\"key\":\"k1\",\"months\":1}"),
        409);
    assert_string_equal(text("error"), "key_reused");
    assert_int_equal(ask("GET", "/api/admin/subs?channel=demo", NULL), 200);
    assert_int_equal(json_array_size(json_object_get(answer.json, "subs")), 1);
    assert_int_equal(ask("GET", "/api/admin/ledger/check", NULL), 200);
    assert_int_equal(ask("POST", "/api/admin/subs",
                         "{\"user\":\"bob\",\"channel\":\"demo\",\"tier\":1,\"key\":\"k2\"}"),
                     404);
    assert_int_equal(ask("POST", "/api/admin/subs",
                         "{\"user\":\"alice\",\"channel\":\"demo\",\"tier\":9,\"key\":\"k2\"}"),
                     400);
}

static void refund__is_booked_once_and_listed(void **state)
{
    static const char refund[] = "{\"channel\":\"demo\",\"of\":\"k1\",\"key\":\"r1\"}";
    (void)state;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/subs/refund", refund), 404);
    assert_int_equal(ask("POST", "/api/admin/subs", grant), 201);
    assert_int_equal(ask("POST", "/api/admin/subs/refund", refund), 201);
    assert_string_equal(text("kind"), "refund");
    assert_int_equal(ask("POST", "/api/admin/subs/refund", refund), 200);
    assert_true(json_is_true(json_object_get(answer.json, "duplicate")));
    assert_int_equal(ask("POST", "/api/admin/subs/refund",
                         "{\"channel\":\"demo\",\"of\":\"k1\",\"key\":\"r2\"}"),
                     409);
    assert_string_equal(text("error"), "exists");
    assert_int_equal(ask("POST", "/api/admin/subs/refund",
                         "{\"channel\":\"demo\",\"of\":\"k1\",\"key\":\"k1\"}"),
                     409);
    assert_string_equal(text("error"), "key_reused");
    assert_int_equal(ask("GET", "/api/admin/ledger/check", NULL), 200);
    assert_int_equal(ask("GET", "/api/admin/ledger/entries?partition=0", NULL), 200);
    json_t *entries = json_object_get(answer.json, "entries");
    assert_int_equal(json_array_size(entries), 2);
    assert_string_equal(json_string_value(json_object_get(json_array_get(entries, 1), "of")), "k1");
    assert_int_equal(json_array_size(json_object_get(json_array_get(entries, 0), "postings")), 3);
    assert_true(json_is_null(json_object_get(answer.json, "next")));
    assert_int_equal(ask("GET", "/api/admin/ledger/entries?partition=0&limit=1", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(answer.json, "next")), 1);
    assert_int_equal(ask("GET", "/api/admin/ledger/entries?limit=x", NULL), 400);
}

/* --- Lists --- */

enum { MANY = 200 };

static void make_many_channels(void)
{
    char body[128];
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    for (unsigned i = 0; i < MANY; i++) {
        (void)snprintf(body, sizeof(body), "{\"name\":\"ch%03u\",\"owner\":\"alice\"}", i);
        assert_int_equal(ask("POST", "/api/admin/channels", body), 201);
    }
}

static size_t size_of(const char *name)
{
    return json_array_size(json_object_get(answer.json, name));
}

static const char *name_at(const char *list, size_t i)
{
    json_t *item = json_array_get(json_object_get(answer.json, list), i);
    return json_string_value(json_object_get(item, "name"));
}

static void channels__are_listed_whole_or_in_pages(void **state)
{
    char path[64] = "/api/channels?limit=90";
    size_t n = 0;
    (void)state;
    make_many_channels();
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
    assert_int_equal(size_of("channels"), MANY);
    assert_null(json_object_get(answer.json, "next"));
    for (unsigned pages = 0; path[0] != '\0'; pages++) {
        assert_true(pages < 3);
        assert_int_equal(ask("GET", path, NULL), 200);
        for (size_t i = 0; i < size_of("channels"); i++, n++) {
            char name[8];
            (void)snprintf(name, sizeof(name), "ch%03zu", n);
            assert_string_equal(name_at("channels", i), name);
        }
        const char *next = json_string_value(json_object_get(answer.json, "next"));
        (void)snprintf(path, sizeof(path), next == NULL ? "%s" : "/api/channels?limit=90&after=%s",
                       next == NULL ? "" : next);
    }
    assert_int_equal(n, MANY);
    /* The page with the last channel says so; a name that doesn't exist works as a position too. */
    assert_int_equal(ask("GET", "/api/channels?limit=1&after=ch198", NULL), 200);
    assert_true(json_is_null(json_object_get(answer.json, "next")));
    assert_int_equal(ask("GET", "/api/channels?limit=2&after=ch0985", NULL), 200);
    assert_string_equal(name_at("channels", 0), "ch099");
    assert_int_equal(ask("GET", "/api/channels?after=zz", NULL), 200);
    assert_int_equal(size_of("channels"), 0);
}

static void pages__with_odd_parameters_are_400(void **state)
{
    static const char *const odd[] = {
        "limit=0",
        "limit=-1",
        "limit=x",
        "limit=",
        "limit=1001",
        "limit=1e2",
        "after=%C3%A9t%C3%A9",
        "after=UPPER",
        "after=a%20b",
        "limit=99999999999999999999999",
        "after=%F0%9F%98%80",
        "after=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
    };
    char path[160];
    (void)state;
    make_demo();
    for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
        (void)snprintf(path, sizeof(path), "/api/channels?%s", odd[i]);
        if (ask("GET", path, NULL) != 400) {
            fail_msg("%s: %d", path, answer.status);
        }
        assert_string_equal(text("error"), "malformed");
    }
}

static void channels__shows_each_change_although_it_is_shared(void **state)
{
    (void)state;
    make_many_channels();
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
    assert_int_equal(ask("POST", "/api/admin/channels/ch000", "{\"title\":\"New\"}"), 200);
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
    json_t *channel = json_array_get(json_object_get(answer.json, "channels"), 0);
    assert_string_equal(json_string_value(json_object_get(channel, "title")), "New");
    assert_int_equal(size_of("channels"), MANY);
}

static void subs__are_listed_by_channel_user_or_all_and_in_pages(void **state)
{
    static const char *const grants[] = {"alice\",\"channel\":\"demo", "bob\",\"channel\":\"demo",
                                         "bob\",\"channel\":\"other"};
    char body[160];
    (void)state;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"bob\"}"), 201);
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"empty\",\"owner\":\"bob\"}"),
                     201);
    assert_int_equal(ask("POST", "/api/admin/channels", "{\"name\":\"other\",\"owner\":\"bob\"}"),
                     201);
    for (unsigned i = 0; i < 3; i++) {
        (void)snprintf(body, sizeof(body), "{\"user\":\"%s\",\"key\":\"k%u\"}", grants[i], i);
        assert_int_equal(ask("POST", "/api/admin/subs", body), 201);
    }
    assert_int_equal(ask("GET", "/api/admin/subs", NULL), 200);
    assert_int_equal(size_of("subs"), 3);
    assert_int_equal(ask("GET", "/api/admin/subs?limit=2", NULL), 200);
    assert_string_equal(text("next"), "demo/bob");
    assert_int_equal(ask("GET", "/api/admin/subs?limit=2&after=demo/bob", NULL), 200);
    assert_int_equal(size_of("subs"), 1);
    assert_true(json_is_null(json_object_get(answer.json, "next")));
    assert_int_equal(ask("GET", "/api/admin/subs?user=bob&limit=1", NULL), 200);
    assert_string_equal(text("next"), "demo");
    assert_int_equal(ask("GET", "/api/admin/subs?channel=demo&after=alice", NULL), 200);
    assert_int_equal(size_of("subs"), 1);
    assert_int_equal(ask("GET", "/api/admin/subs?channel=NOSUCH", NULL), 200);
    assert_int_equal(size_of("subs"), 0);
    assert_int_equal(ask("GET", "/api/admin/ledger/balances", NULL), 200);
    json_t *balances = json_object_get(answer.json, "balances_minor");
    assert_int_equal(json_object_size(balances), 4);
    assert_int_equal(json_integer_value(json_object_get(balances, "provider:manual")), 3 * 499);
    assert_int_equal(ask("GET", "/api/admin/ledger/check", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(answer.json, "entries")), 3);
    assert_int_equal(ask("GET", "/api/admin/ledger/entries?limit=0", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(answer.json, "next")), 0);
}

static bool badge_is_there(void)
{
    struct chat_badge badge = {0};
    return chat_badge_of(node.views, "demo", "alice", 1700000000000, &badge) == 0 &&
           badge.tier == 2;
}

static void bridge__grants_the_badge_once(void **state)
{
    (void)state;
    make_demo();
    assert_int_equal(ask("POST", "/api/admin/subs", grant), 201);
    RUN_UNTIL(badge_is_there());
    assert_int_equal(views_offset(node.views, VIEW_CHAT, 0), 1);
    /* A restart of the node: it reads the ledger again and finds nothing missing. */
    stop_role();
    start_role_again();
    assert_int_equal(ask("POST", "/api/admin/subs",
                         "{\"user\":\"alice\",\"channel\":\"demo\",\"tier\":2,\"key\":\"k2\"}"),
                     201);
    RUN_UNTIL(views_offset(node.views, VIEW_CHAT, 0) == 2);
    assert_int_equal(views_offset(node.views, VIEW_LEDGER, 0), 2);
}

static void on_followed(struct view_submit *submit, int status, enum verdict verdict)
{
    assert_int_equal(status, 0);
    assert_int_equal(verdict, VERDICT_OK);
    ++*(unsigned *)submit->data;
}

static void bridge__copies_follows_in_a_batch(void **state)
{
    struct view_submit submits[10];
    Weir__FollowSet m = WEIR__FOLLOW_SET__INIT;
    unsigned n_done = 0;
    (void)state;
    make_demo();
    fake_log_rules("accounts", VIEW_RULES_6);
    fake_log_rules("chat", VIEW_RULES_6);
    fake_log.hold_acks = true;
    m.user = (char[]){"alice"};
    m.channel = (char[]){"demo"};
    for (unsigned i = 0; i < 10; i++) {
        m.follow = i % 2 == 0;
        submits[i].data = &n_done;
        assert_int_equal(views_submit_message(node.views, VIEW_ACCOUNTS, "alice", &m.base,
                                              &submits[i], on_followed),
                         0);
    }
    RUN_UNTIL(views_offset(node.views, VIEW_CHAT, 0) == 1 + 5);
    fake_log_release();
    RUN_UNTIL(n_done == 10);
}

static bool are_news_incomplete(const char *headers)
{
    ask_start("GET", "/api/me/news?follows=1", NULL, headers);
    RUN_UNTIL(answer.done);
    assert_int_equal(answer.status, 200);
    return json_is_true(json_object_get(answer.json, "incomplete"));
}

static void news__are_incomplete_while_a_followed_channel_may_be_missing(void **state)
{
    struct directory_part *part = &node.live_channels->parts[0];
    char headers[ACCOUNT_SECRET_MAX + 32];
    (void)state;
    make_demo();
    fake_log_rules("accounts", VIEW_RULES_6);
    fake_log_rules("chat", VIEW_RULES_6);
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"bob\"}"), 201);
    assert_int_equal(ask("POST", "/api/admin/users/bob/tokens", "{\"scopes\":[\"account\"]}"), 201);
    (void)snprintf(headers, sizeof(headers), "Authorization: Bearer %s\r\n", text("token"));
    RUN_UNTIL(part->is_filled);
    directory_part_clear(part);
    assert_false(are_news_incomplete(headers));
    ask_start("PUT", "/api/channels/demo/follow", NULL, headers);
    RUN_UNTIL(answer.done);
    assert_int_equal(answer.status, 200);
    assert_true(are_news_incomplete(headers));
    directory_feed_start(part);
    RUN_UNTIL(part->is_filled);
    assert_false(are_news_incomplete(headers));
}

static void views__return_offset_and_hash(void **state)
{
    uint8_t hash[32];
    char hex[65];
    (void)state;
    make_demo();
    assert_int_equal(ask("GET", "/internal/views", NULL), 200);
    assert_true(json_is_true(json_object_get(answer.json, "ready")));
    assert_int_equal(ask("GET", "/internal/views?topic=accounts&partition=0", NULL), 200);
    assert_int_equal(json_integer_value(json_object_get(answer.json, "offset")), 2);
    assert_int_equal(views_hash(node.views, VIEW_ACCOUNTS, 0, hash, NULL), 0);
    for (unsigned i = 0; i < 32; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", hash[i]);
    }
    assert_string_equal(text("hash"), hex);
    assert_int_equal(ask("GET", "/internal/views?topic=accounts&partition=1", NULL), 404);
    assert_int_equal(ask("GET", "/internal/views?topic=accounts&partition=-1", NULL), 404);
    assert_int_equal(ask("GET", "/internal/views?topic=nope&partition=0", NULL), 404);
    assert_int_equal(ask("GET", "/internal/views?topic=chat", NULL), 404);
}

static void nodes__are_listed_with_their_public_urls(void **state)
{
    (void)state;
    config.n_nodes = 3;
    config.nodes[0] = (struct config_node){
        .name = "n1", .id = 1, .http = {"10.0.0.1", 80}, .public_url = "https://n1.example.org"};
    config.nodes[1] = (struct config_node){
        .name = "n2", .id = 2, .http = {"10.0.0.2", 80}, .https = {"10.0.0.2", 443}};
    config.nodes[2] = (struct config_node){.name = "n3", .id = 3, .standing = CONFIG_NODE_GONE};
    struct homes *alone = node.homes;
    node.homes = homes_new_detached(node.env, &config, node.self);
    assert_int_equal(ask("GET", "/api/nodes", NULL), 200);
    homes_free(node.homes);
    node.homes = alone;
    json_t *expected =
        json_pack("{s:[{s:s, s:s, s:n, s:s}, {s:s, s:s, s:s, s:n}]}", "nodes", "name", "n1", "http",
                  "10.0.0.1:80", "https", "public", "https://n1.example.org", "name", "n2", "http",
                  "10.0.0.2:80", "https", "10.0.0.2:443", "public");
    assert_true(json_equal(answer.json, expected));
    json_decref(expected);
    config.n_nodes = 1;
}

static void unknown_outcome__is_reported(void **state)
{
    (void)state;
    fake_log.produce_status = WEIR_EUNKNOWN;
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 503);
    assert_string_equal(text("error"), "unknown_outcome");
}

static void order_of_acknowledgement_and_fold__does_not_matter(void **state)
{
    (void)state;
    fake_log.ack_first = true;
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"alice\"}"), 201);
    fake_log.ack_first = false;
    assert_int_equal(ask("POST", "/api/admin/users", "{\"name\":\"bob\"}"), 201);
    fake_log.hold_records = true;
    ask_start("POST", "/api/admin/users", "{\"name\":\"carol\"}", SECRET);
    RUN_UNTIL(fake_log.n_produced == 3);
    assert_false(answer.done);
    fake_log_release();
    RUN_UNTIL(answer.done);
    assert_int_equal(answer.status, 201);
}

static void client__may_leave_before_its_answer(void **state)
{
    struct account_user u;
    (void)state;
    fake_log.hold_acks = true;
    ask_start("POST", "/api/admin/users", "{\"name\":\"alice\"}", SECRET);
    RUN_UNTIL(fake_log.n_produced == 1);
    http_client_free(node.http_client); /* closes its connections */
    assert_int_equal(http_client_new(env, &node.http_client, NULL), 0);
    fake_log_release();
    RUN_UNTIL(accounts_user(node.views, "alice", &u) == 0);
    assert_int_equal(ask("GET", "/api/admin/users", NULL), 200);
}

#define SIGNUP "{\"name\":\"eve\",\"password\":\"plum tree by the weir\"}"

/* The log closes sign-up, and the view of `private` has not reached that record. */
static void close_signup_unfolded(void)
{
    config.accounts_signup = CONFIG_SIGNUP_OPEN;
    fake_log_rules("accounts", VIEW_RULES_NEWEST);
    fake_log_rules("private", VIEW_RULES_NEWEST);
    RUN_UNTIL(private_at_level(node.views, VIEW_RULES_NEWEST));
    assert_int_equal(ask("PUT", "/api/admin/site/settings", "{\"signup\":\"closed\"}"), 200);
    struct view_partition *p = view_partition_get(node.views, VIEW_PRIVATE, 0);
    fake_log.hold_records = true;
    consume_stop_partition(p);
    assert_int_equal(view_wipe(p, NULL), 0);
    assert_int_equal(view_partition_load(p, NULL), 0);
}

static void expect_no_signup(void)
{
    const unsigned n_produced = fake_log.n_produced;
    assert_int_equal(ask("POST", "/api/signup", SIGNUP), 503);
    assert_int_equal(fake_log.n_produced, n_produced);
    fake_log_release();
    RUN_UNTIL(views_ready(node.views));
    assert_int_equal(ask("POST", "/api/signup", SIGNUP), 403);
    assert_string_equal(text("error"), "closed");
    assert_int_equal(accounts_user(node.views, "eve", &(struct account_user){0}), WEIR_ENOTFOUND);
}

static void incomplete_view__answers_only_about_the_cluster(void **state)
{
    (void)state;
    make_demo();
    close_signup_unfolded();
    assert_int_equal(ask("GET", "/api/site", NULL), 503);
    assert_int_equal(ask("GET", "/api/channels/demo", NULL), 503);
    assert_int_equal(ask("GET", "/internal/views", NULL), 200);
    expect_no_signup();
    assert_int_equal(ask("GET", "/api/channels/demo", NULL), 200);
}

static void incomplete_view__already_gives_the_keys(void **state)
{
    (void)state;
    static const uint8_t hash_key[SEAL_KEY_SIZE] = {7};
    const struct seal *seal = &((struct api *)role)->seal;
    struct view_partition *p = view_partition_get(node.views, VIEW_PRIVATE, 0);
    fake_log.hold_offsets = true;
    consume_stop_partition(p);
    assert_int_equal(view_wipe(p, NULL), 0);
    assert_int_equal(view_partition_load(p, NULL), 0);
    p->end_asked = p->end_known = false;
    keyring_store(&node, hash_key, seal->key, true);
    RUN_UNTIL(memcmp(seal->hash_key, hash_key, SEAL_KEY_SIZE) == 0);
    assert_false(private_is_complete(node.views));
    fake_log_release();
}

static void signup__after_a_restart_waits_for_the_policy(void **state)
{
    (void)state;
    close_signup_unfolded();
    node.views->private_was_complete = true;
    expect_no_signup();
}

/* The sanitizers and the teardown find what a subject leaves behind. */
static void failed_start__stops_the_subjects_that_have_started(void **state)
{
    char *const options[] = {config.oidc_issuer, config.payments_provider, config.mail_server};
    void *failed = NULL;
    (void)state;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        options[i][0] = ':';
        assert_int_equal(role_api.start(&node, &failed, NULL), WEIR_ECONFIG);
        options[i][0] = '\0';
    }
    assert_null(failed);
    assert_int_equal(ask("GET", "/api/channels", NULL), 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(admin__without_the_secret_is_401, setup, teardown),
        cmocka_unit_test_setup_teardown(user__is_created_once_and_gets_a_token, setup, teardown),
        cmocka_unit_test_setup_teardown(token__is_listed_and_revoked, setup, teardown),
        cmocka_unit_test_setup_teardown(
            token__with_an_expiry_is_rejected_until_all_nodes_support_it, setup, teardown),
        cmocka_unit_test_setup_teardown(deletion__succeeds_if_the_account_is_gone_before_a_failure,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(deletion__is_accepted_if_it_fails_after_its_task_is_stored,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(broadcast__that_is_not_live_cannot_be_ended, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(record_stored_twice__is_answered_once, setup, teardown),
        cmocka_unit_test_setup_teardown(channels__are_listed_whole_or_in_pages, setup, teardown),
        cmocka_unit_test_setup_teardown(pages__with_odd_parameters_are_400, setup, teardown),
        cmocka_unit_test_setup_teardown(channels__shows_each_change_although_it_is_shared, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(subs__are_listed_by_channel_user_or_all_and_in_pages, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(bad_bodies__are_400_and_produce_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(channel__does_not_take_the_name_of_a_page, setup, teardown),
        cmocka_unit_test_setup_teardown(channel__is_created_keyed_described_and_shown, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(grant__succeeds_without_its_entry_in_the_index, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(grant__repeated_returns_the_same_answer, setup, teardown),
        cmocka_unit_test_setup_teardown(refund__is_booked_once_and_listed, setup, teardown),
        cmocka_unit_test_setup_teardown(bridge__grants_the_badge_once, setup, teardown),
        cmocka_unit_test_setup_teardown(bridge__copies_follows_in_a_batch, setup, teardown),
        cmocka_unit_test_setup_teardown(
            news__are_incomplete_while_a_followed_channel_may_be_missing, setup, teardown),
        cmocka_unit_test_setup_teardown(views__return_offset_and_hash, setup, teardown),
        cmocka_unit_test_setup_teardown(nodes__are_listed_with_their_public_urls, setup, teardown),
        cmocka_unit_test_setup_teardown(unknown_outcome__is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(order_of_acknowledgement_and_fold__does_not_matter, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(client__may_leave_before_its_answer, setup, teardown),
        cmocka_unit_test_setup_teardown(incomplete_view__answers_only_about_the_cluster, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(incomplete_view__already_gives_the_keys, setup, teardown),
        cmocka_unit_test_setup_teardown(signup__after_a_restart_waits_for_the_policy, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(failed_start__stops_the_subjects_that_have_started, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
