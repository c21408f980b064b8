/* The keys of a stage, the right to take part, and the records that a room writes by itself. */
#include "../../views/stage/records.h"
#include "nodes/services/stage/admission.h"
#include "nodes/site/alerts/keys.h"
#include "nodes/site/stage/budget.h"
#include "nodes/site/stage/keys.h"
#include "nodes/site/stage/right.h"
#include "nodes/site/stage/upkeep.h"
#include "proto/private.pb-c.h"

static struct config config;
static struct node node = {.config = &config};
static unsigned n_written;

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

__typeof__(node_submit_detached) __wrap_node_submit_detached;
void __wrap_node_submit_detached(const struct node *from, enum view_topic topic, const char *name,
                                 const struct ProtobufCMessage *message)
{
    (void)from;
    n_written++;
    assert_int_equal(put_in(topic, name, message), VERDICT_OK);
}

static void create_channel(const char *name, const char *owner)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    m.name = message_text(name);
    m.owner = message_text(owner);
    assert_int_equal(put_in(VIEW_ACCOUNTS, name, &m.base), VERDICT_OK);
}

static void create_streamer(const char *name)
{
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    m.name = m.display_name = message_text(name);
    assert_int_equal(put_in(VIEW_ACCOUNTS, name, &m.base), VERDICT_OK);
    create_channel(name, name);
}

static int set_up(void **state)
{
    (void)stage_set_up(state);
    config = (struct config){.secret = "the secret of this cluster", .stage_per_account = 1};
    node.views = feed.views;
    n_written = 0;
    create_streamer(CHANNEL);
    create_streamer("noor");
    return 0;
}

static void suspend(const char *name, bool of_channel)
{
    Weir__Suspension m = WEIR__SUSPENSION__INIT;
    m.name = message_text(name);
    m.of_channel = of_channel;
    m.on = true;
    assert_int_equal(put_in(VIEW_ACCOUNTS, name, &m.base), VERDICT_OK);
}

static void time_out(const char *user, uint32_t seconds)
{
    Weir__ChatBan m = WEIR__CHAT_BAN__INIT;
    m.user = message_text(user);
    m.by = message_text(CHANNEL);
    m.seconds = seconds;
    assert_int_equal(put_in(VIEW_CHAT, CHANNEL, &m.base), VERDICT_OK);
}

/* --- Keys --- */

enum use { AS_LINK, AS_SPEAKER, AS_SOURCE, USES };

static int check(enum use use, const char *key)
{
    const struct speaker *speaker = NULL;
    uint64_t link = 0;
    if (use == AS_LINK) {
        return stage_link_key_read(&node, CHANNEL, key, &link);
    }
    if (use == AS_SPEAKER) {
        return stage_speaker_key_check(&node, stage_now(), key, &speaker);
    }
    return stage_source_key_check(&node, stage_now(), 1, key);
}

static void write_keys(uint32_t id, char ret_keys[USES][STAGE_KEY_SIZE])
{
    const uint64_t nonce = stage_speaker(stage_now(), id)->nonce;
    assert_int_equal(stage_link_key_write(&node, CHANNEL, 1, feed.now_ms + 1000, ret_keys[AS_LINK]),
                     0);
    assert_int_equal(stage_speaker_key_write(&node, CHANNEL, id, nonce, ret_keys[AS_SPEAKER]), 0);
    assert_int_equal(stage_source_key_write(&node, stage_now(), 1, ret_keys[AS_SOURCE]), 0);
}

static void keys__have_one_use_in_one_channel(void **state)
{
    char keys[USES][STAGE_KEY_SIZE];
    struct watch_ticket ticket;
    uint64_t link = 0;
    (void)state;
    write_keys(join(1, ""), keys);
    for (enum use key = 0; key < USES; key++) {
        for (enum use use = 0; use < USES; use++) {
            assert_int_equal(check(use, keys[key]), use == key ? 0 : WEIR_EAUTH);
        }
        assert_false(watch_ticket_read(&config, CHANNEL, keys[key], feed.now_ms, &ticket));
        assert_int_equal(overlay_key_check(&node, OVERLAY_CHAT, CHANNEL, keys[key]), WEIR_EAUTH);
        assert_int_equal(check(key, ""), WEIR_EAUTH);
    }
    assert_int_equal(stage_link_key_read(&node, "noor", keys[AS_LINK], &link), WEIR_EAUTH);
    assert_int_equal(stage_link_key_read(&node, "nobody", keys[AS_LINK], &link), WEIR_EAUTH);
    assert_int_equal(stage_source_key_check(&node, stage_now(), 2, keys[AS_SOURCE]), WEIR_EAUTH);
}

static void keys__end_with_their_time_their_speaker_or_a_reset(void **state)
{
    char keys[USES][STAGE_KEY_SIZE];
    char namesake[STAGE_KEY_SIZE];
    const Weir__StageClose close = WEIR__STAGE_CLOSE__INIT;
    Weir__StageSourcesReset reset = WEIR__STAGE_SOURCES_RESET__INIT;
    (void)state;
    const uint32_t id = join(1, "");
    write_keys(id, keys);
    assert_int_equal(stage_speaker_key_write(&node, CHANNEL, id, 1, namesake), 0);
    assert_int_equal(check(AS_SPEAKER, namesake), WEIR_ENOTFOUND);
    feed.now_ms += 1000;
    assert_int_equal(check(AS_LINK, keys[AS_LINK]), WEIR_EAUTH);
    assert_int_equal(put(&close.base), VERDICT_OK);
    assert_int_equal(check(AS_SPEAKER, keys[AS_SPEAKER]), WEIR_ENOTFOUND);
    assert_int_equal(check(AS_SOURCE, keys[AS_SOURCE]), 0);
    reset.nonce = 7;
    assert_int_equal(put(&reset.base), VERDICT_OK);
    assert_int_equal(check(AS_SOURCE, keys[AS_SOURCE]), WEIR_EAUTH);
}

static struct stage_hello_limit hello_limit;

/* How many of 100 hellos get their read barriers. */
static unsigned count_hellos(const struct stage_credential *credential, const char *peer)
{
    unsigned n = 0;
    for (unsigned i = 0; i < 100; i++) {
        n += stage_hello_limit_take(&hello_limit, &node, CHANNEL, credential, peer);
    }
    return n;
}

static void hellos__are_limited_by_address_unless_their_key_is_valid(void **state)
{
    const struct stage_credential wrong_key = {.role = STAGE_AS_SPEAKER, .key = "wrong"};
    const struct stage_credential no_login = {.role = STAGE_AS_HOST};
    struct stage_credential source = {.role = STAGE_AS_SOURCE, .seat = 1};
    (void)state;
    stage_hello_limit_init(&hello_limit);
    assert_int_equal(stage_source_key_write(&node, stage_now(), 1, source.key), 0);
    assert_int_equal(count_hellos(&source, "192.0.2.1:1"), 100);
    assert_int_equal(count_hellos(&wrong_key, "192.0.2.1:2"), 11);
    assert_int_equal(count_hellos(&no_login, "192.0.2.1:3"), 0);
    assert_int_equal(count_hellos(&source, "192.0.2.1:4"), 100);
    assert_int_equal(count_hellos(&no_login, "192.0.2.2:1"), 11);
    feed.now_ms += 1000;
    assert_int_equal(count_hellos(&wrong_key, "192.0.2.1:5"), 5);
}

/* --- Rights --- */

static void right__ends_with_a_time_out_or_a_suspension(void **state)
{
    (void)state;
    assert_int_equal(stage_right_check(&node, CHANNEL, "noor"), 0);
    time_out("noor", 10);
    assert_int_equal(stage_right_check(&node, CHANNEL, "noor"), WEIR_EAUTH);
    feed.now_ms += 10000;
    assert_int_equal(stage_right_check(&node, CHANNEL, "noor"), 0);
    suspend("noor", false);
    assert_int_equal(stage_right_check(&node, CHANNEL, "noor"), WEIR_EAUTH);
    assert_int_equal(stage_right_check(&node, CHANNEL, ""), 0);
    suspend(CHANNEL, true);
    assert_int_equal(stage_right_check(&node, CHANNEL, ""), WEIR_EAUTH);
}

static uint32_t join_as_co_streamer(void)
{
    const uint32_t id = join(1, "noor");
    assert_int_equal(set_state(id, SPEAKER_ON_AIR), VERDICT_OK);
    assert_int_equal(allow_broadcast(id, true), VERDICT_OK);
    assert_int_equal(broadcast(id, "noor", "noor"), VERDICT_OK);
    return id;
}

static void stage__is_recorded_if_any_of_its_channels_is(void **state)
{
    Weir__PrivateSetting m = WEIR__PRIVATE_SETTING__INIT;
    (void)state;
    assert_true(stage_is_recorded(&node, stage_now()));
    m.value = message_text("1");
    assert_int_equal(put_in(VIEW_PRIVATE, CHANNEL ".no_recording", &m.base), VERDICT_OK);
    assert_false(stage_is_recorded(&node, stage_now()));
    (void)join_as_co_streamer();
    assert_true(stage_is_recorded(&node, stage_now()));
}

/* --- Upkeep --- */

static void run_upkeep(struct stage_upkeep *upkeep, bool has_host)
{
    const struct stage stage = *stage_now();
    stage_upkeep_run(upkeep, &node, &stage, has_host);
}

static void upkeep__keeps_a_stage_and_its_place_only_for_its_host(void **state)
{
    struct stage_upkeep upkeep = {0};
    struct stage_place other;
    (void)state;
    create_channel("second", CHANNEL);
    assert_int_equal(stage_place_record(&node, "second", true, &other), 0);
    for (unsigned minute = 0; minute < 120; minute++) {
        feed.now_ms += 60000;
        run_upkeep(&upkeep, true);
    }
    assert_true(stage_now()->is_open);
    assert_int_equal(n_written, 2 * 12);
    assert_false(stage_place_is_free(&node, &other));
    for (unsigned minute = 0; minute < 61; minute++) {
        feed.now_ms += 60000;
        run_upkeep(&upkeep, false);
    }
    assert_false(stage_now()->is_open);
    assert_true(stage_place_is_free(&node, &other));
}

static void upkeep__ends_a_barred_broadcast_and_frees_a_barred_speakers_seat(void **state)
{
    struct stage_upkeep upkeep = {0};
    (void)state;
    const uint32_t id = join_as_co_streamer();
    run_upkeep(&upkeep, true);
    assert_int_equal(n_written, 0);
    suspend("noor", true);
    run_upkeep(&upkeep, true);
    assert_string_equal(stage_speaker(stage_now(), id)->broadcasts_to, "");
    time_out("noor", 60);
    run_upkeep(&upkeep, true);
    assert_int_equal(n_written, 1); /* its last record may be on its way */
    feed.now_ms += 2000;
    run_upkeep(&upkeep, true);
    assert_int_equal(stage_now()->n_speakers, 0);
}

static void upkeep__keeps_a_broadcast_whose_channel_it_does_not_know_yet(void **state)
{
    struct stage_upkeep upkeep = {0};
    (void)state;
    assert_int_equal(broadcast(join_as_co_streamer(), "noor", "newest"), VERDICT_OK);
    run_upkeep(&upkeep, true);
    assert_int_equal(n_written, 0);
    create_channel("newest", CHANNEL);
    run_upkeep(&upkeep, true);
    assert_int_equal(n_written, 1);
}

static bool is_only_one_connected(const void *connected, uint32_t id)
{
    return id == *(const uint32_t *)connected;
}

static void upkeep__removes_those_who_wait_without_a_page(void **state)
{
    struct stage_upkeep upkeep = {0};
    (void)state;
    const uint32_t present = join(1, "");
    const uint32_t absent = join(1, "");
    assert_int_equal(set_state(join(1, ""), SPEAKER_BACKSTAGE), VERDICT_OK);
    for (unsigned half = 0; half <= 2; half++) {
        const struct stage stage = *stage_now();
        assert_int_equal(stage.n_speakers, 3);
        stage_upkeep_remove_absent(&upkeep, &node, &stage, is_only_one_connected, &present);
        feed.now_ms += STAGE_ABSENCE_MS / 2;
    }
    assert_int_equal(stage_now()->n_speakers, 2);
    assert_null(stage_speaker(stage_now(), absent));
}

#define WITH_STAGE(name) cmocka_unit_test_setup_teardown(name, set_up, stage_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_STAGE(keys__have_one_use_in_one_channel),
        WITH_STAGE(keys__end_with_their_time_their_speaker_or_a_reset),
        WITH_STAGE(hellos__are_limited_by_address_unless_their_key_is_valid),
        WITH_STAGE(right__ends_with_a_time_out_or_a_suspension),
        WITH_STAGE(stage__is_recorded_if_any_of_its_channels_is),
        WITH_STAGE(upkeep__keeps_a_stage_and_its_place_only_for_its_host),
        WITH_STAGE(upkeep__ends_a_barred_broadcast_and_frees_a_barred_speakers_seat),
        WITH_STAGE(upkeep__keeps_a_broadcast_whose_channel_it_does_not_know_yet),
        WITH_STAGE(upkeep__removes_those_who_wait_without_a_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
