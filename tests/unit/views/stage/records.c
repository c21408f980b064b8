#include "records.h"

#include "views/record.h"

struct feed feed;

int stage_set_up(void **state)
{
    (void)state;
    feed_open_topics(&feed, (const uint32_t[VIEW_TOPICS]){1, 1, 1, 1, 1});
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        feed_rules(&feed, topic, STAGE_RULES);
    }
    assert_int_equal(open_stage(), VERDICT_OK);
    assert_int_equal(create_link(1, ""), VERDICT_OK);
    return 0;
}

int stage_tear_down(void **state)
{
    (void)state;
    feed_close(&feed);
    return 0;
}

enum verdict put_in(enum view_topic topic, const char *name, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes record;
    bytes_init(&record, RECORD_BYTES_MAX);
    record_pack(topic, name, body, &record, key);
    const enum verdict verdict = feed_raw(&feed, topic, record.data, record.len);
    bytes_close(&record);
    return verdict;
}

enum verdict put(const ProtobufCMessage *body)
{
    return put_in(VIEW_LIFECYCLE, CHANNEL, body);
}

enum verdict open_stage(void)
{
    Weir__StageSet m = WEIR__STAGE_SET__INIT;
    m.opens = true;
    return put(&m.base);
}

enum verdict create_link(uint64_t link, const char *user)
{
    Weir__StageLinkCreate m = WEIR__STAGE_LINK_CREATE__INIT;
    m.link = link;
    m.valid_s = DAY_MS / 1000;
    m.user = message_text(user);
    return put(&m.base);
}

enum verdict try_join(uint64_t link, const char *user)
{
    Weir__StageJoin m = WEIR__STAGE_JOIN__INIT;
    m.link = link;
    m.nonce = 1000 + (uint64_t)feed.next[VIEW_LIFECYCLE];
    m.name = message_text("Noor");
    m.user = message_text(user);
    return put(&m.base);
}

uint32_t join(uint64_t link, const char *user)
{
    assert_int_equal(try_join(link, user), VERDICT_OK);
    const struct stage *stage = stage_now();
    return stage->speakers[stage->n_speakers - 1].id;
}

enum verdict set_state(uint32_t id, enum speaker_state state)
{
    Weir__SpeakerSet m = WEIR__SPEAKER_SET__INIT;
    m.speaker = id;
    m.state = state;
    return put(&m.base);
}

enum verdict allow_broadcast(uint32_t id, bool is_allowed)
{
    Weir__SpeakerSet m = WEIR__SPEAKER_SET__INIT;
    m.speaker = id;
    m.may_broadcast = is_allowed ? WEIR__STAGE_SWITCH__STAGE_ON : WEIR__STAGE_SWITCH__STAGE_OFF;
    return put(&m.base);
}

enum verdict broadcast(uint32_t id, const char *user, const char *channel)
{
    Weir__SpeakerBroadcast m = WEIR__SPEAKER_BROADCAST__INIT;
    m.speaker = id;
    m.user = message_text(user);
    m.channel = message_text(channel);
    return put(&m.base);
}

enum verdict remove_speaker(uint32_t id)
{
    Weir__SpeakerRemove m = WEIR__SPEAKER_REMOVE__INIT;
    m.speaker = id;
    m.nonce = stage_speaker(stage_now(), id)->nonce;
    return put(&m.base);
}

const struct stage *stage_now(void)
{
    static struct stage stage;
    assert_int_equal(stage_read(feed.views, CHANNEL, feed.now_ms, &stage), 0);
    return &stage;
}
