/* A session's restream targets, with a simulated connection and clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "nodes/ingest/restream/outputs.h"
#include "nodes/ingest/restream/sender.h"
#include "nodes/site/private_test.h"
#include "nodes/site/stream_settings.h"
#include "views/accounts/restored.h"
#include "virtual_env.h"

static struct world {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct recent recent;
    struct health health;
    struct shares slots;
    struct outputs *outputs;
    struct sender_status status;
    bool full, is_private_test;
    unsigned dials, unpublished;
    char sent[256]; /* first two bytes and time stamp of each picture */
    unsigned sound_configs, sounds;
    uint32_t sound_ms; /* of the last one */
} w;

__typeof__(stream_settings_ready) __wrap_stream_settings_ready;
__typeof__(stream_targets_get) __wrap_stream_targets_get;
__typeof__(accounts_restore_holds) __wrap_accounts_restore_holds;
__typeof__(private_test_is_chosen) __wrap_private_test_is_chosen;
__typeof__(sender_new) __wrap_sender_new;
__typeof__(sender_free) __wrap_sender_free;
__typeof__(sender_put) __wrap_sender_put;
__typeof__(sender_status) __wrap_sender_status;

bool __wrap_stream_settings_ready(const struct node *node)
{
    return node != NULL;
}

int __wrap_stream_targets_get(const struct node *node, const char *channel,
                              struct stream_target ret_targets[CONFIG_TARGETS_MAX])
{
    (void)node;
    (void)channel;
    ret_targets[0] = (struct stream_target){.id = "a", .to.port = 1};
    ret_targets[1] = (struct stream_target){.id = "surplus", .to.port = 1};
    return 2;
}

bool __wrap_accounts_restore_holds(struct views *views)
{
    (void)views;
    return false;
}

bool __wrap_private_test_is_chosen(struct views *views, const char *channel)
{
    (void)views;
    (void)channel;
    return w.is_private_test;
}

int __wrap_sender_new(const struct restream_target *target, const char *hosts, const char *ca,
                      struct sender **ret_sender)
{
    (void)target;
    (void)hosts;
    (void)ca;
    w.dials++;
    *ret_sender = (void *)&w;
    return 0;
}

void __wrap_sender_free(struct sender *s, bool unpublish)
{
    w.unpublished += s != NULL && unpublish;
}

bool __wrap_sender_put(struct sender *s, const struct rtmp_message *m)
{
    (void)s;
    if (!w.full && m->type == RTMP_VIDEO) {
        (void)snprintf(w.sent + strlen(w.sent), 20, "%x@%u ", load_be16(m->body), m->timestamp_ms);
    }
    if (m->type == RTMP_AUDIO && m->body[1] == 0) {
        w.sound_configs++;
    } else if (m->type == RTMP_AUDIO) {
        assert_true(w.sound_configs > 0 && (w.sounds++ == 0 || m->timestamp_ms > w.sound_ms));
        w.sound_ms = m->timestamp_ms;
    }
    return !w.full;
}

struct sender_status __wrap_sender_status(struct sender *s)
{
    (void)s;
    return w.status;
}

static void start(struct sender_status status)
{
    w = (struct world){.config.restream_targets_max = 1, .status = status};
    virtual_env_init(&w.env);
    recent_init(&w.recent);
    w.node = (struct node){.config = &w.config, .env = &w.env.base};
    outputs_init_slots(&w.slots);
    assert_int_equal(outputs_new(&w.node, &w.slots, "alice", &w.recent, &w.health,
                                 (struct outputs_audio){.keeps_opus = true}, &w.outputs),
                     0);
}

static void stop(void)
{
    outputs_free(w.outputs, false);
    recent_close(&w.recent);
    virtual_env_close(&w.env);
}

static void run(unsigned seconds)
{
    for (unsigned i = 0; i < 4 * seconds; i++) {
        outputs_tick(w.outputs);
        virtual_env_run(&w.env, 250000);
    }
}

static void put(uint16_t head, uint32_t at_ms)
{
    uint8_t body[10] = {0};
    store_be16(body, head);
    const struct rtmp_message m = {RTMP_VIDEO, at_ms, 0, body, sizeof(body)};
    outputs_put(w.outputs, &m);
}

static void expect(const char *member, const char *value)
{
    json_t *all = outputs_json(w.outputs);
    assert_string_equal(json_string_value(json_object_get(json_object_get(all, "a"), member)),
                        value);
    json_decref(all);
}

static void slow_target__continues_at_a_key_frame_and_is_replaced_when_stuck(void **state)
{
    (void)state;
    start((struct sender_status){.publishing = true});
    put(0x1700, 0);
    run(1);
    put(0x2701, 999);
    put(0x1701, 1000);
    put(0x2701, 1001);
    expect("state", "live");
    w.full = true;
    put(0x2701, 1002);
    w.full = false;
    put(0x2701, 1003);
    put(0x1701, 1004);
    assert_string_equal(w.sent, "1700@0 1701@0 2701@1 1700@4 1701@4 ");
    expect("state", "slow");
    outputs_reload(w.outputs);
    run(16);
    expect("problem", "timeout");
    run(2);
    assert_int_equal(w.dials, 2);
    stop();
}

static void failing_target__is_tried_less_and_less_often(void **state)
{
    (void)state;
    start((struct sender_status){.problem = "refused"});
    run(100);
    assert_int_equal(w.dials, 8); /* after pauses of 1, 2, 4, 8, 16, 30 and 30 s */
    expect("state", "retrying");
    stop();
}

static void put_sound(const char *body, uint32_t at_ms)
{
    const struct rtmp_message m = {RTMP_AUDIO, at_ms, 0, (const uint8_t *)body, 4};
    outputs_put(w.outputs, &m);
}

static void sound__is_sent_up_to_the_wrap_of_its_time_stamps(void **state)
{
    (void)state;
    start((struct sender_status){.publishing = true});
    put(0x1700, 0);
    put_sound("\xaf\0\x11\x90", 0);
    run(1);
    put(0x1701, 0);
    for (uint32_t third = 1; third <= 3; third++) {
        put_sound("\xaf\1\2\3", UINT32_MAX / 3 * third);
    }
    assert_int_equal(w.sound_ms, UINT32_MAX);
    stop();
}

static void missing_sound__is_silence_until_the_encoder_has_some(void **state)
{
    (void)state;
    start((struct sender_status){.publishing = true});
    put(0x1700, 0);
    put(0x1701, 0);
    run(1);
    for (uint32_t ms = 1000; ms <= 5000; ms += 1000) {
        put(0x1701, ms);
    }
    assert_int_equal(w.sound_configs, 1);
    assert_in_range(w.sounds, 180, 188); /* 4 s at 48 kHz */
    unsigned silent = w.sounds;
    put_sound("\xaf\0\x11\x90", 4800);
    put_sound("\xaf\1ab", 4800); /* silence has taken its time */
    put_sound("\xaf\1ab", 5000);
    put(0x1701, 6000);
    assert_int_equal(w.sounds, silent + 1);
    put(0x1701, 8000); /* it has stopped again */
    assert_int_equal(w.sound_configs, 2);
    assert_in_range(w.sound_ms, 6850, 7000);
    stop();
}

static void late_sound__gets_no_silence(void **state)
{
    (void)state;
    start((struct sender_status){.publishing = true});
    put(0x1700, 3000);
    put(0x1701, 3000);
    run(1);
    put_sound("\xaf\0\x11\x90", 3000);
    put(0x1701, 3050); /* the connection begins here */
    for (uint32_t ms = 0; ms < 5000; ms += 500) {
        put_sound("\xaf\1ab", 3100 + ms);
        put(0x1701, 6100 + ms);
    }
    assert_int_equal(w.sounds, 10);
    stop();
}

static void private_test__is_never_sent_and_ends_a_running_restream(void **state)
{
    (void)state;
    start((struct sender_status){.publishing = true});
    w.is_private_test = true;
    put(0x1700, 0);
    run(1);
    put(0x1701, 1000);
    assert_int_equal(w.dials, 0);

    w.is_private_test = false;
    run(1);
    put(0x1701, 2000);
    expect("state", "live");

    w.is_private_test = true;
    outputs_tick(w.outputs);
    assert_int_equal(w.unpublished, 1);
    outputs_reload(w.outputs);
    run(1);
    put(0x1701, 3000);
    assert_int_equal(w.dials, 1);
    assert_string_equal(w.sent, "1700@0 1701@0 ");
    stop();
}

static void displaced_target__waits_for_a_slot(void **state)
{
    struct share_slot own = {0};
    struct share_slot other = {0};
    (void)state;
    start((struct sender_status){.publishing = true});
    w.slots.max = 2;
    assert_true(shares_take(&w.slots, &own, ""));
    run(1);
    outputs_reload(w.outputs);
    run(1);
    w.slots.kind = &(const struct share_kind){0}; /* the test's slots have no output */
    assert_true(shares_take(&w.slots, &other, "bob"));
    run(10);
    expect("problem", "busy");
    assert_int_equal(w.dials, 1);
    share_release(&other);
    run(10);
    assert_int_equal(w.dials, 2);
    stop();
    assert_int_equal(w.slots.n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_target__continues_at_a_key_frame_and_is_replaced_when_stuck),
        cmocka_unit_test(failing_target__is_tried_less_and_less_often),
        cmocka_unit_test(private_test__is_never_sent_and_ends_a_running_restream),
        cmocka_unit_test(displaced_target__waits_for_a_slot),
        cmocka_unit_test(late_sound__gets_no_silence),
        cmocka_unit_test(sound__is_sent_up_to_the_wrap_of_its_time_stamps),
        cmocka_unit_test(missing_sound__is_silence_until_the_encoder_has_some),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
