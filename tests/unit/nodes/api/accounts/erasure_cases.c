#include "erasure_cases.h"

#include <string.h>
#include <time.h>

#include "../../../run_until.h"
#include "../../../views/fake_log.h"
#include "../../../views/feed.h"
#include "../api_node.h"
#include "nodes/api/schedule/reminders.h"
#include "nodes/site/audience/right.h"
#include "script.h"
#include "views/accounts/audience.h"
#include "views/accounts/tables.h"
#include "views/chat/erasure.h"
#include "views/chat/state.h"
#include "views/chat/tables.h"
#include "views/erasure/erasure.h"
#include "views/lifecycle/task.h"
#include "views/priv.h"
#include "views/recording/tables.h"
#include "views/schema/entry.h"
#include "views/schema/tables.h"
#include "views/split.h"
#include "views/upload/tables.h"

#define CREATE "accounts ursula user_create name: 'ursula', display_name: 'ursula', reuse: true"
#define DELETE "accounts ursula user_delete user: 'ursula'"
#define WATCH  "chat cinema watch user: 'ursula'"
#define SAY    "chat cinema message user: 'ursula', text: 'secret'"

void export_ursula(void)
{
    char header[256];
    assert_int_equal(ask("POST", "/api/admin/users/ursula/tokens", "{\"scopes\": [\"account\"]}"),
                     201);
    (void)snprintf(header, sizeof(header), "Authorization: Bearer %s\r\n", text("token"));
    ask_start("GET", "/api/me/export", NULL, header);
    RUN_UNTIL(answer.done);
    assert_int_equal(answer.status, 200);
}

static int reuse(void)
{
    return ask("POST", "/api/admin/users", "{\"name\": \"ursula\", \"reuse\": true}");
}

static unsigned in_chat(const struct view_table *table)
{
    return count_entries(VIEW_CHAT, table, "ursula");
}

static void watch_rooms(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        char line[64];
        (void)snprintf(line, sizeof(line), "chat room%u watch user: 'ursula'", i);
        play(line);
    }
}

/* An Erasure as it is stored, with an offset of two bytes. */
static enum verdict erase_before(int64_t offset)
{
    uint8_t record[] = "\x22\x0b\x0a\x06ursula\x18..";
    record[sizeof(record) - 3] = (uint8_t)(128 + (offset % 128));
    record[sizeof(record) - 2] = (uint8_t)(offset / 128);
    return submit_rules(VIEW_CHAT, record, sizeof(record) - 1);
}

static int64_t chat_end(void)
{
    return views_offset(node.views, VIEW_CHAT, 0);
}

static void erasure__needs_its_level_and_is_bounded(void **state)
{
    (void)state;
    play("rules 14");
    play(CREATE);
    watch_rooms((2 * ERASURE_ENTRIES_MAX) + 1);
    assert_int_equal(erase_before(chat_end()), VERDICT_DUPLICATE);
    assert_int_equal(in_chat(&engine_erasure_index), 0);
    play("rules 15");
    assert_int_equal(erase_before(chat_end()), VERDICT_OK);
    assert_int_equal(in_chat(&chat_points), ERASURE_ENTRIES_MAX + 1);
    assert_int_equal(ask("DELETE", "/api/admin/users/ursula", NULL), 200);
    assert_int_equal(in_chat(&chat_points) + in_chat(&engine_erasure_index), 0);
}

static void delayed_records__spare_the_new_owner(void **state)
{
    (void)state;
    play("rules 15");
    play(CREATE);
    play(WATCH);
    play(SAY);
    play("mark");
    play(DELETE);
    int64_t before = chat_end();
    assert_int_equal(reuse(), 201);
    assert_int_equal(in_chat(&chat_points) + in_chat(&chat_members), 0);
    play(WATCH);
    play(SAY);
    assert_int_equal(erase_before(before), VERDICT_OK);
    assert_int_equal(try_record("chat cinema erase_user user: 'ursula', before: @"),
                     VERDICT_FENCED);
    assert_int_equal(in_chat(&chat_points), 1);
    assert_int_equal(count_entries(VIEW_CHAT, &chat_items, "secret"), 1);
}

static bool covers_all(void *data, enum view_topic topic, uint32_t partition)
{
    (void)data;
    return views_hold(node.views, topic, partition);
}

static void keep_status(void *data, int status)
{
    *(int *)data = status;
}

static void step__checks_the_name_after_catching_up(void **state)
{
    int status = 1;
    struct erasure_step step = {.views = node.views,
                                .name = "ursula",
                                .data = &status,
                                .covers = covers_all,
                                .done = keep_status};
    (void)state;
    play("rules 15");
    play(CREATE);
    play(DELETE);
    play(WATCH);
    fake_log.hold_offsets = true;
    assert_int_equal(erasure_step_start(&step), 0);
    play(CREATE);
    fake_log_release();
    RUN_UNTIL(status != 1);
    assert_int_equal(status, WEIR_EEXISTS);
    assert_int_equal(in_chat(&chat_points), 1);
}

static void step__passes_an_unreadable_partition_and_reports_it_last(void **state)
{
    int status = 1;
    struct erasure_step step = {.views = node.views,
                                .name = "ursula",
                                .data = &status,
                                .covers = covers_all,
                                .done = keep_status};
    struct view_partition *earlier = view_partition_get(node.views, VIEW_LIFECYCLE, 0);
    (void)state;
    play("rules 15");
    play(CREATE);
    play(WATCH);
    play(DELETE);
    earlier->loading = true;
    assert_int_equal(erasure_step_start(&step), 0);
    earlier->loading = false;
    RUN_UNTIL(status != 1);
    assert_int_equal(in_chat(&chat_points), 0);

    earlier->loading = true;
    assert_int_equal(erasure_step_start(&step), WEIR_EUNAVAILABLE);
    earlier->loading = false;
    assert_int_equal(erasure_step_start(&step), WEIR_ENOTFOUND);
}

static void reuse__waits_for_the_index_unless_it_is_harmless(void **state)
{
    (void)state;
    play("rules 14");
    play("chat*1100 attic watch user: 'fan%'");
    play(CREATE);
    play(SAY);
    play(DELETE);
    assert_int_equal(reuse(), 201);
    play(WATCH);
    play(DELETE);
    assert_int_equal(reuse(), 409);
    assert_non_null(strstr(text("message"), "weir cluster finalize"));
    play("rules 15");
    assert_true(views_migrated(node.views, VIEW_CHAT, VIEW_RULES_14));
    assert_int_equal(reuse(), 503);
    play("migrate");
    assert_int_equal(reuse(), 201);
    assert_int_equal(in_chat(&chat_points) + in_chat(&chat_members), 0);
    assert_int_equal(count_entries(VIEW_CHAT, &chat_points, ""), 1100);
}

static void closed_channel__is_cleared_before_its_transfer(void **state)
{
    (void)state;
    play("rules 15");
    play(CREATE);
    play("accounts cinema channel_create name: 'cinema', owner: 'ursula'");
    play("lifecycle cinema channel_limits retain_days: 1, which: 1");
    play("accounts cinema channel_close name: 'cinema'");
    assert_int_equal(count_entries(VIEW_LIFECYCLE, &recording_quotas, ""), 1);
    assert_int_equal(ask("POST", "/api/admin/channels/cinema", "{\"owner\": \"ursula\"}"), 200);
    assert_int_equal(count_entries(VIEW_LIFECYCLE, &recording_quotas, ""), 0);
}

static void ignore_verdict(struct view_submit *submit, int status, enum verdict verdict)
{
    (void)submit;
    (void)status;
    (void)verdict;
}

/* The room's first record is its erasure. */
static void write_late(void *data, const struct view_event *event)
{
    struct view_submit *submit = data;
    assert_int_equal(event->verdict, VERDICT_OK);
    if (submit->cb == NULL) {
        int rc = views_submit_message(node.views, VIEW_CHAT, "cinema", submit->data, submit,
                                      ignore_verdict);
        assert_int_equal(rc, 0);
    }
}

static void delete_channel_with_late(ProtobufCMessage *body)
{
    struct view_submit submit = {.data = body};
    struct view_listener listener = {.data = &submit, .event = write_late};
    play("rules 15");
    play(CREATE);
    play("accounts cinema channel_create name: 'cinema', owner: 'ursula'");
    views_listen(node.views, VIEW_CHAT, &listener);
    assert_int_equal(ask("DELETE", "/api/admin/channels/cinema", "{\"now\": true}"), 200);
    views_unlisten(&listener);
    assert_true(submit.offset > 0);
    assert_int_equal(chat_room_needs_erasure(node.views, "cinema"), 0);
}

static void message_during_the_deletion_of_a_channel__is_erased(void **state)
{
    Weir__ChatMessage m = WEIR__CHAT_MESSAGE__INIT;
    (void)state;
    m.user = m.text = message_text("ursula");
    delete_channel_with_late(&m.base);
    assert_int_equal(in_chat(&chat_items), 0);
}

/* A reuse begins with a record for the staff's audit log. */
static void take_name(void *data, const struct view_event *event)
{
    struct view_submit *submit = data;
    Weir__UserCreate m = WEIR__USER_CREATE__INIT;
    m.name = m.display_name = message_text("ursula");
    m.reuse = true;
    if (submit->cb == NULL) {
        int rc =
            views_submit_message(node.views, event->topic, m.name, &m.base, submit, ignore_verdict);
        assert_int_equal(rc, 0);
    }
}

static void overtaken_reuse__spares_the_new_owner(void **state)
{
    struct view_submit submit = {0};
    struct view_listener listener = {.data = &submit, .event = take_name};
    (void)state;
    play("rules 15");
    play(CREATE);
    play(DELETE);
    views_listen(node.views, VIEW_ACCOUNTS, &listener);
    assert_int_equal(reuse(), 409);
    views_unlisten(&listener);
    export_ursula();
}

static void deletion__leaves_a_ban_and_the_stake_of_a_prediction(void **state)
{
    struct fold_txn *txn = NULL;
    struct chat_member member;
    Weir__ChatStanding *winner = NULL;
    (void)state;
    play("rules 15");
    play(CREATE);
    play(SAY);
    play(WATCH);
    play("chat cinema watch user: 'vera'");
    play("chat cinema contest kind: 'prediction', title: 'Who?', options: ['a', 'b'], "
         "seconds: 600, by: 'olga'");
    play("mark");
    play("chat cinema vote id: @, user: 'ursula', option: 1, points: 7");
    play("chat cinema vote id: @, user: 'vera', points: 3");
    play("chat cinema ban user: 'ursula', by: 'olga'");
    assert_int_equal(ask("DELETE", "/api/admin/users/ursula", NULL), 200);
    play("chat cinema decide id: @, status: 'resolved', by: 'olga'");

    assert_int_equal(views_read_begin(node.views, VIEW_CHAT, 0, &txn), 0);
    assert_int_equal(chat_standing_get(txn, "cinema", "vera", &winner), 0);
    assert_int_equal(winner->points, 17);
    assert_int_equal(chat_member_get(txn, "cinema", "ursula", &member), 0);
    assert_true(member.banned && member.message_ms == 0);
    views_read_end(txn);
}

static void export__has_each_entry_once(void **state)
{
    (void)state;
    play("rules 15");
    play(CREATE);
    play(SAY);
    assert_int_equal(in_chat(&engine_erasure_index), 0); /* a message does not pay for it */
    play("chat other copy kind: 'follow', user: 'ursula'");
    play("chat other message user: 'ursula', text: 'hi'");
    play("chat silent copy kind: 'follow', user: 'ursula'");
    watch_rooms(70);
    export_ursula();
    const json_t *points = json_object_get(answer.json, "points");
    assert_int_equal(json_array_size(points), 70);
    assert_int_equal(json_integer_value(json_object_get(json_array_get(points, 0), "points")), 10);
    assert_int_equal(json_array_size(json_object_get(answer.json, "chat_rooms")), 3);
}

static int count_one(void *n, const struct indexed_entry *entry)
{
    (void)entry;
    (*(unsigned *)n)++;
    return 0;
}

/* A scan fails for an entry that is in another partition. */
static void split__keeps_the_index_with_its_entries(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_CHAT] = 4, [VIEW_LIFECYCLE] = 4};
    const struct entry_owner owner = {OWNER_USER, "ursula"};
    struct feed to;
    unsigned n = 0;
    (void)state;
    play("rules 15");
    watch_rooms(20);
    feed_open_topics(&to, partitions);
    assert_int_equal(views_split(node.views, to.views, VIEW_CHAT, chat_end(), NULL), 0);
    for (uint32_t i = 0; i < partitions[VIEW_CHAT]; i++) {
        struct fold_txn *txn = NULL;
        assert_int_equal(views_read_begin(to.views, VIEW_CHAT, i, &txn), 0);
        assert_int_equal(erasure_index_scan(txn, owner, NULL, count_one, &n), 0);
        views_read_end(txn);
    }
    assert_int_equal(n, 20);
    feed_close(&to);
}

static void erasure__is_no_reset_of_the_view(void **state)
{
    (void)state;
    play("rules 14");
    play(WATCH);
    uint64_t resets = views_resets(node.views, VIEW_CHAT);
    play("rules 15");
    assert_int_equal(views_resets(node.views, VIEW_CHAT), resets + 1);
    assert_int_equal(erase_before(chat_end()), VERDICT_OK);
    assert_int_equal(in_chat(&chat_points), 0);
    assert_int_equal(views_resets(node.views, VIEW_CHAT), resets + 1);
}

static void points_during_the_deletion_of_a_channel__are_erased(void **state)
{
    Weir__ChatWatch m = WEIR__CHAT_WATCH__INIT;
    (void)state;
    m.user = message_text("ursula");
    delete_channel_with_late(&m.base);
    assert_int_equal(in_chat(&chat_points), 0);
}

static void invitation_that_older_rules_leave__admits_no_new_owner(void **state)
{
    struct account_audience audience;
    int64_t invited_ms = 0;
    (void)state;
    play("rules 14");
    play(CREATE);
    play("accounts cinema channel_create name: 'cinema', owner: 'olga'");
    play("accounts cinema audience_set channel: 'cinema', level: 4, tier: 1, guests: ['ursula']");
    assert_int_equal(accounts_audience(node.views, "cinema", &audience), 0);
    assert_int_equal(accounts_guest(node.views, &audience, "ursula", &invited_ms), 0);
    RUN_UNTIL(!fake_log.wall_clock || env_wall_ms(node.env) > invited_ms);
    play(DELETE);
    assert_int_equal(reuse(), 201);
    assert_int_equal(count_entries(VIEW_ACCOUNTS, &account_guests, "ursula"), 1);
    assert_int_equal(accounts_guest(node.views, &audience, "ursula", &invited_ms), WEIR_ENOTFOUND);
}

#define CINEMA "accounts cinema channel_create name: 'cinema', owner: 'ursula'"
#define UPLOAD                                                                                     \
    "lifecycle cinema upload_create id: 9, length: 99, keep_ms: 600000, room_bytes: 999, "         \
    "segment_ms: 2000"

/* The room is erased before the channel is closed. */
static void create_late_channel(void *data, const struct view_event *event)
{
    struct view_submit *submit = data;
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    (void)event;
    assert_int_not_equal(accounts_channel_state_of(node.views, "cinema"), ACCOUNT_ACTIVE);
    assert_int_not_equal(accounts_channel_state_of(node.views, "circus"), ACCOUNT_ACTIVE);
    m.name = message_text("late");
    m.owner = message_text("ursula");
    if (submit->cb == NULL) {
        int rc = views_submit_message(node.views, VIEW_ACCOUNTS, m.name, &m.base, submit,
                                      ignore_verdict);
        assert_int_equal(rc, 0);
    }
}

static void deletion__hides_all_channels_first_and_closes_a_late_one(void **state)
{
    struct view_submit submit = {0};
    struct view_listener listener = {.data = &submit, .event = create_late_channel};
    struct account_channel late;
    (void)state;
    play("rules 15");
    play(CREATE);
    play(CINEMA);
    play("accounts circus channel_create name: 'circus', owner: 'ursula'");
    views_listen(node.views, VIEW_CHAT, &listener);
    assert_int_equal(ask("DELETE", "/api/admin/users/ursula", "{\"channels\": true}"), 200);
    views_unlisten(&listener);
    assert_int_equal(accounts_channel(node.views, "late", &late), 0);
    assert_true(late.closed);
}

static void close_with_leftovers(void)
{
    play("rules 15");
    play(CREATE);
    play(CINEMA);
    play("accounts cinema channel_close name: 'cinema'");
    play(UPLOAD);
    play(WATCH);
}

static bool is_swept(void)
{
    return count_entries(VIEW_LIFECYCLE, &upload_states, "") == 0 && in_chat(&chat_points) == 0;
}

static void leftovers__are_not_served_and_go_before_a_transfer(void **state)
{
    (void)state;
    close_with_leftovers();
    assert_false(watch_broadcast_is_open(node.views, "cinema", 9));
    assert_false(watch_admits_broadcast(&node, "cinema", 9, "ursula", NULL));
    assert_int_equal(ask("POST", "/api/admin/channels/cinema", "{\"owner\": \"ursula\"}"), 200);
    assert_true(is_swept());
}

static int ignore_task(void *data, const Weir__Task *task)
{
    (void)data;
    (void)task;
    return 0;
}

static void run_sweep(void)
{
    char line[128];
    (void)snprintf(line, sizeof(line),
                   "lifecycle cinema task_step broadcast_id: 1, kind: %d, step: %d",
                   TASK_ERASE_CHANNEL, TASK_REQUEST);
    play(line);
    RUN_UNTIL(task_find(node.views, TASK_ERASE_CHANNEL, "cinema", 1, ignore_task, NULL) ==
              WEIR_ENOTFOUND);
}

static void sweep__empties_a_closed_channel_and_spares_a_reopened_one(void **state)
{
    (void)state;
    close_with_leftovers();
    run_sweep();
    assert_true(is_swept());
    play("accounts cinema channel_transfer name: 'cinema', owner: 'ursula'");
    play(WATCH);
    run_sweep();
    assert_int_equal(in_chat(&chat_points), 1);
}

static void sweep__spares_a_channel_in_the_trash(void **state)
{
    (void)state;
    play("rules 15");
    play(CREATE);
    play(CINEMA);
    play(UPLOAD);
    play("accounts cinema channel_trash name: 'cinema', until_ms: 4102444800000");
    run_sweep();
    assert_int_equal(ask("POST", "/api/admin/trash/channels/cinema/restore", "{}"), 200);
    assert_int_equal(count_entries(VIEW_LIFECYCLE, &upload_states, ""), 1);
}

static void schedule_with_reminder(void)
{
    char start[32], line[256];
    struct tm utc;
    const time_t soon_s = (env_wall_ms(env) / 1000) + 300;
    assert_true(strftime(start, sizeof(start), "%Y-%m-%dT%H:%M", gmtime_r(&soon_s, &utc)) > 0);
    (void)snprintf(line, sizeof(line),
                   "private cinema.0000000000000001 event title: 'Film', start: '%s', "
                   "zone: 'UTC', minutes: 60",
                   start);
    play(line);
    play("private mona.0000000000000001 reminder channel: 'cinema'");
}

static void expect_told(bool is_told)
{
    struct reminder_plan plan;
    reminder_plan(role, "mona", 1, &plan);
    assert_int_equal(plan.action, is_told ? REMINDER_SEND : REMINDER_WAIT);
    assert_int_equal(watch_lists_live(&node, "cinema", "mona"), is_told);
}

/* Each measure begins before the previous one ends, so the reminder is not sent in between. */
static void reminders_and_notifications__need_a_good_standing(void **state)
{
    (void)state;
    play("rules 15");
    play(CREATE);
    play(CINEMA);
    play("accounts mona user_create name: 'mona', display_name: 'mona'");
    play("accounts cinema role_set channel: 'cinema', user: 'mona', role: 'vip', by: 'ursula'");
    play("accounts cinema audience_set channel: 'cinema', level: 4, tier: 1");
    play("chat cinema ban user: 'mona', by: 'ursula'");
    schedule_with_reminder();
    expect_told(false);
    play("accounts mona suspension name: 'mona', on: true");
    play("chat cinema unban user: 'mona', by: 'ursula'");
    expect_told(false);
    play("accounts cinema suspension name: 'cinema', of_channel: true, on: true");
    play("accounts mona suspension name: 'mona'");
    expect_told(false);
    play("accounts cinema suspension name: 'cinema', of_channel: true");
    expect_told(true);
}

int run_erasure_cases(void)
{
    const struct CMUnitTest tests[] = {
        WITH_NODE(erasure__needs_its_level_and_is_bounded),
        WITH_NODE(delayed_records__spare_the_new_owner),
        WITH_NODE(step__checks_the_name_after_catching_up),
        WITH_NODE(step__passes_an_unreadable_partition_and_reports_it_last),
        WITH_NODE(reuse__waits_for_the_index_unless_it_is_harmless),
        WITH_NODE(closed_channel__is_cleared_before_its_transfer),
        WITH_NODE(message_during_the_deletion_of_a_channel__is_erased),
        WITH_NODE(deletion__hides_all_channels_first_and_closes_a_late_one),
        WITH_NODE(leftovers__are_not_served_and_go_before_a_transfer),
        WITH_NODE(sweep__empties_a_closed_channel_and_spares_a_reopened_one),
        WITH_NODE(sweep__spares_a_channel_in_the_trash),
        WITH_NODE(reminders_and_notifications__need_a_good_standing),
        WITH_NODE(overtaken_reuse__spares_the_new_owner),
        WITH_NODE(deletion__leaves_a_ban_and_the_stake_of_a_prediction),
        WITH_NODE(export__has_each_entry_once),
        WITH_NODE(split__keeps_the_index_with_its_entries),
        WITH_NODE(erasure__is_no_reset_of_the_view),
        WITH_NODE(points_during_the_deletion_of_a_channel__are_erased),
        WITH_NODE(invitation_that_older_rules_leave__admits_no_new_owner),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
