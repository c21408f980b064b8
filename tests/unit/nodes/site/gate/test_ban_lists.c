/* What the gate does while it can't read a shared list of bans. */
#include "../../../views/feed.h"
#include "nodes/site/gate/gate.h"
#include "views/chat/record.h"
#include "views/priv.h"

static struct feed feed;

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return (uint64_t)feed.now_ms * 1000000;
}

__typeof__(env_wall_ms) __wrap_env_wall_ms;
int64_t __wrap_env_wall_ms(struct env *env)
{
    (void)env;
    return feed.now_ms;
}

/* Of a message in a room that applies the bans of another channel. */
static enum verdict screen(void)
{
    static char channel[] = "river";
    Weir__ChatBanList list = WEIR__CHAT_BAN_LIST__INIT;
    Weir__ChatRecord entry = WEIR__CHAT_RECORD__INIT;
    Weir__ChatRecord *entries[] = {&entry};
    Weir__ChatPolicy stored = WEIR__CHAT_POLICY__INIT;
    list.channel = channel;
    entry.body_case = CHAT_BODY(BAN_LIST);
    entry.ban_list = &list;
    stored.n_entries = 1;
    stored.entries = entries;
    const struct gate_policy policy = {.stored = &stored};
    const struct gate_request request = {.views = feed.views, .channel = "lake", .user = "ann"};
    struct gate_answer answer = {0};
    gate_screen(&request, &policy, ACCOUNT_NONE, "hello", "hello", &answer);
    return answer.verdict;
}

static void list__pauses_the_room_while_its_view_is_built_again(void **state)
{
    (void)state;
    feed_open(&feed);
    feed_rules(&feed, VIEW_CHAT, VIEW_RULES_9);
    assert_int_equal(screen(), VERDICT_OK);
    consume_build_again(view_partition_get(feed.views, VIEW_CHAT, 0));
    assert_int_equal(screen(), VERDICT_PAUSED);
    feed.next[VIEW_CHAT] = 0;
    feed_rules(&feed, VIEW_CHAT, VIEW_RULES_9);
    assert_int_equal(screen(), VERDICT_OK);
    feed_close(&feed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(list__pauses_the_room_while_its_view_is_built_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
