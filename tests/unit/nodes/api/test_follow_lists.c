/* What a user's list of follows costs other nodes. */
#include "../two_nodes.h"
#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "nodes/api/jobs.h"
#include "views/follows/follows.h"
#include "views/text.h"

static struct api api;
static bool is_home, has_ended;
static unsigned n_calls;
static json_t *(*fetch)(struct api_request *req);
static size_t n_listed;

__typeof__(node_serves_channel) __wrap_node_serves_channel;
bool __wrap_node_serves_channel(const struct node *node, const char *channel)
{
    (void)node;
    (void)channel;
    return is_home;
}

/* Each answer has one follow more. */
__typeof__(api_ask_home) __wrap_api_ask_home;
json_t *__wrap_api_ask_home(struct api_request *req, const struct api_home_step *step,
                            const char *channel)
{
    json_t *list = json_array();
    assert_ptr_equal(step, &home_follows);
    n_calls++;
    while (json_array_size(list) < n_calls) {
        assert_int_equal(json_array_append_new(list, json_pack("{s:s}", "channel", channel)), 0);
    }
    return api_own_json(req, json_pack("{s:o}", "follows", list));
}

static json_t *fetch_at_home(struct api_request *req)
{
    return api_run(req, home_follows.run) ? req->prepared : NULL;
}

static void begin(struct api_request *req)
{
    assert_non_null(api_own(req, &has_ended, set_flag));
    const json_t *list = fetch(req);
    if (list != NULL) {
        n_listed = json_array_size(json_object_get(list, "follows"));
    }
}

/* SIZE_MAX: the request has failed. */
static size_t list_by(json_t *(*function)(struct api_request *req), int64_t account_ms)
{
    struct api_request *req = api_request_new(&api, &api_no_route);
    assert_non_null(req);
    text_copy(req->user.name, sizeof(req->user.name), "ann");
    req->user.created_ms = account_ms;
    fetch = function;
    has_ended = false;
    n_listed = SIZE_MAX;
    api_request_start(req, begin);
    RUN_UNTIL(has_ended);
    return n_listed;
}

static int setup(void **state)
{
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    (void)state;
    two_nodes_open(FOLLOWS_RULES);
    api = (struct api){.node = &nodes[0]};
    list_init(&api.waiting);
    n_calls = 0;
    m.channel = message_text("mara");
    m.follow = true;
    m.account_ms = 1;
    assert_int_equal(two_nodes_submit(VIEW_LIFECYCLE, "ann", &m.base), VERDICT_OK);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    memo_close(&api.follow_lists);
    two_nodes_close();
    return 0;
}

static void home__answers_without_a_quorum(void **state)
{
    (void)state;
    is_home = true;
    fake_log.offsets_status = WEIR_EUNAVAILABLE;
    assert_int_equal(list_by(follows_fetch, 1), 1);
    assert_int_equal(list_by(follows_fetch_recent, 1), 1);
    assert_int_equal(list_by(fetch_at_home, 1), 1);
    assert_int_equal(n_calls, 0);
}

static void poll__uses_the_last_list_of_the_account(void **state)
{
    (void)state;
    is_home = false;
    assert_int_equal(list_by(follows_fetch_recent, 1), 1);
    assert_int_equal(list_by(follows_fetch_recent, 1), 1);
    assert_int_equal(list_by(follows_fetch, 1), 2);
    assert_int_equal(list_by(follows_fetch_recent, 1), 2);
    assert_int_equal(list_by(follows_fetch_recent, 2), 3);
    is_home = true;
    assert_int_equal(list_by(follows_fetch_recent, 1), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(home__answers_without_a_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(poll__uses_the_last_list_of_the_account, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
