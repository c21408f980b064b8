#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "nodes/broker/append.h"
#include "nodes/broker/groups/coordinator_priv.h"

__typeof__(group_propose_with) __wrap_group_propose_with;
int __wrap_group_propose_with(struct group *g, struct group_propose *req, const void *batch,
                              size_t len, const struct propose_options *options,
                              group_propose_cb cb)
{
    (void)g, (void)req, (void)batch, (void)len, (void)options, (void)cb;
    return 0;
}

__typeof__(txn_is_verifying) __wrap_txn_is_verifying;
bool __wrap_txn_is_verifying(const struct replica *r, int64_t producer_id)
{
    (void)r, (void)producer_id;
    return false;
}

__typeof__(env_now_ns) __wrap_env_now_ns;
uint64_t __wrap_env_now_ns(struct env *env)
{
    (void)env;
    return 0;
}

/* Nothing is ever committed. */
static int append(struct topic *topic, uint32_t size)
{
    static struct broker broker = {.inflight_bytes_max = 1000};
    struct replica replica = {.broker = &broker, .topic = topic};
    struct append a = {.summary.info.size = size};
    return append_start(&a, &replica, "", NULL, NULL);
}

static void append__keeps_room_for_live_video(void **state)
{
    struct topic chat = {.name = "chat"}, lifecycle = {.name = "lifecycle"};
    (void)state;
    assert_int_equal(append(&chat, 1000), 0);
    assert_int_equal(append(&chat, 1), WEIR_EBUSY);
    assert_int_equal(append(&lifecycle, 250), 0);
    assert_int_equal(append(&lifecycle, 1), WEIR_EBUSY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(append__keeps_room_for_live_video),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
