#include "session_world.h"

struct world w;

static void *const SOME = &w; /* any but NULL */

int __wrap_rtmp_new(const struct rtmp_events *events, struct rtmp **ret_rtmp);
int __wrap_rtmp_receive(struct rtmp *rtmp, const uint8_t *data, size_t n, struct error *err);
struct bytes *__wrap_rtmp_output(struct rtmp *rtmp);
const char *__wrap_rtmp_encoder(const struct rtmp *rtmp);
int __wrap_rtmp_publish_accept(struct rtmp *rtmp, struct error *err);
void __wrap_rtmp_publish_reject(struct rtmp *rtmp, const char *description);
void __wrap_rtmp_publish_abort(struct rtmp *rtmp, const char *description);
__typeof__(feed_new) __wrap_feed_new;
void __wrap_feed_track(struct feed *f, const struct wire_track *input);
void __wrap_feed_finish(struct feed *f);
__typeof__(views_submit) __wrap_views_submit;
const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel);
__typeof__(accounts_by_stream_key) __wrap_accounts_by_stream_key;

int __wrap_rtmp_new(const struct rtmp_events *events, struct rtmp **ret_rtmp)
{
    w.rtmp = *events;
    *ret_rtmp = SOME;
    return 0;
}

/* The byte 'p' requests to publish, and 'f' is a key frame. */
int __wrap_rtmp_receive(struct rtmp *rtmp, const uint8_t *data, size_t n, struct error *err)
{
    static const uint8_t key_frame[] = {0x17, 1, 0, 0, 0, 0, 0, 0, 1, 0x65};
    uint8_t config[128] = {0x17};
    (void)rtmp;
    (void)n;
    (void)err;
    if (data[0] == 'p') {
        w.rtmp.publish(w.rtmp.data, "live", w.key);
    } else if (data[0] == 'f') {
        memcpy(config + 5, still_config, still_config_len);
        w.rtmp.media(w.rtmp.data, RTMP_VIDEO, w.timestamp_ms, config, 5 + still_config_len);
        w.rtmp.media(w.rtmp.data, RTMP_VIDEO, w.timestamp_ms, key_frame, sizeof(key_frame));
    }
    return 0;
}

struct bytes *__wrap_rtmp_output(struct rtmp *rtmp)
{
    (void)rtmp;
    return &w.output;
}

const char *__wrap_rtmp_encoder(const struct rtmp *rtmp)
{
    (void)rtmp;
    return "test";
}

int __wrap_rtmp_publish_accept(struct rtmp *rtmp, struct error *err)
{
    (void)rtmp;
    (void)err;
    w.accepted++;
    return 0;
}

static void tell(unsigned *count, const char *text)
{
    (*count)++;
    (void)snprintf(w.text, sizeof(w.text), "%s", text);
}

void __wrap_rtmp_publish_reject(struct rtmp *rtmp, const char *description)
{
    (void)rtmp;
    tell(&w.rejected, description);
}

void __wrap_rtmp_publish_abort(struct rtmp *rtmp, const char *description)
{
    (void)rtmp;
    tell(&w.aborted, description);
}

int __wrap_feed_new(struct node *node, const struct feed_options *options,
                    const struct feed_events *events, struct feed **ret_feed)
{
    (void)node;
    w.options = *options;
    w.feed = *events;
    *ret_feed = SOME;
    return 0;
}

bool __wrap_feed_is_watched(const struct feed *f);
bool __wrap_feed_is_watched(const struct feed *f)
{
    (void)f;
    return true;
}

void __wrap_feed_finish(struct feed *f)
{
    (void)f;
    w.finishes++;
}

void __wrap_feed_track(struct feed *f, const struct wire_track *input)
{
    (void)f;
    w.frames += input->video.key;
}

int __wrap_views_submit(struct views *views, enum view_topic topic, const char *key,
                        const void *value, size_t len, struct view_submit *req, view_submit_cb cb)
{
    (void)views;
    (void)topic;
    (void)key;
    Weir__LifecycleRecord *m = weir__lifecycle_record__unpack(NULL, len, value);
    assert_non_null(m);
    if (m->body_case == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END) {
        assert_true(m->broadcast_end->waits_for_journal);
        w.ends++;
    } else {
        assert_int_equal(m->body_case, WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM);
        w.follows = m->session_claim->follows;
        w.claims++;
    }
    weir__lifecycle_record__free_unpacked(m, NULL);
    w.submit = req;
    w.submit_cb = cb;
    return 0;
}

const struct lifecycle_channel *__wrap_lifecycle_live(struct views *views, const char *channel)
{
    (void)views;
    (void)channel;
    return &w.channel;
}

int __wrap_accounts_by_stream_key(struct views *views, const char *key,
                                  struct account_channel *ret_channel)
{
    (void)views;
    (void)key;
    *ret_channel = (struct account_channel){.name = "alice", .owner = "alice"};
    return w.key_status;
}

__typeof__(accounts_may_stream) __wrap_accounts_may_stream;
int __wrap_accounts_may_stream(struct views *views, const char *name,
                               struct account_channel *ret_channel)
{
    (void)views;
    *ret_channel = (struct account_channel){.name = "alice", .suspended = w.is_suspended};
    if (w.owner != NULL) {
        (void)snprintf(ret_channel->name, sizeof(ret_channel->name), "%s", name);
        (void)snprintf(ret_channel->owner, sizeof(ret_channel->owner), "%s", w.owner);
    }
    return w.is_suspended || w.is_deleted ? WEIR_EAUTH : 0;
}

bool __wrap_disk_space_get(struct disk_space *ret_space);
bool __wrap_disk_space_get(struct disk_space *ret_space)
{
    ret_space->free_bytes = w.free_bytes;
    return true;
}

__typeof__(lifecycle_broadcasts) __wrap_lifecycle_broadcasts;
int __wrap_lifecycle_broadcasts(struct views *views, const char *channel, lifecycle_broadcast_cb cb,
                                void *data)
{
    (void)views;
    (void)channel;
    return w.last.id == 0 ? 0 : cb(data, &w.last);
}

__typeof__(stream_settings_get) __wrap_stream_settings_get;
void __wrap_stream_settings_get(const struct node *node, const char *channel,
                                struct stream_settings *ret_settings)
{
    (void)node;
    (void)channel;
    *ret_settings = (struct stream_settings){.ladder = "480p", .placeholder = true};
}

__typeof__(standby_tick) __wrap_standby_tick;
bool __wrap_standby_tick(struct standby *standby, const struct node *node,
                         const struct lifecycle_channel *c, enum rank rank)
{
    (void)node;
    (void)c;
    w.waiting_rank = rank;
    standby->has_seen_parts = w.is_taken;
    return standby->probe.answered != NULL ? !w.is_taken : w.turn;
}

__typeof__(hold_get) __wrap_hold_get;
bool __wrap_hold_get(const struct node *node, const char *channel, struct hold *ret_hold)
{
    (void)node;
    (void)channel;
    *ret_hold = w.hold;
    return w.hold.broadcast != 0;
}

__typeof__(refusal_store) __wrap_refusal_store;
void __wrap_refusal_store(const struct node *node, const char *channel, const char *reason)
{
    (void)node;
    (void)channel;
    (void)snprintf(w.refusal, sizeof(w.refusal), "%s", reason);
}

__typeof__(refusal_clear) __wrap_refusal_clear;
void __wrap_refusal_clear(const struct node *node, const char *channel, int64_t before_ms)
{
    (void)node;
    (void)channel;
    (void)before_ms;
    w.refusal[0] = '\0';
}

__typeof__(presence_report) __wrap_presence_report;
void __wrap_presence_report(const struct node *node, const char *channel)
{
    (void)node;
    assert_string_equal(channel, "alice");
    w.reports++;
}

__typeof__(failover_tick) __wrap_failover_tick;
enum failover_decision __wrap_failover_tick(struct failover *f, uint32_t suspect_id)
{
    enum failover_decision decision = w.decision;
    (void)suspect_id;
    f->has_suspect_passed = w.passes_path_check;
    w.decision = FAILOVER_STAY;
    return decision;
}

__typeof__(grace_is_paused) __wrap_grace_is_paused;
bool __wrap_grace_is_paused(const struct grace *g, const char *channel)
{
    (void)g;
    (void)channel;
    return w.is_stalled;
}

__typeof__(views_commits_are_slow) __wrap_views_commits_are_slow;
bool __wrap_views_commits_are_slow(const struct views *views, enum view_topic topic,
                                   const char *key)
{
    (void)views;
    (void)topic;
    (void)key;
    return w.is_log_slow;
}

__typeof__(grace_is_stalled) __wrap_grace_is_stalled;
bool __wrap_grace_is_stalled(const struct grace *g, const char *channel)
{
    (void)g;
    (void)channel;
    return w.is_stalled;
}

static void on_closed(void *data, struct session *s)
{
    (void)data;
    (void)s;
    w.closed++;
    w.session = NULL;
}

static const char *on_authenticated(void *data, const char *channel, const char *account)
{
    (void)data;
    (void)channel;
    (void)account;
    w.authenticated++;
    return NULL;
}

int setup(void **state)
{
    static struct config_node self = {.name = "n1", .id = 1};
    (void)state;
    memset(&w, 0, sizeof(w));
    virtual_env_init(&w.env);
    bytes_init(&w.output, 64);
    w.node = (struct node){.config = &w.config, .self = &self, .env = &w.env.base};
    w.channel.session_epoch = EPOCH;
    w.holds.node = &w.node;
    w.config.media_free_mib_min = 100;
    w.config.media_grace_ms = 30000;
    w.free_bytes = 200u << 20;
    w.key = "live_alice_abcdefghijklmnopqrstuvwxyzabcdefghijklmnopq";
    w.stream = virtual_stream_new(&w.env);
    struct session_owner owner = {.closed = on_closed,
                                  .authenticated = on_authenticated,
                                  .holds = &w.holds,
                                  .reach = &w.reach};
    assert_int_equal(rtmp_session_new(&w.node, &owner, &w.stream->base, &w.session), 0);
    return 0;
}

void complete_claim(enum verdict verdict)
{
    assert_non_null(w.submit_cb);
    view_submit_cb cb = w.submit_cb;
    w.submit_cb = NULL;
    w.submit->offset = verdict == VERDICT_OK ? EPOCH : w.channel.session_epoch + 1;
    cb(w.submit, 0, verdict);
}

void fold_claim(void)
{
    complete_claim(VERDICT_OK);
}

int teardown(void **state)
{
    (void)state;
    if (w.session != NULL) {
        session_kill(w.session);
    }
    if (w.submit_cb != NULL) {
        fold_claim();
    }
    hold_watch_close(&w.holds);
    bytes_close(&w.output);
    virtual_env_close(&w.env);
    return 0;
}

void encoder_sends(const char *what)
{
    virtual_stream_read(w.stream, what, 1, 0);
}

void placeholder_waits(void)
{
    const struct session_owner owner = {.closed = on_closed,
                                        .authenticated = on_authenticated,
                                        .holds = &w.holds,
                                        .reach = &w.reach};
    session_kill(w.session);
    assert_int_equal(placeholder_session_new(&w.node, &owner, SOME, &w.channel,
                                             w.config.media_grace_ms, &w.session),
                     0);
    virtual_env_run(&w.env, SECOND_US);
    assert_true(session_is_spare(w.session));
}

void goes_live(void)
{
    encoder_sends("publish");
    assert_int_equal(w.authenticated, 1);
    fold_claim();
    assert_int_equal(w.accepted, 1);
}

/* Sends a key frame a second, and commits its parts if `parts`. */
void runs(unsigned seconds, bool parts)
{
    for (unsigned i = 0; i < seconds && w.session != NULL && !w.stream->closed; i++) {
        encoder_sends("frame");
        w.timestamp_ms += 1000;
        virtual_env_run(&w.env, SECOND_US);
        w.channel.end_us += parts ? (int64_t)SECOND_US : 0;
    }
}

void expect_close(void)
{
    virtual_env_run(&w.env, SECOND_US);
    assert_true(w.stream->closed);
    assert_int_equal(w.closed, 1);
}

void broadcast_ends(const char *reason)
{
    w.last.id = w.channel.first_broadcast = ++w.channel.broadcast.id;
    w.channel.session_epoch++;
    session_on_record(w.session, "alice");
    (void)snprintf(w.last.reason, sizeof(w.last.reason), "%s", reason);
    w.channel.first_broadcast = w.channel.broadcast.id = 0;
    session_on_record(w.session, "alice");
}
