/* The rules by which `weir restore` keeps or undoes later records. */
#include "../../views/feed.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/commands/restore/restore.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/audience_rule.h"
#include "views/accounts/invites.h"
#include "views/accounts/private.h"
#include "views/accounts/sso.h"
#include "views/follows/follows.h"
#include "views/lifecycle/lifecycle.h"
#include "views/priv.h"
#include "views/record.h"
#include "views/recording/details.h"
#include "views/stage/stage.h"

#define EVENT_NAME    "tides.0000000000000001"
#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

static void special_rules__match_the_rows_of_records(void **state)
{
    (void)state;
    for (enum view_topic t = 0; t < VIEW_TOPICS; t++) {
        const struct view_ops *ops = view_ops_all[t];
        for (const struct record_type *row = ops->types; row < ops->types + ops->n_types; row++) {
            if ((row->restore == RESTORE_SPECIAL) != (restore_rule_of(t, row->body) != NULL)) {
                fail_msg("%s/%s: its row disagrees with nodes/commands/restore/rules.c",
                         view_topic_names[t],
                         protobuf_c_message_descriptor_get_field(ops->message, row->body)->name);
            }
            assert_true(t != VIEW_LEDGER || row->restore == RESTORE_KEEP);
        }
    }
    assert_null(restore_rule_of(VIEW_CHAT, 0));
}

static bool keeps_step(bool is_finalized, const char *packed)
{
    const struct restore r = {.release = is_finalized ? RELEASE_0_5 : RELEASE_0_4};
    const struct batch_record record = {.value = (const uint8_t *)packed,
                                        .value_len = (int32_t)strlen(packed)};
    return history_keeps_step(&r, &record);
}

static void later_erasures__stay_with_their_migration_if_finalized(void **state)
{
    const char *erasure = "\x08\x0f\x22\x08\x0a\x06ursula";
    const char *migrate = "\x18\x01";
    const char *snapshot_mark = "\x08\x0f\x10\x01";
    (void)state;
    assert_true(keeps_step(true, erasure));
    assert_true(keeps_step(true, migrate));
    assert_false(keeps_step(true, snapshot_mark));
    assert_false(keeps_step(false, erasure));
    assert_false(keeps_step(false, migrate));
}

static void later_migration__gets_the_level_of_the_restored_release(void **state)
{
    const struct restore r = {.release = RELEASE_0_5};
    const struct batch_record at_level_16 = {.value = (const uint8_t *)"\x08\x10\x18\x01",
                                             .value_len = 4};
    struct limited_rules limited;
    (void)state;
    history_limit_rules(&r, &at_level_16, &limited);
    assert_int_equal(limited.record.value_len, 4);
    assert_memory_equal(limited.record.value, "\x08\x0f\x18\x01", 4);
}

/* The state at T. */
static struct feed then;
static struct restore_facts facts;

static int open_then(void **state)
{
    (void)state;
    feed_open(&then);
    feed_rules(&then, VIEW_ACCOUNTS, VIEW_RULES_NEWEST);
    feed_rules(&then, VIEW_CHAT, VIEW_RULES_NEWEST);
    facts = (struct restore_facts){0};
    return 0;
}

static int close_then(void **state)
{
    (void)state;
    feed_close(&then);
    restore_facts_close(&facts);
    return 0;
}

static void earlier(enum view_topic topic, const char *name, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes packed;
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(topic, name, body, &packed, key);
    assert_int_equal(feed_raw(&then, topic, packed.data, packed.len), VERDICT_OK);
    bytes_close(&packed);
}

/* With `restored`, a kept record is folded there as the restore would write it. */
static int judge(enum view_topic topic, const char *name, const ProtobufCMessage *body,
                 struct views *restored)
{
    char key[RECORD_KEY_MAX];
    struct bytes packed, rewritten;
    bytes_init(&rewritten, RECORD_BYTES_MAX);
    bytes_init(&packed, RECORD_BYTES_MAX);
    record_pack(topic, name, body, &packed, key);
    ProtobufCMessage *m =
        protobuf_c_message_unpack(view_ops_all[topic]->message, NULL, packed.len, packed.data);
    const struct view_event event = {
        .topic = topic, .offset = then.next[topic]++, .append_ms = then.now_ms, .record = m};
    int action = restore_judge(&(struct later_record){
        &facts, then.views, .event = &event, .rewritten = &rewritten, .videos = then.views});
    if (restored != NULL && action == RESTORE_KEEP) {
        const struct bytes *value = rewritten.len > 0 ? &rewritten : &packed;
        const struct batch_record kept = {.offset = LOG_OFFSET(views_offset(restored, topic, 0)),
                                          .timestamp_ms = then.now_ms,
                                          .key_len = -1,
                                          .value = value->data,
                                          .value_len = (int32_t)value->len};
        assert_int_equal(views_feed(restored, topic, 0, &kept, 1, NULL), 0);
    }
    protobuf_c_message_free_unpacked(m, NULL);
    bytes_close(&packed);
    bytes_close(&rewritten);
    return action;
}

static int later(enum view_topic topic, const char *name, const ProtobufCMessage *body)
{
    return judge(topic, name, body, NULL);
}

static void create(const char *name)
{
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__ChannelCreate channel = WEIR__CHANNEL_CREATE__INIT;
    user.name = user.display_name = channel.name = channel.owner = message_text(name);
    earlier(VIEW_ACCOUNTS, name, &user.base);
    earlier(VIEW_ACCOUNTS, name, &channel.base);
}

static void channel__is_closed_only_if_it_is_new(void **state)
{
    Weir__ChannelCreate m = WEIR__CHANNEL_CREATE__INIT;
    (void)state;
    create("mara");
    m.name = m.owner = message_text("mara");
    assert_int_equal(later(VIEW_ACCOUNTS, m.name, &m.base), RESTORE_UNDO);
    assert_false(names_have(&facts.later_channels, m.name));
    m.name = message_text("late");
    assert_int_equal(later(VIEW_ACCOUNTS, m.name, &m.base), RESTORE_KEEP);
    assert_true(names_have(&facts.later_channels, m.name));
}

/* `guest` may be NULL. A password is one repeated byte; 0: the present one stays. */
struct choice {
    enum audience_level level;
    const char *guest;
    uint8_t password;
};

static int choose(bool is_later, struct choice c, int64_t since_ms)
{
    uint8_t password[AUDIENCE_SALT_SIZE + AUDIENCE_HASH_SIZE];
    Weir__AudienceSet m = WEIR__AUDIENCE_SET__INIT;
    memset(password, c.password, sizeof(password));
    m.channel = message_text("mara");
    m.level = c.level;
    m.tier = 1;
    m.since_ms = since_ms;
    m.password = (ProtobufCBinaryData){c.password != 0 ? sizeof(password) : 0, password};
    m.guests = (char *[]){message_text(c.guest)};
    m.n_guests = c.guest != NULL;
    if (is_later) {
        return later(VIEW_ACCOUNTS, m.channel, &m.base);
    }
    earlier(VIEW_ACCOUNTS, m.channel, &m.base);
    return RESTORE_KEEP;
}

static void assert_audience(const struct account_audience *audience, struct choice expected)
{
    struct audience_rule rule;
    assert_int_equal(accounts_audience_rule(then.views, audience, &rule), 0);
    assert_int_equal(audience->level, expected.level);
    assert_int_equal(rule.n_guests, expected.guest != NULL);
    if (expected.guest != NULL) {
        assert_string_equal(rule.guests[0].name, expected.guest);
    }
    if (expected.level == AUDIENCE_PASSWORD) {
        assert_int_equal(audience->password[0], expected.password);
    }
}

static const struct choice PUBLIC = {AUDIENCE_PUBLIC, NULL, 0};
static const struct choice USERS = {AUDIENCE_USERS, NULL, 0};
static const struct choice TEAM = {AUDIENCE_INVITED, NULL, 0};

static void audience__admits_only_those_whom_each_choice_admits(void **state)
{
    const struct choice unlisted = {AUDIENCE_UNLISTED, NULL, 0};
    const struct choice ann = {AUDIENCE_INVITED, "ann", 0}, bob = {AUDIENCE_INVITED, "bob", 0};
    const struct choice first = {AUDIENCE_PASSWORD, NULL, 1}, second = {AUDIENCE_PASSWORD, NULL, 2};
    const struct choice paying = {AUDIENCE_SUBSCRIBERS, "ann", 0};
    const struct choice same_password = {AUDIENCE_PASSWORD, NULL, 0};
    const struct {
        struct choice then, later[2], restored;
    } cases[] = {
        {TEAM, {USERS, USERS}, TEAM},
        {PUBLIC, {USERS, ann}, ann},
        {PUBLIC, {TEAM, USERS}, TEAM},
        {USERS, {unlisted, PUBLIC}, USERS},
        {unlisted, {USERS, USERS}, TEAM},
        {unlisted, {first, first}, first},
        {ann, {bob, bob}, TEAM},
        {ann, {paying, paying}, ann},
        {USERS, {first, paying}, TEAM},
        {first, {second, same_password}, TEAM},
        {first, {{AUDIENCE_PUBLIC, NULL, 2}, same_password}, TEAM},
        {{AUDIENCE_PUBLIC, NULL, 1}, {{AUDIENCE_PUBLIC, NULL, 2}, same_password}, second},
    };
    struct account_audience audience;
    (void)state;
    create("mara");
    for (size_t i = 0; i < LENGTH(cases); i++) {
        choose(false, cases[i].then, 0);
        assert_true(choose(true, cases[i].later[0], 0) >= 0);
        assert_true(choose(true, cases[i].later[1], 0) >= 0);
        assert_int_equal(accounts_audience(then.views, "mara", &audience), 0);
        assert_audience(&audience, cases[i].restored);
    }
}

static void assert_period(int64_t ms, struct choice expected)
{
    struct account_audience audience;
    assert_int_equal(accounts_broadcast_audience(then.views, "mara", 0, ms, &audience), 0);
    assert_audience(&audience, expected);
}

static void periods__are_narrowed_but_not_widened(void **state)
{
    (void)state;
    create("mara");
    choose(false, TEAM, AUDIENCE_FIRST_MS);
    choose(false, PUBLIC, 100);
    choose(false, PUBLIC, 200);
    assert_int_equal(choose(true, PUBLIC, 300), RESTORE_UNDO);
    assert_false(names_have(&facts.narrower_channels, "mara"));
    assert_int_equal(choose(true, PUBLIC, AUDIENCE_FIRST_MS), RESTORE_UNDO);
    assert_true(names_have(&facts.narrower_channels, "mara"));
    /* The original has a single period now, so this record replaces none. */
    assert_int_equal(choose(true, USERS, AUDIENCE_FIRST_MS), RESTORE_KEEP);
    assert_period(50, TEAM);
    assert_period(150, USERS);
    assert_period(250, USERS);
}

static void channel_texts__stay_removed_but_are_not_replaced(void **state)
{
    Weir__ChannelUpdate m = WEIR__CHANNEL_UPDATE__INIT;
    struct account_channel ch;
    (void)state;
    create("mara");
    m.name = m.title = m.description = message_text("mara");
    earlier(VIEW_ACCOUNTS, m.name, &m.base);
    m.title = message_text("later");
    assert_int_equal(later(VIEW_ACCOUNTS, m.name, &m.base), RESTORE_UNDO);
    m.description = message_text("");
    assert_int_equal(later(VIEW_ACCOUNTS, m.name, &m.base), RESTORE_KEEP);
    assert_int_equal(accounts_channel(then.views, m.name, &ch), 0);
    assert_string_equal(ch.title, "mara");
    assert_string_equal(ch.description, "");
}

static void role__can_fall_and_return_but_not_rise(void **state)
{
    static const struct {
        const char *role;
        int action;
    } cases[] = {{"", RESTORE_KEEP},
                 {"vip", RESTORE_KEEP},
                 {"moderator", RESTORE_KEEP},
                 {"editor", RESTORE_UNDO}};
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    (void)state;
    create("mara");
    m.channel = m.by = message_text("mara");
    m.user = message_text("teo");
    m.role = message_text("moderator");
    earlier(VIEW_ACCOUNTS, "mara", &m.base);
    for (size_t i = 0; i < LENGTH(cases); i++) {
        m.role = message_text(cases[i].role);
        assert_int_equal(later(VIEW_ACCOUNTS, "mara", &m.base), cases[i].action);
    }
    m.channel = message_text("");
    m.role = message_text("staff");
    assert_int_equal(later(VIEW_ACCOUNTS, "*", &m.base), RESTORE_UNDO);
}

/* The views of `then` lack `lifecycle`, so the follow is one from before its move. */
static void follow__can_end_and_return_but_not_begin(void **state)
{
    Weir__FollowSet set = WEIR__FOLLOW_SET__INIT;
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    Weir__FollowsErase erase = WEIR__FOLLOWS_ERASE__INIT;
    (void)state;
    feed_close(&then);
    feed_open(&then);
    feed_rules(&then, VIEW_ACCOUNTS, VIEW_RULES_12);
    create("teo");
    set.user = message_text("teo");
    set.channel = m.channel = message_text("mara");
    set.follow = true;
    earlier(VIEW_ACCOUNTS, "teo", &set.base);
    m.account_ms = then.now_ms;
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &m.base), RESTORE_KEEP);
    m.follow = true;
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &m.base), RESTORE_KEEP);
    m.account_ms++;
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &m.base), RESTORE_UNDO);
    m.account_ms--;
    m.channel = message_text("ines");
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &m.base), RESTORE_UNDO);
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &erase.base), RESTORE_KEEP);
    assert_int_equal(names_put(&facts.undeleted_users, "teo", 0), 0);
    assert_int_equal(later(VIEW_LIFECYCLE, "teo", &erase.base), RESTORE_UNDO);
}

static void unfollow_after_the_move__outlasts_the_next_import(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1};
    Weir__FollowSet set = WEIR__FOLLOW_SET__INIT;
    Weir__FollowChange m = WEIR__FOLLOW_CHANGE__INIT;
    Weir__FollowsImport import = WEIR__FOLLOWS_IMPORT__INIT;
    uint64_t n = 0;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then, partitions);
    feed_rules(&then, VIEW_ACCOUNTS, VIEW_RULES_12);
    create("teo");
    set.user = message_text("teo");
    set.channel = m.channel = message_text("mara");
    set.follow = true;
    earlier(VIEW_ACCOUNTS, "teo", &set.base);
    feed_rules(&then, VIEW_LIFECYCLE, FOLLOWS_RULES);
    m.account_ms = import.account_ms = then.now_ms;
    assert_int_equal(judge(VIEW_LIFECYCLE, "teo", &m.base, then.views), RESTORE_KEEP);
    then.next[VIEW_LIFECYCLE]++;
    import.names = &set.channel;
    import.since_ms = &then.now_ms;
    import.n_names = import.n_since_ms = 1;
    earlier(VIEW_LIFECYCLE, "teo", &import.base);
    assert_int_equal(follows_count(then.views, FOLLOWS_OF_USER, "teo", &n), 0);
    assert_int_equal(n, 0);
}

static void exempt_user__regains_only_the_roles_that_the_deletion_took(void **state)
{
    Weir__RoleSet m = WEIR__ROLE_SET__INIT;
    (void)state;
    assert_int_equal(names_put(&facts.deleters, "teo operator", 0), 0);
    m.channel = m.by = message_text("mara");
    m.user = message_text("teo");
    assert_int_equal(later(VIEW_ACCOUNTS, "mara", &m.base), RESTORE_KEEP);
    m.by = message_text("operator");
    assert_int_equal(later(VIEW_ACCOUNTS, "mara", &m.base), RESTORE_UNDO);
}

static void lifted_measure__stays_if_it_was_in_force_at_the_time(void **state)
{
    Weir__Suspension suspension = WEIR__SUSPENSION__INIT;
    Weir__ChatBan ban = WEIR__CHAT_BAN__INIT;
    Weir__ChatUnban unban = WEIR__CHAT_UNBAN__INIT;
    Weir__ChatBanList list = WEIR__CHAT_BAN_LIST__INIT;
    (void)state;
    create("teo");
    suspension.name = ban.user = unban.user = list.channel = message_text("teo");
    ban.by = unban.by = list.by = message_text("mara");
    for (int action = RESTORE_KEEP; action >= RESTORE_UNDO; action--) {
        suspension.on = list.on = false;
        assert_int_equal(later(VIEW_ACCOUNTS, "teo", &suspension.base), action);
        assert_int_equal(later(VIEW_CHAT, "mara", &unban.base), action);
        assert_int_equal(later(VIEW_CHAT, "mara", &list.base), action);
        suspension.on = list.on = true;
        assert_int_equal(later(VIEW_ACCOUNTS, "teo", &suspension.base), RESTORE_KEEP);
        assert_int_equal(later(VIEW_CHAT, "mara", &ban.base), RESTORE_KEEP);
        earlier(VIEW_ACCOUNTS, "teo", &suspension.base);
        earlier(VIEW_CHAT, "mara", &ban.base);
        earlier(VIEW_CHAT, "mara", &list.base);
    }
}

static void commit_part(int64_t worker)
{
    char *node = message_text("n1");
    Weir__RenditionStart start = WEIR__RENDITION_START__INIT;
    Weir__PartCommitted part = WEIR__PART_COMMITTED__INIT;
    start.worker_epoch = part.worker_epoch = worker;
    start.name = message_text("source");
    start.init_object = part.object = message_text("0000000000000001/video.mp4");
    start.init_size = part.size = 1;
    start.n_init_nodes = part.n_nodes = 1;
    start.init_nodes = part.nodes = &node;
    start.part_target_ms = start.target_duration_ms = 1000;
    part.start_us = part.duration_us = 1000000;
    earlier(VIEW_LIFECYCLE, "mara", &start.base);
    earlier(VIEW_LIFECYCLE, "mara", &part.base);
}

/* With a cue, it is a rerun. */
static void record_broadcast(uint64_t id, Weir__RerunCue *cue)
{
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__TranscodeAssign assign = WEIR__TRANSCODE_ASSIGN__INIT;
    Weir__BroadcastEnd end = WEIR__BROADCAST_END__INIT;
    claim.node = assign.node = message_text("n1");
    claim.broadcast_id = id;
    claim.origin = cue != NULL ? ORIGIN_RECORDED_RERUN : ORIGIN_LIVE;
    claim.first_cue = cue;
    earlier(VIEW_LIFECYCLE, "mara", &claim.base);
    assign.session_epoch = end.session_epoch = lifecycle_live(then.views, "mara")->session_epoch;
    earlier(VIEW_LIFECYCLE, "mara", &assign.base);
    commit_part(lifecycle_live(then.views, "mara")->worker_epoch);
    end.reason = message_text("ended");
    earlier(VIEW_LIFECYCLE, "mara", &end.base);
}

static void emptied_rerun__comes_back_with_its_exempt_origin(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1};
    Weir__OriginPoint point = WEIR__ORIGIN_POINT__INIT;
    Weir__RerunCue cue = WEIR__RERUN_CUE__INIT;
    Weir__BroadcastDelete film = WEIR__BROADCAST_DELETE__INIT, rerun = film;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then, partitions);
    feed_rules(&then, VIEW_LIFECYCLE, VIEW_RULES_NEWEST);
    film.broadcast_id = point.broadcast_id = 1;
    rerun.broadcast_id = 2;
    rerun.has_expired = true;
    rerun.by = message_text("retention");
    cue.plays = &point;
    cue.duration_us = 1000000;
    record_broadcast(film.broadcast_id, NULL);
    record_broadcast(rerun.broadcast_id, &cue);
    assert_int_equal(names_put(&facts.exempt, "0000000000000001", 0), 0);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &rerun.base), RESTORE_KEEP_LAST);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &film.base), RESTORE_UNDO);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &rerun.base), RESTORE_UNDO);
    rerun.by = message_text("mara"); /* with `keep_reruns` */
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &rerun.base), RESTORE_KEEP_LAST);
    rerun.has_expired = false;
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &rerun.base), RESTORE_KEEP_LAST);
}

static void removed_chapters__stay_removed_if_the_release_can_do_that(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1};
    Weir__RecordingDetails details = WEIR__RECORDING_DETAILS__INIT;
    Weir__RecordingEdit m = WEIR__RECORDING_EDIT__INIT;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then, partitions);
    feed_rules(&then, VIEW_LIFECYCLE, VIEW_RULES_14);
    m.broadcast_id = 1;
    m.which = DETAIL_CHAPTERS;
    m.details = &details;
    record_broadcast(m.broadcast_id, NULL);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_UNDO);
    feed_rules(&then, VIEW_LIFECYCLE, DETAILS_RULES);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_KEEP);
}

static void journal__closes_as_incomplete_with_its_members_of_the_time(void **state)
{
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__TranscodeAssign assign = WEIR__TRANSCODE_ASSIGN__INIT;
    Weir__JournalMember member = WEIR__JOURNAL_MEMBER__INIT, *members = &member;
    Weir__JournalOpen opening = WEIR__JOURNAL_OPEN__INIT;
    Weir__JournalClose closing = WEIR__JOURNAL_CLOSE__INIT;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then, (const uint32_t[VIEW_TOPICS]){[VIEW_LIFECYCLE] = 1});
    feed_rules(&then, VIEW_LIFECYCLE, VIEW_RULES_NEWEST);
    claim.node = assign.node = member.node = message_text("n1");
    claim.broadcast_id = member.incarnation = opening.n_members = opening.quorum = opening.version =
        1;
    opening.members = &members;
    earlier(VIEW_LIFECYCLE, "mara", &claim.base);
    const struct lifecycle_channel *live = lifecycle_live(then.views, "mara");
    assign.session_epoch = live->session_epoch;
    earlier(VIEW_LIFECYCLE, "mara", &assign.base);
    opening.worker_epoch = closing.worker_epoch = live->worker_epoch;
    closing.version = 3;
    closing.is_complete = true;
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &closing.base), RESTORE_UNDO);
    earlier(VIEW_LIFECYCLE, "mara", &opening.base);
    assert_int_equal(judge(VIEW_LIFECYCLE, "mara", &closing.base, then.views), RESTORE_KEEP);
    assert_false(live->journal.is_open);
    assert_int_not_equal(live->floor_msn, 0);
}

static void captions__stay_deleted_but_are_not_replaced(void **state)
{
    Weir__CaptionTrack m = WEIR__CAPTION_TRACK__INIT;
    (void)state;
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_KEEP);
    m.cues = (ProtobufCBinaryData){1, (uint8_t[]){0}};
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_UNDO);
}

static void cues__stay_deleted_but_are_not_corrected(void **state)
{
    Weir__CaptionEdit m = WEIR__CAPTION_EDIT__INIT;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then,
                     (const uint32_t[VIEW_TOPICS]){[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1});
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_UNDO);
    feed_rules(&then, VIEW_LIFECYCLE, VIEW_RULES_16);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_KEEP);
    m.text = message_text("new");
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_UNDO);
}

static void sso__keeps_its_locks_and_its_setting(void **state)
{
    Weir__SsoState lock = WEIR__SSO_STATE__INIT;
    Weir__PrivateSiteSetting setting = WEIR__PRIVATE_SITE_SETTING__INIT;
    (void)state;
    lock.user = message_text("ann");
    lock.state = SSO_LOCKED;
    setting.value = message_text("managed");
    feed_close(&then);
    feed_open_topics(&then, (const uint32_t[VIEW_TOPICS]){[VIEW_ACCOUNTS] = 1, [VIEW_PRIVATE] = 1});
    feed_rules(&then, VIEW_ACCOUNTS, SSO_RULES);
    assert_int_equal(judge(VIEW_PRIVATE, SSO_SETTING, &setting.base, NULL), RESTORE_UNDO);
    feed_rules(&then, VIEW_PRIVATE, SSO_RULES);
    assert_int_equal(judge(VIEW_PRIVATE, SSO_SETTING, &setting.base, NULL), RESTORE_KEEP);
    assert_int_equal(judge(VIEW_PRIVATE, "name", &setting.base, NULL), RESTORE_UNDO);
    assert_int_equal(judge(VIEW_ACCOUNTS, "ann", &lock.base, NULL), RESTORE_KEEP);
}

static void personal_data__is_erased_but_not_added(void **state)
{
    Weir__PrivatePassword password = WEIR__PRIVATE_PASSWORD__INIT;
    Weir__PrivateSetting setting = WEIR__PRIVATE_SETTING__INIT;
    Weir__PrivateMail sent = WEIR__PRIVATE_MAIL__INIT;
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    (void)state;
    user.name = message_text("late");
    assert_int_equal(later(VIEW_ACCOUNTS, "late", &user.base), RESTORE_KEEP);
    assert_int_equal(names_put(&facts.undeleted_users, "oops", 0), 0);
    assert_int_equal(later(VIEW_PRIVATE, "teo.c1", &password.base), RESTORE_KEEP);
    assert_int_equal(later(VIEW_PRIVATE, "oops.c1", &password.base), RESTORE_UNDO);
    assert_int_equal(later(VIEW_PRIVATE, "mara.chat_rules", &setting.base), RESTORE_KEEP);
    assert_int_equal(later(VIEW_PRIVATE, "00000000000000ab", &sent.base), RESTORE_KEEP);
    password.hash = setting.value = message_text("new");
    assert_int_equal(later(VIEW_PRIVATE, "teo.c1", &password.base), RESTORE_KEEP);
    assert_int_equal(later(VIEW_PRIVATE, "oops.c1", &password.base), RESTORE_KEEP);
    assert_int_equal(later(VIEW_PRIVATE, "late.c1", &password.base), RESTORE_UNDO);
    assert_int_equal(later(VIEW_PRIVATE, "mara.chat_rules", &setting.base), RESTORE_UNDO);
}

static int edit_event(bool is_later, const char *description, bool is_for_channel)
{
    Weir__PrivateEvent m = WEIR__PRIVATE_EVENT__INIT;
    m.title = message_text("Lesson");
    m.description = message_text(description);
    m.is_for_channel = is_for_channel;
    if (is_later) {
        return later(VIEW_PRIVATE, EVENT_NAME, &m.base);
    }
    earlier(VIEW_PRIVATE, EVENT_NAME, &m.base);
    return RESTORE_KEEP;
}

static void event__keeps_each_of_its_removals(void **state)
{
    Weir__PrivateRecord *kept = NULL;
    (void)state;
    feed_close(&then);
    feed_open_topics(&then, (const uint32_t[VIEW_TOPICS]){[VIEW_ACCOUNTS] = 1, [VIEW_PRIVATE] = 1});
    feed_rules(&then, VIEW_PRIVATE, VIEW_RULES_16);
    (void)edit_event(false, "Dial 4711", true);
    assert_int_equal(edit_event(true, "", true), RESTORE_KEEP);
    assert_int_equal(edit_event(true, "Dial 0815", false), RESTORE_KEEP);
    assert_int_equal(private_get(then.views, PRIVATE_BODY(EVENT), EVENT_NAME, &kept), 0);
    assert_string_equal(kept->event->description, "");
    assert_false(kept->event->is_for_channel);
    weir__private_record__free_unpacked(kept, NULL);
}

static void group__keeps_removals_and_gets_no_later_members(void **state)
{
    char *users[] = {message_text("ann"), message_text("bob"), message_text("cat")};
    Weir__GroupSet set = WEIR__GROUP_SET__INIT;
    Weir__GroupDelete deletion = WEIR__GROUP_DELETE__INIT;
    Weir__MembersChange m = WEIR__MEMBERS_CHANGE__INIT;
    struct account_group group;
    int64_t added_ms = 0;
    (void)state;
    set.group = deletion.group = m.group = 1;
    set.name = message_text("5a");
    set.creates = true;
    assert_int_equal(later(VIEW_ACCOUNTS, "*", &deletion.base), RESTORE_UNDO);
    earlier(VIEW_ACCOUNTS, "*", &set.base);
    m.users = users;
    m.n_users = 2;
    earlier(VIEW_ACCOUNTS, "*", &m.base);

    m.users = users + 1;
    m.change = WEIR__MEMBERS_CHANGE__CHANGE__REPLACE;
    assert_int_equal(judge(VIEW_ACCOUNTS, "*", &m.base, then.views), RESTORE_KEEP);
    assert_int_equal(accounts_group(then.views, 1, &group), 0);
    assert_int_equal(group.n_members, 1);
    assert_int_equal(accounts_group_entry(then.views, &group, "bob", &added_ms), 0);
    m.change = WEIR__MEMBERS_CHANGE__CHANGE__REMOVE;
    assert_int_equal(later(VIEW_ACCOUNTS, "*", &m.base), RESTORE_KEEP);
    assert_int_equal(later(VIEW_ACCOUNTS, "*", &deletion.base), RESTORE_KEEP);
}

static void revoked_invitation__is_used_up_before_the_finalization(void **state)
{
    uint8_t hash[ACCOUNT_HASH_SIZE] = {1};
    Weir__InviteCreate creation = WEIR__INVITE_CREATE__INIT;
    Weir__InviteRevoke revocation = WEIR__INVITE_REVOKE__INIT;
    struct account_invite invite;
    (void)state;
    feed_close(&then);
    feed_open(&then);
    feed_rules(&then, VIEW_ACCOUNTS, VIEW_RULES_14);
    creation.hash = revocation.hash = (ProtobufCBinaryData){sizeof(hash), hash};
    creation.expires_ms = INT64_MAX;
    earlier(VIEW_ACCOUNTS, "*", &creation.base);
    assert_int_equal(judge(VIEW_ACCOUNTS, "*", &revocation.base, then.views), RESTORE_KEEP);
    assert_int_equal(accounts_invite(then.views, hash, &invite), 0);
    assert_int_equal(invite.n_used, invite.n_uses);
}

/* With the speakers 1 and 2, of whom only the first is admitted. */
static void open_stage(void)
{
    Weir__StageSet set = WEIR__STAGE_SET__INIT;
    Weir__StageLinkCreate link = WEIR__STAGE_LINK_CREATE__INIT;
    Weir__StageJoin join = WEIR__STAGE_JOIN__INIT;
    Weir__SpeakerSet admission = WEIR__SPEAKER_SET__INIT;
    feed_close(&then);
    feed_open_topics(&then,
                     (const uint32_t[VIEW_TOPICS]){[VIEW_ACCOUNTS] = 1, [VIEW_LIFECYCLE] = 1});
    feed_rules(&then, VIEW_LIFECYCLE, STAGE_RULES);
    facts.time_ms = then.now_ms;
    set.opens = true;
    link.link = join.link = 1;
    link.valid_s = 60;
    join.name = message_text("Noor");
    admission.speaker = 1;
    admission.state = SPEAKER_ON_AIR;
    earlier(VIEW_LIFECYCLE, "mara", &set.base);
    earlier(VIEW_LIFECYCLE, "mara", &link.base);
    for (join.nonce = 1; join.nonce <= 2; join.nonce++) {
        earlier(VIEW_LIFECYCLE, "mara", &join.base);
    }
    earlier(VIEW_LIFECYCLE, "mara", &admission.base);
}

static void speaker__keeps_only_the_changes_that_take_something_away(void **state)
{
    Weir__SpeakerSet m = WEIR__SPEAKER_SET__INIT;
    Weir__SpeakerBroadcast broadcast = WEIR__SPEAKER_BROADCAST__INIT;
    struct stage stage;
    (void)state;
    open_stage();
    m.speaker = 2;
    m.state = SPEAKER_BACKSTAGE;
    m.may_broadcast = WEIR__STAGE_SWITCH__STAGE_ON;
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &m.base), RESTORE_UNDO);
    m.muted = WEIR__STAGE_SWITCH__STAGE_ON;
    for (m.speaker = 1; m.speaker <= 2; m.speaker++) {
        assert_int_equal(judge(VIEW_LIFECYCLE, "mara", &m.base, then.views), RESTORE_KEEP);
    }
    assert_int_equal(stage_read(then.views, "mara", then.now_ms, &stage), 0);
    assert_int_equal(stage.speakers[0].state, SPEAKER_BACKSTAGE);
    assert_int_equal(stage.speakers[1].state, SPEAKER_WAITING);
    assert_true(stage.speakers[1].is_muted && !stage.speakers[1].may_broadcast);
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &broadcast.base), RESTORE_KEEP);
    broadcast.channel = message_text("garden");
    assert_int_equal(later(VIEW_LIFECYCLE, "mara", &broadcast.base), RESTORE_UNDO);
}

#define WITH_VIEWS(name) cmocka_unit_test_setup_teardown(name, open_then, close_then)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(special_rules__match_the_rows_of_records),
        cmocka_unit_test(later_erasures__stay_with_their_migration_if_finalized),
        cmocka_unit_test(later_migration__gets_the_level_of_the_restored_release),
        WITH_VIEWS(channel__is_closed_only_if_it_is_new),
        WITH_VIEWS(audience__admits_only_those_whom_each_choice_admits),
        WITH_VIEWS(periods__are_narrowed_but_not_widened),
        WITH_VIEWS(channel_texts__stay_removed_but_are_not_replaced),
        WITH_VIEWS(role__can_fall_and_return_but_not_rise),
        WITH_VIEWS(follow__can_end_and_return_but_not_begin),
        WITH_VIEWS(unfollow_after_the_move__outlasts_the_next_import),
        WITH_VIEWS(exempt_user__regains_only_the_roles_that_the_deletion_took),
        WITH_VIEWS(lifted_measure__stays_if_it_was_in_force_at_the_time),
        WITH_VIEWS(journal__closes_as_incomplete_with_its_members_of_the_time),
        WITH_VIEWS(emptied_rerun__comes_back_with_its_exempt_origin),
        WITH_VIEWS(removed_chapters__stay_removed_if_the_release_can_do_that),
        WITH_VIEWS(event__keeps_each_of_its_removals),
        WITH_VIEWS(personal_data__is_erased_but_not_added),
        WITH_VIEWS(cues__stay_deleted_but_are_not_corrected),
        cmocka_unit_test_setup_teardown(captions__stay_deleted_but_are_not_replaced, open_then,
                                        close_then),
        WITH_VIEWS(speaker__keeps_only_the_changes_that_take_something_away),
        WITH_VIEWS(sso__keeps_its_locks_and_its_setting),
        cmocka_unit_test_setup_teardown(group__keeps_removals_and_gets_no_later_members, open_then,
                                        close_then),
        cmocka_unit_test_setup_teardown(revoked_invitation__is_used_up_before_the_finalization,
                                        open_then, close_then),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
